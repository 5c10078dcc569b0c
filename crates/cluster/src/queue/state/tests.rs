use std::collections::BTreeSet;
use std::time::Duration;

use proptest::prelude::{Just, Strategy, prop_oneof};
use proptest::{collection, proptest};
use rstest::rstest;
use tokio::time::Instant;

use super::{FollowUp, Full, Limits, Outcome, QueueState};

const LIMITS: Limits = Limits {
    capacity: 3,
    attempts: 3,
    first_pause: Duration::from_secs(1),
    longest_pause: Duration::from_secs(3),
};

const SECOND: Duration = Duration::from_secs(1);

/// A queue whose only key, `key`, is being processed, and the current time.
fn running(key: u8) -> (QueueState<u8>, Instant) {
    let (mut state, now) = (QueueState::new(LIMITS), Instant::now());
    state.add(key, now).unwrap();
    assert_eq!(state.next(now), Some(key));
    (state, now)
}

#[test]
fn each_key_is_queued_once_in_order() {
    let (mut state, now) = (QueueState::new(LIMITS), Instant::now());
    for key in [2, 1, 2] {
        state.add(key, now).unwrap();
    }
    assert_eq!([0; 3].map(|_| state.next(now)), [Some(2), Some(1), None]);
}

#[test]
fn urgent_keys_come_first_until_they_are_done() {
    let (mut state, now) = (QueueState::new(LIMITS), Instant::now());
    for key in [1, 2, 3] {
        state.add(key, now).unwrap();
    }
    for key in [3, 2, 3] {
        state.expedite(&key);
    }
    assert_eq!([0; 2].map(|_| state.next(now)), [Some(3), Some(2)]);
    state.finish(&3, Outcome::Done, now);
    state.add(3, now).unwrap();
    state.finish(&2, SERVER_DOWN, now);
    assert_eq!([0; 4].map(|_| state.next(now + SECOND)), [Some(2), Some(1), Some(3), None]);
}

#[test]
fn a_full_queue_accepts_only_keys_that_it_holds() {
    let (mut state, now) = (QueueState::new(LIMITS), Instant::now());
    let added = [1, 2, 3, 4, 1].map(|key| state.add(key, now));
    assert_eq!(added, [Ok(()), Ok(()), Ok(()), Err(Full { capacity: 3 }), Ok(())]);
    assert_eq!(state.next(now), Some(1));
    state.finish(&1, Outcome::Done, now);
    assert_eq!(state.add(4, now), Ok(()));
}

#[test]
fn a_key_that_changes_during_an_attempt_is_due_after_it() {
    let (mut state, now) = running(1);
    state.add(1, now).unwrap();
    assert_eq!(state.next(now), None);
    assert_eq!(state.finish(&1, Outcome::Done, now), FollowUp::Requeued);
    assert_eq!(state.next(now), Some(1));
    assert_eq!(state.finish(&1, Outcome::Done, now), FollowUp::Done);
    assert_eq!(state.len(), 0);
}

const RETRIED: [FollowUp; 2] =
    [FollowUp::Retried { after: SECOND }, FollowUp::Retried { after: Duration::from_secs(2) }];
const SERVER_BUSY: Outcome = Outcome::Postponed { after: Duration::from_secs(7) };
const SERVER_DOWN: Outcome = Outcome::Postponed { after: Duration::ZERO };
const AWAITS_CHANGE: Outcome = Outcome::AwaitsChange { at_most: SECOND };

#[test]
fn a_key_that_awaits_a_change_is_due_on_change_or_timeout() {
    let (mut state, now) = running(1);
    assert_eq!(state.finish(&1, AWAITS_CHANGE, now), FollowUp::AwaitsChange);
    assert_eq!((state.next(now), state.next_due(), state.len()), (None, Some(now + SECOND), 1));
    state.add(1, now).unwrap();
    assert_eq!((state.next(now), state.next_due()), (Some(1), None));
    assert_eq!(state.finish(&1, AWAITS_CHANGE, now), FollowUp::AwaitsChange);
    assert_eq!(state.next(now + SECOND), Some(1));
    // The change arrives during the attempt.
    state.add(1, now).unwrap();
    assert_eq!(state.finish(&1, AWAITS_CHANGE, now), FollowUp::Requeued);
    assert_eq!(state.next(now), Some(1));
}

#[rstest]
#[case::rejected_until_parked(
    &[Outcome::Failed; 3],
    &[RETRIED[0], RETRIED[1], FollowUp::Parked { attempts: 3 }],
)]
#[case::server_failures_never_park(&[SERVER_DOWN; 5], &[RETRIED[0], RETRIED[1], RETRIED[1], RETRIED[1], RETRIED[1]])]
#[case::server_asks_for_a_longer_pause(&[SERVER_BUSY], &[FollowUp::Retried { after: Duration::from_secs(7) }])]
#[case::success_resets_the_failures(
    &[Outcome::Failed, Outcome::Done],
    &[RETRIED[0], FollowUp::Done],
)]
fn pauses_grow_with_each_failure(#[case] outcomes: &[Outcome], #[case] expected: &[FollowUp]) {
    let (mut state, mut now) = running(1);
    let mut follow_ups = Vec::new();
    for outcome in outcomes {
        let follow_up = state.finish(&1, *outcome, now);
        if let FollowUp::Retried { after } = follow_up {
            assert_eq!(state.next(now + after - Duration::from_millis(1)), None);
            now += after;
            assert_eq!((state.next_due(), state.next(now)), (Some(now), Some(1)));
        }
        follow_ups.push(follow_up);
    }
    assert_eq!(follow_ups, expected);
}

