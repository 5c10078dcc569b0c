//! The section `languages`: `violations` beside few and beside many policies of Cilium, Calico and
//! Istio, and the time of a verdict of Cilium's own evaluator beside the same policies.

use std::fs;

use anyhow::Context as _;
use netenf_testkit::benchmark::{at_most, scaled, table, targets};
use netenf_testkit::generate::Traffic;
use serde_json::{Value, json};

use super::{Setup, measure, output, peer_program, verdicts};

const RUNS: usize = 3;
const WORKLOADS: usize = 1_000;
const POLICIES: [usize; 2] = [10, 1_000];

/// How many connections Cilium's evaluator is asked about.
const PEER_FLOWS: u16 = 20;

/// Makes the policy with a number. Each selects every pod, and has a denial that never matches.
type Generate = fn(usize) -> Value;

const LANGUAGES: [(&str, Generate); 3] = [("Cilium", cilium), ("Calico", calico), ("Istio", istio)];

/// The first command only reads the policies.
const COMMANDS: [&str; 2] =
    ["learn --input-file one-flow.jsonl", "violations -A --dir folder --input-file flows.jsonl"];

pub(super) fn run(setup: &Setup) -> anyhow::Result<String> {
    setup.write_file(
        "one-flow.jsonl",
        setup.generate_flows(&Traffic { flows: 1, ..Traffic::default() }),
    )?;
    verdicts::write_folder(setup, scaled(WORKLOADS))?;
    let (mut rows, mut target_rows) = (Vec::new(), Vec::new());
    for (language, policy) in LANGUAGES {
        let mut commands = Vec::new();
        for count in POLICIES {
            let items: Vec<Value> = (0..scaled(count)).map(policy).collect();
            let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
            fs::write(setup.work.join(format!("{count}.json")), list.to_string())?;
            commands.extend(
                COMMANDS
                    .map(|words| setup.plugin(&format!("{words} --cluster-state {count}.json"))),
            );
        }
        let medians = measure::in_turn(RUNS, &commands)?;
        let [few, many] = [0, 2].map(|reading| medians[reading + 1].cpu - medians[reading].cpu);
        rows.push(format!(
            "`violations` beside {language}'s policies, CPU s | {few:.2} | {many:.2}"
        ));
        target_rows.push(at_most(&format!("{language}: ratio"), many / few, 2.0));
    }
    let [few, many] = POLICIES.map(|count| milliseconds_of_peer(setup, scaled(count)));
    rows.push(format!("one verdict of Cilium's evaluator, ms | {:.2} | {:.2}", few?, many?));
    Ok(table("figure | beside 10 | beside 1,000", rows) + &targets(target_rows))
}

fn milliseconds_of_peer(setup: &Setup, policies: usize) -> anyhow::Result<f64> {
    let pod = |name: &str| json!({"kind": "Pod", "metadata": {"name": name, "namespace": "shop"}});
    let others =
        [json!({"kind": "Namespace", "metadata": {"name": "shop"}}), pod("web"), pod("api")];
    let objects: Vec<Value> = (0..policies).map(cilium).chain(others).collect();
    let flow = |port| json!({"source": "shop/web", "destination": "shop/api", "protocol": "TCP", "port": port});
    let input = setup.work.join("peer.json");
    fs::write(
        &input,
        json!({"objects": objects, "flows": (1..=PEER_FLOWS).map(flow).collect::<Value>()})
            .to_string(),
    )?;
    let mut peer = setup.command(&peer_program("cilium-oracle")?, "judge");
    let answer: Value = serde_json::from_str(&output(peer.stdin(fs::File::open(input)?))?)?;
    let seconds = answer["seconds"]
        .as_f64()
        .with_context(|| format!("Cilium's evaluator answered {answer}"))?;
    Ok(seconds * 1e3 / f64::from(PEER_FLOWS))
}

fn cilium(number: usize) -> Value {
    let peers = json!([{"matchLabels": {"unused": format!("v{number}")}}]);
    let spec = json!({
        "endpointSelector": {},
        "enableDefaultDeny": {"ingress": false, "egress": false},
        "ingressDeny": [{"fromEndpoints": peers}],
        "egressDeny": [{"toEndpoints": peers}],
    });
    policy("cilium.io/v2", "CiliumClusterwideNetworkPolicy", number, &spec)
}

/// The last policy allows the rest, since each of Calico's policies isolates.
fn calico(number: usize) -> Value {
    let peer =
        json!({"selector": format!("unused == 'v{number}' || other starts with 'v{number}'")});
    let spec = if number == 0 {
        json!({"ingress": [{"action": "Allow"}], "egress": [{"action": "Allow"}]})
    } else {
        json!({"order": number, "ingress": [{"action": "Deny", "source": peer}], "egress": [{"action": "Deny", "destination": peer}]})
    };
    policy("projectcalico.org/v3", "GlobalNetworkPolicy", number, &spec)
}

fn istio(number: usize) -> Value {
    let source = json!({"namespaces": [format!("unused-{number}")]});
    let spec = json!({"action": "DENY", "rules": [{"from": [{"source": source}], "to": [{"operation": {"ports": ["1"]}}]}]});
    let mut policy = policy("security.istio.io/v1", "AuthorizationPolicy", number, &spec);
    policy["metadata"]["namespace"] = "istio-system".into();
    policy
}

fn policy(api_version: &str, kind: &str, number: usize, spec: &Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": format!("policy-{number}")}, "spec": spec})
}
