use netenf_api::metadata::{BY_REVIEWER_LABEL, HISTORY_LABEL};
use rstest::rstest;
use serde_json::json;

use super::{Entry, SPEC_LABEL, deletion_order};

/// Parses revisions in the order of their creation: `NAME-NUMBER`, then `=SPEC` if the spec is
/// known, and `!` for a reviewer's.
fn entries(text: &str) -> Vec<Entry> {
    let entry = |(second, word): (usize, &str)| {
        let plain = word.trim_end_matches('!');
        let (name, spec) = plain.split_once('=').unwrap_or((plain, ""));
        let mut labels = json!({
            HISTORY_LABEL: name.split_once('-').unwrap().0,
            BY_REVIEWER_LABEL: word.ends_with('!').to_string(),
        });
        if !spec.is_empty() {
            labels[SPEC_LABEL] = json!(spec);
        }
        let created = format!("2026-09-01T10:00:{second:02}Z");
        let metadata = json!({
            "name": name, "namespace": "shop", "labels": labels, "creationTimestamp": created,
        });
        Entry::new(serde_json::from_value(metadata).unwrap())
    };
    text.split(' ').enumerate().map(entry).collect()
}

#[rstest]
#[case::two_stay("web-1 web-2", "")]
#[case::longest_history_first("db-1 db-2 db-3 web-1 web-2 web-3 web-4", "web-1 db-1 web-2")]
#[case::deleted_objects_first("web-1 web-2 web-3 gone-1 gone-2", "gone-1 gone-2 web-1")]
#[case::numbers_outrank_times("web-10 web-11 web-9", "web-9")]
#[case::another_spec_stays("web-1=a web-2=b web-3=c web-4=c web-5=c", "web-1 web-3 web-4")]
#[case::reviewers_displace_nothing(
    "web-1 web-2 web-3 web-4! web-5! web-6! web-7!",
    "web-4 web-1 web-5"
)]
fn revisions_are_deleted_in_this_order(#[case] stored: &str, #[case] expected: &str) {
    let existing = ["web", "db"].map(|name| ("shop".to_owned(), name.to_owned())).into();
    let entries = entries(stored);
    let order = deletion_order(&entries, &existing);
    let names: Vec<&str> = order.iter().map(|entry| entry.name.as_str()).collect();
    assert_eq!(names.join(" "), expected);
}
