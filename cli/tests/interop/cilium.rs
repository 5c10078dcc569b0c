//! Compares the verdicts of `check` with those of Cilium's own evaluator (`tests/peers/cilium-oracle`).
//!
//! These are not compared, because the evaluator leaves them to other parts of Cilium's agent:
//!
//! - Names need a DNS rule. The evaluator takes every name as resolved, so generated policies with
//!   names have a DNS rule for all.
//! - `toServices`, `toGroups`, `fromNodes`, `toNodes` and `policy-cidr-match-mode`.
//! - A pod's connections with itself, which never pass a policy.
//!
//! One difference is known: with `enable-policy: always`, Cilium denies a pod's own node until an
//! ingress rule selects the pod, and we allow it. Such clusters get an empty rule for all pods.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};

use netenf_analysis::query::{NoRecordedSelectors, Query, QueryContext, Verdict};
use netenf_analysis::reachability::Reachability;
use netenf_objects::Index;
use netenf_objects::object::parse_objects;
use netenf_policy::dns::{Answer, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::endpoint::unrestricted_reason;
use netenf_policy::{Connection, Direction, DomainCache, Endpoint, Engine, Protocol, Transport};
use serde_json::{Value, json};

mod derived;
mod generate;

/// How many connections are evaluated in each cluster, each in both directions.
const FLOWS: usize = 100;

/// The running evaluator.
pub(crate) struct Oracle(Child);

/// How many clusters are generated. `NETENF_CILIUM_CLUSTERS` sets the number for a long run.
fn clusters() -> u64 {
    std::env::var("NETENF_CILIUM_CLUSTERS").map_or(150, |count| count.parse().unwrap())
}

#[test]
fn agrees_with_cilium_on_generated_clusters() {
    let clusters = clusters();
    let mut oracle = Oracle::start();
    let (mut denied, mut refused, mut differences) = (0, 0, Vec::new());
    for seed in 0..clusters {
        let (objects, flows) = generate::cluster(seed, FLOWS);
        let answer = oracle.judge(&objects, &flows);
        let index = index(&objects);
        assert_eq!(
            refused_names(&index),
            rejected_names(&answer),
            "seed {seed}: {}: {}",
            answer["rejected"],
            json!(objects)
        );
        refused += rejected_names(&answer).len();
        let ours = verdicts(&index, &flows);
        for ((flow, ours), theirs) in
            flows.iter().zip(&ours).zip(answer["verdicts"].as_array().unwrap())
        {
            if ours != theirs && differences.last().is_none_or(|(known, _)| *known != seed) {
                differences
                    .push((seed, format!("{flow}: Cilium says {theirs}: {}", json!(objects))));
            }
            denied += u64::from(ours["ingress"] == false || ours["egress"] == false);
        }
    }
    let connections = clusters * FLOWS as u64;
    eprintln!("{connections} connections, {denied} denied, {refused} refused policies");
    for (seed, difference) in differences.iter().take(10) {
        eprintln!("seed {seed}: {difference}");
    }
    assert!(differences.is_empty(), "the verdicts differ in {} clusters", differences.len());
    assert!((connections / 5..connections * 4 / 5).contains(&denied) && refused > 0);
}

/// The firewall of nodes is outside the engine, so whole answers of `check` are compared.
#[test]
fn check_agrees_with_cilium_on_the_firewall_of_nodes() {
    let mut oracle = Oracle::start();
    let (mut connections, mut by_nodes, mut differences) = (0, 0, BTreeMap::new());
    for seed in 0..clusters() / 3 {
        let (objects, flows) = generate::cluster_with_host_firewall(seed, FLOWS);
        let (answer, index) = (oracle.judge(&objects, &flows), index(&objects));
        assert_eq!(refused_names(&index), rejected_names(&answer), "seed {seed}");
        let reach = Reachability::new(&index.policies_with([]));
        for (flow, theirs) in flows.iter().zip(answer["verdicts"].as_array().unwrap()) {
            let is_allowed = theirs["egress"] == true && theirs["ingress"] == true;
            let expected = if is_allowed { Verdict::Allowed } else { Verdict::Denied };
            if check(&index, &reach, flow) != expected {
                let difference = || format!("{flow}: Cilium says {theirs}: {}", json!(objects));
                differences.entry(seed).or_insert_with(difference);
            }
            let sides = [("source", "egress"), ("destination", "ingress")];
            by_nodes += u32::from(
                sides.iter().any(|(end, side)| flow[end] == "host" && theirs[side] == false),
            );
            connections += 1;
        }
    }
    eprintln!("{connections} connections, {by_nodes} denied by the node");
    assert!(differences.is_empty(), "{differences:#?}");
    assert!(by_nodes > connections / 10);
}

#[test]
fn refuses_the_same_real_policies_as_cilium() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let mut oracle = Oracle::start();
    for entry in std::fs::read_dir(shared.join("corpora/policies/cilium")).unwrap() {
        let path = entry.unwrap().path();
        // The API server refuses `fromRequires`, so the evaluator never sees it.
        if path.extension().is_none_or(|extension| extension != "yaml")
            || path.ends_with("cilium-requires-rule.yaml")
        {
            continue;
        }
        let (objects, _) = parse_objects("corpus", &std::fs::read_to_string(&path).unwrap());
        let [netenf_objects::Object::PolicyDocument(policy)] = &objects[..] else {
            panic!("{} is not read", path.display())
        };
        let objects = [generate::settings(&json!({})), policy.document.clone()];
        let answer = oracle.judge(&objects, &[]);
        assert_eq!(
            refused_names(&index(&objects)),
            rejected_names(&answer),
            "{}: {answer}",
            path.display()
        );
    }
}

