use netenf_api::{Backend, Mode, metadata};
use netenf_objects::enforcer::Enforcer;
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::fixture;
use rstest::rstest;
use serde_json::{Value, json};

use super::*;
use crate::sample::described;
use crate::{PolicyState, ProposalState, reconcile_policy, reconcile_proposal};

const SINCE: &str = "2026-09-01T10:00:00Z";

fn policy(status: &Value) -> WorkloadNetworkPolicy {
    let mut policy = fixture::policy();
    policy.spec.mode = Mode::Monitor;
    policy.status = Some(serde_json::from_value(status.clone()).unwrap());
    policy
}

fn uncovered(is_accepted: bool) -> Value {
    json!({"learnedSince": SINCE, "uncovered": [
        {"id": "u1", "peer": {}, "protocol": "TCP", "reason": "External", "accepted": is_accepted}
    ]})
}

fn only_acknowledged() -> Value {
    let violation = json!({
        "id": "v1", "action": "monitor", "direction": "Egress", "reason": "NoRule", "count": 1,
        "source": {}, "dest": {}, "protocol": "TCP", "firstSeen": SINCE, "lastSeen": SINCE
    });
    let entry = json!({"acknowledgedAt": SINCE, "reason": "unwanted", "violation": violation});
    json!({"acknowledgedViolations": [entry]})
}

#[rstest]
#[case::without_a_proposal(only_acknowledged(), &[], "False NothingDenied")]
#[case::nothing(json!({"learnedSince": SINCE}), &[], "False NothingDenied")]
#[case::violations(json!({"learnedSince": SINCE, "activeViolationCount": 1}), &["a"], "True ActiveViolations")]
#[case::acknowledged(json!({"learnedSince": SINCE, "violationCount": 7}), &[], "False NothingDenied")]
#[case::uncovered(uncovered(false), &["a"], "True UncoveredPeers")]
#[case::accepted(uncovered(true), &[], "False NothingDenied")]
#[case::missed_pods(json!({"learnedSince": SINCE}), &["a", "b"], "True MissedPods")]
#[case::nothing_observed(json!({}), &[], "Unknown NothingObserved")]
fn says_what_protect_mode_would_deny(
    #[case] status: Value,
    #[case] missed: &[&str],
    #[case] expected: &str,
) {
    let missed: Vec<String> = missed.iter().map(ToString::to_string).collect();
    let mut policy = policy(&status);
    let found = of_protecting(&policy, &missed);
    assert_eq!(format!("{:?} {}", found.status, found.reason), expected);
    policy.spec.kubernetes.as_mut().unwrap().egress = None;
    let undecided = [ConditionReason::ActiveViolations, ConditionReason::UncoveredPeers];
    let reason =
        if undecided.contains(&found.reason) { found.reason } else { ConditionReason::NoRules };
    assert_eq!(of_protecting(&policy, &missed).reason, reason);
}

#[rstest]
#[case::complete(json!([]), SINCE)]
#[case::gap(json!([{"reason": "NodeUnavailable"}]), "see status.gaps")]
fn names_gaps_in_what_was_observed(#[case] gaps: Value, #[case] end: &str) {
    let found = of_protecting(&policy(&json!({"learnedSince": SINCE, "gaps": gaps})), &[]);
    assert!(found.message.ends_with(end), "{}", found.message);
}

fn plan(own: &WorkloadNetworkPolicy) -> Vec<Step> {
    reconcile_policy(&PolicyState {
        policy: own,
        native: None,
        backend: Backend::Kubernetes,
        enforcer: Enforcer::Present { name: "Cilium" },
        dry_run: DryRunSupport::Unknown,
        reach: None,
        extended: crate::ExtendedState::default(),
        missed_pods: &[],
        bypassed_by: None,
        neighbors: crate::Neighbors::default(),
        nodes: None,
        refusal: None,
        now: &fixture::time(SINCE),
    })
}

fn warnings(steps: &[Step]) -> Vec<String> {
    described(steps).into_iter().filter(|step| step.starts_with("Warning")).collect()
}

/// Protect mode is never refused. It causes one warning if it denies what was observed.
#[rstest]
#[case::nothing_denied(uncovered(true), &[])]
#[case::uncovered(uncovered(false), &["Warning DeniesObserved"])]
fn warns_when_observed_connections_are_denied(#[case] status: Value, #[case] expected: &[&str]) {
    // A person changes the mode of a policy.
    let mut own = policy(&status);
    let store = |own: &mut WorkloadNetworkPolicy| {
        let steps = plan(own);
        for step in &steps {
            if let Step::ReplaceStatus(netenf_proposals::lifecycle::Resource::Policy(new)) = step {
                own.status.clone_from(&new.status);
            }
        }
        warnings(&steps)
    };
    assert_eq!(store(&mut own), [""; 0]);
    own.spec.mode = Mode::Protect;
    assert_eq!(store(&mut own), expected);
    assert_eq!(store(&mut own), [""; 0]);
    assert!(!own.status.unwrap().conditions.iter().any(is_effect), "it is about monitor mode");

    // A person promotes a proposal to protect mode.
    let mut own = fixture::proposal();
    own.status = Some(serde_json::from_value(status).unwrap());
    own.metadata.labels = Some([(metadata::PROMOTE_LABEL.to_owned(), "protect".to_owned())].into());
    let steps = reconcile_proposal(&ProposalState {
        proposal: &own,
        policy: None,
        refusal: None,
        now: &fixture::time(SINCE),
    });
    assert_eq!(warnings(&steps), expected);
}
