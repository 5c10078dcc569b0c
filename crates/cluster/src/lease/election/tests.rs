use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use rstest::rstest;
use tokio::time::Instant;

use super::{Election, LeaseAction};
use crate::lease::{ElectionConfig, LeaseAnnotation, Timing};

const ANNOTATION: &str = "example.org/state";

fn election(identity: &str) -> Election {
    Election::new(&ElectionConfig {
        namespace: "netenf".to_owned(),
        name: "controller".to_owned(),
        identity: identity.to_owned(),
        holder_annotations: Vec::new(),
        timing: Timing::default(),
        annotation: Some(LeaseAnnotation {
            key: ANNOTATION,
            initial_value: "v1 0".to_owned(),
            prefix: "v1 ".to_owned(),
        }),
    })
}

/// A wall clock that is `seconds` ahead. It must not affect the election.
fn wall(seconds: i64) -> Timestamp {
    Timestamp::from_second(1_800_000_000 + seconds).unwrap()
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn spec(holder: &str, acquired: i64, renewed: i64, transitions: i32) -> LeaseSpec {
    LeaseSpec {
        holder_identity: Some(holder.to_owned()),
        lease_duration_seconds: Some(15),
        acquire_time: Some(MicroTime(wall(acquired))),
        renew_time: Some(MicroTime(wall(renewed))),
        lease_transitions: Some(transitions),
        ..LeaseSpec::default()
    }
}

fn lease(holder: &str, renewed: i64) -> Lease {
    Lease { spec: Some(spec(holder, 0, renewed, 1)), ..Lease::default() }
}

fn written_spec(action: LeaseAction) -> Option<LeaseSpec> {
    match action {
        LeaseAction::Wait => None,
        LeaseAction::Create(lease) | LeaseAction::Replace(lease) => lease.spec,
    }
}

#[rstest]
#[case::no_lease(None, 0, Some(spec("a", 100, 100, 1)))]
#[case::released(Some(lease("", 0)), 0, Some(spec("a", 100, 100, 2)))]
#[case::own_lease_after_a_restart(Some(lease("a", 0)), 0, Some(spec("a", 0, 100, 1)))]
#[case::held_by_another_replica(Some(lease("b", 0)), 0, None)]
#[case::held_for_one_more_second(Some(lease("b", 0)), 14, None)]
#[case::expired(Some(lease("b", 0)), 15, Some(spec("a", 100, 100, 2)))]
#[case::renew_time_in_the_past(Some(lease("b", -99_999)), 14, None)]
#[case::renew_time_in_the_future(Some(lease("b", 99_999)), 15, Some(spec("a", 100, 100, 2)))]
fn takes_a_free_or_expired_lease(
    #[case] lease: Option<Lease>,
    #[case] unchanged_for: u64,
    #[case] expected: Option<LeaseSpec>,
) {
    let (mut election, start) = (election("a"), Instant::now());
    election.record_lease(lease.clone(), start);
    let now = start + seconds(unchanged_for);
    election.record_lease(lease, now);
    assert_eq!(written_spec(election.next_action(now, wall(100), None)), expected);
    assert_eq!(election.leads_until(), None);
}

#[test]
fn does_not_take_over_a_renewed_lease() {
    let (mut election, mut now) = (election("a"), Instant::now());
    for round in 0..10 {
        now += seconds(14);
        election.record_lease(Some(lease("b", round)), now);
        assert_eq!(election.next_action(now, wall(0), None), LeaseAction::Wait);
    }
}

#[test]
fn a_leader_counts_from_before_its_request() {
    let (mut election, sent) = (election("a"), Instant::now());
    election.record_lease(None, sent);
    let LeaseAction::Create(lease) = election.next_action(sent, wall(0), None) else {
        panic!("the lease is not created")
    };
    assert!(election.needs_read(sent), "the response may get lost");

    election.record_renewal(lease, sent);
    assert_eq!(election.leads_until(), Some(sent + seconds(10)));
    assert!(!election.needs_read(sent + seconds(9)));
    assert!(election.needs_read(sent + seconds(10)));
}

#[test]
fn a_leader_stops_when_another_replica_holds_the_lease() {
    let (mut election, now) = (election("a"), Instant::now());
    election.record_renewal(lease("a", 0), now);
    election.record_lease(Some(lease("b", 1)), now);
    assert_eq!((election.leads_until(), election.release(wall(2), None)), (None, None));
}

#[test]
fn a_released_lease_can_be_taken_at_once() {
    let (mut a, mut b, now) = (election("a"), election("b"), Instant::now());
    a.record_renewal(lease("a", 0), now);
    let released = a.release(wall(5), None).unwrap();
    assert_eq!(a.leads_until(), None);
    b.record_lease(Some(released), now);
    assert_eq!(written_spec(b.next_action(now, wall(6), None)), Some(spec("b", 6, 6, 2)));
}

/// Replica `a` stops before `b` starts, however late the server answers and `b` reads the lease.
#[rstest]
fn two_replicas_never_lead_at_once(
    #[values(0, 3, 9, 14, 40)] response_time_of_a: u64,
    #[values(0, 3, 14, 40)] response_time_of_b: u64,
    #[values(0, 1, 9, 20)] first_read_of_b: u64,
) {
    let (mut a, mut b, start) = (election("a"), election("b"), Instant::now());
    // The server writes the lease of `a` at the start, and its response takes `response_time_of_a`.
    a.record_lease(None, start);
    let lease =
        Lease { spec: written_spec(a.next_action(start, wall(0), None)), ..Lease::default() };
    a.record_renewal(lease.clone(), start);
    let a_leads = (start + seconds(response_time_of_a))..a.leads_until().unwrap();

    let mut now = start + seconds(first_read_of_b);
    b.record_lease(Some(lease.clone()), now);
    while b.next_action(now, wall(0), None) == LeaseAction::Wait {
        now += seconds(2);
        b.record_lease(Some(lease.clone()), now);
    }
    b.record_renewal(lease, now);
    let b_leads = (now + seconds(response_time_of_b))..b.leads_until().unwrap();
    assert!(a_leads.end <= b_leads.start, "{a_leads:?} {b_leads:?}");
}

fn annotation(action: &LeaseAction) -> Option<&str> {
    let (LeaseAction::Create(lease) | LeaseAction::Replace(lease)) = action else { return None };
    lease.metadata.annotations.as_ref()?.get(ANNOTATION).map(String::as_str)
}

/// A leader writes its own value with each renewal. A replica that takes over keeps the value of
/// the previous leader, or starts with the initial one if it cannot read that value.
#[test]
fn passes_the_annotation_to_the_next_leader() {
    let now = Instant::now();
    let mut a = election("a");
    let created = a.next_action(now, wall(0), Some("v1 9".to_owned()));
    assert_eq!(annotation(&created), Some("v1 0"));
    let LeaseAction::Create(lease) = created else { panic!("the lease is not created") };
    a.record_renewal(lease, now);
    let renewed = a.next_action(now, wall(1), Some("v1 9".to_owned()));
    assert_eq!(annotation(&renewed), Some("v1 9"));
    let LeaseAction::Replace(lease) = renewed else { panic!("the lease is not renewed") };
    a.record_renewal(lease, now);
    assert_eq!(a.annotation(), Some("v1 9"));
    let released = a.release(wall(2), Some("v1 12".to_owned())).unwrap();

    let mut b = election("b");
    b.record_lease(Some(released.clone()), now);
    assert_eq!(annotation(&b.next_action(now, wall(3), Some("v1 3".to_owned()))), Some("v1 12"));

    let mut other = released;
    other.metadata.annotations.as_mut().unwrap().insert(ANNOTATION.to_owned(), "v2 7".to_owned());
    b.record_lease(Some(other), now);
    assert_eq!(annotation(&b.next_action(now, wall(4), None)), Some("v1 0"));
}
