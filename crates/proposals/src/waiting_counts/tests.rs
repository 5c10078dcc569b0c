use netenf_learn::Timestamp;
use netenf_learn::proposal::{Peer, Reason, Uncovered};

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
    assert_eq!(counts.0.len(), 3);

    let stored = crate::render::proposal(&before, Some(Timestamp::from_seconds(200)));
    let mut status = stored.status.unwrap();
    counts.add_to(&mut status.rules, &mut status.uncovered);
    let name = &after.evidence[0].peer.name;
    let count = |rule: &RuleEvidence| (rule.peer.name.as_deref() == name.as_deref(), rule.count);
    let mut found: Vec<_> = status.rules.iter().map(count).collect();
    found.sort_unstable();
    assert_eq!(found, [(false, 3), (true, 10)], "the rule that is not stored yet gets no entry");
    assert_eq!(status.uncovered[0].count, 4);
    assert!(WaitingCounts::new(&after, &after.counts()).is_empty());
}

#[test]
fn a_rule_is_pruned_if_it_is_neither_stored_nor_used() {
    let stored = render::proposal(&fresh("db:5432", 1), None).status.unwrap().rules;
    let pruned =
        |count| WaitingCounts::keys_of_pruned(&fresh("db:5432 cache:6379", count), &stored);
    assert_eq!(pruned(0), [key_of_learned(&fresh("cache:6379", 1).evidence[0])]);
    assert_eq!(pruned(1), [0; 0]);
}

/// Plugins and agents of different versions must find the same rules.
#[test]
fn the_hashes_are_part_of_the_protocol() {
    let counts = WaitingCounts::new(&fresh("db:5432", 1), &ConnectionCounts::default());
    assert_eq!(*counts.0, [(815_572_283, 1), (4_095_686_523, 1)]);
}

#[test]
fn later_counts_are_added_entry_by_entry() {
    let counts = |entries: &[(u32, u64)]| WaitingCounts(entries.into());
    let sum = counts(&[(1, 5), (2, 1), (2, 1)]).plus(&counts(&[(2, 3), (3, 4), (2, 3)]));
    assert_eq!(sum, counts(&[(1, 5), (2, 4), (2, 4), (3, 4)]));
}
