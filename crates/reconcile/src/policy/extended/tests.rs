use netenf_api::metadata::{DNS_PROXY_ANNOTATION, EXTENDED_RULES_ANNOTATION, SUSPENDED_ANNOTATION};
use netenf_api::{Backend, Mode, WorkloadNetworkPolicy};
use netenf_objects::Enforcer;
use netenf_objects::istio::DryRunSupport;
use netenf_policy::ExtendedSupport;
use netenf_proposals::native_policy::NativePolicyKind;
use rstest::rstest;
use serde_json::json;

use super::*;
use crate::sample::{self, described, foreign, now};
use crate::{ManagedObject, reconcile_policy};

fn policy(mode: Mode, entities: &[&str]) -> WorkloadNetworkPolicy {
    let mut policy = sample::policy(Backend::Kubernetes, mode);
    let rules = entities
        .iter()
        .map(|entity| json!({"peer": {"entity": entity}, "ports": [{"port": 8080}]}));
    policy.spec.extended_rules = serde_json::from_value(rules.collect()).unwrap();
    policy
}

fn enforced_by(support: ExtendedSupport) -> ExtendedState<'static> {
    ExtendedState {
        enforcer: ExtendedEnforcer { support: Some(support), ..ExtendedEnforcer::default() },
        ..ExtendedState::default()
    }
}

fn plan(
    policy: &WorkloadNetworkPolicy,
    native: Option<&NativePolicy>,
    extended: ExtendedState<'_>,
) -> Vec<Step> {
    reconcile_policy(&PolicyState {
        policy,
        native,
        backend: Backend::Kubernetes,
        enforcer: Enforcer::Present { name: "a plugin" },
        extended,
        dry_run: DryRunSupport::Unknown,
        reach: None,
        missed_pods: &[],
        bypassed_by: None,
        neighbors: crate::Neighbors::default(),
        nodes: None,
        refusal: None,
        now: &now(),
    })
}

fn written(steps: &[Step]) -> Vec<NativePolicy> {
    let objects = steps.iter().filter_map(|step| match step {
        Step::Create(ManagedObject::Native(native))
        | Step::Replace(ManagedObject::Native(native)) => Some((**native).clone()),
        _ => None,
    });
    objects.collect()
}

#[test]
fn the_companion_is_created_first_and_removed_last() {
    let cilium = enforced_by(ExtendedSupport::Cilium);
    let steps = plan(&policy(Mode::Protect, &["Nodes"]), None, cilium);
    assert_eq!(described(&steps[..2]), ["create CiliumNetworkPolicy", "create NetworkPolicy"]);

    let [companion, native] = <[NativePolicy; 2]>::try_from(written(&steps)).unwrap();
    let cilium = ExtendedState { companion: Some(&companion), ..cilium };
    let steps = plan(&policy(Mode::Monitor, &["Nodes"]), Some(&native), cilium);
    assert_eq!(described(&steps[..1]), ["delete NetworkPolicy"]);
    assert!(!described(&steps).iter().any(|step| step.contains("CiliumNetworkPolicy")));
    let steps = plan(&policy(Mode::Monitor, &["Nodes"]), None, cilium);
    assert_eq!(described(&steps[..1]), ["delete CiliumNetworkPolicy"]);
    let steps = plan(&policy(Mode::Protect, &[]), Some(&native), cilium);
    assert_eq!(described(&steps[..1]), ["delete CiliumNetworkPolicy"]);
}

#[test]
fn node_agents_get_an_annotation_and_the_addresses_of_the_api_server() {
    let api_server = ["10.0.0.1".parse().unwrap()];
    let enforcer = ExtendedEnforcer {
        support: Some(ExtendedSupport::NodeAgent),
        api_server: &api_server,
        lacks_deep_patterns: false,
    };
    let nodes = ExtendedState { enforcer, ..ExtendedState::default() };
    let steps = plan(&policy(Mode::Protect, &["ApiServer", "Nodes"]), None, nodes);
    let [native] = <[NativePolicy; 1]>::try_from(written(&steps)).unwrap();
    assert_eq!(native.spec["ingress"][1]["from"], json!([{"ipBlock": {"cidr": "10.0.0.1/32"}}]));
    let annotation = &native.metadata.annotations.as_ref().unwrap()[EXTENDED_RULES_ANNOTATION];
    assert!(annotation.contains("Nodes") && !annotation.contains("ApiServer"), "{annotation}");

    let steps = plan(&policy(Mode::Protect, &[]), Some(&native), nodes);
    assert_eq!(written(&steps)[0].metadata.annotations, None);
}

#[rstest]
#[case::unknown(ExtendedState::default(), "Nodes")]
#[case::other_plugin(enforced_by(ExtendedSupport::Unsupported), "Nodes")]
#[case::proxy(enforced_by(ExtendedSupport::NodeAgent), "IngressProxy")]
#[case::no_addresses(enforced_by(ExtendedSupport::NodeAgent), "ApiServer")]
fn nothing_is_written_for_a_rule_that_is_not_enforced(
    #[case] state: ExtendedState<'_>,
    #[case] entity: &str,
) {
    assert_refused(state, entity);
}

