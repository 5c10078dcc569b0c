use netenf_api::PeerRef;
use serde_json::json;

use super::EndpointPattern;
use crate::error::QueryErrorKind;

fn read(text: &str, namespace: Option<&str>) -> String {
    EndpointPattern::parse(text, namespace).unwrap().to_string()
}

#[test]
fn parses_each_form_of_an_endpoint() {
    for (text, expected) in [
        ("deploy/web", "shop/deployment/web"),
        ("prod/sts/db", "prod/statefulset/db"),
        ("pod/web-1", "shop/pod/web-1"),
        ("prod/po/web-1", "prod/pod/web-1"),
        ("node/n1", "node/n1"),
        ("ns/prod", "namespace/prod"),
        ("namespace/prod", "namespace/prod"),
        ("10.0.0.7", "10.0.0.7"),
        ("10.0.0.0/8", "10.0.0.0/8"),
        ("2001:db8::1", "2001:db8::1"),
        ("[2001:db8::1]", "2001:db8::1"),
        ("2001:db8::/32", "2001:db8::/32"),
        ("API.Example.com.", "api.example.com"),
        ("world", "world"),
        ("apiserver", "apiserver"),
        ("host", "host"),
    ] {
        assert_eq!(read(text, Some("shop")), expected, "{text}");
    }
}

#[test]
fn matches_any_namespace_if_none_is_given() {
    assert_eq!(read("deployment/web", None), "deployment/web");
    assert_eq!(read("pod/web-1", None), "pod/web-1");
}

#[test]
fn parses_what_it_displays() {
    for text in ["shop/deployment/web", "shop/pod/web-1", "10.0.0.0/8", "api.example.com", "host"] {
        let pattern = EndpointPattern::parse(text, None).unwrap();
        assert_eq!(EndpointPattern::parse(&pattern.to_string(), None).unwrap(), pattern, "{text}");
    }
}

#[test]
fn rejects_text_that_is_not_an_endpoint() {
    for text in ["web", "", "thing/web", "a/b/c/d", "10.0.0.0/99"] {
        assert_eq!(
            EndpointPattern::parse(text, None).unwrap_err().kind,
            QueryErrorKind::Malformed,
            "{text}"
        );
    }
}

#[test]
fn matches_peers_in_stored_objects() {
    let peer = |value: serde_json::Value| serde_json::from_value::<PeerRef>(value).unwrap();
    let web = peer(json!({"kind": "Deployment", "namespace": "shop", "name": "web"}));
    let pod = peer(json!({"kind": "Pod", "namespace": "shop", "name": "toolbox"}));
    let node = peer(json!({"kind": "Node", "name": "n1", "address": "10.0.0.4"}));
    let outside = peer(
        json!({"kind": "External", "address": "203.0.113.7", "addresses": ["203.0.113.8"], "names": ["API.example.com."]}),
    );
    let apiserver = peer(json!({"kind": "ApiServer"}));
    let all = [&web, &pod, &node, &outside, &apiserver];
    for (text, expected) in [
        ("deploy/web", [true, false, false, false, false]),
        ("prod/deploy/web", [false; 5]),
        ("sts/web", [false; 5]),
        ("pod/toolbox", [false, true, false, false, false]),
        ("ns/shop", [true, true, false, false, false]),
        ("node/n1", [false, false, true, false, false]),
        ("node/10.0.0.4", [false, false, true, false, false]),
        ("host", [false, false, true, false, false]),
        ("203.0.113.8", [false, false, false, true, false]),
        ("10.0.0.0/8", [false, false, true, false, false]),
        ("api.example.com", [false, false, false, true, false]),
        ("world", [false, false, false, true, false]),
        ("apiserver", [false, false, false, false, true]),
    ] {
        let pattern = EndpointPattern::parse(text, None).unwrap();
        assert_eq!(all.map(|peer| pattern.matches_peer(peer)), expected, "{text}");
    }
}

#[rstest::rstest]
#[case("external/mail.example.test(198.51.100.11)", "mail.example.test")]
#[case("names(mail.example.test)", "mail.example.test")]
#[case("world(0.0.0.0/0)", "0.0.0.0/0")]
#[case("nodes(node-2)", "host")]
#[case("nodeport/gateway/haproxy", "host")]
#[case("nodeport/deploy/web", "nodeport/deployment/web")]
#[case("network/pub", "world")]
fn parses_what_tables_print(#[case] text: &str, #[case] expected: &str) {
    assert_eq!(EndpointPattern::parse(text, Some("shop")).unwrap().to_string(), expected);
}
