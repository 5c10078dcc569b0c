//! Where a namespace stands: its phase, the scope of each direction, and why a pod is open.
//!
//! Verbs, `status`, the review and the agent ask [`Protection`]. None of them combines modes and
//! annotations for itself.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use netenf_api::metadata::{REVERT_AFTER_ANNOTATION, REVERT_AT_ANNOTATION, REVERTED_ANNOTATION};
use netenf_api::{Direction, Mode, WorkloadNetworkPolicy};
use netenf_objects::translation;
use netenf_policy::{Labels, Selector};

use super::boundary::{self, Boundary};
use super::default_deny::{DefaultDeny, is_for_all_pods};
use super::resource::Resource;
use crate::backend::Body;

mod parts;
mod scope;

pub use scope::{Scope, Scopes};

/// The policies and proposals of one namespace, and what they add up to.
#[derive(Debug, Default)]
pub struct Protection<'a> {
    /// The policies of workloads.
    policies: Vec<&'a WorkloadNetworkPolicy>,
    /// The proposals of workloads.
    proposals: Vec<&'a Resource>,
    egress: Side<'a>,
    ingress: Side<'a>,
}

/// How far a namespace is on its way to protect mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// It has no policy.
    Learning,
    /// Its policies are in monitor mode.
    Monitoring,
    /// It was protected, and a person or the end of a trial has opened it again.
    Demoted,
    /// Some policies protect, and other workloads are open.
    PartlyProtected,
    /// It is protected until this time, which the agent sets.
    Trial(Option<Timestamp>),
    /// It is protected without a time limit.
    Protected,
    /// Some of its policies are suspended.
    Suspended,
}

/// Whether a pod is isolated in one direction right now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PodState {
    /// The policy of a workload selects it.
    Protected,
    /// Only the default-deny selects it.
    DefaultDeny,
    /// The boundary decides about it.
    Boundary,
    /// None of our policies isolates it.
    Open(OpenReason),
}

/// Why a pod is open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OpenReason {
    /// The policy that selects it is in monitor mode.
    Monitored,
    /// The policy that selects it is suspended.
    Suspended,
    /// A person ignores its proposal.
    Ignored,
    /// It has no policy, and the default-deny leaves it out.
    LeftOpen,
    /// It has no policy, and no default-deny protects the namespace.
    NoPolicy,
}

/// One direction. Its selectors are parsed when they are first needed.
#[derive(Debug, Default)]
struct Side<'a> {
    default_deny: Option<DefaultDeny<'a>>,
    boundary: Option<Boundary<'a>>,
    exceptions: Vec<&'a WorkloadNetworkPolicy>,
    selectors: OnceCell<Vec<(Selector, &'a WorkloadNetworkPolicy)>>,
    left_out: OnceCell<BTreeSet<Selector>>,
}

// === impl Protection ===

impl<'a> Protection<'a> {
    /// Reads those of `objects` that are in `namespace`.
    pub fn of(namespace: &str, objects: impl IntoIterator<Item = &'a Resource>) -> Self {
        let mut protection = Self::default();
        for object in objects {
            if object.metadata().namespace.as_deref() != Some(namespace) {
                continue;
            }
            match object.as_policy() {
                Some(policy) => protection.add(policy),
                None if is_for_all_pods(object) => {}
                None => protection.proposals.push(object),
            }
        }
        protection
    }

    /// Reads the policies of one namespace. Without its proposals, no pod counts as ignored.
    pub fn of_policies(policies: impl IntoIterator<Item = &'a WorkloadNetworkPolicy>) -> Self {
        let mut protection = Self::default();
        for policy in policies {
            protection.add(policy);
        }
        protection
    }

    /// The phase that the objects show. Only the history shows some demotions.
    pub fn phase(&self) -> Phase {
        if self.all_policies().any(|policy| policy.suspension().is_some()) {
            return Phase::Suspended;
        }

        let protecting = || self.all_policies().filter(|policy| policy.spec.mode == Mode::Protect);
        let has_time_limit = |policy| {
            annotation(policy, REVERT_AFTER_ANNOTATION).is_some()
                || annotation(policy, REVERT_AT_ANNOTATION).is_some()
        };
        if protecting().any(has_time_limit) {
            let ends = protecting().filter_map(|policy| annotation(policy, REVERT_AT_ANNOTATION));
            return Phase::Trial(ends.filter_map(|end| end.parse().ok()).min());
        }

        if protecting().next().is_some() {
            return if self.has_open_workloads() {
                Phase::PartlyProtected
            } else {
                Phase::Protected
            };
        }
        if self.shows_demotion() {
            Phase::Demoted
        } else if self.all_policies().next().is_some() {
            Phase::Monitoring
        } else {
            Phase::Learning
        }
    }

