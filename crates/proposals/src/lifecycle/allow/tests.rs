use ipnet::IpNet;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{Direction, PeerRef, Protocol};
use rstest::rstest;

use super::*;
use crate::lifecycle::sample::{istio_proposal, policy, proposal, rules, time};

const DNS: &str = "kube-system{k8s-app=kube-dns} 53/TCP,53/UDP";
const DB: &str = "shop{app=db} 5432/TCP";
const FTP: &str = "shop{app=ftp} 21/TCP,30000/TCP,30037/TCP";

fn cidr(text: &str) -> AllowScope {
    AllowScope::Networks(text.split(',').map(|text| text.parse().unwrap()).collect())
}

fn any() -> AllowScope {
    let except = ["10.0.0.0/8", "fd00::/8", "10.1.0.0/16"];
    AllowScope::Any { except: except.iter().map(|range| range.parse().unwrap()).collect() }
}

fn peer() -> AllowScope {
    AllowScope::Peer { selector: None }
}

fn labels(value: &str) -> LabelSelector {
    let labels = [("app".to_owned(), value.to_owned())].into();
    LabelSelector { match_labels: Some(labels), match_expressions: None }
}

fn allowed(id: &str, scope: &AllowScope) -> Allowed {
    allow(&proposal().into(), id, scope).unwrap()
}

fn refused(object: impl Into<Resource>, id: &str, scope: &AllowScope) -> RefusalReason {
    *allow(&object.into(), id, scope).unwrap_err().reason
}

fn net(text: &str) -> IpNet {
    text.parse().unwrap()
}

#[rstest]
#[case::an_address("u3f9k", AllowScope::Addresses, &[DNS, DB, FTP, "203.0.113.7/32 443/TCP"])]
#[case::every_address("u3f9x", AllowScope::Addresses, &[DNS, DB, FTP, "198.51.100.3/32 443/TCP", "2001:db8::9/128 443/TCP"])]
#[case::a_network("u3f9k", cidr("203.0.113.9/24"), &[DNS, DB, FTP, "203.0.113.0/24 443/TCP"])]
#[case::several_networks("u3f9x", cidr("2001:db8::/64,198.51.100.0/24"), &[DNS, DB, FTP, "198.51.100.0/24 443/TCP", "2001:db8::/64 443/TCP"])]
#[case::anything("u3f9k", any(), &[DNS, DB, FTP, "0.0.0.0/0 -10.0.0.0/8 443/TCP", "::/0 -fd00::/8 443/TCP"])]
#[case::pods("ucron", peer(), &["jobs{job=nightly} 8080/TCP", DNS, DB, FTP])]
#[case::pods_with_given_labels("udark", AllowScope::Peer { selector: Some(labels("dark")) }, &["jobs{app=dark} 8080/TCP", DNS, DB, FTP])]
#[case::a_node("u8node", AllowScope::Addresses, &[DNS, DB, FTP, "10.0.0.4/32 9100/TCP"])]
#[case::without_an_address("ubno", cidr("192.0.2.0/24"), &[DNS, DB, FTP, "192.0.2.0/24 80/TCP"])]
#[case::another_machine("u7vm", AllowScope::Addresses, &[DNS, DB, FTP, "10.0.0.200/32 443/TCP"])]
#[case::a_shortened_id("u8no", AllowScope::Addresses, &[DNS, DB, FTP, "10.0.0.4/32 9100/TCP"])]
#[case::a_range("s1ra", AllowScope::Range, &[DNS, DB, "shop{app=ftp} 21/TCP,30000-31500/TCP"])]
fn adds_a_rule_in_order(#[case] id: &str, #[case] scope: AllowScope, #[case] expected: &[&str]) {
    let allowed = allowed(id, &scope);
    assert_eq!(rules(&allowed.object), expected);
    let is_removed = |id: &str| !allowed.object.uncovered().iter().any(|entry| entry.id == id);
    assert!(allowed.id.starts_with(id) && is_removed(&allowed.id));
    let status = allowed.object.as_proposal().unwrap().status.clone().unwrap();
    let mut counted = status.clone();
    counted.update_counts();
    assert_eq!(status, counted);
}

