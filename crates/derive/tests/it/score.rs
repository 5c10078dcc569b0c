//! Scores derived policies against those that projects wrote by hand, and against np-guard's.
//!
//! The policy engine evaluates all of them, between the same workloads.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use netenf_derive::{
    Derivation, Documents, EdgeEnd, Hints, Language, Options, Rule, Symbol, derive, verdicts,
};
use netenf_objects::object::Detail;
use netenf_policy::Policy;
use serde::Deserialize;
use serde_json::Value;

use crate::manifest::{bound, objects, to_model};

mod applications;
mod judge;
mod page;

use judge::{Judge, Link};

const SETS: [&str; 8] = [
    "online-boutique",
    "sock-shop",
    "argo-cd",
    "argo-cd-ha",
    "flux",
    "kube-prometheus",
    "kubeflow",
    "longhorn",
];

const NP_GUARD_SETS: [&str; 8] = [
    "bookinfo",
    "k8s_guestbook",
    "k8s_wordpress_example",
    "onlineboutique",
    "openshift",
    "qotd",
    "score-demo",
    "sockshop",
];

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Labels {
    declared: BTreeSet<String>,
    exposed: BTreeSet<String>,
    disputed: BTreeMap<String, String>,
}

/// The policies of a generator beside the hand-written ones of a set.
struct Score {
    truth: BTreeSet<Link>,
    /// The edges of the truth that they allow by a rule for specific pods.
    found: BTreeSet<Link>,
    /// Their edges to servers that the truth isolates, and those of them that the truth denies.
    predicted: BTreeSet<Link>,
    wrong: BTreeSet<Link>,
    /// The ports that they open to everybody, and those of them that nothing in the manifests exposes.
    opens: BTreeSet<String>,
    false_opens: Vec<String>,
    /// The numbers of clients, servers and ports that they and the truth allow.
    allowed: (usize, usize),
}

fn corpus() -> Option<PathBuf> {
    Some(netenf_testkit::shared()?.join("corpora/manifests"))
}

fn labels() -> BTreeMap<String, Labels> {
    serde_saphyr::from_str(include_str!("score/labels.yaml")).unwrap()
}

/// Nodes are named, so that pods on their networks get rules.
fn options(hints: Hints) -> Options {
    Options { hints, ..bound(Symbol::Nodes, "10.0.0.0/24") }
}

/// Reads the files of a folder whose names `is_wanted` accepts.
fn read_folder(folder: &Path, is_wanted: fn(&str) -> bool, documents: &mut Documents) {
    let mut paths: Vec<PathBuf> =
        folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        let name = path.file_name().unwrap().to_str().unwrap();
        if path.is_dir() {
            read_folder(&path, is_wanted, documents);
        } else if is_wanted(name) {
            documents
                .read(
                    name,
                    std::io::BufReader::new(std::fs::File::open(&path).unwrap()),
                    Detail::Declared,
                    "default",
                )
                .unwrap();
        }
    }
}

fn read(folder: &Path, is_wanted: fn(&str) -> bool) -> Documents {
    let mut documents = Documents::default();
    read_folder(folder, is_wanted, &mut documents);
    assert_eq!(documents.findings, []);
    documents
}

fn policies_in(documents: Documents) -> Vec<Policy> {
    let policies = documents.objects.into_iter().filter(|it| it.kind() == "NetworkPolicy");
    // Some of np-guard's have no version.
    let with_version = |mut value: Value| {
        value["apiVersion"] = "networking.k8s.io/v1".into();
        value
    };
    to_model(&policies.map(|it| with_version(it.value)).collect::<Vec<_>>())
}

/// Sock Shop's policies are used with their misspelled label corrected.
fn truth(set: &Path) -> Vec<Policy> {
    let folder =
        [set.join("truth-fixed"), set.join("truth")].into_iter().find(|it| it.is_dir()).unwrap();
    policies_in(read(&folder, |_| true))
}

