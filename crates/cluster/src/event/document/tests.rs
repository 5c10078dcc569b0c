use k8s_openapi::api::core::v1::ObjectReference;
use rstest::rstest;

use super::{PreparedEvent, escape_note};
use crate::event::{Event, EventType};

fn event(object: &str, note: &str, instance: &str) -> PreparedEvent {
    let details = Event {
        type_: EventType::Warning,
        reason: "Refused".to_owned(),
        action: "Reconcile".to_owned(),
        note: note.to_owned(),
    };
    let object = ObjectReference { name: Some(object.to_owned()), ..ObjectReference::default() };
    PreparedEvent::new(details, object, instance)
}

#[rstest]
#[case::short("unchanged", "unchanged")]
#[case::longest(&"x".repeat(1024), &"x".repeat(1024))]
#[case::too_long(&"x".repeat(1025), &("x".repeat(1021) + "…"))]
#[case::not_inside_a_character(&"é".repeat(600), &("é".repeat(510) + "…"))]
#[case::terminal_escape("a\u{1b}[2Jb", "a\\u{1b}[2Jb")]
#[case::line_breaks("a\nb\tc", "a\\nb\\tc")]
#[case::text_direction("a\u{202e}b", "a\\u{202e}b")]
#[case::escape_at_the_end(&("x".repeat(1023) + "\0"), &("x".repeat(1021) + "…"))]
fn escapes_and_shortens_notes(#[case] note: &str, #[case] shown: &str) {
    assert_eq!(escape_note(note), shown);
}

#[rstest]
#[case::short("web", "web.")]
#[case::longest(&"x".repeat(253), &("x".repeat(236) + "."))]
#[case::cut_at_a_dot(&("x".repeat(235) + "." + &"y".repeat(17)), &("x".repeat(235) + "."))]
#[case::invalid_characters("system:node", "system-node.")]
#[case::no_name("", "unnamed.")]
fn names_an_event_after_its_object(#[case] object: &str, #[case] prefix: &str) {
    let name = event(object, "", "one").name().to_owned();
    let digits = name.strip_prefix(prefix).unwrap();
    assert!(digits.len() == 16 && digits.chars().all(|c| c.is_ascii_hexdigit()), "{name}");
}

/// The name identifies an Event also after a restart.
#[rstest]
#[case::same_event(event("web", "a", "one"), true)]
#[case::other_note(event("web", "b", "one"), false)]
#[case::other_object(event("db", "a", "one"), false)]
#[case::other_replica(event("web", "a", "two"), false)]
fn equal_events_have_the_same_name(#[case] other: PreparedEvent, #[case] is_same: bool) {
    assert_eq!(event("web", "a", "one").name() == other.name(), is_same);
}