#[rstest]
#[case::icmp("u9icmp", AllowScope::Addresses, RefusalReason::ProtocolWithoutRule { protocol: Protocol::Icmp })]
#[case::a_node_port("uanp", AllowScope::Addresses, RefusalReason::NodePort)]
#[case::no_address("ubno", AllowScope::Addresses, RefusalReason::NoAddress { id: "ubno".into() })]
#[case::no_labels("udark", peer(), RefusalReason::NoSelector { id: "udark".into() })]
#[case::empty_labels("udark", AllowScope::Peer { selector: Some(LabelSelector::default()) }, RefusalReason::NoSelector { id: "udark".into() })]
#[case::an_address_as_a_peer("u3f9k", peer(), RefusalReason::NoSelector { id: "u3f9k".into() })]
#[case::another_network("u3f9k", cidr("198.51.100.0/24"), RefusalReason::OutsideBlocks { missing: vec![net("203.0.113.7/32")], blocks: vec![net("198.51.100.0/24")] })]
#[case::one_of_two_addresses("u3f9x", cidr("198.51.100.0/24"), RefusalReason::OutsideBlocks { missing: vec![net("2001:db8::9/128")], blocks: vec![net("198.51.100.0/24")] })]
#[case::in_neither_of_two_networks("u3f9k", cidr("198.51.100.0/24,192.0.2.0/24"), RefusalReason::OutsideBlocks { missing: vec![net("203.0.113.7/32")], blocks: vec![net("192.0.2.0/24"), net("198.51.100.0/24")] })]
#[case::in_a_private_range("u7vm", any(), RefusalReason::LeftOut { missing: vec![net("10.0.0.200/32")] })]
#[case::no_range("u3f9k", AllowScope::Range, RefusalReason::NoSuggestion { id: "u3f9k".into() })]
#[case::a_range_as_a_peer("s1range", peer(), RefusalReason::IsSuggestion { id: "s1range".into() })]
#[case::unknown("xxxx", AllowScope::Addresses, RefusalReason::UnknownId { id: "xxxx".into() })]
#[case::nothing("", AllowScope::Addresses, RefusalReason::ShortId { id: String::new() })]
#[case::too_short("u8n", AllowScope::Addresses, RefusalReason::ShortId { id: "u8n".into() })]
#[case::several("u3f9", AllowScope::Addresses, RefusalReason::AmbiguousId { id: "u3f9".into(), candidates: vec!["u3f9k".into(), "u3f9x".into()] })]
fn refuses_what_cannot_be_a_rule(
    #[case] id: &str,
    #[case] scope: AllowScope,
    #[case] expected: RefusalReason,
) {
    assert_eq!(refused(proposal(), id, &scope), expected);
    assert!(!expected.next_step().to_string().is_empty() && !expected.to_string().ends_with('.'));
}

/// Goldmane reports a private network without an address.
#[test]
fn a_network_has_no_observed_addresses() {
    let mut object: Resource = proposal().into();
    let item = &mut object.uncovered_mut()[0];
    item.peer.kind = Some("Network".to_owned());
    item.peer.addresses = vec!["10.0.0.11".to_owned()];
    assert_eq!(
        refused(object.clone(), "u3f9k", &AllowScope::Addresses),
        RefusalReason::NoAddress { id: "u3f9k".into() }
    );
    let allowed = allow(&object, "u3f9k", &cidr("172.16.0.0/12")).unwrap();
    assert_eq!(allowed.warnings, [Warning::Unchecked { networks: vec![net("172.16.0.0/12")] }]);
}

/// A rule that leaves out private addresses would have no effect for a private network.
#[test]
fn refuses_to_leave_out_a_private_network() {
    let mut object: Resource = proposal().into();
    let peer = &mut object.uncovered_mut()[0].peer;
    *peer = PeerRef { kind: Some("Network".to_owned()), ..PeerRef::default() };
    peer.name = Some("pvt".to_owned());
    let scope = AllowScope::Any { except: vec![net("10.0.0.0/8")] };
    let expected = RefusalReason::LeftOut { missing: vec![net("10.0.0.0/8")] };
    assert_eq!(refused(object.clone(), "u3f9k", &scope), expected);
    object.uncovered_mut()[0].peer.name = Some("pub".to_owned());
    assert!(allow(&object, "u3f9k", &scope).is_ok());
}