#[test]
fn a_change_retries_a_parked_key_at_once_and_a_delayed_one_soon() {
    let (mut state, mut now) = running(1);
    for _ in 0..2 {
        state.finish(&1, Outcome::Failed, now);
        now += LIMITS.longest_pause;
        assert_eq!(state.next(now), Some(1));
    }
    assert_eq!(state.finish(&1, Outcome::Failed, now), FollowUp::Parked { attempts: 3 });
    assert_eq!((state.parked(), state.next_due(), state.next(now)), (1, None, None));

    state.add(1, now).unwrap();
    assert_eq!((state.parked(), state.next(now)), (0, Some(1)));

    assert_eq!(state.finish(&1, Outcome::Failed, now), FollowUp::Retried { after: SECOND });
    now += SECOND;
    assert_eq!(state.next(now), Some(1));
    assert_eq!(state.finish(&1, SERVER_DOWN, now), RETRIED[1]);
    state.add(1, now).unwrap();
    assert_eq!(state.next_due(), Some(now + SECOND));
}

#[test]
fn a_change_does_not_shorten_a_pause_of_the_server() {
    let (mut state, now) = running(1);
    assert_eq!(
        state.finish(&1, SERVER_BUSY, now),
        FollowUp::Retried { after: Duration::from_secs(7) }
    );
    for _ in 0..2 {
        state.add(1, now).unwrap();
        assert_eq!(state.next_due(), Some(now + Duration::from_secs(7)));
    }
}

#[test]
fn all_delayed_keys_can_be_retried_soon() {
    let (mut state, mut now) = (QueueState::new(LIMITS), Instant::now());
    for key in [1, 2] {
        state.add(key, now).unwrap();
    }
    for _ in 0..3 {
        for _ in 0..2 {
            let key = state.next(now).unwrap();
            state.finish(&key, SERVER_DOWN, now);
        }
        now += LIMITS.longest_pause;
    }
    now -= LIMITS.longest_pause;
    assert_eq!(state.next_due(), Some(now + 2 * SECOND));
    state.retry_soon(now);
    assert_eq!((state.next(now), state.next_due()), (None, Some(now + SECOND)));
    assert_eq!([0; 3].map(|_| state.next(now + SECOND)), [Some(1), Some(2), None]);
}

#[derive(Debug, Clone)]
enum Step {
    Add(u8),
    Expedite(u8),
    Next,
    Finish(usize, Outcome),
    Wait(u64),
}

fn step() -> impl Strategy<Value = Step> {
    let outcome = prop_oneof![
        Just(Outcome::Done),
        Just(Outcome::Failed),
        Just(SERVER_DOWN),
        Just(AWAITS_CHANGE)
    ];
    prop_oneof![
        (0..5_u8).prop_map(Step::Add),
        (0..5_u8).prop_map(Step::Expedite),
        Just(Step::Next),
        (0..3_usize, outcome).prop_map(|(worker, outcome)| Step::Finish(worker, outcome)),
        (0..5_u64).prop_map(Step::Wait),
    ]
}

/// The expected state of a queue, without its phases.
#[derive(Default)]
struct Model {
    running: Vec<u8>,
    /// Keys that changed since their last attempt started, and were not rejected.
    pending: BTreeSet<u8>,
}

proptest! {
    /// No key is processed twice at the same time, the limits hold, and an attempt follows every
    /// change.
    #[test]
    fn no_change_is_lost_and_no_key_runs_twice_at_once(steps in collection::vec(step(), 0..200)) {
        let (mut state, mut now) = (QueueState::new(LIMITS), Instant::now());
        let mut model = Model::default();
        for step in steps {
            match step {
                Step::Add(key) => if state.add(key, now).is_ok() {
                    model.pending.insert(key);
                },
                Step::Expedite(key) => state.expedite(&key),
                Step::Next => if let Some(key) = state.next(now) {
                    assert!(!model.running.contains(&key));
                    model.pending.remove(&key);
                    model.running.push(key);
                },
                Step::Finish(worker, outcome) => if worker < model.running.len() {
                    let key = model.running.remove(worker);
                    let follow_up = state.finish(&key, outcome, now);
                    match follow_up {
                        FollowUp::Done => assert!(!model.pending.contains(&key)),
                        FollowUp::Parked { attempts } => {
                            assert_eq!(attempts, LIMITS.attempts);
                            assert!(!model.pending.contains(&key));
                        }
                        // It may wait for its change again, but it stays in the queue.
                        FollowUp::AwaitsChange => assert_eq!(outcome, AWAITS_CHANGE),
                        FollowUp::Requeued => assert!(model.pending.contains(&key)),
                        FollowUp::Retried { after } => assert!(after >= SECOND && after <= LIMITS.longest_pause),
                    }
                },
                Step::Wait(seconds) => now += Duration::from_secs(seconds),
            }
            assert!(state.len() <= LIMITS.capacity);
        }
        // When all attempts succeed, every changed key is processed.
        for key in std::mem::take(&mut model.running) {
            state.finish(&key, Outcome::Done, now);
        }
        now += LIMITS.longest_pause;
        while let Some(key) = state.next(now) {
            model.pending.remove(&key);
            state.finish(&key, Outcome::Done, now);
        }
        assert_eq!(model.pending, BTreeSet::new());
    }
}
