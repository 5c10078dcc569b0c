//! Checks for what the source of flows cannot have seen.

use std::collections::BTreeSet;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_api::{Backend, Provenance, WorkloadNetworkPolicy};
use netenf_learn::{Timestamp, Workload};
use netenf_objects::time::observation_time;
use netenf_objects::{Index, OpenConnections};
use netenf_proposals::lifecycle::peer::{address_blocks, hidden_network, is_added_for_network};
use netenf_proposals::lifecycle::{Resource, has_time_limit};
use netenf_proposals::text::{Advice, port_name};

use super::cluster::finding;
use super::pool::misses_pools;
use super::selectors::target;
use super::window::format_duration;
use super::{Check, CheckName, CheckResult, Outage, Requirements, failure};
use crate::coverage::{Coverage, RecordedInput};

/// The agent's source of flows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LiveSource {
    /// The age of its newest flow in seconds; `None` if it has sent none.
    pub silence: Option<i64>,
    /// The age of its newest flow that did not fail, if the agent reports that.
    pub without_success: Option<i64>,
    /// The nodes on which it misses connections that were open at its start; `None` for all.
    pub unlisted_nodes: Option<Vec<String>>,
    /// What it does not deliver now.
    pub outage: Outage,
    /// The last of its records that the agent could not read.
    pub unreadable: Option<UnreadableRecord>,
}

/// A record of the agent's source that may have been a flow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnreadableRecord {
    /// When it arrived.
    pub time: jiff::Timestamp,
    /// Its age in seconds.
    pub age: i64,
    /// What is wrong with it; empty after a restart of the agent.
    pub reason: String,
}

/// The checks of `object` that find something. `source` is `None` for recordings.
pub fn find_blind_spots(
    index: &Index,
    object: &Resource,
    coverage: &Coverage,
    source: Option<&LiveSource>,
) -> Vec<Check> {
    // A pool that connected before the recording began sends no new flow.
    let misses_open = target(object).is_some_and(|workload| misses_pools(index, &workload, source));
    let lookups = old_lookups(index, object);
    let is_listed = |pods: &Check| {
        lookups
            .as_ref()
            .is_some_and(|listed| pods.details.iter().all(|pod| listed.details.contains(pod)))
    };
    let pods = old_pods(index, object, coverage).filter(|pods| misses_open && !is_listed(pods));
    let checks = [
        source.and_then(silence),
        source.and_then(|source| unreadable_record(source, object)),
        unreadable_recordings(coverage),
        unwatched(coverage),
        lookups,
        pods,
        hidden_addresses(index, object),
    ];
    checks.into_iter().flatten().collect()
}

/// Fails for objects that could not be read: they may declare connections, or deny them.
pub fn check_unread(unread: &[String]) -> Option<Check> {
    let check = finding(CheckName::Unread, "objects that could not be read", unread.to_vec())?;
    let hint =
        Advice::from("correct them or save them again").or_accept(CheckName::Unread.as_str());
    Some(Check { hint: Some(hint), ..check })
}

fn unreadable_recordings(coverage: &Coverage) -> Option<Check> {
    let details = coverage.unreadable.iter().filter_map(RecordedInput::describe_problem).collect();
    let check =
        finding(CheckName::Source, "recordings with flows that could not be read", details)?;
    let hint = Advice::from(
        "correct each recording and learn it again under the same name, or start over with learn --fresh",
    );
    let hint = hint.or_accept(CheckName::Source.as_str());
    Some(Check { hint: Some(hint), ..check })
}

/// Fails until the source was readable for the default window. A trial depends only on its own time.
fn unreadable_record(source: &LiveSource, object: &Resource) -> Option<Check> {
    let window = Requirements::default().min_window;
    let record = source.unreadable.as_ref().filter(|record| record.age < window)?;
    let on_trial = object.as_policy().filter(|_| has_time_limit(object));
    let start_of_trial = on_trial.and_then(WorkloadNetworkPolicy::in_force_since);
    if start_of_trial.is_some_and(|start| record.time < start.0) {
        return None;
    }

    let message = format!("the agent could not read flows of its source, last at {}", record.time);
    let hint = Advice::from(format!(
        "see why with kubectl describe flowsource -A; the check passes {} after the last such flow",
        format_duration(window)
    ));
    let mut check = failure(CheckName::Source, message, hint.or_accept(CheckName::Source.as_str()));
    if !record.reason.is_empty() {
        check.details.push(record.reason.clone());
    }
    Some(check)
}

fn unwatched(coverage: &Coverage) -> Option<Check> {
    let details = coverage.unwatched.iter().map(ToString::to_string).collect();
    let check = finding(
        CheckName::Source,
        "parts of the workload's traffic that were not watched",
        details,
    )?;
    let hint = "learn their flows too, or accept with --accept source";
    Some(Check { hint: Some(hint.into()), ..check })
}

fn silence(source: &LiveSource) -> Option<Check> {
    let limit = netenf_api::flow_source::MAX_SILENCE.as_secs().cast_signed();
    let message = match source.silence {
        Some(seconds) if seconds <= limit => {
            let seconds = source.without_success.filter(|seconds| *seconds > limit)?;
            format!(
                "the source has sent only failed connections for {}, as it does at a high log level",
                format_duration(seconds)
            )
        }
        Some(seconds) => format!("the source has sent no flow for {}", format_duration(seconds)),
        None => "the source has sent no flow".to_owned(),
    };
    let hint = "see why with kubectl describe flowsource -A, or accept with --accept source";
    Some(failure(CheckName::Source, message, hint))
}

