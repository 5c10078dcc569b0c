//! Checks whether a policy is safe to enforce, and shows what it would block.

use netenf_api::Backend;
use netenf_learn::cluster_lookup::DnsTarget;
use netenf_objects::Index;
use netenf_objects::enforcer::Enforcer;
use netenf_policy::{Layer, Policy};
use netenf_proposals::advice;
use netenf_proposals::connection::KeptBlocked;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::{Advice, Subcommand};

use crate::evaluator::monitor::DeniedTraffic;
use crate::evaluator::reachability::Reachability;
use crate::root_policy::Reach;

mod blind_spots;
mod check_name;
mod cluster;
mod delivery;
mod dns;
mod expected;
mod extended;
mod missing_rule;
mod named_peer;
mod narrower_policy;
mod open;
mod outlook;
mod pool;
mod recorded_workloads;
mod selectors;
mod stale;
mod traffic;
mod unknown_client;
mod unknown_server;
mod unseen;
mod widened;
mod window;
mod workload;

pub use crate::coverage::RecordedTime;
pub use crate::unchecked::Certainty;
pub use blind_spots::{
    LiveSource, UnreadableRecord, check_unread, find_blind_spots, merge_restart_hints,
    restart_command,
};
pub use check_name::CheckName;
pub use cluster::ClusterChecks;
pub use delivery::{LATE_FLOWS, Outage};
pub use expected::{DeclaredConnection, Host, control_plane_calls};
pub use named_peer::peer_of_pattern;
pub use narrower_policy::find_cut_connections;
pub(crate) use open::PUBLIC_ADDRESS;
pub use outlook::{DeniedDeclaration, KnownConnections, Outlook};
pub use pool::find_idle_pool;
pub use recorded_workloads::RecordedWorkloads;
pub use selectors::find_missed_pods;
pub use stale::find_stale_rules;
use traffic::{connection, traffic, uncovered};
pub use traffic::{find_uncovered, is_kept_blocked};
pub use widened::find_widened;
use window::{quiet, window};

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// What it is about.
    pub name: CheckName,
    /// The result.
    pub result: CheckResult,
    /// The finding in one sentence.
    pub message: String,
    /// The next step for the user.
    pub hint: Option<Advice>,
    /// The entries that are accepted, one per line.
    pub details: Vec<String>,
}

impl Check {
    /// A check that fails, unless the user accepts it by name.
    pub fn failed(name: CheckName, message: impl Into<String>, hint: impl Into<Advice>) -> Self {
        item(name, CheckResult::Fail, message.into()).with_hint(hint)
    }

    /// The same with the number of `details` after its message; `None` without any.
    pub fn listing(
        name: CheckName,
        message: &str,
        details: Vec<String>,
        hint: impl Into<Advice>,
    ) -> Option<Self> {
        Some(cluster::finding(name, message, details)?.with_hint(hint))
    }

    /// Adds the next step, and the flag that accepts the check instead.
    fn with_hint(self, hint: impl Into<Advice>) -> Self {
        let mut hint = hint.into();
        if CheckName::ACCEPTED_BY_NAME.contains(&self.name) {
            hint = hint.or_accept(self.name.label());
        }
        Self { hint: Some(hint), ..self }
    }

    fn into_note(self) -> Self {
        Self { result: CheckResult::Note, hint: None, ..self }
    }

    /// The message for `count` details, if it ends with their number.
    pub fn message_for(&self, count: usize) -> String {
        match self.message.strip_suffix(&format!(": {}", self.details.len())) {
            Some(title) => format!("{title}: {count}"),
            None => self.message.clone(),
        }
    }

    /// The result as a word for people.
    pub fn result_word(&self) -> &'static str {
        match (self.result, self.name) {
            (CheckResult::Pass, _) => "pass",
            (CheckResult::Note, _) => "note",
            (CheckResult::Fail, _) => "FAIL",
            // Somebody has chosen to block these connections. "Accepted" would sound like allowed.
            (CheckResult::Accepted, CheckName::Uncovered) => "decided",
            (CheckResult::Accepted, _) => "accepted",
        }
    }
}

/// The result of a check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckResult {
    /// It passed.
    Pass,
    /// It passed, and its message belongs to the result. It names no cut and no opening.
    Note,
    /// It failed.
    Fail,
    /// It failed, and the user accepted it by name.
    Accepted,
}

/// Everything that the checks need.
#[derive(Debug, Clone)]
pub struct PreflightInput<'a> {
    /// The object.
    pub object: &'a Resource,
    /// The time in which flows were recorded.
    pub recorded: &'a RecordedTime,
    /// Recorded traffic that enforcing would block; `None` if no traffic was recorded.
    pub denied: Option<&'a [DeniedTraffic]>,
    /// The connections that a person keeps blocked.
    pub kept_blocked: &'a KeptBlocked,
    /// Whether connections of the object's workload were recorded.
    pub is_recorded: bool,
    /// The cluster's objects.
    pub index: &'a Index,
    /// The DNS servers among them. Finding them reads every Service, so the caller does it once.
    pub dns: Option<&'a DnsTarget>,
    /// The egress rules of all policies after the promotion; `None` if the object decides alone.
    pub egress: Option<&'a Reachability>,
    /// Whether the user has named files with the cluster's objects.
    pub has_files: bool,
    /// Whether an agent learned the traffic, so that hints do not ask for recordings.
    pub is_live: bool,
    /// The enforcer of the cluster, which a folder alone does not show.
    pub enforcer: Enforcer,
    /// What it selects in other namespaces, if it is an Istio policy in the root namespace.
    pub reach: Option<&'a Reach>,
}

