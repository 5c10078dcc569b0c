//! Prepares a protected namespace for its next release.
//!
//! It only adds policies and rules, and changes no mode. So the old version and a rollback keep
//! working, and an interrupted command can be repeated.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::preflight::{self, Check, CheckName};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::{RecordedTraffic, Release, subject};
use netenf_api::{Backend, Mode};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::lifecycle::{Resource, Verb};
use netenf_proposals::{advice, text};

use super::release_report::{ReleaseReport, accept_kinds};
use super::{NamespacePlan, folder_checks, open_workloads, other_ends, summary};
use crate::allow::allow_between;
use crate::default_deny::is_default_deny;
use crate::message::{Level, RequestError, UserMessage};
use crate::own_policy::{self, pods_of};
use crate::peer_selector::is_for;
use crate::plan::Plan;
use crate::promote::{PromoteRequest, describe_first_connections};
use crate::release_policies::policies_for_release;
use crate::store_view::StoreView;
use crate::table::{Connection, Evaluation, workload_of};

/// Creates the policies of the new workloads, unless a new connection or a new kind is undecided.
pub(super) fn prepare(
    store: &impl StoreView,
    request: &PromoteRequest,
    traffic: &RecordedTraffic,
    release: &Release,
) -> Result<NamespacePlan, RequestError> {
    let (new, index) = (policies_for_release(store, traffic)?, &traffic.index);
    // The other end of a connection may be in any namespace.
    let stored = store
        .objects()
        .iter()
        .map(|stored| &stored.object)
        .filter(|object| object.as_policy().is_some());
    let mut goals = BTreeMap::new();
    let all: Vec<_> = stored
        .filter(|policy| !is_default_deny(policy) || policy.mode() == Some(Mode::Protect))
        .filter(|policy| {
            let namespace = policy.key().namespace;
            let own =
                goals.entry(namespace).or_insert_with_key(|name| store.protection(name).goals());
            own.includes(policy)
        })
        .chain(&new)
        .collect();
    let Evaluation { table, outlook, .. } =
        Evaluation::of_release(&all, store.objects(), traffic, release);
    let mut undecided = table.questions();
    let waiting = other_ends::take_waiting(store, traffic, release, &mut undecided);

    let mut plan = Plan::default();
    for policy in all.iter().filter(|policy| policy.key().namespace == release.namespace) {
        let is_new = store.find(&policy.key()).is_none();
        let mut checks = outlook.checks(policy, &[], &table.kept_blocked);
        checks.retain(|check| {
            [CheckName::Blocked, CheckName::Declared].contains(&check.name)
                || (is_new && check.name == CheckName::Sidecar)
        });
        preflight::accept_failures(&mut checks, &request.requirements);
        plan.checks.push((policy.key(), checks));
    }
    plan.effects.extend(summary::shared_labels(store, index, &new));
    plan.effects.extend(summary::describe_wide_rules(index, &Vec::from_iter(&new)));
    plan.effects.extend(describe_inherited_rules(store, traffic, release, &undecided));
    let open =
        open_workloads::describe_after_release(store, &release.namespace, request, &new, index);
    plan.effects.extend(open);
    // A Deployment recovers from a failed first connection, and a hook fails the release.
    let has_jobs = release.workloads.keys().any(Workload::is_short_lived);
    if has_jobs && all.iter().any(|policy| policy.backend() == Backend::Kubernetes) {
        plan.effects.extend(describe_first_connections(index));
    }

    let (report, mut checks) = ReleaseReport::new(store, request, (traffic, release), &all);
    checks.extend(check_closed_ports(index, release, &all, &undecided));
    checks.extend(check_cut_connections(traffic, release, &all));
    checks.extend(other_ends::check_refused(traffic, release, &table));
    checks.extend(preflight::check_unread(&traffic.unread));
    checks.extend(folder_checks::find(store, traffic, &release.namespace, &[]));
    plan.add_checks(&release.namespace, checks, &request.requirements);

    if undecided.is_empty()
        && waiting.is_empty()
        && report.unaccepted_kinds.is_empty()
        && !plan.has_errors()
    {
        accept_kinds(store, release, &mut plan);
        for policy in new {
            let text = format!("created for {}", text::peer(&subject(&policy)));
            plan.add_result(policy.key(), text);
            plan.write(store, policy, Verb::Promote, "for a new workload");
        }
    }
    Ok(NamespacePlan {
        plan,
        undecided,
        waiting,
        is_release: true,
        release: report,
        ..NamespacePlan::default()
    })
}