/// A connection is no older than the pods at its ends, so a restart of one end shows all of them.
fn old_pods(index: &Index, object: &Resource, coverage: &Coverage) -> Option<Check> {
    let workload = target(object)?;
    let learned_since = object.learned_period().0;
    let created_at = object.metadata().creation_timestamp.as_ref();
    let (reported, since) = match object.backend() {
        Backend::Kubernetes => {
            (index.network_plugin()?.open_connections?, learned_since.or(created_at))
        }
        // ztunnel logs a connection at its end, so the first pods of a workload must have ended.
        // A rule that a person added after a restart must not ask for another one.
        Backend::Istio => {
            let learned =
                object.evidence().iter().filter(|rule| rule.provenance != Provenance::Manual);
            let first = learned.filter_map(|rule| rule.first_seen.as_ref()).min();
            (OpenConnections::Unreported, first.or(created_at).or(learned_since))
        }
    };
    let since = match since {
        Some(time) => observation_time(time)?,
        None => Timestamp::from_seconds(coverage.time.periods().first()?.0),
    };
    let pods = index.pods_older_than(&workload, since, reported);
    let message = "pods that may have open connections which the source does not report";
    restart(&workload, message, &pods)
}

/// Cilium allows an address by its name only to the pods whose lookup it saw.
fn old_lookups(index: &Index, object: &Resource) -> Option<Check> {
    let has_names = object.extended_rules().iter().any(|rule| rule.peer.domain_name.is_some());
    if !has_names {
        return None;
    }
    let workload = target(object)?;
    let message =
        "pods that may use addresses from before the DNS proxy, which no rule by name allows";
    restart(&workload, message, &index.pods_older_than_dns_proxy(&workload))
}

fn restart(workload: &Workload, message: &str, pods: &[Arc<str>]) -> Option<Check> {
    let check =
        finding(CheckName::Restart, message, pods.iter().map(ToString::to_string).collect())?;
    Some(Check { hint: Some(restart_hint(std::slice::from_ref(workload))), ..check })
}

/// Gives the checks of the `objects` of one namespace the same hint, which restarts all their workloads.
pub fn merge_restart_hints<'a>(objects: impl Iterator<Item = (&'a Resource, &'a mut Vec<Check>)>) {
    let (mut workloads, mut found) = (BTreeSet::new(), Vec::new());
    for (object, checks) in objects {
        let Some(workload) = target(object).filter(has_rollout) else { continue };
        for check in checks
            .iter_mut()
            .filter(|check| (check.name, check.result) == (CheckName::Restart, CheckResult::Fail))
        {
            workloads.insert(workload.clone());
            found.push(check);
        }
    }
    let hint = restart_hint(&Vec::from_iter(workloads));
    for check in found {
        check.hint = Some(hint.clone());
    }
}

/// No command is safe for the pods of each operator.
fn has_rollout(workload: &Workload) -> bool {
    matches!(&*workload.kind, "Deployment" | "StatefulSet" | "DaemonSet")
}

/// The command that replaces the pods of those `workloads` of one namespace for which that is safe.
pub fn restart_command(workloads: &[Workload]) -> Option<String> {
    let names: Vec<String> = workloads
        .iter()
        .filter(|workload| has_rollout(workload))
        .map(|Workload { kind, name, .. }| format!("{}/{name}", kind.to_lowercase()))
        .collect();
    if names.is_empty() {
        return None;
    }
    let namespace = &workloads.first()?.namespace;
    Some(format!("kubectl rollout restart {} -n {namespace}", names.join(" ")))
}

fn restart_hint(workloads: &[Workload]) -> Advice {
    let step = restart_command(workloads)
        .map_or("replace them one at a time".to_owned(), |command| format!("run {command}"));
    format!("{step} in monitor mode and look for violations, or accept with --accept restart")
        .into()
}

/// The rules that a person wrote for Calico's `pub` and `pvt`. The monitor takes them to be right.
fn hidden_addresses(index: &Index, object: &Resource) -> Option<Check> {
    let networks = ["pub", "pvt"].map(hidden_network);
    let rules = object
        .evidence()
        .iter()
        .filter(|rule| networks.iter().any(|network| is_added_for_network(rule, network)));
    let written: Vec<IpNet> =
        rules.clone().next().and_then(|_| object.translate())?.0.blocks().collect();
    let mut details = Vec::new();
    let mut result = CheckResult::Note;
    for rule in rules {
        let port = port_name(rule.port, None, rule.protocol);
        for block in address_blocks(&rule.peer)
            .into_iter()
            .filter(|block| block.prefix_len() > 0 && written.contains(block))
        {
            if block == IpNet::from(block.addr()) && index.is_cluster_address(block.addr()) {
                result = CheckResult::Fail;
                details.push(format!("{block} {port} is the address of a Service, and policies see those of its endpoints"));
            } else {
                details.push(format!("{block} {port}"));
            }
        }
    }
    let check = finding(
        CheckName::Unverified,
        "rules that are not verified, because the source hides the address",
        details,
    )?;
    // A person has chosen these addresses, and only a trial can show more.
    if result == CheckResult::Note {
        return Some(check.into_note());
    }
    Some(check.with_hint("allow the addresses of the endpoints instead"))
}

#[cfg(test)]
mod tests;
