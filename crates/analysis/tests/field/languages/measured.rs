//! The answers of `check` equal what real packets did on Cilium, Calico and Istio.

use std::collections::BTreeMap;
use std::fs::File;

use flate2::read::GzDecoder;
use netenf_analysis::query::{PolicyScope, Query, QueryContext, Verdict, in_scope};
use netenf_analysis::reachability::Reachability;
use netenf_objects::Index;
use netenf_objects::object::parse_objects;
use netenf_policy::Protocol;
use rstest::rstest;
use serde_json::{Value, json};

/// The objects do not show the address of a name.
const UNKNOWN_ON_CILIUM: &[(&str, usize)] = &[("name-deny-cidr", 4)];

/// The objects do not show a missing Tier, a node's routes or a client's port, and the model cannot
/// exclude a port by its name.
const UNKNOWN_ON_CALICO: &[(&str, usize)] = &[
    ("crd-missing-tier", 59),
    ("host-endpoint-forward", 40),
    ("named-port-and-not-ports", 41),
    ("random-12", 4),
    ("random-14", 10),
    ("random-22", 2),
    ("random-43", 17),
    ("random-52", 4),
    ("source-ports", 41),
];

/// ztunnel does not do what Istio's documentation says.
const UNKNOWN_ON_ISTIO: &[(&str, usize)] = &[
    ("deny-not-trust-domain", 10),
    ("inherited-strict-disable-port", 1),
    ("strict-mesh-permissive-workload-strict-port", 1),
    ("trust-domain", 10),
    ("trust-domain-other", 10),
    ("when-service-account", 10),
];

#[derive(serde::Deserialize)]
#[serde(rename_all = "camelCase")]
struct Case {
    name: String,
    policies: Vec<Value>,
    #[serde(default)]
    staged_in_force: bool,
    /// The client, the target, and `allowed` or `denied`.
    connections: Vec<[String; 3]>,
}

#[rstest]
#[case::cilium("cilium", 463, UNKNOWN_ON_CILIUM)]
#[case::calico("calico", 18340, UNKNOWN_ON_CALICO)]
#[case::istio("istio", 1002, UNKNOWN_ON_ISTIO)]
fn no_answer_differs_from_the_packets(
    #[case] network: &str,
    #[case] total: usize,
    #[case] expected_unknown: &[(&str, usize)],
) {
    let (state, _) = parse_objects("state", &read(&format!("{network}-state.yaml")));
    let cases = read(&format!("{network}.jsonl"));
    let cases: Vec<Case> = cases.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let (mut wrong, mut unknown) = (Vec::new(), BTreeMap::new());
    for case in &cases {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": case.policies});
        let (policies, _) = parse_objects("policies", &list.to_string());
        let index = Index::of(state.iter().cloned().chain(policies));
        let scope =
            if case.staged_in_force { PolicyScope::AssumeProtect } else { PolicyScope::InForce };
        let policies = in_scope(index.policies_with([]), scope);
        let (context, reach) = (super::context(&index, &policies), Reachability::new(&policies));
        for [from, to, measured] in &case.connections {
            match (verdict(&context, &reach, from, to), measured.as_str()) {
                (Verdict::Allowed, "allowed") | (Verdict::Denied, "denied") => {}
                (Verdict::Unknown, _) => *unknown.entry(case.name.as_str()).or_default() += 1,
                (Verdict::Allowed | Verdict::Denied, _) => {
                    wrong.push(format!("{}: {from} -> {to} was {measured}", case.name));
                }
            }
        }
    }
    assert_eq!((wrong, Vec::from_iter(unknown)), (Vec::new(), expected_unknown.to_vec()));
    assert_eq!(cases.iter().map(|case| case.connections.len()).sum::<usize>(), total);
}

/// The verdict of the whole call. The clients looked up only targets that are domain names.
fn verdict(context: &QueryContext<'_>, reach: &Reachability, from: &str, to: &str) -> Verdict {
    let (to, port) = to.trim_end_matches("/TCP").rsplit_once(':').unwrap();
    let (protocol, port) =
        port.strip_suffix("/UDP").map_or((Protocol::Tcp, port), |port| (Protocol::Udp, port));
    let query = Query::parse(context, from, to, (protocol, port.parse().unwrap())).unwrap();
    let answer = query.evaluate(context, reach).unwrap();
    let lookup =
        answer.lookup.filter(|lookup| !to.contains('/') && lookup.verdict != Verdict::Allowed);
    lookup.map_or(answer.verdict, |lookup| lookup.verdict)
}

fn read(name: &str) -> String {
    let file = File::open(netenf_testkit::testdata(&format!("verdicts/{name}.gz"))).unwrap();
    std::io::read_to_string(GzDecoder::new(file)).unwrap()
}
