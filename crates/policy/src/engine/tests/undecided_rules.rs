//! Compares the verdicts for undecided rules with those for each way to decide them.

use std::sync::Arc;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;

use super::cases;
use crate::{
    Action, Condition, Connection, DefaultAction, Direction, DomainCache, Endpoint, Engine, Layer,
    Peer, PodEndpoint, PodSet, Policies, Policy, PolicyObject, Protocol, Rule, Selector, Tier,
    Transport,
};

/// The default action of a tier, and its rules, each with whether it is undecided.
type TierRules = (DefaultAction, Vec<(Action, bool)>);

fn tier_rules() -> impl Strategy<Value = TierRules> {
    let default = select(vec![DefaultAction::Pass, DefaultAction::Deny, DefaultAction::DenyLast]);
    (
        default,
        vec(
            (select(vec![Action::Accept, Action::Deny, Action::Pass]), prop::bool::weighted(0.7)),
            0..3,
        ),
    )
}

fn policies(tiers: &[TierRules], mut undecided: impl FnMut() -> Condition) -> Vec<Arc<Policy>> {
    let mut rule = |&(action, is_undecided): &(Action, bool)| {
        let peers = is_undecided.then(|| vec![Peer::Matching(undecided().into())]);
        Rule { action, ..Rule::accept(peers, None) }
    };
    let policies = tiers.iter().zip(0..).map(|((default, rules), order)| Policy {
        object: PolicyObject {
            namespace: None,
            name: format!("{order}").into(),
            kind: "Test".into(),
            part: 0,
        },
        tier: Tier::named(Layer::Network, order, "Test", *default),
        priority: 0,
        is_staged: false,
        subject: PodSet::in_namespace("", Selector::default()),
        condition: None,
        ingress: Some(rules.iter().map(&mut rule).collect()),
        egress: None,
    });
    policies.map(Arc::new).collect()
}

fn interpreter_allows(policies: &[Arc<Policy>], pod: &Endpoint) -> bool {
    let connection = Connection {
        source: pod.clone(),
        destination: pod.clone(),
        protocol: Protocol::Tcp,
        port: 80,
    };
    Policies::new(policies.iter().map(|policy| &**policy)).explain(&connection).is_allowed()
}

proptest! {
    #![proptest_config(cases(400))]

    #[test]
    fn a_verdict_is_certain_exactly_if_all_ways_agree(tiers in vec(tier_rules(), 1..4)) {
        let pod = Endpoint::Pod(PodEndpoint::default());
        let verdicts = (0..64_u8).map(|way| {
            let mut matches = (0..).map(|rule| (way >> rule) & 1 == 1);
            let decide = || if matches.next().unwrap() { Condition::ALWAYS } else { Condition::NEVER };
            interpreter_allows(&policies(&tiers, decide), &pod)
        });
        let verdicts: Vec<bool> = verdicts.collect();
        let (always, sometimes) = (!verdicts.contains(&false), verdicts.contains(&true));
        let written = policies(&tiers, || Condition::Unknown("a test".into()));
        prop_assert_eq!(interpreter_allows(&written, &pod), always);
        let engines = [Engine::of_policies(written.clone()), Engine::permissive(written)];
        for (engine, expected) in engines.iter().zip([always, sometimes]) {
            let compiled = engine.compile_endpoint(&pod, &DomainCache::default());
            let rules = engine.between(Direction::Ingress, &compiled, &compiled);
            let transport = Transport::Port(Protocol::Tcp, 80);
            prop_assert_eq!(rules.allows(transport, &[]), expected);
            prop_assert_eq!(rules.allowed_transports(&[]).contains(transport), expected);
        }
    }
}
