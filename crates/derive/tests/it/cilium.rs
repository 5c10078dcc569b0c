//! What Cilium needs beyond a NetworkPolicy, since it matches identities and not addresses.

use netenf_derive::{Derivation, Language, Options, Symbol, backend};
use rstest::rstest;
use serde_json::Value;

use crate::manifest::*;

/// The peers of one CiliumNetworkPolicy without DNS, then the reasons of what is uncovered.
pub(crate) fn peers(derivation: &Derivation<'_>, name: &str) -> String {
    let policies = derivation.policies(Language::Cilium);
    let policy = policies.iter().find(|policy| policy.name() == name).unwrap();
    let spec = backend::native(policy, Language::Cilium)["spec"].take();
    let rules =
        ["ingress", "egress"].into_iter().filter_map(|field| spec[field].as_array()).flatten();
    let fields =
        rules.flat_map(|rule| rule.as_object().unwrap()).filter(|(field, _)| *field != "toPorts");
    let names = fields.map(|(_, peers)| match &peers[0] {
        Value::String(name) => name.clone(),
        peer => peer.get("matchName").map_or_else(
            || peer["matchLabels"].to_string(),
            |name| name.as_str().unwrap().to_owned(),
        ),
    });
    let uncovered = policy.uncovered.iter().map(|item| format!("!{}", item.reason));
    names.filter(|name| !name.contains("kube-dns")).chain(uncovered).collect::<Vec<_>>().join(" ")
}

fn with_peer(symbol: Symbol, peer: &str) -> Options {
    Options { bindings: bound(symbol, peer).bindings, ..enforced_by("cilium") }
}

fn exposed(fields: &str) -> String {
    deployment("web", "") + &service("web", &format!("{fields}, ports: [{{port: 80}}]"))
}

#[rstest]
#[case::balancer("type: LoadBalancer", "remote-node world")]
#[case::local("type: LoadBalancer, externalTrafficPolicy: Local", "world")]
#[case::ranges(
    "type: LoadBalancer, loadBalancerSourceRanges: [192.0.2.0/24]",
    "192.0.2.0/24 remote-node"
)]
#[case::node_port("type: NodePort", "10.0.0.0/8 remote-node")]
fn requests_may_enter_by_another_node(#[case] fields: &str, #[case] expected: &str) {
    let options = with_peer(Symbol::NodePortClients, "10.0.0.0/8");
    assert_eq!(
        with(&exposed(fields), "", &options, |derivation| peers(
            derivation,
            "deployment-web-ingress"
        )),
        expected
    );
}

#[rstest]
#[case("gke-dataplane-v2", "anywhere 80")]
#[case("calico", "0.0.0.0/0 80, ::/0 80")]
fn a_network_policy_for_cilium_admits_nodes_by_naming_no_peer(
    #[case] enforcer: &str,
    #[case] expected: &str,
) {
    let ingress = |derivation: &Derivation<'_>| rules(derivation, "deployment-web-ingress");
    assert_eq!(with(&exposed("type: LoadBalancer"), "", &enforced_by(enforcer), ingress), expected);
}

#[rstest]
#[case::through_any_tunnel(enforced_by("cilium"), "all")]
#[case::named(with_peer(Symbol::WebhookClients, "172.16.0.0/28"), "172.16.0.0/28 kube-apiserver")]
fn a_webhook_admits_the_api_server(#[case] options: Options, #[case] expected: &str) {
    let manifests = exposed("type: ClusterIP")
        + &object(
            "apiregistration.k8s.io/v1 APIService a",
            "spec: {service: {name: web, port: 80}}",
        );
    assert_eq!(
        with(&manifests, "", &options, |derivation| peers(derivation, "deployment-web-ingress")),
        expected
    );
}

#[rstest]
#[case::class(
    "networking.k8s.io/v1 Ingress i",
    "ingressClassName: cilium, backend: {serviceName: web, servicePort: 80}"
)]
#[case::gateway(
    "gateway.networking.k8s.io/v1 HTTPRoute r",
    "parentRefs: [{name: g}], rules: [{backendRefs: [{name: web, port: 80}]}]"
)]
fn its_own_proxy_is_an_entity(#[case] head: &str, #[case] spec: &str) {
    let manifests = exposed("type: ClusterIP")
        + &object(head, &format!("spec: {{{spec}}}"))
        + &object("gateway.networking.k8s.io/v1 Gateway g", "spec: {gatewayClassName: cilium}");
    with(&manifests, "", &enforced_by("cilium"), |derivation| {
        let name = "deployment-web-ingress";
        assert_eq!(
            [peers(derivation, name), rules(derivation, name)],
            ["ingress", "!UnknownOwner"]
        );
    });
}

#[rstest]
#[case::other_labels("app: db, ", r#"{"app":"db","k8s:io.kubernetes.pod.namespace":"shop"}"#)]
#[case::no_other_label("", "!NoSelector")]
fn no_rule_has_a_label_that_it_ignores(#[case] labels: &str, #[case] expected: &str) {
    let spec = format!(
        "spec: {{selector: {{{labels}statefulset.kubernetes.io/pod-name: db-0}}, ports: [{{port: 80}}]}}"
    );
    let manifests = web("X", "one:80") + &object("v1 Service one", &spec);
    assert_eq!(
        with(&manifests, "", &enforced_by("cilium"), |derivation| peers(
            derivation,
            "deployment-web-egress"
        )),
        expected
    );
}

#[rstest]
#[case::through_any_node("Cluster", "192.0.2.0/24 80, 198.51.100.0/24 80, !Node")]
#[case::through_its_own_node("Local", "192.0.2.0/24 80, 198.51.100.0/24 80")]
fn a_network_policy_with_source_ranges_cannot_admit_the_nodes(
    #[case] policy: &str,
    #[case] expected: &str,
) {
    let manifests = exposed(&format!(
        "type: LoadBalancer, externalTrafficPolicy: {policy}, \
         loadBalancerSourceRanges: [192.0.2.0/24, 198.51.100.0/24]"
    ));
    let ingress = |derivation: &Derivation<'_>| rules(derivation, "deployment-web-ingress");
    assert_eq!(with(&manifests, "", &enforced_by("gke-dataplane-v2"), ingress), expected);
}
