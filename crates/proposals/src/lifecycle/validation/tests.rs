use netenf_api::WorkloadNetworkPolicy;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::backend::InvalidField;

fn policy(labels: &Value, backend: &str, body: &Value) -> Resource {
    let document = json!({
        "metadata": {"name": "web", "namespace": "shop", "labels": labels},
        "spec": {"backend": backend, backend: body},
    });
    serde_json::from_value::<WorkloadNetworkPolicy>(document).unwrap().into()
}

fn lines(fields: &[InvalidField]) -> Vec<String> {
    fields.iter().map(ToString::to_string).collect()
}

/// The findings in a policy with one egress rule.
fn rule(field: &str, value: &Value) -> Findings {
    let body =
        json!({"podSelector": {"matchLabels": {"app": "web"}}, "egress": [{field: [value]}]});
    validate(&policy(&json!({}), "kubernetes", &body))
}

const PORT_NUMBER: &str = "a port from 1 to 65535";
const PORT_NAME: &str = "a port number without quotes, or a port name: up to 15 characters of a-z, 0-9 and single '-', with a letter";

#[rstest]
#[case::port(json!({"port": 443, "protocol": "TCP"}), "")]
#[case::first_port(json!({"port": 1}), "")]
#[case::last_port(json!({"port": 65535}), "")]
#[case::any_port(json!({"protocol": "SCTP"}), "")]
#[case::port_zero(json!({"port": 0}), &format!("port is 0, expected {PORT_NUMBER}"))]
#[case::port_too_great(json!({"port": 70000}), &format!("port is 70000, expected {PORT_NUMBER}"))]
#[case::negative_port(json!({"port": -1}), &format!("port is -1, expected {PORT_NUMBER}"))]
#[case::name(json!({"port": "https-alt"}), "")]
#[case::number_in_quotes(json!({"port": "8443"}), &format!("port is \"8443\", expected {PORT_NAME}"))]
#[case::upper_case_name(json!({"port": "HTTP"}), &format!("port is \"HTTP\", expected {PORT_NAME}"))]
#[case::long_name(json!({"port": "sixteen-letters-"}), &format!("port is \"sixteen-letters-\", expected {PORT_NAME}"))]
#[case::range(json!({"port": 8000, "endPort": 8010}), "")]
#[case::range_of_one(json!({"port": 8000, "endPort": 8000}), "")]
#[case::reversed_range(json!({"port": 8010, "endPort": 8000}), "endPort is 8000, expected at least the value of port, 8010")]
#[case::range_too_long(json!({"port": 8010, "endPort": 65536}), &format!("endPort is 65536, expected {PORT_NUMBER}"))]
#[case::range_of_a_name(json!({"port": "http", "endPort": 90}), "endPort is 90, expected no endPort beside a port name")]
#[case::range_without_start(json!({"endPort": 90}), "endPort is 90, expected a port beside it")]
#[case::lower_case_protocol(json!({"port": 53, "protocol": "udp"}), "protocol is \"udp\", expected TCP, UDP or SCTP")]
#[case::other_protocol(json!({"protocol": "ICMP"}), "protocol is \"ICMP\", expected TCP, UDP or SCTP")]
fn checks_ports_like_kubernetes(#[case] port: Value, #[case] expected: &str) {
    let expected = match expected {
        "" => Vec::new(),
        one => vec![format!("spec.kubernetes.egress[0].ports[0].{one}")],
    };
    assert_eq!(lines(&rule("ports", &port).errors), expected);
}

const CIDR: &str = "a CIDR such as 203.0.113.0/24 or 2001:db8::/32";

#[rstest]
#[case::ipv4(json!({"cidr": "10.0.0.0/8"}), "", "")]
#[case::ipv6(json!({"cidr": "2001:db8::/32", "except": ["2001:db8:1::/48"]}), "", "")]
#[case::everything(json!({"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}), "", "")]
#[case::bits_after_the_prefix(json!({"cidr": "10.1.2.3/8"}), "", "cidr is \"10.1.2.3/8\", expected 10.0.0.0/8; older API servers read it so, and newer ones may refuse it")]
#[case::no_prefix(json!({"cidr": "10.1.2.3"}), "cidr is \"10.1.2.3\", expected a CIDR such as 10.1.2.3/32", "")]
#[case::prefix_too_long(json!({"cidr": "10.0.0.0/33"}), &format!("cidr is \"10.0.0.0/33\", expected {CIDR}"), "")]
#[case::not_an_address(json!({"cidr": "10.0.0/8"}), &format!("cidr is \"10.0.0/8\", expected {CIDR}"), "")]
#[case::leading_zeros(json!({"cidr": "010.0.0.0/8"}), &format!("cidr is \"010.0.0.0/8\", expected {CIDR}"), "")]
#[case::empty(json!({"cidr": ""}), &format!("cidr is \"\", expected {CIDR}"), "")]
#[case::exception_outside(json!({"cidr": "10.0.0.0/8", "except": ["11.0.0.0/16"]}), "except[0] is \"11.0.0.0/16\", expected a smaller network within 10.0.0.0/8", "")]
#[case::exception_of_all(json!({"cidr": "10.0.0.0/8", "except": ["10.0.0.0/8"]}), "except[0] is \"10.0.0.0/8\", expected a smaller network within 10.0.0.0/8", "")]
#[case::invalid_exception(json!({"cidr": "10.0.0.0/8", "except": ["ten"]}), &format!("except[0] is \"ten\", expected {CIDR}"), "")]
fn checks_address_blocks_like_kubernetes(
    #[case] block: Value,
    #[case] error: &str,
    #[case] warning: &str,
) {
    let findings = rule("to", &json!({"ipBlock": block}));
    let expected = |one: &str| match one {
        "" => Vec::new(),
        one => vec![format!("spec.kubernetes.egress[0].to[0].ipBlock.{one}")],
    };
    assert_eq!(lines(&findings.errors), expected(error));
    assert_eq!(lines(&findings.warnings), expected(warning));
}