/// The limits that the user set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requirements {
    /// Seconds of flows that must have been recorded.
    pub min_window: i64,
    /// Recorded seconds before the last flow during which no rule may be new.
    pub quiet_period: i64,
    /// The checks that are accepted if they fail, as far as [`CheckName::ACCEPTED_BY_NAME`] has them.
    pub accept: Vec<CheckName>,
}

impl Default for Requirements {
    fn default() -> Self {
        Self { min_window: 86_400, quiet_period: 3_600, accept: Vec::new() }
    }
}

/// Runs all checks.
pub fn run_checks(input: &PreflightInput<'_>, requirements: &Requirements) -> Vec<Check> {
    let mut items = vec![
        window(input, requirements),
        quiet(input, requirements),
        uncovered(input),
        traffic(input),
        enforcer(input),
    ];
    items.extend(traffic::allowed_by_others(input));
    items.extend(traffic::unexpected_denials(input.object));
    items.extend(extended::check(input));
    items.extend(unchecked(input));
    items.extend(dns::check(input));
    items.extend(input.reach.map(namespaces));
    // Whoever accepts the denied traffic sees each connection that this gives up.
    let mut failed = items.iter_mut().filter(|item| item.result == CheckResult::Fail);
    if let Some(item) = failed.find(|item| item.name == CheckName::Traffic)
        && requirements.accept.contains(&item.name)
    {
        item.details = input.denied.unwrap_or_default().iter().map(connection).collect();
    }
    accept_failures(&mut items, requirements);
    items
}

/// What enforces the object for all of its pods, in a cluster with this `enforcer`.
pub fn enforcer_of(index: &Index, object: &Resource, enforcer: Enforcer) -> Enforcer {
    // The answer depends on the policy if its pods may be outside the mesh or on a node without the
    // plugin, or if it may have more ports than the plugin enforces.
    let may_miss_pods = object.backend() == Backend::Istio
        || !index.unenforced_nodes().is_empty()
        || index.network_plugin().is_some_and(|plugin| plugin.max_ports.is_some());
    if may_miss_pods && let Some((policy, _)) = object.translate() {
        return index.enforcer_of(&policy, enforcer);
    }
    enforcer
}

/// Marks the failed checks that the user accepts.
pub fn accept_failures(items: &mut [Check], requirements: &Requirements) {
    for item in items {
        let is_accepted = requirements.accept.contains(&item.name)
            && CheckName::ACCEPTED_BY_NAME.contains(&item.name);
        if is_accepted && item.result == CheckResult::Fail {
            item.result = CheckResult::Accepted;
        }
    }
}

/// The model of an object whose rules the network plugin enforces.
fn network_policy(object: &Resource) -> Option<Policy> {
    let (policy, _) = object.translate()?;
    (policy.tier.layer == Layer::Network).then_some(policy)
}

fn failure(name: CheckName, message: String, hint: impl Into<Advice>) -> Check {
    Check { hint: Some(hint.into()), ..item(name, CheckResult::Fail, message) }
}

fn item(name: CheckName, result: CheckResult, message: String) -> Check {
    Check { name, result, message, hint: None, details: Vec::new() }
}

fn has_no_objects(input: &PreflightInput<'_>) -> bool {
    !input.is_live && !input.has_files && input.index.is_empty()
}

/// Fails for the checks that need the cluster's objects, if there are none.
fn unchecked(input: &PreflightInput<'_>) -> Option<Check> {
    let message = "selectors, endpoints and other clients were not checked";
    let hint = "give the cluster's objects with --cluster-state";
    has_no_objects(input).then(|| Check::failed(CheckName::Unseen, message, hint))
}

fn enforcer(input: &PreflightInput<'_>) -> Check {
    let (result, finding) = match enforcer_of(input.index, input.object, input.enforcer) {
        Enforcer::Present { name } => (CheckResult::Pass, name),
        Enforcer::Absent { why } => {
            let fix: Advice = match input.object.backend() {
                Backend::Kubernetes if !input.index.unenforced_nodes().is_empty() => {
                    "run the plugin on all nodes or move the pods".into()
                }
                Backend::Kubernetes if matches!(input.enforcer, Enforcer::Present { .. }) => {
                    advice!["change the rules in ", Subcommand::Review]
                }
                Backend::Kubernetes => {
                    advice![
                        "run ",
                        Subcommand::Install.with(["--enforce"]),
                        " or install a network plugin that enforces policies"
                    ]
                }
                Backend::Istio => "add the pods to the mesh".into(),
            };
            let hint = advice![fix, ", or accept with --accept enforcer"];
            return failure(CheckName::Enforcer, format!("no enforcer: {why}"), hint);
        }
        Enforcer::Unknown if has_no_objects(input) => {
            (CheckResult::Note, "unknown, because --cluster-state is not specified")
        }
        Enforcer::Unknown => (
            CheckResult::Note,
            "unknown, because the objects have no network plugin that netenf knows",
        ),
    };
    item(CheckName::Enforcer, result, format!("enforcer: {finding}"))
}

/// Whether an Istio policy in the root namespace applies to its own pods only. This cannot be
/// accepted: the traffic of the other pods was not evaluated when the policy was learned.
fn namespaces(reach: &Reach) -> Check {
    if reach.is_contained() {
        return item(CheckName::Namespaces, CheckResult::Pass, reach.describe());
    }
    failure(CheckName::Namespaces, reach.describe(), reach.next_step())
}

#[cfg(test)]
mod tests;
