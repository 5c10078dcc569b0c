use netenf_learn::proposal::{Peer, Reason, Uncovered};
use rstest::rstest;

use super::*;
use crate::fixture::learned;

/// Rules for `rules`, each with `count` connections, and an uncovered item with as many.
fn fresh(rules: &str, count: u64) -> Proposal {
    let mut proposal = learned(rules);
    proposal.evidence.iter_mut().for_each(|evidence| evidence.count = count);
    proposal.uncovered.push(Uncovered {
        id: "k7m2q9x4".to_owned(),
        peer: Peer { kind: Some("External".into()), ..Peer::default() },
        protocol: "TCP".into(),
        port: Some(443),
        reason: Reason::External,
        rule: None,
        count,
        first: None,
        last: None,
        notes: Vec::new(),
    });
    proposal
}

#[test]
fn adds_what_was_counted_since_the_last_write() {
    let before = fresh("db:5432 cache:6379", 3);
    let mut after = fresh("db:5432 cache:6379 queue:5672", 3);
    after.evidence[0].count = 10;
    after.uncovered[0].count = 4;
    let counts = WaitingCounts::new(&after, &before.counts());
    assert_eq!((counts.len(), counts.is_empty()), (3, false));

    let stored = crate::render::proposal(&before, Some(Timestamp::from_seconds(200)));
    let mut status = stored.status.unwrap();
    let text = serde_json::to_string(&counts).unwrap();
    let counts: WaitingCounts = serde_json::from_str(&text).unwrap();
    counts.add_to(&mut status.rules, &mut status.uncovered, None);
    let name = &after.evidence[0].peer.name;
    let count = |rule: &RuleEvidence| (rule.peer.name.as_deref() == name.as_deref(), rule.count);
    let mut found: Vec<_> = status.rules.iter().map(count).collect();
    found.sort_unstable();
    assert_eq!(found, [(false, 3), (true, 10)], "the rule that is not stored yet gets no entry");
    assert_eq!(status.uncovered[0].count, 4);
    assert!(WaitingCounts::new(&after, &after.counts()).is_empty());
}

#[rstest]
#[case::new_connections(4, Some(500), 500)]
#[case::no_new_connection(3, Some(500), 100)]
#[case::stored_time_is_later(4, Some(50), 100)]
#[case::time_is_unknown(4, None, 100)]
fn added_connections_advance_the_last_use(
    #[case] count: u64,
    #[case] until: Option<i64>,
    #[case] expected: i64,
) {
    let time = |second| api_time(Timestamp::from_seconds(second));
    let before = fresh("db:5432", 3);
    let mut status = render::proposal(&before, None).status.unwrap();
    (status.rules[0].last_seen, status.uncovered[0].last_seen) = (time(100), time(100));
    let counts = WaitingCounts::new(&fresh("db:5432", count), &before.counts());
    counts.add_to(&mut status.rules, &mut status.uncovered, until.map(Timestamp::from_seconds));
    assert_eq!([&status.rules[0].last_seen, &status.uncovered[0].last_seen], [&time(expected); 2]);
}

/// Stored counts of an older version must find their rules.
#[test]
fn the_hashes_are_part_of_the_format() {
    let counts = WaitingCounts::new(&fresh("db:5432", 1), &ConnectionCounts::default());
    assert_eq!(serde_json::to_string(&counts).unwrap(), "[[815572283,1],[4095686523,1]]");
}

#[test]
fn later_counts_are_added_entry_by_entry() {
    let counts = |entries: &[(u32, u64)]| WaitingCounts(entries.into());
    let sum = counts(&[(1, 5), (2, 1), (2, 1)]).plus(&counts(&[(2, 3), (3, 4), (2, 3)]));
    assert_eq!(sum, counts(&[(1, 5), (2, 4), (2, 4), (3, 4)]));
}
