//! The commands also agree for random networks and policies.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use serde_json::json;

use super::Case;
use crate::environment::Environment;

/// The cases whose objects are used.
const CLUSTERS: [&str; 6] = [
    "control-allowed",
    "second-replica",
    "ambient-app-port",
    "waypoint-hop",
    "host-network-client",
    "aws-service-port",
];

const PEERS: [&str; 7] = [
    "{podSelector: {}}",
    "{podSelector: {matchLabels: {app: web}}}",
    "{podSelector: {matchLabels: {app: api}}}",
    "{podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [web]}]}}",
    "{namespaceSelector: {}}",
    "{ipBlock: {cidr: 10.0.0.0/8}}",
    "{ipBlock: {cidr: 0.0.0.0/0, except: [10.244.2.0/24]}}",
];

const PORTS: [&str; 6] = [
    "",
    "{port: 80}",
    "{port: 8080}",
    "{port: main}",
    "{port: 15008}",
    "{port: 80, endPort: 9000}",
];

const DNS: &str =
    "{to: [{namespaceSelector: {}}], ports: [{port: 53, protocol: UDP}, {port: 53}]}, ";

#[test]
#[ignore = "slow; `make test-slow` runs it"]
fn the_commands_agree() {
    let enforcers = select(&["calico", "cilium", "aws-vpc-cni", "other"][..]);
    let strategy = (
        select(&CLUSTERS[..]),
        enforcers,
        any::<bool>(),
        prop::bool::weighted(0.8),
        vec((select(&PEERS[..]), select(&PORTS[..])), 1..4),
    );
    let (mut runner, mut differences, mut working) = (TestRunner::deterministic(), Vec::new(), 0);
    let cases = std::env::var("PROPTEST_CASES").map_or(60, |number| number.parse().unwrap());
    for _ in 0..cases {
        let (cluster, enforcer, is_egress, has_dns, rules) =
            strategy.new_tree(&mut runner).unwrap().current();
        let (app, direction, key) =
            if is_egress { ("web", "Egress", "to") } else { ("api", "Ingress", "from") };
        let rules: Vec<_> = rules
            .iter()
            .map(|(peer, port)| format!("{{{key}: [{peer}], ports: [{port}]}}"))
            .collect();
        let rules = format!(
            "{}: [{}{}]",
            direction.to_lowercase(),
            if is_egress && has_dns { DNS } else { "" },
            rules.join(", ")
        );
        let environment = Environment::with_testdata(&format!("agreement/{cluster}"));
        environment.write("policy.yaml", format!(
            "{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: new, namespace: shop}}, \
             spec: {{podSelector: {{matchLabels: {{app: {app}}}}}, policyTypes: [{direction}], {rules}}}}}"
        ));
        // `explain` also counts the way to the pod's own address, which has no lookup, Service or waypoint.
        let is_direct =
            cluster != "waypoint-hop" && (!is_egress || (has_dns && enforcer != "aws-vpc-cni"));
        let fields = json!({"to": "api.shop.svc.cluster.local:80", "port": is_direct.then_some(8080), "flags": format!("--enforcer {enforcer}")});
        let answers = Case { environment, fields }.answers();
        working += usize::from(answers[0].1 == "works");
        if answers.iter().any(|(_, answer)| *answer != answers[0].1) {
            differences.push(format!("{cluster} {enforcer} {rules}: {answers:?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!((cases / 6..=cases * 5 / 6).contains(&working), "{working} calls work");
}
