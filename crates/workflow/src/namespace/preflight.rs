//! The preflight of every way into force: protecting, resuming, exporting and applying.
//!
//! The traffic is evaluated for all namespaces together, so a connection between two of them is one
//! question.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::preflight::{self, Check, CheckName, CheckResult};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Direction, Mode};
use netenf_learn::Workload;
use netenf_proposals::advice;
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::Subcommand;

use super::{
    NamespacePlan, boundary_checks, coverage_of, folder_checks, future_targets, is_among,
    missing_time,
};
use crate::boundary;
use crate::default_deny::is_default_deny;
use crate::promote::{Candidate, PromoteRequest};
use crate::store_view::StoreView;
use crate::table::{Evaluation, Table};
use crate::target::Target;

/// The policies of one namespace that go into force together.
pub(super) struct Group<'a> {
    pub(super) target: Target<'a>,
    /// All whose denials need a decision.
    pub(super) policies: Vec<&'a Resource>,
    /// Those of them that get the checks of a policy.
    pub(super) candidates: Vec<Candidate<'a>>,
    /// The stored objects that show what was watched.
    pub(super) neighbors: Vec<&'a Resource>,
}

/// What stands in the way of enforcing `policies`, for each of the `namespaces` and each that has one
/// of them. They need not be stored, and may be proposals. The plans have no changes.
pub fn check_before_force(
    store: &impl StoreView,
    namespaces: &[&str],
    policies: &[&Resource],
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
) -> BTreeMap<String, NamespacePlan> {
    let mut by_namespace: BTreeMap<_, _> =
        namespaces.iter().map(|name| ((*name).to_owned(), Vec::new())).collect();
    for &policy in policies {
        by_namespace.entry(policy.key().namespace).or_default().push(policy);
    }

    let names =
        |policies: &Vec<&Resource>| policies.iter().map(|policy| policy.key().name).collect();
    let names: Vec<BTreeSet<String>> = by_namespace.values().map(names).collect();
    let groups = by_namespace.iter().zip(&names).map(|((namespace, policies), names)| {
        Group::as_they_are(Target { namespace, names: Some(names) }, policies)
    });
    let (_, plans) = run(store, request, traffic, &Vec::from_iter(groups));
    by_namespace.keys().cloned().zip(plans).collect()
}

