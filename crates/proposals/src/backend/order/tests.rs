use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use netenf_api::Direction;
use proptest::prelude::*;

use super::*;
use crate::backend::rule::{self, Rule};
use crate::lifecycle::sample::{kubernetes_rules, proposal};

const SPEC: &str = "
podSelector: {matchLabels: {app: web}}
egress:
- to: [{ipBlock: {cidr: '2001:db8::/32'}}]
- to: [{ipBlock: {cidr: 10.0.0.0/8}}]
- to: [{ipBlock: {cidr: 9.0.0.0/8}}]
- to:
  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}
    podSelector: {matchLabels: {app: db}}
  ports: [{protocol: SCTP, port: 1}, {protocol: UDP, port: 53}, {port: 8080}, {protocol: TCP, port: 80}]
- to:
  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: jobs}}
    podSelector: {matchLabels: {app: z}}
- ports: [{protocol: TCP, port: 443}]
";

/// Sorts the rules of `policy`, their peers and their ports.
fn sort_rules(policy: &mut NetworkPolicySpec) {
    for direction in [Direction::Ingress, Direction::Egress] {
        let mut rules = rule::take_rules(policy, direction);
        for rule in &mut rules {
            rule.peers.sort_by(|left, right| peer_order(left).cmp(&peer_order(right)));
            rule.ports.sort_by(|left, right| port_order(left).cmp(&port_order(right)));
        }
        rules.sort_by(|left, right| rule_order(left).cmp(&rule_order(right)));
        rule::put_rules(policy, direction, rules);
    }
}

fn rule_order(rule: &Rule) -> (Vec<PeerOrder<'_>>, Vec<PortOrder<'_>>) {
    (rule.peers.iter().map(peer_order).collect(), rule.ports.iter().map(port_order).collect())
}

#[test]
fn sorts_rules_peers_and_ports() {
    let mut spec: NetworkPolicySpec = serde_saphyr::from_str(SPEC).unwrap();
    sort_rules(&mut spec);
    let expected = [
        " 443/TCP",
        "jobs{app=z} ",
        "shop{app=db} 80/TCP,8080/TCP,53/UDP,1/SCTP",
        "9.0.0.0/8 ",
        "10.0.0.0/8 ",
        "2001:db8::/32 ",
    ];
    assert_eq!(kubernetes_rules(&spec), expected);
}

#[test]
fn learned_rules_are_already_sorted() {
    let mut spec = proposal().spec.kubernetes.unwrap();
    sort_rules(&mut spec);
    assert_eq!(Some(spec), proposal().spec.kubernetes);
}

proptest! {
    #[test]
    fn gives_the_same_result_for_any_order(order in Just([0, 1, 2, 3, 4, 5]).prop_shuffle()) {
        let spec: NetworkPolicySpec = serde_saphyr::from_str(SPEC).unwrap();
        let rules = spec.egress.clone().unwrap();
        let mut shuffled = spec.clone();
        shuffled.egress = Some(order.iter().map(|position| rules[*position].clone()).collect());
        let mut sorted = spec;
        sort_rules(&mut sorted);
        sort_rules(&mut shuffled);
        prop_assert_eq!(sorted, shuffled);
    }
}
