//! Decides by their times whether denials still count.
//!
//! Flows arrive late, and a network needs time to load a rule. So a denial may be reported after the
//! decision that ends it.

use std::collections::{HashMap, HashSet};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::SignedDuration;
use netenf_api::{
    AcknowledgedViolation, Mode, RuleEvidence, Violation, ViolationReason, WorkloadNetworkPolicy,
};
use netenf_learn::proposal::{LearningResult, Peer};
use netenf_objects::time::api_time;
use netenf_proposals::boundary::Boundary;
use netenf_proposals::connection::{ConnectionKey, End, is_hidden, is_meant_to_pass};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::delivered_by;
use netenf_proposals::lifecycle::peer::{
    address_blocks, is_for_peer, is_same_or_wider, violation_peer,
};
use netenf_proposals::render;

use crate::store_view::StoreView;

/// How long a busy network may drop what a new rule allows. Calico has reported drops for a minute.
pub const LOADING_TIME: SignedDuration = SignedDuration::from_secs(90);

/// How long the agent may evaluate flows without a new rule.
const AGENT_DELAY: SignedDuration = SignedDuration::from_secs(5);

/// An older recording is a replay, whose times say nothing about the present rules.
const RECENT_TIME: SignedDuration = SignedDuration::from_hours(48);

/// After so many seconds with drops and without a flow that passed, a connection has an outage.
const OUTAGE_TIME: i64 = 120;

/// For so many seconds, a drop may wait until a status lists it.
const WRITING_TIME: i64 = 600;

/// The most dropped connections that are watched before a status lists them.
const MAX_UNLISTED: usize = 10_000;

/// When the connections that were dropped have last worked.
#[derive(Debug, Clone, Default)]
pub struct Successes(HashMap<ConnectionKey, Times>);

/// The last times of a connection, in seconds since 1970.
#[derive(Debug, Clone, Copy, Default)]
struct Times {
    dropped: i64,
    /// Any of its flows passed.
    passed: i64,
    /// It was opened anew. One that stays open shows nothing about the present rules.
    opened: i64,
}

/// Gives the rules that `before` lacks the time from which they have to work. `answered` is the
/// violation that they are for.
pub(crate) fn date_new_rules(
    store: &impl StoreView,
    before: &Resource,
    after: &mut Resource,
    answered: Option<&Violation>,
) {
    let Some(mode) = after.mode_in_force() else { return };
    let delay = match mode {
        Mode::Monitor => AGENT_DELAY,
        Mode::Protect => LOADING_TIME,
    };
    let earliest = store.now().0.checked_add(delay).ok().map(Time);

    // Nobody knows when a folder's policies are applied. Drops of a hidden network look the same
    // after that, so the clock counts only for recent recordings. Other rules matter only to drops.
    let time = match answered.filter(|drop| is_hidden(violation_peer(drop))) {
        _ if store.is_cluster() => earliest,
        Some(drop) if drop.action == Mode::Protect => {
            let is_recent = |time: &Time| time.0.duration_since(drop.last_seen.0) < RECENT_TIME;
            earliest.filter(is_recent).max(Some(drop.last_seen.clone()))
        }
        Some(_) => None,
        None => earliest.filter(|_| mode == Mode::Protect),
    };
    for rule in after.evidence_mut().iter_mut().filter(|rule| !before.evidence().contains(rule)) {
        rule.effective_at = rule.effective_at.take().max(time.clone());
    }
}

/// Whether the violation is older than the rule that a person added for it.
pub fn is_before_its_rule(policy: &WorkloadNetworkPolicy, violation: &Violation) -> bool {
    // The time comes from a client, which must not hide later drops by it.
    let limit = policy.in_force_since().and_then(|since| since.0.checked_add(LOADING_TIME).ok());
    // A rule from Git has no time of its own, so any rule of a new spec may still be loading. Nor has
    // the rule of a boundary for a scraper or an ingress controller.
    let is_undated = || {
        let peer = violation_peer(violation).namespace.as_ref();
        let is_from_outside =
            peer.is_some_and(|name| Some(name) != policy.metadata.namespace.as_ref());
        let has_evidence = rules(policy).iter().any(|rule| is_for(rule, violation));
        delivered_by(&policy.metadata).is_some()
            || (Boundary::of(policy).is_some() && is_from_outside && !has_evidence)
    };
    if violation.is_unexpected() && limit >= Some(violation.last_seen.0) && is_undated() {
        return true;
    }

    // A rule of monitor mode counts at once, but the network may still have the rules from before a demotion.
    let is_loading = violation.is_unexpected() && limit.is_some();
    let delay = if is_loading { LOADING_TIME } else { SignedDuration::ZERO };
    let was_not_loaded = |time: &Time| violation.last_seen.0.duration_since(time.0) <= delay;
    violation.reason != ViolationReason::DeniedByPolicy
        && limit.is_none_or(|limit| violation.last_seen.0 <= limit)
        && rules(policy).iter().any(|rule| {
            rule.effective_at.as_ref().is_some_and(was_not_loaded) && is_for(rule, violation)
        })
}

