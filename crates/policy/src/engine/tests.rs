//! Compares the engine with the interpreter on generated clusters.

use std::time::Duration;

use proptest::prelude::*;
use rstest::rstest;

use super::*;
use crate::cluster::Pod;
use crate::{Action, DecisionReason, ExplainedDecision, PodSet, Selector, Tier};

mod described_endpoints;
pub(crate) mod generate;
mod undecided_rules;

use generate::{changes, cluster, packets};

/// The number of cases of a property; `PROPTEST_CASES` overrides it.
fn cases(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, ..ProptestConfig::default() }
}

/// Asserts that both evaluators allow or deny for the same reason.
fn assert_same(
    snapshot: &Snapshot,
    direction: Direction,
    compiled: Decision,
    decision: &ExplainedDecision,
) {
    assert_eq!(
        compiled.is_allowed(),
        decision.is_allowed,
        "{direction:?}: {compiled:?} {decision:?}"
    );
    match (compiled, &decision.reason) {
        (Decision::NotAPod, DecisionReason::NotAPod)
        | (Decision::SamePod, DecisionReason::SamePod)
        | (Decision::OwnNode, DecisionReason::OwnNode)
        | (Decision::Isolated(_), DecisionReason::Isolated(_))
        | (Decision::Default, DecisionReason::Default) => {}
        (Decision::Accepted(position) | Decision::Denied(position), DecisionReason::Rule(rule)) => {
            assert_eq!(snapshot.rule(direction, position).as_ref(), Some(rule));
        }
        (compiled, reason) => panic!("{direction:?}: {compiled:?} but {reason:?}"),
    }
}

fn check(snapshot: &Snapshot, cluster: &Cluster, packet: &Packet, now: Duration) {
    let verdict = snapshot.verdict(packet, now);
    let explanation = cluster.explain(packet, now);
    assert_same(snapshot, Direction::Egress, verdict.egress, &explanation.egress);
    assert_same(snapshot, Direction::Ingress, verdict.ingress, &explanation.ingress);
    assert_eq!(verdict.is_allowed(), explanation.is_allowed());
    for decision in [&explanation.egress, &explanation.ingress] {
        assert!(
            decision
                .nearest_rule
                .as_ref()
                .is_none_or(|near| !decision.is_allowed && !near.mismatches.is_empty())
        );
    }
}

proptest! {
    #![proptest_config(cases(2_000))]

    #[test]
    fn the_engine_decides_like_the_interpreter(cluster in cluster(), packets in packets()) {
        let snapshot = Engine::new(cluster.clone()).publish();
        for packet in &packets {
            for now in [0, 100, 1_000] {
                check(&snapshot, &cluster, packet, Duration::from_secs(now));
            }
        }
    }
}

proptest! {
    #![proptest_config(cases(500))]

    /// The snapshots that are published in between must not change, and must not hide later
    /// changes.
    #[test]
    fn a_changed_engine_decides_like_a_new_one(
        cluster in cluster(),
        changes in changes(),
        packets in packets(),
    ) {
        let mut engine = Engine::new(cluster.clone());
        let before = engine.publish();
        for change in changes {
            change.apply(&mut engine);
            if change.publishes {
                engine.publish();
            }
        }
        let (changed, new) = (engine.publish(), Engine::new(engine.cluster().clone()).publish());
        let now = Duration::from_secs(100);
        for packet in &packets {
            check(&before, &cluster, packet, now);
            check(&changed, engine.cluster(), packet, now);
            check(&new, engine.cluster(), packet, now);
        }
    }

    /// Connections that were allowed stay allowed.
    #[test]
    fn one_more_allow_rule_never_denies(
        cluster in cluster(),
        rule in generate::rule(),
        packets in packets(),
    ) {
        let mut wider = cluster.clone();
        let rule = Rule { action: Action::Accept, ..rule };
        for policy in wider.policies.values_mut() {
            let policy = Arc::make_mut(policy);
            for rules in [&mut policy.ingress, &mut policy.egress].into_iter().flatten() {
                rules.push(rule.clone());
            }
        }
        let (narrow, wide) = (Engine::new(cluster).publish(), Engine::new(wider).publish());
        for packet in &packets {
            let now = Duration::ZERO;
            let (narrow, wide) = (narrow.verdict(packet, now), wide.verdict(packet, now));
            prop_assert!(wide.is_allowed() || !narrow.is_allowed());
        }
    }
}

