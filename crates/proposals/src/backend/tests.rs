use netenf_api::Direction;
use netenf_objects::Language;
use netenf_policy::Selector;
use serde_json::json;

use super::*;
use crate::fixture;

#[test]
fn capabilities_name_their_backend() {
    for backend in Backend::ALL {
        assert_eq!(of_kind(capabilities(*backend).kind), *backend);
    }
}

#[test]
fn the_body_is_that_of_the_backend() {
    let mut spec = fixture::istio_proposal().spec;
    spec.kubernetes = Some(k8s_openapi::api::networking::v1::NetworkPolicySpec::default());
    assert_eq!(Body::of_proposal(&spec), spec.istio.as_ref().map(Body::AuthorizationPolicy));
    spec.istio = None;
    assert_eq!(Body::of_proposal(&spec), None);
    spec.direction = None;
    let object = netenf_api::WorkloadNetworkPolicyProposal::new("web", spec);
    assert_eq!(crate::lifecycle::Resource::from(object).direction(), Some(Direction::Ingress));
}

/// A rule without its peer would allow everyone.
#[test]
fn a_network_policy_has_no_rule_for_a_peer_that_it_cannot_name() {
    let targets = [Target::Entity("world"), Target::DomainName("example.com".to_owned())];
    let rules = targets.each_ref().map(|target| TargetRule {
        target,
        ports: Vec::new(),
        dns_ports: Vec::new(),
    });
    let spec =
        policy_spec(Language::NetworkPolicy, &Selector::default(), Direction::Egress, &rules);
    assert_eq!(spec, json!({"podSelector": {}, "policyTypes": ["Egress"]}));
}