fn index(objects: &[Value]) -> Index {
    let (objects, diagnostics) = parse_objects("cluster", &json!(objects).to_string());
    assert_eq!(diagnostics, []);
    Index::of(objects)
}

fn refused_names(index: &Index) -> BTreeSet<String> {
    let refusals =
        index.diagnostics().filter(|diagnostic| diagnostic.message.contains("is refused"));
    let objects = refusals.map(|diagnostic| diagnostic.location.split(": ").next().unwrap());
    objects.map(|object| object.rsplit([' ', '/']).next().unwrap().to_owned()).collect()
}

fn rejected_names(answer: &Value) -> BTreeSet<String> {
    answer["rejected"].as_object().unwrap().keys().cloned().collect()
}

/// The verdicts of our engine, in the form of the evaluator's. The interpreter must agree.
fn verdicts(index: &Index, flows: &[Value]) -> Vec<Value> {
    let policies = index.policies_with([]);
    let engine = Engine::of_policies(policies.clone());
    let domains = resolved_names();
    let interpreter = netenf_policy::Policies::new(policies.iter().map(|policy| &**policy))
        .with_domains(&domains, std::time::Duration::ZERO);
    let verdict = |flow: &Value| {
        let [source, destination] =
            ["source", "destination"].map(|end| endpoint(index, flow[end].as_str().unwrap()));
        let (protocol, port) = transport(flow);
        let [from, to] = [&source, &destination].map(|end| engine.compile_endpoint(end, &domains));
        let [egress, ingress] = Direction::BOTH.map(|direction| {
            unrestricted_reason(direction, &source, &destination).is_some()
                || engine
                    .between(direction, &from, &to)
                    .allows(Transport::Port(protocol, port), destination.named_ports())
        });
        let explanation = interpreter.explain(&Connection { source, destination, protocol, port });
        assert_eq!(
            (explanation.egress.is_allowed, explanation.ingress.is_allowed),
            (egress, ingress),
            "{flow}"
        );
        json!({"egress": egress, "ingress": ingress})
    };
    flows.iter().map(verdict).collect()
}

/// The answer of `check`.
fn check(index: &Index, reach: &Reachability, flow: &Value) -> Verdict {
    let context = QueryContext {
        index,
        resources: &[],
        namespace: None,
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: None,
    };
    let [from, to] = ["source", "destination"].map(|end| match flow[end].as_str().unwrap() {
        node if generate::NODES.contains(&node) => format!("node/{node}"),
        end => end.replace('/', "/pod/"),
    });
    let query = Query::parse(&context, &from, &to, transport(flow)).unwrap();
    query.evaluate(&context, reach).unwrap().verdict
}

fn transport(flow: &Value) -> (Protocol, u16) {
    let protocol = Protocol::ALL.into_iter().find(|protocol| flow["protocol"] == protocol.name());
    (protocol.unwrap(), u16::try_from(flow["port"].as_u64().unwrap()).unwrap())
}

/// The endpoint for an end of a flow. Every pod runs on the node `host`.
fn endpoint(index: &Index, end: &str) -> Endpoint {
    if let Some((namespace, name)) = end.split_once('/') {
        return index
            .endpoints_of(&netenf_learn::Workload::new(namespace, "Pod", name))
            .unwrap()
            .remove(0);
    }
    let address = || index.endpoint_at(end.rsplit('=').next().unwrap().parse().unwrap());
    index.endpoint_of_node(end).unwrap_or_else(address)
}

fn resolved_names() -> DomainCache {
    let resolver = [127, 0, 0, 1].into();
    let mut cache = DomainCache::new(CacheSettings {
        resolvers: [resolver].into(),
        ..CacheSettings::default()
    });
    for (name, address) in generate::OUTSIDE.iter().filter_map(|end| end.split_once('=')) {
        let ttl = std::time::Duration::from_hours(1);
        let records =
            vec![Record { owner: name, ttl, data: RecordData::Address(address.parse().unwrap()) }];
        cache
            .insert_answer(
                &Answer { resolver, client: DnsClient::Node, question: name, records },
                std::time::Duration::ZERO,
            )
            .unwrap();
    }
    cache
}

impl Oracle {
    pub(crate) fn start() -> Self {
        let mut command = Command::new(netenf_testkit::binary::peer_program("cilium-oracle"));
        Self(command.arg("judge").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap())
    }

    pub(crate) fn judge(&mut self, objects: &[Value], flows: &[Value]) -> Value {
        let line = format!("{}\n", json!({"objects": objects, "flows": flows}));
        self.0.stdin.as_mut().unwrap().write_all(line.as_bytes()).unwrap();
        let mut line = String::new();
        BufReader::new(self.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        let answer: Value = serde_json::from_str(&line).unwrap();
        assert_eq!(answer.get("error"), None);
        answer
    }
}

impl Drop for Oracle {
    fn drop(&mut self) {
        // Waiting closes its input. A panic during unwinding would abort the test process.
        let _ = self.0.wait();
    }
}
