//! Releases whose charts were rendered without some of the inputs that their installer has.
//!
//! Their pods may have other labels and policies. Undecided rules stand for these, so every command
//! gets an unknown verdict from the engine.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_policy::{
    Action, Condition, DefaultAction, Peer, PodSet, Policy, PolicyObject, Rule, Selector, Tier,
};

use super::Index;

/// A release whose objects may differ from those that were read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UncertainRelease {
    /// Its name, with the kind `Release`.
    pub object: PolicyObject,
    /// What was not read.
    pub reason: Arc<str>,
    /// The pods of its workloads.
    pub pods: Vec<PodSet>,
    /// The policies that were rendered.
    pub policies: BTreeSet<PolicyObject>,
    /// The policies that it has with other inputs.
    pub possible_policies: Vec<Arc<Policy>>,
    /// Whether it may have policies of which not even the subject is known.
    pub has_unseen_policies: bool,
}

impl Index {
    /// Makes the verdicts unknown for the pods of a release, and for those that its policies select.
    pub fn add_uncertain_release(&mut self, release: UncertainRelease) {
        self.uncertain_releases.insert(release.object.clone(), release);
    }

    /// The releases that were added.
    pub fn uncertain_releases(&self) -> impl Iterator<Item = &UncertainRelease> {
        self.uncertain_releases.values()
    }

    /// The policies that stand for what is not known about them.
    pub(super) fn undecided_policies(&self) -> impl Iterator<Item = Arc<Policy>> {
        self.uncertain_releases().flat_map(|release| {
            let all = self.policies().chain(self.plugin_policies());
            let own = all.filter(|policy| release.policies.contains(&policy.object.whole()));
            let mut parts = release.for_pods();
            for policy in own.chain(&release.possible_policies) {
                let part = Policy {
                    condition: policy.condition.clone(),
                    ..release.undecided(&policy.tier, policy.subject.clone(), Condition::ALWAYS)
                };
                if !parts.contains(&part) {
                    parts.push(part);
                }
            }
            parts.into_iter().zip(1..).map(|(mut policy, part)| {
                policy.object.part = part;
                Arc::new(policy)
            })
        })
    }
}

impl UncertainRelease {
    /// Says what is unknown, and why.
    pub fn note(&self) -> String {
        let scope = if self.has_unseen_policies { " and its namespace" } else { "" };
        format!("unknown: the verdicts for {}{scope}, since {}", self.object, self.reason)
    }

    /// The policies for its pods, and for the other end of their connections.
    fn for_pods(&self) -> Vec<Policy> {
        let policy = |subject, peer| self.undecided(&Tier::NETWORK_POLICY, subject, peer);
        let namespace = PodSet::in_namespace(self.object.key().0, Selector::default());
        if self.pods.is_empty() {
            // A chart without workloads is there for the pods of others.
            return vec![policy(namespace, Condition::ALWAYS)];
        }
        let everyone = PodSet::by_labels(Selector::default(), Selector::default());
        let as_peers = Condition::any(self.pods.iter().cloned().map(Condition::Pods));
        let subjects = self.pods.iter().chain(self.has_unseen_policies.then_some(&namespace));
        let own = subjects.map(|pods| policy(pods.clone(), Condition::ALWAYS));
        own.chain([policy(everyone, as_peers)]).collect()
    }

    /// A policy just before the tier `next`, which may deny or allow each connection with `peer`.
    fn undecided(&self, next: &Tier, subject: PodSet, peer: Condition) -> Policy {
        let peer = Condition::all([peer, Condition::Unknown(self.reason.clone())]);
        let accept = Rule::accept(Some(vec![Peer::Matching(peer.into())]), None);
        let rules = Some(vec![Rule { action: Action::Deny, ..accept.clone() }, accept]);
        let order = next.order.saturating_sub(1);
        let tier = Tier::named(next.layer, order, "NetworkPolicy", DefaultAction::Pass);
        Policy {
            ingress: rules.clone(),
            egress: rules,
            ..Policy::new(self.object.clone(), tier, subject)
        }
    }
}