#[rstest]
#[case::nothing("u3f9k", cidr("203.0.113.0/24"), &[])]
#[case::unknown_address("ubno", cidr("192.0.2.0/24"), &[Warning::Unchecked { networks: vec![net("192.0.2.0/24")] }])]
#[case::pods("ucron", cidr("10.99.0.0/16"), &[Warning::Unchecked { networks: vec![net("10.99.0.0/16")] }, Warning::Pods])]
#[case::a_node("u8node", AllowScope::Addresses, &[Warning::Node])]
fn warns_about_a_rule_that_may_have_no_effect(
    #[case] id: &str,
    #[case] scope: AllowScope,
    #[case] expected: &[Warning],
) {
    assert_eq!(allowed(id, &scope).warnings, expected);
}

#[test]
fn moves_the_counts_to_the_evidence_of_the_rule() {
    let object = allowed("u3f9k", &AllowScope::Addresses).object;
    let rule = object.evidence().last().unwrap();
    assert_eq!(rule.provenance, Provenance::Manual);
    assert_eq!((rule.count, rule.port), (97, Some(443)));
    assert_eq!(rule.peer.names, ["api.example.com"]);
    assert_eq!(rule.first_seen, Some(time("2026-09-01T10:00:00Z")));
}

#[test]
fn clears_other_entries_in_the_same_network() {
    let mut object: Resource = proposal().into();
    object.uncovered_mut()[1].peer.addresses.clear();
    object.uncovered_mut()[1].peer.address = Some("203.0.113.9".to_owned());
    let allowed = allow(&object, "u3f9k", &cidr("203.0.113.0/24")).unwrap();
    assert_eq!(allowed.cleared, ["u3f9x"]);
    let rule = allowed.object.evidence().last().unwrap();
    assert_eq!(rule.count, 100);
    assert_eq!(rule.first_seen, Some(time("2026-08-01T10:00:00Z")));
    assert_eq!(rule.last_seen, Some(time("2026-09-03T10:00:00Z")));
    assert_eq!(rule.peer.address.as_deref(), Some("203.0.113.0/24"));
    assert_eq!(rule.notes.len(), 2, "{:?}", rule.notes);
}

#[test]
fn any_allows_outside_addresses_and_no_excluded_ones() {
    let allowed = allowed("u3f9k", &any());
    assert_eq!(allowed.cleared, ["u3f9x"]);
    assert!(allowed.object.uncovered().iter().any(|entry| entry.id == "u7vm"));
    assert_eq!(allowed.warnings, [], "both families are allowed");
}

#[rstest]
#[case::one_family("u3f9k", cidr("0.0.0.0/0"), &[Warning::OneFamily { cidr: net("0.0.0.0/0") }])]
#[case::a_node("u8node", AllowScope::Addresses, &[Warning::Node])]
#[case::a_domain_name("u3f9k", AllowScope::Addresses, &[Warning::DomainName { name: "api.example.com".into() }])]
#[case::a_domain_name_in_a_range("u3f9k", cidr("203.0.113.0/24"), &[])]
#[case::nothing("u7vm", AllowScope::Addresses, &[])]
fn warns_about_addresses_that_stay_denied(
    #[case] id: &str,
    #[case] scope: AllowScope,
    #[case] expected: &[Warning],
) {
    assert_eq!(allowed(id, &scope).warnings, expected);
}

#[test]
fn adds_no_rule_twice() {
    let mut object = allowed("u3f9k", &AllowScope::Addresses).object;
    object.uncovered_mut().extend(proposal().status.unwrap().uncovered.into_iter().take(1));
    let again = allow(&object, "u3f9k", &AllowScope::Addresses).unwrap();
    assert_eq!(again.warnings.last(), Some(&Warning::AllowedBefore));
    assert_eq!(rules(&again.object), rules(&object));
    assert_eq!(again.object.evidence().len(), object.evidence().len());
}

#[test]
fn adds_a_port_to_the_rule_of_its_peer() {
    let scope = AllowScope::Peer { selector: Some(labels("db")) };
    let allowed = allow(&policy().into(), "k7m2q9x4", &scope).unwrap();
    assert_eq!(rules(&allowed.object), ["shop{app=db} 5432/TCP,6379/TCP"]);
    let ports: Vec<_> = allowed.object.evidence().iter().map(|rule| rule.port).collect();
    assert_eq!(ports, [Some(5432), Some(6379), Some(80)], "next to the evidence of the same peer");
}