fn ours(derivation: &Derivation<'_>) -> Vec<Policy> {
    to_model(&objects(derivation, Language::NetworkPolicy))
}

fn score(derivation: &Derivation<'_>, truth: &[Policy], policies: &[Policy]) -> Score {
    let judge = Judge::new(derivation, [truth, &ours(derivation)]);
    let (truth_edges, edges) = (judge.specific(truth), judge.specific(policies));
    let (allowed_by_truth, isolated) = (judge.allowed(truth), judge.isolated(truth));
    let predicted: BTreeSet<Link> =
        edges.iter().filter(|link| isolated.contains(&link.server)).cloned().collect();
    let opens = judge.opens(policies);
    Score {
        found: truth_edges.intersection(&edges).cloned().collect(),
        wrong: predicted.difference(&allowed_by_truth).cloned().collect(),
        false_opens: opens
            .iter()
            .filter(|open| !is_exposed(derivation, open))
            .map(|open| format!("{open:?}"))
            .collect(),
        opens: opens
            .iter()
            .map(|(server, port)| format!("{} {}", server.name, port.first))
            .collect(),
        allowed: (judge.allowed(policies).len(), allowed_by_truth.len()),
        truth: truth_edges,
        predicted,
    }
}

/// Whether a load balancer, route, webhook, scrape or intent asks for clients on this port.
fn is_exposed(derivation: &Derivation<'_>, (server, port): &judge::Open) -> bool {
    let rules = [Rule::Exposure, Rule::Route, Rule::Webhook, Rule::Scrape, Rule::Intent];
    let own = derivation.edges.iter().filter(|edge| {
        edge.destination == EdgeEnd::Workload(server.clone()) && edge.port == Some(*port)
    });
    own.into_iter().any(|edge| rules.iter().any(|rule| edge.has_rule(*rule)))
}

