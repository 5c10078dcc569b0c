use super::*;
use crate::lifecycle::promote;
use crate::lifecycle::sample::{policy, proposal};

fn protecting_policy() -> WorkloadNetworkPolicy {
    set_mode(&policy(), Mode::Protect, DenyAll::Refuse).unwrap()
}

fn proposal_of(demoted: Result<Demoted, Refusal>) -> WorkloadNetworkPolicyProposal {
    match demoted.unwrap() {
        Demoted::Proposal(proposal) => proposal,
        Demoted::Policy(policy) => panic!("{policy:?}"),
    }
}

#[test]
fn demotes_to_monitor_mode_and_then_to_a_proposal() {
    let Demoted::Policy(monitor) =
        demote(&protecting_policy(), DemotionTarget::Monitor, None).unwrap()
    else {
        panic!()
    };
    assert_eq!(monitor, policy());
    let back = proposal_of(demote(&monitor, DemotionTarget::Proposal, None));
    assert_eq!(back.spec, policy().spec.to_proposal_spec());
}

#[test]
fn may_skip_a_step_and_refuses_the_current_mode() {
    let back = proposal_of(demote(&protecting_policy(), DemotionTarget::Proposal, None));
    assert_eq!(back.spec, policy().spec.to_proposal_spec());
    let refusal = demote(&policy(), DemotionTarget::Monitor, None).unwrap_err();
    assert_eq!(*refusal.reason, RefusalReason::AlreadyInMode { mode: Mode::Monitor });
}

#[test]
fn demoting_undoes_a_promotion() {
    let policy = promote(&proposal(), Mode::Monitor, None, DenyAll::Refuse).unwrap();
    let back = proposal_of(demote(&policy, DemotionTarget::Proposal, None));
    let (mut old, new) = (proposal().status.unwrap(), back.status.unwrap());
    assert_eq!(back.spec, proposal().spec);
    old.suggestions.clear();
    assert_eq!(new, old, "learning creates suggestions again");
    let labels = back.metadata.labels.unwrap();
    assert_eq!(labels.keys().collect::<Vec<_>>(), ["team"], "it is not promoted again");
}

#[test]
fn turns_violations_into_uncovered_items() {
    let status = proposal_of(demote(&policy(), DemotionTarget::Proposal, None)).status.unwrap();
    let seen: Vec<(&str, UncoveredReason)> =
        status.uncovered.iter().map(|entry| (entry.id.as_str(), entry.reason)).collect();
    // The violation k7m2side is the uncovered item u3f9k.
    let expected = [
        ("u3f9k", UncoveredReason::External),
        ("k7m2q9x4", UncoveredReason::Late),
        ("m1admin", UncoveredReason::External),
    ];
    assert_eq!(seen, expected);
    assert_eq!(status.uncovered_count, 3);
}

#[test]
fn turns_acknowledged_violations_into_refused_rules() {
    let status = proposal_of(demote(&policy(), DemotionTarget::Proposal, None)).status.unwrap();
    let cache =
        status.rules.iter().find(|rule| rule.peer.name.as_deref() == Some("cache")).unwrap();
    assert!(cache.refused);
    assert_eq!(cache.notes, ["acknowledged as a violation: cache migration"]);
    assert_eq!(status.rule_count, 1);
}

#[test]
fn does_not_overwrite_another_proposal() {
    let refusal = demote(&policy(), DemotionTarget::Proposal, Some(&proposal())).unwrap_err();
    assert_eq!(*refusal.reason, RefusalReason::ProposalExists);
    let mut same = proposal();
    same.spec = policy().spec.to_proposal_spec();
    assert!(
        demote(&policy(), DemotionTarget::Proposal, Some(&same)).is_ok(),
        "the rest of a demotion that was interrupted"
    );
    assert!(
        demote(&protecting_policy(), DemotionTarget::Monitor, Some(&proposal())).is_ok(),
        "to monitor no proposal is needed"
    );
}