/// Istio's ambient mode sends connections between pods to a port of its own.
#[rstest]
#[case::this_version(netenf_learn::AMBIENT_TUNNEL_NOTE)]
#[case::another_version("Istio ambient: the connection arrives on port 15008")]
fn also_allows_the_port_of_the_tunnel(#[case] note: &str) {
    let mut own = proposal();
    let item = own.status.as_mut().unwrap().uncovered.iter_mut().find(|item| item.id == "ucron");
    item.unwrap().notes.push(note.to_owned());
    let allowed = allow(&own.into(), "ucron", &peer()).unwrap();
    assert_eq!(rules(&allowed.object)[0], "jobs{job=nightly} 8080/TCP,15008/TCP");
    let added: Vec<_> = allowed.object.evidence().iter().rev().take(2).collect();
    let ports = added.iter().map(|rule| (rule.port, rule.provenance, rule.count));
    let expected = [
        (Some(15_008), Provenance::Infrastructure, added[0].count),
        (Some(8080), Provenance::Manual, added[0].count),
    ];
    assert_eq!(ports.collect::<Vec<_>>(), expected);
    // Addresses are no pods.
    let outside = allow(&allowed.object, "u3f9k", &AllowScope::Addresses).unwrap();
    assert_eq!(rules(&outside.object).last().unwrap(), "203.0.113.7/32 443/TCP");
}

/// A violation does not show whether its destination is in ambient mode. Rules for other peers show
/// that it may be.
#[rstest]
#[case::no_rule_has_it(None, &[])]
#[case::the_rule_of_another_peer_has_it(Some("ftp"), &[Warning::Tunnel])]
#[case::the_rule_of_the_peer_has_it(Some("db"), &[])]
fn warns_that_a_violation_may_need_the_port_of_the_tunnel(
    #[case] with_tunnel: Option<&str>,
    #[case] expected: &[Warning],
) {
    let mut own = policy();
    let egress = own.spec.kubernetes.as_mut().unwrap().egress.as_mut().unwrap();
    let mut other = egress[0].clone();
    other.to.as_mut().unwrap()[0].pod_selector = Some(labels("ftp"));
    egress.push(other);
    for rule in egress {
        let pods = rule.to.iter().flatten().find_map(|peer| peer.pod_selector.clone());
        let has_tunnel = with_tunnel.is_some_and(|name| pods == Some(labels(name)));
        rule.ports.as_mut().unwrap().extend(has_tunnel.then(|| tunnel_port(Tunnel::Ambient)));
    }
    let scope = AllowScope::Peer { selector: Some(labels("db")) };
    let allowed = allow(&own.into(), "k7m2q9x4", &scope).unwrap();
    assert_eq!(allowed.warnings, expected);
    let ports =
        if with_tunnel == Some("db") { "5432/TCP,6379/TCP,15008/TCP" } else { "5432/TCP,6379/TCP" };
    assert!(rules(&allowed.object).contains(&format!("shop{{app=db}} {ports}")));
}

#[test]
fn removes_an_allowed_violation() {
    let allowed = allow(&policy().into(), "k7m2s", &AllowScope::Addresses).unwrap();
    assert_eq!(allowed.cleared, ["u3f9k"], "the same peer was uncovered");
    let status = allowed.object.as_policy().unwrap().status.clone().unwrap();
    let ids: Vec<&str> = status.violations.iter().map(|violation| &*violation.id).collect();
    assert_eq!(ids, ["k7m2q9x4", "m1admin"]);
    assert_eq!((status.active_violation_count, status.violation_count), (2, 20));
    assert_eq!(status.revision, Some(1));
    assert_eq!(status.rules.last().unwrap().count, 102);
}

#[test]
fn allows_an_acknowledged_violation() {
    let scope = AllowScope::Peer { selector: Some(labels("cache")) };
    let allowed = allow(&policy().into(), "p2w8r5t1", &scope).unwrap();
    let status = allowed.object.as_policy().unwrap().status.clone().unwrap();
    assert_eq!(status.acknowledged_violations, []);
    assert_eq!(status.active_violation_count, 3, "it was not active");
}

#[test]
fn unmarks_a_refused_rule_that_is_allowed() {
    let mut own = policy();
    let status = own.status.as_mut().unwrap();
    status.rules[1].peer.name = Some("cache".to_owned());
    status.rules[1].port = Some(7000);
    let scope = AllowScope::Peer { selector: Some(labels("cache")) };
    let allowed = allow(&own.into(), "p2w8r5t1", &scope).unwrap();
    let rule = &allowed.object.evidence()[1];
    assert_eq!((rule.refused, rule.provenance, rule.count), (false, Provenance::Manual, 6));
}

