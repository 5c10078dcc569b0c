use netenf_policy::{Direction, Endpoint, Transport};
use rstest::rstest;
use serde_json::{Value, json};

use super::*;

/// Whether the rule allows port 80 and port 81 to the client `a`, and port 80 to one without an
/// identity.
#[rstest]
#[case::empty(json!({}), [true, true, true])]
#[case::principal(json!({"from": [{"source": {"principals": ["a"]}}]}), [true, true, false])]
#[case::other_principal(json!({"from": [{"source": {"principals": ["b"]}}]}), [false, false, false])]
#[case::any_identity(json!({"from": [{"source": {"principals": ["*"]}}]}), [true, true, false])]
#[case::absent_source(json!({"from": [{"source": {"principals": ["b"]}}, {}]}), [true, true, true])]
#[case::port(json!({"to": [{"operation": {"ports": ["80"]}}]}), [true, false, true])]
#[case::absent_operation(json!({"to": [{"operation": {"ports": ["80"]}}, {}]}), [true, true, true])]
#[case::invalid_port(json!({"to": [{"operation": {"ports": ["80", "http"]}}]}), [false, false, false])]
fn translates_each_form_of_a_rule(#[case] rule: Value, #[case] expected: [bool; 3]) {
    let spec = serde_json::from_value(json!({"selector": {}, "rules": [rule]})).unwrap();
    let policy = authorization_policy("", "shop", "web", &spec);
    let allowed = [("a", 80), ("a", 81), ("", 80)].map(|(identity, port)| {
        policy.allows(
            Direction::Ingress,
            &Endpoint::mesh_client(identity),
            Transport::Port(Protocol::Tcp, port),
        )
    });
    assert_eq!(allowed, expected);
}
