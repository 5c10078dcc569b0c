use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::Direction;
use rstest::rstest;

use super::*;
use crate::lifecycle::sample::{istio_proposal, policy, proposal, rules};
use crate::lifecycle::{Demoted, demote};

fn promoted(mode: Mode) -> WorkloadNetworkPolicy {
    promote(&proposal(), mode, None, DenyAll::Refuse).unwrap()
}

fn reason(
    proposal: &WorkloadNetworkPolicyProposal,
    mode: Mode,
    existing: Option<&WorkloadNetworkPolicy>,
) -> RefusalReason {
    *promote(proposal, mode, existing, DenyAll::Refuse).unwrap_err().reason
}

#[test]
fn creates_a_policy_with_the_rules_of_the_proposal() {
    let (proposal, policy) = (proposal(), promoted(Mode::Protect));
    assert_eq!(policy.metadata.name, proposal.metadata.name);
    assert_eq!(policy.metadata.namespace, proposal.metadata.namespace);
    assert_eq!(policy.spec, proposal.spec.to_policy_spec(Mode::Protect));
    let (old, new) = (proposal.status.unwrap(), policy.status.unwrap());
    assert_eq!((new.rules, new.uncovered), (old.rules, old.uncovered));
    assert_eq!((new.learned_since, new.last_new_rule), (old.learned_since, old.last_new_rule));
}

#[test]
fn keeps_labels_and_annotations_of_a_person() {
    let metadata = promoted(Mode::Monitor).metadata;
    let expected = [
        ("networkenforcer.kubewarden.io/promoted-from", "deployment-web-egress"),
        ("team", "payments"),
    ];
    let own = |entries: &[(&str, &str)]| -> Option<BTreeMap<String, String>> {
        Some(entries.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect())
    };
    assert_eq!(metadata.labels, own(&expected));
    assert_eq!(metadata.annotations, own(&[("note", "ours")]));
}

#[rstest]
#[case::no_policy(None, Ok(()))]
#[case::its_own_policy(Some(policy()), Err(RefusalReason::AlreadyPromoted))]
#[case::a_handwritten_policy(Some(from(None)), Err(RefusalReason::PolicyExists))]
#[case::the_policy_of_another_proposal(Some(from(Some("other"))), Err(RefusalReason::PolicyExists))]
fn refuses_if_a_policy_with_the_name_exists(
    #[case] existing: Option<WorkloadNetworkPolicy>,
    #[case] expected: Result<(), RefusalReason>,
) {
    for mode in [Mode::Monitor, Mode::Protect] {
        let promoted = promote(&proposal(), mode, existing.as_ref(), DenyAll::Refuse);
        let outcome = promoted.map(drop).map_err(|refusal| *refusal.reason);
        assert_eq!(outcome, expected);
        let is_left = existing.as_ref().is_some_and(|policy| is_leftover(&proposal(), policy));
        assert_eq!(is_left, expected == Err(RefusalReason::AlreadyPromoted));
    }
}

fn from(name: Option<&str>) -> WorkloadNetworkPolicy {
    let mut policy = policy();
    policy.metadata.labels = name
        .map(|name| BTreeMap::from([(metadata::PROMOTED_FROM_LABEL.to_owned(), name.to_owned())]));
    policy
}

/// Names have up to 253 characters and labels 63.
#[rstest]
#[case::short("deployment-web-egress".to_owned(), "deployment-web-egress".to_owned())]
#[case::the_longest_label("n".repeat(63), "n".repeat(63))]
#[case::too_long("n".repeat(253), format!("{}-1f2036e5", "n".repeat(54)))]
#[case::no_dash_before_the_hash(format!("{}-{}", "n".repeat(53), "x".repeat(20)), format!("{}-790fc674", "n".repeat(53)))]
fn shortens_a_long_name_in_the_label(#[case] name: String, #[case] label: String) {
    let mut proposal = proposal();
    proposal.metadata.name = Some(name);
    let policy = promote(&proposal, Mode::Monitor, None, DenyAll::Refuse).unwrap();
    assert_eq!(policy.metadata.labels.as_ref().unwrap()[metadata::PROMOTED_FROM_LABEL], label);
    assert!(netenf_learn::name::is_label(metadata::PROMOTED_FROM_LABEL, &label));
    assert!(is_leftover(&proposal, &policy));
}