#[test]
fn refuses_what_another_policy_denies() {
    let expected =
        RefusalReason::DeniedElsewhere { by: "ClusterNetworkPolicy no-outside".to_owned() };
    assert_eq!(refused(policy(), "m1admin", &AllowScope::Addresses), expected);
}

#[test]
fn refuses_a_violation_without_a_port() {
    let mut own = policy();
    own.status.as_mut().unwrap().violations[0].dst_port = None;
    let expected = RefusalReason::NoPort { id: "k7m2q9x4".to_owned() };
    assert_eq!(refused(own, "k7m2q9x4", &peer()), expected);
}

#[test]
fn takes_the_direction_from_the_violation() {
    let mut own = policy();
    own.spec.direction = None;
    let spec = own.spec.kubernetes.as_mut().unwrap();
    spec.policy_types = Some(vec!["Ingress".to_owned(), "Egress".to_owned()]);
    assert_eq!(refused(own.clone(), "u3f9k", &AllowScope::Addresses), RefusalReason::NoDirection);
    own.status.as_mut().unwrap().violations[1].direction = Direction::Ingress;
    own.status.as_mut().unwrap().violations[1].source.address = Some("192.0.2.7".to_owned());
    own.status.as_mut().unwrap().violations[1].source.kind = None;
    own.status.as_mut().unwrap().violations[1].source.namespace = None;
    own.status.as_mut().unwrap().violations[1].source.name = None;
    let allowed = allow(&own.into(), "k7m2side", &AllowScope::Addresses).unwrap();
    assert_eq!(rules(&allowed.object), [DB, "192.0.2.7/32 443/TCP"]);
    let Some(crate::backend::Body::NetworkPolicy(spec, _)) = allowed.object.body() else {
        unreachable!("the backend is kubernetes")
    };
    assert_eq!(spec.ingress.as_ref().unwrap().len(), 1);
}

#[test]
fn does_not_move_existing_rules() {
    let mut own = policy();
    let spec = own.spec.kubernetes.as_mut().unwrap();
    let mut wide = spec.egress.as_ref().unwrap()[0].clone();
    wide.to.as_mut().unwrap()[0].namespace_selector = None;
    wide.ports = None;
    spec.egress.as_mut().unwrap().push(wide);
    let scope = AllowScope::Peer { selector: Some(labels("cache")) };
    let allowed = allow(&own.into(), "p2w8", &scope).unwrap();
    assert_eq!(rules(&allowed.object), ["shop{app=cache} 7000/TCP", DB, "{app=db} "]);
}

#[rstest]
#[case::another_port("ufront", &["cluster.local/ns/shop/sa/front 8080,9090"])]
#[case::another_identity("ubatch", &["cluster.local/ns/jobs/sa/batch 8080", "cluster.local/ns/shop/sa/front 8080"])]
fn istio_rules_allow_identities(#[case] id: &str, #[case] expected: &[&str]) {
    let allowed = allow(&istio_proposal().into(), id, &peer()).unwrap();
    assert_eq!(rules(&allowed.object), expected);
    assert_eq!(allowed.object.evidence().len(), 2);
    assert_eq!(allowed.object.uncovered().len(), 2);
}

#[rstest]
#[case::no_identity("uplain", peer(), RefusalReason::NoIdentity { id: "uplain".into() })]
#[case::an_address("uplain", AllowScope::Addresses, RefusalReason::NamesIdentities)]
#[case::a_network("ufront", cidr("10.0.0.0/8"), RefusalReason::NamesIdentities)]
#[case::anything("ufront", any(), RefusalReason::NamesIdentities)]
#[case::a_range("ufront", AllowScope::Range, RefusalReason::NoSuggestion { id: "ufront".into() })]
fn istio_rules_allow_nothing_else(
    #[case] id: &str,
    #[case] scope: AllowScope,
    #[case] expected: RefusalReason,
) {
    assert_eq!(refused(istio_proposal(), id, &scope), expected);
}

/// A caller outside the mesh has no identity, so only a rule for everyone can allow it.
#[test]
fn istio_rules_allow_everyone_on_request() {
    let scope = AllowScope::Any { except: Vec::new() };
    let allowed = allow(&istio_proposal().into(), "uplain", &scope).unwrap();
    assert_eq!(rules(&allowed.object), ["cluster.local/ns/shop/sa/front 8080", " 8080"]);
    assert_eq!(allowed.cleared, ["ubatch"], "which calls the same port");
    assert_eq!(allowed.warnings, [Warning::Everyone { port: 8080 }]);
}