/// Fails for the Service ports without a client of the workloads that are not deployed yet. A second check
/// finds their policies stored, and must say the same.
fn check_closed_ports(
    index: &Index,
    release: &Release,
    policies: &[&Resource],
    undecided: &[Connection],
) -> Option<Check> {
    let mut of_new_workloads = policies.to_vec();
    of_new_workloads.retain(|policy| {
        policy.mode() == Some(Mode::Protect)
            && workload_of(&subject(policy)).is_some_and(|workload| release.is_new(&workload))
    });
    let allow = allow_between("CLIENT", "SERVER", "PORT").with(["-f", "MANIFESTS"]);
    let allow = allow.in_namespace(&release.namespace);
    Check::listing(
        CheckName::Unseen,
        "new Service ports without a known client, which would be closed to everyone",
        Vec::from_iter(summary::closed_ports(index, &of_new_workloads, undecided)),
        advice!["for each client, run ", allow],
    )
}

/// Fails if the release's own policies would deny recorded connections.
fn check_cut_connections(
    traffic: &RecordedTraffic,
    release: &Release,
    policies: &[&Resource],
) -> Option<Check> {
    let changed = &release.difference.policies;
    let cut = preflight::find_cut_connections(&traffic.index, &traffic.edges, changed, policies);
    Check::listing(
        CheckName::Blocked,
        "recorded connections that the policies in the manifests would deny",
        cut.iter().map(ToString::to_string).collect(),
        "add rules for them to these policies",
    )
}

/// Fails for a chart that was rendered for another namespace. Nothing would seem to be new.
pub(super) fn require_namespace(release: &Release) -> Result<(), RequestError> {
    let Release { namespace, workloads, other_namespaces, .. } = release;
    let wrong =
        other_namespaces.iter().find(|other| workloads.is_empty() || &***other == "default");
    wrong.map_or(Ok(()), |other| {
        Err(RequestError::new(
            format!(
                "the manifests put workloads into the namespace {other} instead of {namespace}"
            ),
            format!("render them for {namespace}, as helm upgrade --dry-run=server -n {namespace} does, or leave them out"),
        ))
    })
}

/// Names the new workloads that the policies of others select. Another run of a Job is not new.
fn describe_inherited_rules(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    release: &Release,
    undecided: &[Connection],
) -> Vec<UserMessage> {
    let new = release.workloads.iter().filter(|(workload, former)| {
        // A hook is new in each release.
        let is_asked = undecided.iter().any(|row| row.workload().as_ref() == Some(workload));
        former.is_none() && (is_asked || !workload.is_short_lived())
    });
    let goals = store.protection(&release.namespace).goals();
    let texts = new.filter_map(|(workload, _)| {
        let (peer, labels) = (own_policy::peer_of(workload), traffic.index.labels(workload)?);
        let selecting = store.objects_in(&release.namespace).filter(|policy| {
            policy.as_policy().is_some()
                && goals.includes(policy)
                && policy.target_ref().is_some()
                && pods_of(policy).matches(&labels)
        });
        let is_own = |policy: &Resource| {
            is_for(policy, &peer) || (&*workload.kind == "Job" && subject(policy).kind == peer.kind)
        };
        if selecting.clone().any(is_own) {
            return None;
        }
        let others: BTreeSet<_> = selecting.map(|policy| text::peer(&subject(policy))).collect();
        others.first()?;
        Some(format!(
            "{} has the labels of {}, so it needs these policies too, and gets their rules",
            qualified_name(workload),
            list_some(others, 5)
        ))
    });
    texts.map(|text| Level::Info.message(text)).collect()
}
