//! `export --into`: rules are added to a policy that a person keeps.

use rstest::rstest;

use crate::cilium_recording;
use crate::environment::Environment;
use crate::extended_rules::{follow_hints, learned};

const EXPORT: &str =
    "export deployment/web -n shop --assume-protect --dir policies --into web.yaml";

pub(crate) const NETWORK_POLICY: &str = "\
# Owned by the shop team.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web}
spec:
    policyTypes: [Egress]  # no ingress yet
    podSelector:
        matchLabels: {app: web}
    egress:
        # The payment provider.
        - ports: [{port: 443}]
          to: [{ipBlock: {cidr: 192.0.2.0/24}}]

# The end.
---
kind: ConfigMap
";

const CILIUM_POLICY: &str = "\
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata: {name: web, namespace: shop}
spec:
  egress:
  # Only these requests.
  - toFQDNs: [{matchName: api.example.com}]
    toPorts: [{ports: [{port: '443'}], rules: {http: [{method: GET}]}}]
  endpointSelector: {matchLabels: {'k8s:app': web}}
";

fn with_extended_rules() -> Environment {
    Environment::shared((), || {
        let environment = learned("cilium", &cilium_recording::flows(), "--external names");
        follow_hints(&environment);
        environment
    })
}

/// Exports twice, checks that the second time changes nothing, and returns the file.
fn export_twice(environment: &Environment, text: &str) -> String {
    environment.write("web.yaml", text);
    environment.run_ok(EXPORT);
    let once = environment.read("web.yaml");
    assert!(environment.run(EXPORT).stderr.contains("0 rules added"));
    assert_eq!(environment.read("web.yaml"), once);
    once
}

#[test]
fn a_network_policy_keeps_its_comments_and_its_order() {
    insta::assert_snapshot!(export_twice(&Environment::with_proposals(), NETWORK_POLICY), @"
    # Owned by the shop team.
    apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata: {name: web}
    spec:
        policyTypes: [Egress, Ingress]  # no ingress yet
        podSelector:
            matchLabels: {app: web}
        egress:
            # The payment provider.
            - ports: [{port: 443}]
              to: [{ipBlock: {cidr: 192.0.2.0/24}}]
            - to:
                  - namespaceSelector:
                        matchLabels:
                            kubernetes.io/metadata.name: kube-system
                    podSelector:
                        matchLabels:
                            k8s-app: kube-dns
              ports:
                  - port: 53
                    protocol: TCP
                  - port: 53
                    protocol: UDP
            - to:
                  - namespaceSelector:
                        matchLabels:
                            kubernetes.io/metadata.name: shop
                    podSelector:
                        matchLabels:
                            app: api
              ports:
                  - port: 8080
                    protocol: TCP

    # The end.
    ---
    kind: ConfigMap
    ");
}

#[test]
fn a_cilium_policy_gets_all_rules_in_its_language() {
    insta::assert_snapshot!(export_twice(&with_extended_rules(), CILIUM_POLICY), @r#"
    apiVersion: cilium.io/v2
    kind: CiliumNetworkPolicy
    metadata: {name: web, namespace: shop}
    spec:
      egress:
      # Only these requests.
      - toFQDNs: [{matchName: api.example.com}]
        toPorts: [{ports: [{port: '443'}], rules: {http: [{method: GET}]}}]
      - toEndpoints:
        - matchLabels:
            k8s-app: kube-dns
            k8s:io.kubernetes.pod.namespace: kube-system
        toPorts:
        - ports:
          - port: "53"
            protocol: TCP
          - port: "53"
            protocol: UDP
          rules:
            dns:
            - matchPattern: "*"
      - toEntities:
        - kube-apiserver
        toPorts:
        - ports:
          - port: "6443"
            protocol: TCP
      - toEntities:
        - host
        - remote-node
        toPorts:
        - ports:
          - port: "9100"
            protocol: TCP
      - toEndpoints:
        - matchLabels:
            app: db
            k8s:io.cilium.k8s.policy.cluster: east
            k8s:io.kubernetes.pod.namespace: data
        toPorts:
        - ports:
          - port: "5432"
            protocol: TCP
      - toFQDNs:
        - matchName: cdn.example.com
        toPorts:
        - ports:
          - port: "443"
            protocol: TCP
      - toFQDNs:
        - matchName: files.example.com
        toPorts:
        - ports:
          - port: "443"
            protocol: TCP
      endpointSelector: {matchLabels: {'k8s:app': web}}
      ingress:
      - fromEntities:
        - ingress
        toPorts:
        - ports:
          - port: "8080"
            protocol: TCP
    "#);
}

#[rstest]
#[case::windows("\n", "\r\n")]
#[case::empty_list("    egress:\n", "    ingress: []\n    egress:\n")]
#[case::types_as_block("[Egress]  # no ingress yet", "\n    - Egress")]
#[case::no_types("    policyTypes: [Egress]  # no ingress yet\n", "")]
fn other_styles_get_the_same_rules(#[case] old: &str, #[case] new: &str) {
    let environment = Environment::with_proposals();
    let rules = |text: &str| {
        let documents: Vec<serde_json::Value> =
            serde_saphyr::from_multiple(&export_twice(&environment, text)).unwrap();
        documents[0]["spec"]["egress"].clone()
    };
    assert_eq!(rules(&NETWORK_POLICY.replace(old, new)), rules(NETWORK_POLICY));
}

#[rstest]
#[case::extended_rules(NETWORK_POLICY, "a NetworkPolicy cannot hold its extended rules")]
#[case::more_pods(&CILIUM_POLICY.replace("{'k8s:app': web}", "{}"), "its pod selector")]
#[case::other_namespace(&CILIUM_POLICY.replace("shop", "bank"), "its namespace")]
#[case::not_yaml("spec: [", "not valid YAML")]
#[case::alias(
    "{kind: CiliumNetworkPolicy, spec: {endpointSelector: {matchLabels: {app: web}}, egress: &rules [{}], ingress: *rules}}",
    "anchors or aliases"
)]
fn a_file_that_does_not_fit_stays_as_it_is(#[case] text: &str, #[case] expected: &str) {
    let environment = with_extended_rules();
    environment.write("web.yaml", text);
    let run = environment.run(EXPORT);
    assert!(run.code == 1 && run.stderr.contains(expected), "{run}");
    assert_eq!(environment.read("web.yaml"), text);
}

#[rstest]
#[case::limited_lookups(
    CILIUM_POLICY.replace("http: [{method: GET}]", "dns: [{matchName: api.example.com}]"),
    "limits lookups"
)]
#[case::dormant_rules(NETWORK_POLICY.replace("[Egress]", "[Ingress]"), "policyTypes turns off")]
fn nothing_is_added_that_would_widen_the_rules_of_the_file(
    #[case] text: String,
    #[case] cause: &str,
) {
    let environment = if text.contains("Cilium") {
        with_extended_rules()
    } else {
        learned("calico-node", &cilium_recording::flows(), "")
    };
    environment.write("web.yaml", &text);
    let run = environment.run(&format!("{EXPORT} --direction egress"));
    assert!(run.code != 0 && run.stderr.contains(cause), "{run}");
    assert_eq!(environment.read("web.yaml"), text);
}