    /// Whether a default-deny closes the pods that are added later, in some direction.
    pub fn closes_new_pods(&self) -> bool {
        DIRECTIONS.into_iter().any(|direction| self.scope(direction) == Scope::Workload)
    }

    /// The boundary of a direction, in whichever mode.
    pub const fn boundary(&self, direction: Direction) -> Option<Boundary<'a>> {
        self.side(direction).boundary
    }

    /// The exceptions of the boundary of a direction.
    pub fn exceptions(&self, direction: Direction) -> &[&'a WorkloadNetworkPolicy] {
        &self.side(direction).exceptions
    }

    /// The state of a pod with these labels.
    pub fn state(&self, labels: &Labels, direction: Direction) -> PodState {
        let selecting = self.selectors(direction).iter().filter(|(pods, _)| pods.matches(labels));
        let mut policies: Vec<_> = selecting.map(|(_, policy)| *policy).collect();
        if policies.iter().any(|policy| policy.mode_in_force() == Mode::Protect) {
            return PodState::Protected;
        }

        let default_deny = self.protecting_default_deny(direction);
        if let Some(default_deny) = default_deny.filter(|_| self.denies(labels, direction)) {
            if default_deny.policy.suspension().is_none() {
                return PodState::DefaultDeny;
            }
            policies.push(default_deny.policy);
        }
        if self.boundary_in_force(direction).is_some() {
            return PodState::Boundary;
        }
        policies.extend(self.boundary(direction).map(|boundary| boundary.policy));

        let is_ignored = |proposal: &&Resource| {
            proposal.is_ignored()
                && proposal.direction() == Some(direction)
                && pods_of(proposal).matches(labels)
        };
        PodState::Open(if policies.iter().any(|policy| policy.suspension().is_some()) {
            OpenReason::Suspended
        } else if !policies.is_empty() {
            OpenReason::Monitored
        } else if self.proposals.iter().any(is_ignored) {
            OpenReason::Ignored
        } else if default_deny.is_some() {
            OpenReason::LeftOpen
        } else {
            OpenReason::NoPolicy
        })
    }

    /// Whether the default-deny blocks the pods of a proposal or policy, or will when its suspension
    /// ends. The object need not be stored.
    pub fn denies_pods_of(&self, object: &Resource) -> bool {
        object.direction().is_some_and(|direction| self.denies(&pods_of(object).labels, direction))
    }

    /// Whether a proposal or policy blocks nothing, and the default-deny leaves its pods out.
    pub fn is_open(&self, object: &Resource) -> bool {
        object.mode_in_force() != Some(Mode::Protect) && !self.denies_pods_of(object)
    }

    /// The pods that the default-deny leaves out because a person has opened them: those of monitored
    /// and suspended policies, and those that it lists as left open.
    pub fn left_out(&self, direction: Direction) -> &BTreeSet<Selector> {
        self.side(direction).left_out.get_or_init(|| {
            let unenforced = self.selectors(direction).iter().filter(|(pods, policy)| {
                policy.mode_in_force() == Mode::Monitor && !pods.is_empty()
            });
            let unenforced = unenforced.map(|(pods, _)| pods.clone());
            unenforced.chain(self.left_open(direction).into_values()).collect()
        })
    }

    /// Whether a workload is left open that has no policy, and that nobody ignores.
    pub fn has_pods_left_open(&self) -> bool {
        let is_ignored = |name: &String| {
            let mut ignored = self.proposals.iter().filter(|proposal| proposal.is_ignored());
            ignored.any(|proposal| proposal.metadata().name.as_ref() == Some(name))
        };
        let closed = DIRECTIONS.into_iter().filter(|side| self.scope(*side) == Scope::Workload);
        closed.flat_map(|side| self.left_open(side).into_keys()).any(|name| !is_ignored(&name))
    }

    /// The default-denies, in whichever mode.
    pub fn default_denies(&self) -> impl Iterator<Item = DefaultDeny<'a>> + use<'a> {
        [self.egress.default_deny, self.ingress.default_deny].into_iter().flatten()
    }

    fn add(&mut self, policy: &'a WorkloadNetworkPolicy) {
        if let Some(default_deny) = DefaultDeny::of(policy) {
            self.side_mut(default_deny.direction).default_deny = Some(default_deny);
        } else if let Some(boundary) = Boundary::of(policy) {
            self.side_mut(boundary.direction).boundary = Some(boundary);
        } else if boundary::is_exception(policy) {
            let direction = direction_of(policy).unwrap_or(Direction::Ingress);
            self.side_mut(direction).exceptions.push(policy);
        } else {
            self.policies.push(policy);
        }
    }

    const fn side_mut(&mut self, direction: Direction) -> &mut Side<'a> {
        match direction {
            Direction::Egress => &mut self.egress,
            Direction::Ingress => &mut self.ingress,
        }
    }

    const fn side(&self, direction: Direction) -> &Side<'a> {
        match direction {
            Direction::Egress => &self.egress,
            Direction::Ingress => &self.ingress,
        }
    }

    fn all_policies(&self) -> impl Iterator<Item = &'a WorkloadNetworkPolicy> {
        let default_denies = self.default_denies().map(|default_deny| default_deny.policy);
        let boundaries = DIRECTIONS.map(|direction| Some(self.boundary(direction)?.policy));
        self.policies.iter().copied().chain(default_denies).chain(boundaries.into_iter().flatten())
    }

    fn boundary_in_force(&self, direction: Direction) -> Option<Boundary<'a>> {
        self.boundary(direction).filter(|boundary| boundary.policy.mode_in_force() == Mode::Protect)
    }

    fn protecting_default_deny(&self, direction: Direction) -> Option<DefaultDeny<'a>> {
        let default_deny = self.side(direction).default_deny;
        default_deny.filter(|default_deny| default_deny.policy.spec.mode == Mode::Protect)
    }

    /// The policies of workloads for a direction, each with its pods.
    fn selectors(&self, direction: Direction) -> &[(Selector, &'a WorkloadNetworkPolicy)] {
        self.side(direction).selectors.get_or_init(|| {
            let with_pods = self.policies.iter().filter_map(|&policy| {
                let body = Body::of_policy(&policy.spec)?;
                let only = direction_of(policy);
                let pods = body.selector().map(|pods| translation::selector(pods).0);
                only.is_none_or(|only| only == direction)
                    .then(|| (pods.unwrap_or_default(), policy))
            });
            with_pods.collect()
        })
    }

    /// The entries of a default-deny's list of open pods that no policy has replaced.
    fn left_open(&self, direction: Direction) -> BTreeMap<String, Selector> {
        let default_deny = self.side(direction).default_deny;
        let mut entries = default_deny.map_or_default(DefaultDeny::open_proposals);
        for (_, policy) in self.selectors(direction) {
            entries.remove(policy.metadata.name.as_deref().unwrap_or_default());
        }
        entries
    }

    fn denies(&self, labels: &Labels, direction: Direction) -> bool {
        self.protecting_default_deny(direction).is_some_and(|default_deny| {
            default_deny.pods().matches(labels)
                && !self.left_out(direction).iter().any(|pods| pods.matches(labels))
                && (self.boundary_in_force(direction).is_none()
                    || self.is_boundary_replaced(direction))
        })
    }

    fn has_open_workloads(&self) -> bool {
        let goals = self.goals();
        let is_wanted =
            |direction: Option<Direction>| goals.of_policy(direction) == Scope::Workload;
        let mut monitoring =
            self.policies.iter().filter(|policy| policy.spec.mode == Mode::Monitor);
        let lacks_boundary = |direction| {
            goals.of(direction) == Scope::Namespace && self.scope(direction) != Scope::Namespace
        };
        if monitoring.any(|policy| is_wanted(direction_of(policy)))
            || DIRECTIONS.into_iter().any(lacks_boundary)
        {
            return true;
        }

        if self.closes_new_pods() {
            return self.has_pods_left_open();
        }
        let mut proposals = self.proposals.iter();
        proposals.any(|proposal| !proposal.is_ignored() && is_wanted(proposal.direction()))
    }

    fn shows_demotion(&self) -> bool {
        // A default-deny is created in monitor mode only to keep answers, which change no spec.
        let has_changed = |default_deny: DefaultDeny<'_>| {
            default_deny.policy.metadata.generation.is_some_and(|generation| generation > 1)
        };
        self.default_denies().any(has_changed)
            || self.all_policies().any(|policy| annotation(policy, REVERTED_ANNOTATION).is_some())
    }
}

// === impl Phase ===

impl Phase {
    /// Whether the namespace has never had a policy in protect mode.
    pub const fn is_before_protection(self) -> bool {
        matches!(self, Self::Learning | Self::Monitoring)
    }
}

const DIRECTIONS: [Direction; 2] = [Direction::Egress, Direction::Ingress];

fn annotation<'a>(policy: &'a WorkloadNetworkPolicy, name: &str) -> Option<&'a str> {
    Some(policy.metadata.annotations.as_ref()?.get(name)?)
}

fn direction_of(policy: &WorkloadNetworkPolicy) -> Option<Direction> {
    policy.spec.direction.or_else(|| Body::of_policy(&policy.spec)?.direction())
}

fn pods_of(object: &Resource) -> Selector {
    object.selector().map_or_default(|pods| translation::selector(pods).0)
}

#[cfg(test)]
mod tests;
