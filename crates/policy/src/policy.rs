//! The model that every kind of policy is translated to.

use std::sync::Arc;

use ipnet::IpNet;

use crate::condition::Condition;
use crate::direction::Direction;
use crate::peer::{Peer, PodSet};
use crate::rule::Rule;
use crate::tier::Tier;

/// A policy of any kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Policy {
    /// The object that it was translated from.
    pub object: PolicyObject,
    /// Its tier.
    pub tier: Tier,
    /// Within a tier the lowest priority is evaluated first; equal ones by namespace and name.
    pub priority: i32,
    /// Whether it is only tried out. A staged policy decides nothing unless a caller asks what it
    /// would decide.
    pub is_staged: bool,
    /// The pods that it applies to.
    pub subject: PodSet,
    /// What these pods must meet besides.
    pub condition: Option<Arc<Condition>>,
    /// Rules for connections to these pods, in order; `None` if it does not apply to them.
    pub ingress: Option<Vec<Rule>>,
    /// Rules for connections from these pods, in order; `None` if it does not apply to them.
    pub egress: Option<Vec<Rule>>,
}

/// Identifies a policy object.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PolicyObject {
    /// Namespace; `None` for cluster-wide policies.
    pub namespace: Option<Arc<str>>,
    /// Name.
    pub name: Arc<str>,
    /// Kind.
    pub kind: Arc<str>,
    /// Tells apart the policies that one object is translated to; 0 for the object as a whole.
    pub part: u32,
}

impl Policy {
    /// A policy in force that applies to neither direction yet.
    pub fn new(object: PolicyObject, tier: Tier, subject: PodSet) -> Self {
        Self {
            object,
            tier,
            priority: 0,
            is_staged: false,
            subject,
            condition: None,
            ingress: None,
            egress: None,
        }
    }

    /// The sort key for the order of evaluation.
    pub fn precedence(&self) -> (&Tier, i32, &PolicyObject) {
        (&self.tier, self.priority, &self.object)
    }

    /// The rules of one direction; `None` if the policy does not apply to it.
    pub fn rules(&self, direction: Direction) -> Option<&[Rule]> {
        match direction {
            Direction::Egress => self.egress.as_deref(),
            Direction::Ingress => self.ingress.as_deref(),
        }
    }

    /// The peers of all rules of one direction.
    pub fn peers(&self, direction: Direction) -> impl Iterator<Item = &Peer> {
        self.rules(direction).into_iter().flatten().flat_map(|rule| &rule.peers)
    }

    /// The peers of all rules.
    pub fn all_peers(&self) -> impl Iterator<Item = &Peer> {
        Direction::BOTH.into_iter().flat_map(|direction| self.peers(direction))
    }

    /// The parts of all its conditions.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let rules = self.ingress.iter().chain(&self.egress).flatten();
        let on_subject =
            self.condition.as_deref().into_iter().chain(rules.filter_map(Rule::subject_condition));
        on_subject.flat_map(Condition::leaves).chain(self.all_peers().flat_map(Peer::conditions))
    }

    /// Whether one of its rules only concerns some HTTP requests.
    pub fn has_request_rules(&self) -> bool {
        self.ingress.iter().chain(&self.egress).flatten().any(Rule::is_for_requests)
    }

    /// The CIDR blocks that its rules name, including exceptions.
    pub fn blocks(&self) -> impl Iterator<Item = IpNet> {
        let rules = self.ingress.iter().chain(&self.egress).flatten();
        let on_subject = rules.filter_map(Rule::subject_condition).flat_map(Condition::leaves);
        let on_subject = on_subject.flat_map(|leaf| {
            if let Condition::Networks(blocks) = leaf { &blocks[..] } else { &[] }
        });
        self.all_peers().flat_map(Peer::blocks).chain(on_subject.copied())
    }
}

impl PolicyObject {
    /// An object in a namespace.
    pub fn namespaced(kind: &str, namespace: &str, name: &str) -> Self {
        Self { namespace: Some(namespace.into()), name: name.into(), kind: kind.into(), part: 0 }
    }

    /// An object without a namespace.
    pub fn cluster_wide(kind: &str, name: &str) -> Self {
        Self { namespace: None, name: name.into(), kind: kind.into(), part: 0 }
    }

    /// The object that it is a part of.
    #[must_use]
    pub fn whole(&self) -> Self {
        Self { part: 0, ..self.clone() }
    }

    /// The objects of sorted policies, each once.
    pub fn of_policies<'a>(policies: impl IntoIterator<Item = &'a Policy>) -> Vec<Self> {
        let mut objects: Vec<Self> =
            policies.into_iter().map(|policy| policy.object.whole()).collect();
        objects.dedup();
        objects
    }

    /// Its namespace, which is empty for a cluster-wide object, and its name.
    pub fn key(&self) -> (&str, &str) {
        (self.namespace.as_deref().unwrap_or_default(), &self.name)
    }
}