/// The table of connections if all `groups` are in force, and the questions and checks of each.
pub(super) fn run(
    store: &impl StoreView,
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
    groups: &[Group<'_>],
) -> (Table, Vec<NamespacePlan>) {
    // A policy without flows of its own was watched as long as its namespace.
    let watched = groups.iter().map(|group| {
        let coverage = coverage_of(store, &group.neighbors);
        group.candidates.iter().map(|candidate| coverage.apply_to(candidate.object)).collect()
    });
    let watched: Vec<Vec<Resource>> = watched.collect();
    let candidates =
        groups.iter().flat_map(|group| &group.candidates).zip(watched.iter().flatten());
    let candidates: Vec<_> =
        candidates.map(|(candidate, object)| Candidate { object, ..*candidate }).collect();

    let policies: Vec<_> = groups.iter().flat_map(|group| group.policies.clone()).collect();
    let evaluation = Evaluation::new(&policies, store.objects(), traffic);
    let mut checks = request.check(store, traffic, &evaluation, &candidates).into_iter();

    let plans = groups.iter().zip(&watched).map(|(group, watched)| {
        let checks = watched.iter().zip(checks.by_ref()).collect();
        group.plan(store, request, traffic, &evaluation.table, checks)
    });
    let plans = plans.collect();
    (evaluation.table, plans)
}

impl<'a> Group<'a> {
    /// The group of `policies` that no promotion changes.
    pub(super) fn as_they_are(target: Target<'a>, policies: &[&'a Resource]) -> Self {
        let mut neighbors = policies.to_vec();
        neighbors.retain(|policy| !is_default_deny(policy));
        let candidates = neighbors.iter().map(|&object| Candidate { object, policy: object });
        Self { target, policies: policies.to_vec(), candidates: candidates.collect(), neighbors }
    }

    /// Its questions, with the `checks` of each candidate and those of the namespace.
    fn plan(
        &self,
        store: &impl StoreView,
        request: &PromoteRequest,
        traffic: &RecordedTraffic,
        table: &Table,
        mut checks: Vec<(&Resource, Vec<Check>)>,
    ) -> NamespacePlan {
        let namespace = self.target.namespace;
        let requirements = &request.requirements;
        let watched: Vec<_> = checks.iter().map(|(object, _)| *object).collect();
        let mut outcome = NamespacePlan {
            undecided: table.undecided(is_among(store, self.target, &self.policies)),
            missing_time: missing_time(store, traffic, &watched, requirements),
            discovering: self.find_discovering(store, traffic),
            ..NamespacePlan::default()
        };
        boundary_checks::remove_repeated(&mut outcome.undecided);

        let has_flows = store.objects_in(namespace).any(has_flows);
        for (object, checks) in &mut checks {
            if is_for_all_pods(object) {
                let coverage = coverage_of(store, &self.neighbors);
                let mut more = boundary_checks::find_blind_spots(store, traffic, object, &coverage);
                more.retain(|new| checks.iter().all(|known| known.message != new.message));
                checks.extend(more);
            }
            if object.mode() == Some(Mode::Protect) {
                checks.retain(|check| {
                    !check.name.is_asked_once() && check.result != CheckResult::Note
                });
            } else {
                checks.extend(require_monitored(store, self.target, object));
                if !has_flows {
                    checks.push(no_flows());
                } else if traffic.is_source_unread {
                    checks.push(unknown_source());
                }
            }
            // A demotion returns a workload to a boundary that is in force already.
            if is_for_all_pods(object) {
                let protection = store.protection(namespace);
                checks.extend(preflight::find_widened(&traffic.index, object, &protection));
            }
            preflight::accept_failures(checks, requirements);
        }
        preflight::merge_restart_hints(checks.iter_mut().map(|(object, checks)| (*object, checks)));

        let plan = &mut outcome.plan;
        plan.checks = checks.into_iter().map(|(object, checks)| (object.key(), checks)).collect();
        boundary_checks::waive_traffic(traffic, namespace, plan);
        let of_folder = folder_checks::find(store, traffic, namespace, &self.policies);
        let of_scrapers = future_targets::check(request, namespace, &outcome.discovering);
        plan.add_checks(namespace, of_folder.into_iter().chain(of_scrapers), requirements);
        outcome
    }

    /// The scrapers and ingress controllers whose egress it begins to close.
    fn find_discovering(&self, store: &impl StoreView, traffic: &RecordedTraffic) -> Vec<Workload> {
        let starting = self.candidates.iter();
        let starting = starting.filter(|candidate| candidate.object.mode() != Some(Mode::Protect));
        let starting: Vec<_> = starting.map(|candidate| candidate.policy).collect();

        let namespace = self.target.namespace;
        let egress_boundary = boundary::key(namespace, Direction::Egress);
        let mut blank = Vec::new();
        if starting.iter().any(|policy| policy.key() == egress_boundary) {
            blank = boundary::missing_egress_exceptions(
                store,
                traffic,
                namespace,
                &traffic.discovering,
            );
        }
        let found = future_targets::find(traffic, starting.into_iter().chain(&blank));
        found.into_iter().map(|(workload, _)| workload).collect()
    }
}

/// The failed check for a proposal, unless monitor mode would open its pods.
fn require_monitored(
    store: &impl StoreView,
    target: Target<'_>,
    object: &Resource,
) -> Option<Check> {
    object.as_proposal()?;
    if store.protection(target.namespace).denies_pods_of(object) {
        return None;
    }

    let command = target.command(Subcommand::Promote);
    let message = "proposals that were never in monitor mode";
    Some(Check::failed(CheckName::Monitor, message, advice!["run ", command, " first"]))
}

fn has_flows(object: &Resource) -> bool {
    object.learned_period().0.is_some()
        || object.listed_violations().next().is_some()
        || object.evidence().iter().any(|rule| rule.count > 0)
}

fn unknown_source() -> Check {
    let message = "the FlowSource cannot be read, so it is unknown whether flows still arrive";
    Check::failed(CheckName::Source, message, "ask for the right to list flowsources")
}

fn no_flows() -> Check {
    let message = "no flow of the namespace was recorded";
    Check::failed(CheckName::Source, message, "learn its flows")
}