impl Successes {
    /// Those of one recording, for the `listed` violations.
    pub fn of<'a>(
        learned: &LearningResult,
        listed: impl IntoIterator<Item = &'a Violation>,
    ) -> Self {
        let mut successes = Self::default();
        successes.watch(listed, 0);
        successes.add_edges(learned);
        successes
    }

    /// Whether a success can change what a status says about the violation.
    pub fn matter_for(violation: &Violation) -> bool {
        violation.is_unexpected()
            || (violation.action == Mode::Protect && is_hidden(violation_peer(violation)))
    }

    /// Adds what was `learned` since the last call, and forgets old drops that are not `listed`.
    pub fn add<'a>(
        &mut self,
        learned: &LearningResult,
        listed: impl IntoIterator<Item = &'a Violation>,
    ) {
        let now = seconds(learned.window.map(|(_, last)| last));
        self.watch(listed, now);
        self.0.retain(|_, times| times.dropped >= now - WRITING_TIME);
        for denial in learned.denials.iter().take(MAX_UNLISTED.saturating_sub(self.0.len())) {
            let Some(protocol) = denial.protocol else { continue };
            let peers = [&denial.source.peer, &denial.destination.peer].map(render::peer);
            let key = ConnectionKey::new(peers.each_ref(), render::protocol(protocol), denial.port);
            self.0.entry(key).or_default().dropped = now;
        }
        self.add_edges(learned);
    }

    fn watch<'a>(&mut self, listed: impl IntoIterator<Item = &'a Violation>, now: i64) {
        for violation in listed.into_iter().filter(|violation| Self::matter_for(violation)) {
            self.0.entry(ConnectionKey::of_denial(violation)).or_default().dropped = now;
        }
    }

    fn add_edges(&mut self, learned: &LearningResult) {
        if self.0.is_empty() {
            return;
        }
        // Few of the many edges have one of these servers, and only those need a key.
        let servers: HashSet<_> =
            self.0.keys().map(|key| (workload_name(&key.server), key.port)).collect();
        let edges = learned.edges.iter().filter(|edge| {
            let Peer { namespace, name, .. } = &edge.destination.peer;
            edge.skipped.is_none()
                && servers.contains(&(namespace.as_ref().and(name.as_deref()), Some(edge.port)))
        });
        for edge in edges.collect::<Vec<_>>() {
            let Some(times) = self.0.get_mut(&ConnectionKey::of_edge(edge)) else { continue };
            times.passed = times.passed.max(seconds(edge.last));
            if edge.count > 0 {
                times.opened = times.opened.max(seconds(edge.last));
            }
        }
    }

    /// Whether an unexpected denial has ended: the connection has worked since, with `policy` in force.
    pub fn has_recovered(&self, policy: &WorkloadNetworkPolicy, denial: &Violation) -> bool {
        if !denial.is_unexpected() || policy.mode_in_force() == Mode::Monitor {
            return false;
        }
        let [first, last] = [&denial.first_seen, &denial.last_seen].map(|time| time.0.as_second());
        // If only some attempts fail, others succeed between them. So the next drop must be overdue.
        let interval = ((last - first) / denial.count.max(1)).min(OUTAGE_TIME);
        let opened = self.times(denial).opened;
        let was_in_force = !is_in_cluster(policy)
            || policy.in_force_since().is_some_and(|since| opened >= since.0.as_second());
        was_in_force && opened > last + interval
    }

    /// Whether a `new` drop ends an acknowledgement, because what a rule is for no longer passes.
    pub fn ends_acknowledgement(
        &self,
        policy: &WorkloadNetworkPolicy,
        acknowledged: &AcknowledgedViolation,
        new: &Violation,
    ) -> bool {
        let known = &acknowledged.violation;
        if new.id != known.id
            || new.last_seen <= known.last_seen
            || !is_meant_to_pass(rules(policy), new)
        {
            return false;
        }
        let mut covered = self.times(new).passed;
        // A folder's recordings are not on the person's clock.
        if is_in_cluster(policy) {
            covered = covered.max(acknowledged.acknowledged_at.0.as_second());
        }
        new.last_seen.0.as_second() > covered + OUTAGE_TIME
    }

    fn times(&self, violation: &Violation) -> Times {
        self.0.get(&ConnectionKey::of_denial(violation)).copied().unwrap_or_default()
    }
}

fn seconds(time: Option<netenf_learn::Timestamp>) -> i64 {
    time.and_then(api_time).map_or(0, |time| time.0.as_second())
}

/// Only an API server counts generations.
fn is_in_cluster(policy: &WorkloadNetworkPolicy) -> bool {
    policy.metadata.generation.is_some()
}

fn rules(policy: &WorkloadNetworkPolicy) -> &[RuleEvidence] {
    policy.status.as_ref().map_or(&[], |status| &status.rules)
}

fn is_for(rule: &RuleEvidence, violation: &Violation) -> bool {
    let peer = violation_peer(violation);
    let blocks = address_blocks(&rule.peer);
    let is_for_everyone = End::client(&rule.peer) == End::World && blocks.is_empty();
    // The evidence does not show which addresses a rule for all of them leaves out.
    let is_certain = violation.is_unexpected() || blocks.iter().all(|block| block.prefix_len() > 0);
    (rule.port, rule.protocol, rule.refused) == (violation.dst_port, violation.protocol, false)
        && (is_for_everyone
            || is_for_peer(rule, peer)
            || (is_certain && is_same_or_wider(&rule.peer, peer)))
}

fn workload_name(end: &End) -> Option<&str> {
    if let End::Namespaced { name, .. } = end { Some(name) } else { None }
}
