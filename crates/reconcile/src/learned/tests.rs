use netenf_api::Mode;
use netenf_learn::{Limits, Timestamp};
use netenf_proposals::render;
use rstest::rstest;

use super::*;
use crate::sample::described;
use netenf_proposals::fixture::learned as fresh;
use netenf_proposals::lifecycle::{DenyAll, promote};

fn stored(rules: &str) -> WorkloadNetworkPolicyProposal {
    let mut proposal = render::proposal(&fresh(rules), Some(Timestamp::from_seconds(200)));
    proposal.metadata.resource_version = Some("5".to_owned());
    proposal
}

fn promoted(rules: &str) -> WorkloadNetworkPolicy {
    promote(&stored(rules), Mode::Protect, None, DenyAll::Refuse).unwrap()
}

fn hand_written(rules: &str) -> WorkloadNetworkPolicy {
    let mut policy = promoted(rules);
    policy.metadata.labels = None;
    policy
}

fn outcome(
    proposal: Option<&WorkloadNetworkPolicyProposal>,
    policy: Option<&WorkloadNetworkPolicy>,
    fresh: &Proposal,
) -> (LearnedChange, Vec<Step>) {
    let last = Some(Timestamp::from_seconds(200));
    let fresh = Some(fresh);
    reconcile_learned(&LearnedInput {
        proposal,
        policy,
        violations: Vec::new(),
        successes: &crate::Successes::default(),
        learning: Learning { learned: fresh, limits: Limits::default(), last_observation: last },
    })
}

/// Where learned rules are written, for each combination of proposal and policy.
#[rstest]
#[case::nothing_there(None, None, "db:5432", LearnedChange::Rules, &["create proposal", "status of proposal"])]
#[case::a_new_rule(Some(stored("db:5432")), None, "db:5432 cache:6379", LearnedChange::Rules,
    &["replace proposal", "status of proposal"])]
#[case::seen_again(Some(stored("db:5432")), None, "db:5432", LearnedChange::Counts, &["status of proposal"])]
#[case::promoted(None, Some(promoted("db:5432")), "db:5432 cache:6379", LearnedChange::Unchanged, &[])]
#[case::left_over(Some(stored("db:5432")), Some(promoted("db:5432")), "db:5432 cache:6379", LearnedChange::Unchanged, &[])]
#[case::beside_a_hand_written_policy(Some(stored("db:5432")), Some(hand_written("db:5432")), "db:5432 cache:6379",
    LearnedChange::Rules, &["replace proposal", "status of proposal"])]
#[case::only_a_hand_written_policy(None, Some(hand_written("db:5432")), "cache:6379", LearnedChange::Unchanged, &[])]
fn writes_learned_rules_to_the_existing_object(
    #[case] proposal: Option<WorkloadNetworkPolicyProposal>,
    #[case] policy: Option<WorkloadNetworkPolicy>,
    #[case] rules: &str,
    #[case] change: LearnedChange,
    #[case] expected: &[&str],
) {
    let (found, steps) = outcome(proposal.as_ref(), policy.as_ref(), &fresh(rules));
    let steps: Vec<String> = described(&steps)
        .iter()
        .map(|step| step.split(" Stable").next().unwrap_or_default().to_owned())
        .collect();
    assert_eq!((found, steps), (change, expected.iter().map(ToString::to_string).collect()));
}

/// An unchanged result causes no request.
#[test]
fn writes_nothing_without_a_change() {
    let policy = promoted("db:5432");
    assert_eq!(
        outcome(None, Some(&policy), &fresh("db:5432")),
        (LearnedChange::Unchanged, Vec::new())
    );
}

/// Violations are stored in the status; the rules stay as the user wrote them.
#[test]
fn records_violations_in_the_status() {
    let policy = promoted("db:5432");
    let denied = netenf_proposals::fixture::policy().status.unwrap().violations;
    let number = denied.len();
    let last = Some(Timestamp::from_seconds(200));
    let fresh = fresh("db:5432");
    let state = LearnedInput {
        proposal: None,
        policy: Some(&policy),
        violations: denied.clone(),
        successes: &crate::Successes::default(),
        learning: Learning {
            learned: Some(&fresh),
            limits: Limits::default(),
            last_observation: last,
        },
    };
    let (change, steps) = reconcile_learned(&state);
    let [Step::ReplaceStatus(Resource::Policy(written))] = &*steps else { unreachable!() };
    assert_eq!((change, &written.spec), (LearnedChange::Rules, &policy.spec));
    assert_eq!(written.status.as_ref().unwrap().violations.len(), number);
    let again = LearnedInput { policy: Some(written), ..state.clone() };
    assert_eq!(reconcile_learned(&again).0, LearnedChange::Rules, "they are undecided");

    let mut decided = WorkloadNetworkPolicy::clone(written);
    let status = decided.status.as_mut().unwrap();
    status.active_violation_count = 0;
    for violation in std::mem::take(&mut status.violations) {
        status.acknowledged_violations.push(netenf_api::AcknowledgedViolation {
            violation,
            reason: "on purpose".to_owned(),
            acknowledged_at: crate::sample::now(),
            acknowledged_by: None,
            previous_mode: None,
        });
    }
    let again = LearnedInput { policy: Some(&decided), ..state };
    assert_eq!(reconcile_learned(&again).0, LearnedChange::Counts);
}

#[test]
fn ignores_objects_that_are_being_deleted() {
    let mut proposal = stored("db:5432");
    proposal.metadata.deletion_timestamp = Some(crate::sample::now());
    let fresh = fresh("cache:6379");
    assert_eq!(outcome(Some(&proposal), None, &fresh), (LearnedChange::Unchanged, Vec::new()));
}