/// A policy with many rules that match nothing, so that the other rules are far apart.
fn filler(name: usize) -> Policy {
    let nobody = Selector::of_labels([("nobody", "x")].into_iter().collect());
    let peers = vec![Peer::Pods(PodSet::by_labels(nobody, Selector::default()))];
    let rule = Rule {
        name: None,
        action: Action::Accept,
        peers,
        ports: None,
        pod_only_peers: Box::default(),
        details: None,
    };
    Policy {
        condition: None,
        object: PolicyObject::cluster_wide("Filler", &name.to_string()),
        is_staged: false,
        tier: if name.is_multiple_of(3) { Tier::BASELINE } else { Tier::ADMIN },
        priority: i32::try_from(name % 4).unwrap(),
        subject: PodSet::default(),
        ingress: Some(vec![rule.clone(); 97 * name % 1_000]),
        egress: Some(vec![rule; 61 * name % 1_000]),
    }
}

proptest! {
    #![proptest_config(cases(100))]

    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_engine_finds_rules_that_are_far_apart(cluster in cluster(), packets in packets()) {
        let mut cluster = cluster;
        for policy in (0..20).map(filler) {
            cluster.policies.insert(policy.object.clone(), Arc::new(policy));
        }
        let snapshot = Engine::new(cluster.clone()).publish();
        for packet in &packets {
            check(&snapshot, &cluster, packet, Duration::ZERO);
        }
    }
}

/// A cluster-wide policy with one egress rule for every pod.
fn egress_policy() -> Policy {
    let rule = Rule {
        pod_only_peers: Box::default(),
        details: None,
        name: None,
        action: Action::Deny,
        peers: vec![Peer::Pods(PodSet::default())],
        ports: None,
    };
    let object = PolicyObject::cluster_wide("ClusterNetworkPolicy", "egress");
    Policy { egress: Some(vec![rule]), ..Policy::new(object, Tier::ADMIN, PodSet::default()) }
}

fn ingress_policy() -> Policy {
    let object = PolicyObject::namespaced("NetworkPolicy", "x", "ingress");
    let subject = PodSet::in_namespace("x", Selector::default());
    Policy { ingress: Some(Vec::new()), ..Policy::new(object, Tier::NETWORK_POLICY, subject) }
}

#[derive(Debug, Clone, Copy)]
enum Edit {
    Priority,
    AnotherRule,
    RulesBothWays,
    Deleted,
    RuleOfNetworkPolicy,
    PolicyWithoutDirections,
    AnotherPod,
}

impl Edit {
    fn apply(self, engine: &mut Engine) {
        let egress = egress_policy().egress;
        match self {
            Self::Priority => {
                engine.apply_policy(Policy { priority: 2, ..egress_policy() });
            }
            Self::AnotherRule => {
                let egress = egress.map(|rules| [rules.clone(), rules].concat());
                engine.apply_policy(Policy { egress, ..egress_policy() });
            }
            Self::RulesBothWays => {
                engine.apply_policy(Policy { ingress: egress, ..egress_policy() });
            }
            Self::Deleted => engine.delete_policy(&egress_policy().object),
            Self::RuleOfNetworkPolicy => {
                let ingress = Some(vec![Rule::accept(None, None)]);
                engine.apply_policy(Policy { ingress, ..ingress_policy() });
            }
            Self::PolicyWithoutDirections => {
                let object = PolicyObject::namespaced("NetworkPolicy", "x", "none");
                engine.apply_policy(Policy { object, ingress: None, ..ingress_policy() });
            }
            Self::AnotherPod => engine.apply_pod(pod("b")),
        }
    }
}

/// `unchanged` holds whether the tables of egress and ingress are kept, and with them the rules of
/// a pod.
#[rstest]
#[case::priority(Edit::Priority, [false, true])]
#[case::another_rule(Edit::AnotherRule, [false, true])]
#[case::rules_both_ways(Edit::RulesBothWays, [true, false])]
#[case::deleted(Edit::Deleted, [false, true])]
#[case::rule_of_network_policy(Edit::RuleOfNetworkPolicy, [true, false])]
#[case::policy_without_directions(Edit::PolicyWithoutDirections, [true, true])]
#[case::another_pod(Edit::AnotherPod, [true, true])]
fn a_changed_policy_rebuilds_only_the_directions_that_differ(
    #[case] edit: Edit,
    #[case] unchanged: [bool; 2],
) {
    let mut engine = Engine::default();
    engine.apply_pod(pod("a"));
    engine.apply_policy(egress_policy());
    engine.apply_policy(ingress_policy());
    let before = engine.publish();
    edit.apply(&mut engine);
    let after = engine.publish();
    let rules = |snapshot: &Snapshot| snapshot.identities.value(0).cloned().unwrap();
    let (rules_before, rules_after) = (rules(&before), rules(&after));
    assert_eq!([0, 1].map(|at| Arc::ptr_eq(&before.tables[at], &after.tables[at])), unchanged);
    assert_eq!([0, 1].map(|at| Arc::ptr_eq(&rules_before[at], &rules_after[at])), unchanged);
}

fn pod(name: &str) -> Pod {
    Pod { namespace: "x".into(), name: name.into(), ..Pod::default() }
}
