//! Extended rules with a real API server: the companion for Cilium.

use netenf_testkit::binary::peer_program;
use netenf_testkit::control_plane::Options;
use serde_json::{Value, json};

use crate::agent::{Agent, account};
use crate::enforcer::plugin;
use crate::kubectl::Kubectl;
use crate::new_plane;
use crate::objects::policy;

pub(crate) const NAME: &str = "deployment-web-egress";
pub(crate) const POLICY: &str = "wnp/deployment-web-egress";
pub(crate) const NATIVE: &str = "networkpolicy/deployment-web-egress";
pub(crate) const COMPANION: &str = "ciliumnetworkpolicy/deployment-web-egress";

pub(crate) fn with_rules(mut object: Value) -> Value {
    let remote = json!({"cluster": "east", "namespace": "data", "podSelector": {"matchLabels": {"app": "db"}}});
    let peers = [
        json!({"entity": "ApiServer"}),
        json!({"remotePods": remote}),
        json!({"domainName": "*.example.com"}),
    ];
    object["spec"]["extendedRules"] =
        json!(peers.map(|peer| json!({"peer": peer, "ports": [{"port": 443}]})));
    object
}

#[test]
fn the_companion_is_there_whenever_the_network_policy_is() {
    let definition = peer_program("hubble").with_file_name("data/ciliumnetworkpolicies.yaml");
    let plane = new_plane(Options::default());
    let _agent = Agent::start(&account(&plane), "one");
    let kubectl = Kubectl::in_new_namespace(plane.admin(), "shop");
    kubectl.apply(&with_rules(policy(NAME, "protect")));
    kubectl.wait_for_condition(POLICY, "Enforced", "False", "Unenforceable");
    Kubectl::new(plane.admin(), "kube-system").apply(&plugin("cilium"));
    kubectl.wait_for_condition(POLICY, "Enforced", "False", "Refused");
    assert_eq!(kubectl.get(NATIVE), None);

    kubectl.run(&format!("create -f {}", definition.display()));
    kubectl.wait_for_condition(POLICY, "Enforced", "True", "Protecting");
    kubectl.wait("both objects own the companion", |kubectl| {
        kubectl.get(COMPANION).is_some_and(|companion| {
            companion["metadata"]["ownerReferences"][1]["kind"] == "NetworkPolicy"
        })
    });
    let spec = kubectl.get(COMPANION).unwrap()["spec"].take();
    assert_eq!(spec["egress"][3]["toFQDNs"], json!([{"matchPattern": "**.example.com"}]));

    kubectl.patch(
        COMPANION,
        &json!({"specs": [{"endpointSelector": {}, "egress": [{"toEntities": ["all"]}]}]}),
    );
    kubectl.wait("the change is reverted", |kubectl| {
        kubectl
            .get(COMPANION)
            .is_some_and(|companion| companion["specs"].is_null() && companion["spec"] == spec)
    });
    kubectl.patch(POLICY, &json!({"spec": {"mode": "monitor"}}));
    kubectl.wait("the companion is deleted", |kubectl| kubectl.get(COMPANION).is_none());
    assert_eq!(kubectl.get(NATIVE), None);
}