#[test]
fn nothing_is_written_beside_a_foreign_companion() {
    let other = NativePolicy {
        kind: NativePolicyKind::CiliumNetworkPolicy,
        ..foreign(Backend::Kubernetes)
    };
    assert_refused(
        ExtendedState { companion: Some(&other), ..enforced_by(ExtendedSupport::Cilium) },
        "Nodes",
    );
}

#[test]
fn nothing_is_written_if_cilium_would_refuse_the_companion() {
    let companion_refusal = Some("it needs a setting");
    assert_refused(
        ExtendedState { companion_refusal, ..enforced_by(ExtendedSupport::Cilium) },
        "Nodes",
    );
}

fn assert_refused(state: ExtendedState<'_>, entity: &str) {
    for (mode, condition) in [
        (Mode::Protect, "Enforced=False/Unenforceable"),
        (Mode::Monitor, "WouldDeny=True/Unenforceable"),
    ] {
        let steps = plan(&policy(mode, &[entity]), None, state);
        assert_eq!(written(&steps), []);
        assert!(described(&steps)[0].contains(condition), "{:?}", described(&steps));
    }
}

#[rstest]
#[case(ExtendedSupport::Gke, "FQDNNetworkPolicy")]
#[case(ExtendedSupport::Eks, "ApplicationNetworkPolicy")]
fn an_isolating_companion_never_exists_alone(#[case] support: ExtendedSupport, #[case] kind: &str) {
    let mut own = policy(Mode::Protect, &[]);
    let spec = json!({"mode": "protect", "backend": "kubernetes",
        "kubernetes": {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"]},
        "extendedRules": [{"peer": {"domainName": "example.com"}, "ports": [{"port": 443}]}]});
    own.spec = serde_json::from_value(spec).unwrap();
    let steps = plan(&own, None, enforced_by(support));
    assert_eq!(described(&steps[..2]), ["create NetworkPolicy", &format!("create {kind}")]);
    let [native, companion] = <[NativePolicy; 2]>::try_from(written(&steps)).unwrap();
    own.spec.mode = Mode::Monitor;
    let steps = plan(
        &own,
        Some(&native),
        ExtendedState { companion: Some(&companion), ..enforced_by(support) },
    );
    assert_eq!(described(&steps[..2]), [&format!("delete {kind}"), "delete NetworkPolicy"]);
}

/// An egress policy that asks for the DNS proxy, and whose outside server is in this state.
fn with_outside_server(mode: Mode, state: &str) -> WorkloadNetworkPolicy {
    let mut policy = json!(policy(mode, &[]));
    policy["metadata"]["annotations"] = json!({DNS_PROXY_ANNOTATION: "true"});
    policy["spec"]["kubernetes"] =
        json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"]});
    let item = json!({"id": "u1", "peer": {"kind": "External", "address": "203.0.113.7"}, "port": 443,
        "protocol": "TCP", "reason": "External", "accepted": state == "blocked"});
    match state {
        "by name" => {
            policy["spec"]["extendedRules"] =
                json!([{"peer": {"domainName": "a.example.com"}, "ports": [{"port": 443}]}]);
        }
        "by address" => {}
        _ => policy["status"] = json!({"uncovered": [item]}),
    }
    match state {
        "suspended" => policy["metadata"]["annotations"][SUSPENDED_ANNOTATION] = json!("now"),
        "not asked for" => policy["metadata"]["annotations"] = json!({}),
        _ => {}
    }
    serde_json::from_value(policy).unwrap()
}

#[rstest]
#[case(Mode::Monitor, "undecided", None)]
#[case(Mode::Monitor, "by name", None)]
#[case(Mode::Monitor, "by address", Some("delete"))]
#[case(Mode::Monitor, "blocked", Some("delete"))]
#[case(Mode::Monitor, "suspended", Some("delete"))]
#[case(Mode::Monitor, "not asked for", Some("delete"))]
#[case(Mode::Protect, "by name", Some("replace"))]
#[case(Mode::Protect, "undecided", Some("delete"))]
fn the_dns_proxy_stays_only_while_it_is_needed(
    #[case] mode: Mode,
    #[case] state: &str,
    #[case] expected: Option<&str>,
) {
    let cilium = ExtendedState { has_dns_proxy: true, ..enforced_by(ExtendedSupport::Cilium) };
    let steps = plan(&with_outside_server(Mode::Monitor, "undecided"), None, cilium);
    let [proxy] = <[NativePolicy; 1]>::try_from(written(&steps)).unwrap();
    assert_eq!(proxy.spec["enableDefaultDeny"], json!({"egress": false, "ingress": false}));

    let cilium = ExtendedState { companion: Some(&proxy), ..cilium };
    let steps = described(&plan(&with_outside_server(mode, state), None, cilium));
    let write = steps.iter().find_map(|step| step.strip_suffix(" CiliumNetworkPolicy"));
    assert_eq!(write, expected);
}