fn names(links: &BTreeSet<Link>) -> BTreeSet<String> {
    links.iter().map(Link::to_string).collect()
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn all_declared_edges_are_found_and_hardly_any_other() {
    let Some(corpus) = corpus() else { return };
    let (mut labels, mut predicted, mut wrong) = (labels(), 0, 0);
    for set in SETS {
        let (manifests, labels) =
            (read(&corpus.join(set).join("input"), |_| true), labels.remove(set).unwrap());
        let derivation = derive(&manifests, &[], &options(Hints::List)).unwrap();
        let score = score(&derivation, &truth(&corpus.join(set)), &ours(&derivation));
        assert_eq!(names(&score.found), labels.declared, "{set}");
        assert_eq!(names(&score.wrong), labels.disputed.into_keys().collect(), "{set}");
        assert_eq!(score.opens, labels.exposed, "{set}");
        (predicted, wrong) = (predicted + score.predicted.len(), wrong + score.wrong.len());
    }
    assert!(
        100 * (predicted - wrong) >= 98 * predicted,
        "{wrong} of {predicted} edges are denied by the truth"
    );
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_policies_of_every_set_allow_each_edge_that_is_not_uncovered() {
    let Some(corpus) = corpus() else { return };
    let inputs = SETS
        .iter()
        .chain(&["rook", "acs-security-demos"])
        .map(|set| corpus.join(set).join("input"));
    for input in inputs.chain([corpus.join("bank-of-anthos")]) {
        let manifests = read(&input, |name| name != "LICENSE");
        let derivation = derive(&manifests, &[], &options(Hints::Accept)).unwrap();
        let (model, policies) = (ours(&derivation), derivation.policies(Language::NetworkPolicy));
        let uncovered: Vec<_> =
            policies.iter().flat_map(|policy| &policy.uncovered).map(|item| item.edge).collect();
        let evaluator = crate::evaluator(&model);
        let blocked = derivation.edges.iter().filter(|edge| {
            let denials = verdicts::denials(&derivation, &evaluator, edge);
            !uncovered.contains(edge) && denials.is_some_and(|directions| !directions.is_empty())
        });
        assert_eq!(
            blocked.map(ToString::to_string).collect::<Vec<_>>(),
            [""; 0],
            "{}",
            input.display()
        );
    }
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_pods_of_rook_may_do_what_its_own_egress_rules_name() {
    let Some(corpus) = corpus() else { return };
    let manifests = read(&corpus.join("rook/input"), |_| true);
    let derivation = derive(&manifests, &[], &options(Hints::List)).unwrap();
    let (mut truth, ours) = (truth(&corpus.join("rook")), ours(&derivation));
    let everyone = netenf_policy::Peer::Entity(netenf_policy::Entity::All);
    truth.retain(|policy| {
        policy.egress.iter().flatten().all(|rule| !rule.peers.contains(&everyone))
    });
    let judge = Judge::new(&derivation, [&truth, &ours]);
    let is_limited = |link: &Link| {
        truth
            .iter()
            .any(|policy| policy.subject.pods.matches(&derivation.workloads[&link.client].labels))
    };
    let wanted: BTreeSet<Link> = judge.allowed(&truth).into_iter().filter(is_limited).collect();
    assert!(wanted.len() >= 7, "{wanted:?}");
    assert_eq!(
        names(&wanted.difference(&judge.allowed(&ours)).cloned().collect()),
        BTreeSet::new()
    );
}

/// np-guard's edges and open ports, and ours, on one of its own sets.
fn compare_with_np_guard(
    derivation: &Derivation<'_>,
    expected: &[Policy],
) -> [(BTreeSet<Link>, Vec<judge::Open>); 2] {
    let ours = ours(derivation);
    let judge = Judge::new(derivation, [expected, &ours]);
    [expected, &ours].map(|policies| (judge.specific(policies), judge.opens(policies)))
}

fn np_guard_set(corpus: &Path, set: &str) -> (Documents, Vec<Policy>) {
    if set == "acs-security-demos" {
        return (read(&corpus.join(set).join("input"), |_| true), truth(&corpus.join(set)));
    }
    let folder = corpus.join("_np-guard-synth").join(set);
    let mut expected = read(&folder, |name| name.starts_with("expected_netpol_output."));
    // One set has the same policies in two formats.
    expected.objects.sort_by_key(|it| (it.namespace.clone(), it.name().to_owned()));
    expected.objects.dedup_by_key(|it| (it.namespace.clone(), it.name().to_owned()));
    (read(&folder, |name| !name.starts_with("expected_")), policies_in(expected))
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn every_set_of_np_guard_gets_its_edges_and_no_more_open_ports() {
    let Some(corpus) = corpus() else { return };
    for set in NP_GUARD_SETS.into_iter().chain(["acs-security-demos"]) {
        let (manifests, expected) = np_guard_set(&corpus, set);
        let derivation = derive(&manifests, &[], &options(Hints::List)).unwrap();
        let [(their_edges, their_opens), (edges, opens)] =
            compare_with_np_guard(&derivation, &expected);
        assert_eq!(
            names(&their_edges.difference(&edges).cloned().collect()),
            BTreeSet::new(),
            "{set}"
        );
        for more in edges.difference(&their_edges) {
            let ends = [&more.client, &more.server].map(|id| EdgeEnd::Workload(id.clone()));
            assert!(
                derivation
                    .edges
                    .iter()
                    .any(|edge| [&edge.source, &edge.destination] == ends.each_ref()),
                "{set}: {more}"
            );
        }
        assert!(opens.iter().all(|open| is_exposed(&derivation, open)), "{set}: {opens:?}");
        // Where it opens a port to everybody, we name the client or list the port as uncovered.
        let missed: Vec<_> =
            their_opens.iter().filter(|open| !is_exposed(&derivation, open)).collect();
        assert!(missed.is_empty(), "{set}: {missed:?}");
    }
}
