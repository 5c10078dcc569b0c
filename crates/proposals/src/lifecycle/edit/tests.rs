use rstest::rstest;

use super::*;
use crate::lifecycle::sample::{istio_proposal, proposal, rules};
use crate::lifecycle::{AllowScope, allow, refuse};

fn entry(object: &Resource, port: u16) -> &RuleEvidence {
    object.evidence().iter().find(|entry| entry.port == Some(port)).unwrap()
}

fn key(object: &Resource, port: u16) -> RuleKey {
    RuleKey::of(entry(object, port))
}

fn edit(object: &Resource, port: u16, text: &str) -> Result<Resource, Refusal> {
    edit_rule(object, &key(object, port), text.parse().unwrap())
}

fn allowing(id: &str, scope: &AllowScope) -> Resource {
    allow(&proposal().into(), id, scope).unwrap().object
}

fn allowing_any() -> Resource {
    let except = ["10.0.0.0/8", "192.168.0.0/16"].map(|range| range.parse().unwrap()).into();
    allowing("u3f9k", &AllowScope::Any { except })
}

#[test]
fn a_range_replaces_the_ports_in_it() {
    let object = edit(&proposal().into(), 30037, "30000-31000").unwrap();
    assert_eq!(rules(&object)[2], "shop{app=ftp} 21/TCP,30000-31000/TCP");
    assert_eq!((entry(&object, 30000).count, object.evidence().len()), (3, 5));
}

#[test]
fn another_port_refuses_the_old_one() {
    let object = edit(&proposal().into(), 5432, "5433").unwrap();
    assert_eq!(rules(&object)[1], "shop{app=db} 5433/TCP");
    assert_eq!((entry(&object, 5432).refused, entry(&object, 5433).count), (true, 0));
}

#[rstest]
#[case::wider(allowing("u3f9k", &AllowScope::Addresses), "203.0.113.9/24", "203.0.113.0/24")]
#[case::keeps_exceptions(allowing_any(), "192.0.0.0/2", "192.0.0.0/2 -192.168.0.0/16")]
fn replaces_a_network(#[case] before: Resource, #[case] text: &str, #[case] expected: &str) {
    let after = rules(&edit(&before, 443, text).unwrap());
    assert!(after.contains(&format!("{expected} 443/TCP")), "{after:?}");
    assert_eq!(after.len(), rules(&before).len());
}

#[rstest]
#[case(proposal().into(), 5432, "selects pods")]
#[case(istio_proposal().into(), 8080, "no port ranges or CIDRs")]
fn only_addresses_get_a_network(#[case] object: Resource, #[case] port: u16, #[case] error: &str) {
    assert!(edit(&object, port, "10.0.0.0/8").unwrap_err().to_string().contains(error));
}

#[test]
fn a_network_takes_the_evidence_of_a_node_in_it() {
    let before = allowing("u8node", &AllowScope::Addresses);
    let after = edit(&before, 9100, "10.0.0.0/24").unwrap();
    assert_eq!((entry(&after, 9100).count, after.evidence().len()), (1, before.evidence().len()));
}

#[test]
fn refuses_invalid_values() {
    for text in ["", "0", "65536", "90-80", "80-", "http", "10.0.0.1", "10.0.0.0/33"] {
        assert!(text.parse::<RuleEdit>().is_err(), "{text}");
    }
}

#[rstest]
#[case::pods(allowing("ucron", &AllowScope::Peer { selector: None }), 8080)]
#[case::address(allowing("u3f9k", &AllowScope::Addresses), 443)]
#[case::identity(istio_proposal().into(), 8080)]
fn restoring_undoes_a_refusal(#[case] object: Resource, #[case] port: u16) {
    let key = key(&object, port);
    let restored = restore(&refuse(&object, &key).unwrap(), &key).unwrap();
    assert_eq!((rules(&restored), restored.evidence()), (rules(&object), object.evidence()));
}

#[rstest]
#[case::no_labels(proposal().into(), 5432)]
#[case::lost_exceptions(allowing_any(), 443)]
fn restoring_never_guesses_a_peer(#[case] object: Resource, #[case] port: u16) {
    let key = key(&object, port);
    let refusal = restore(&refuse(&object, &key).unwrap(), &key).unwrap_err();
    assert_eq!(*refusal.reason, RefusalReason::UnknownPeer { rule: key.to_string() });
}

#[test]
fn adds_a_note_once_and_within_the_limit() {
    let object = proposal().into();
    let key = key(&object, 21);
    let noted = add_note(&add_note(&object, &key, "legacy").unwrap(), &key, "legacy").unwrap();
    assert_eq!(entry(&noted, 21).notes, ["legacy"]);
    assert!(add_note(&object, &key, "").is_err());
    assert!(add_note(&object, &key, &"x".repeat(257)).is_err());
}