const AT_BOTH_ENDS: &str = "expected a label value: up to 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends";

#[rstest]
#[case::labels(json!({"matchLabels": {"app.kubernetes.io/name": "web", "empty": ""}}), "")]
#[case::value(json!({"matchLabels": {"app": "-web"}}), &format!(".matchLabels[app] is \"-web\", {AT_BOTH_ENDS}"))]
#[case::expressions(json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["a"]}, {"key": "b", "operator": "Exists"}]}), "")]
#[case::no_values(json!({"matchExpressions": [{"key": "app", "operator": "In"}]}), ".matchExpressions[0].values is [], expected at least one value")]
#[case::values_without_use(json!({"matchExpressions": [{"key": "app", "operator": "Exists", "values": ["a"]}]}), ".matchExpressions[0].values is [a], expected no values for this operator")]
#[case::operator(json!({"matchExpressions": [{"key": "app", "operator": "Is"}]}), ".matchExpressions[0].operator is \"Is\", expected In, NotIn, Exists or DoesNotExist")]
#[case::value_of_an_expression(json!({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["a b"]}]}), &format!(".matchExpressions[0].values[0] is \"a b\", {AT_BOTH_ENDS}"))]
fn checks_selectors_like_kubernetes(#[case] selector: Value, #[case] expected: &str) {
    let of = |path: &str| match expected {
        "" => Vec::new(),
        one => vec![format!("{path}{one}")],
    };
    let peer = rule("to", &json!({"podSelector": selector}));
    assert_eq!(lines(&peer.errors), of("spec.kubernetes.egress[0].to[0].podSelector"));
    let own = validate(&policy(&json!({}), "kubernetes", &json!({"podSelector": selector})));
    assert_eq!(lines(&own.errors), of("spec.kubernetes.podSelector"));
    let istio = validate(&policy(&json!({}), "istio", &json!({"selector": selector})));
    assert_eq!(lines(&istio.errors), of("spec.istio.selector"));
}

#[test]
fn checks_peers_types_and_labels_of_the_object() {
    let body = json!({"podSelector": {}, "policyTypes": ["Ingress", "Both"],
        "ingress": [{"from": [{}, {"ipBlock": {"cidr": "10.0.0.0/8"}, "podSelector": {}}]}]});
    let findings = validate(&policy(&json!({"team": "a b"}), "kubernetes", &body));
    let expected = [
        format!("metadata.labels[team] is \"a b\", {AT_BOTH_ENDS}"),
        "spec.kubernetes.ingress[0].from[0] is empty, expected an ipBlock or selectors".to_owned(),
        "spec.kubernetes.ingress[0].from[1] is an ipBlock with selectors, expected either of them"
            .to_owned(),
        "spec.kubernetes.policyTypes[1] is \"Both\", expected Ingress, Egress or both, each once"
            .to_owned(),
    ];
    assert_eq!(lines(&findings.errors), expected);
}

#[rstest]
#[case::valid(json!({"from": [{"source": {"principals": ["*"]}}], "to": [{"operation": {"ports": ["8080"]}}]}), "")]
#[case::range(json!({"to": [{"operation": {"ports": ["1", "8000-8010"]}}]}),
    "to[0].operation.ports[1] is \"8000-8010\", expected a port number from 1 to 65535: Istio has neither ranges nor names")]
#[case::no_ports(json!({"to": [{"operation": {}}]}), "to[0].operation.ports is empty, expected at least one port")]
#[case::no_principals(json!({"from": [{"source": {}}]}), "from[0].source.principals is empty, expected at least one identity")]
#[case::empty_principal(json!({"from": [{"source": {"principals": [""]}}]}),
    "from[0].source.principals[0] is \"\", expected an identity such as cluster.local/ns/shop/sa/web")]
fn checks_rules_like_istio(#[case] rule: Value, #[case] expected: &str) {
    let body = json!({"selector": {"matchLabels": {"app": "web"}}, "rules": [rule]});
    let expected = match expected {
        "" => Vec::new(),
        one => vec![format!("spec.istio.rules[0].{one}")],
    };
    assert_eq!(lines(&validate(&policy(&json!({}), "istio", &body)).errors), expected);
}