#[test]
fn a_refusal_names_object_cause_and_next_step() {
    let existing = from(None);
    let refusal =
        promote(&proposal(), Mode::Monitor, Some(&existing), DenyAll::Refuse).unwrap_err();
    assert_eq!(
        refusal.to_string(),
        "cannot promote proposal shop/deployment-web-egress: a policy with this name already exists"
    );
    assert!(refusal.next_step().to_string().contains("diff"));
}

#[test]
fn refuses_to_protect_without_rules() {
    let mut proposal = proposal();
    proposal.spec.kubernetes.as_mut().unwrap().egress = None;
    assert!(promote(&proposal, Mode::Monitor, None, DenyAll::Refuse).is_ok());
    assert_eq!(reason(&proposal, Mode::Protect, None), RefusalReason::NoRules);
    let forced = promote(&proposal, Mode::Protect, None, DenyAll::Accept).unwrap();
    assert_eq!(forced.spec.mode, Mode::Protect);
    let monitor = promote(&proposal, Mode::Monitor, None, DenyAll::Refuse).unwrap();
    let refusal = set_mode(&monitor, Mode::Protect, DenyAll::Refuse).unwrap_err();
    assert_eq!(*refusal.reason, RefusalReason::NoRules);
}

#[test]
fn refuses_an_empty_selector() {
    let mut own = proposal();
    for selector in [None, Some(LabelSelector::default())] {
        own.spec.kubernetes.as_mut().unwrap().pod_selector = selector;
        assert_eq!(reason(&own, Mode::Monitor, None), RefusalReason::EmptySelector);
    }
    let mut own = istio_proposal();
    own.spec.istio.as_mut().unwrap().selector = LabelSelector::default();
    assert_eq!(reason(&own, Mode::Monitor, None), RefusalReason::EmptySelector);
}

#[test]
fn refuses_a_missing_body() {
    let mut own = istio_proposal();
    own.spec.istio = None;
    let expected = RefusalReason::NoBody { backend: netenf_api::Backend::Istio };
    assert_eq!(reason(&own, Mode::Monitor, None), expected);
}

#[test]
fn refuses_egress_for_istio() {
    let mut own = istio_proposal();
    assert!(promote(&own, Mode::Protect, None, DenyAll::Refuse).is_ok());
    own.spec.direction = Some(Direction::Egress);
    assert_eq!(reason(&own, Mode::Monitor, None), RefusalReason::IstioEgress);
}

#[test]
fn keeps_refused_rules_refused() {
    let policy = promoted(Mode::Monitor);
    let Demoted::Proposal(back) =
        demote(&policy, crate::lifecycle::DemotionTarget::Proposal, None).unwrap()
    else {
        panic!()
    };
    for object in [Resource::from(policy), back.into()] {
        let refused: Vec<_> =
            object.evidence().iter().filter(|rule| rule.refused).map(|rule| rule.port).collect();
        assert_eq!(refused, [Some(80)]);
        assert!(!rules(&object).iter().any(|rule| rule.contains("80/")), "{:?}", rules(&object));
    }
}

#[test]
fn keeps_acknowledgements_and_records_their_mode() {
    let modes = |policy: &WorkloadNetworkPolicy| -> Vec<Option<Mode>> {
        let acknowledged = &policy.status.as_ref().unwrap().acknowledged_violations;
        acknowledged.iter().map(|entry| entry.previous_mode).collect()
    };
    let protect = set_mode(&policy(), Mode::Protect, DenyAll::Refuse).unwrap();
    assert_eq!((protect.spec.mode, modes(&protect)), (Mode::Protect, vec![Some(Mode::Monitor)]));
    let again = set_mode(&protect, Mode::Protect, DenyAll::Refuse).unwrap();
    assert_eq!(again, protect);
    let monitor = set_mode(&protect, Mode::Monitor, DenyAll::Refuse).unwrap();
    assert_eq!(monitor, policy());
}
