//! What the preflight of a boundary knows from the workloads behind it.

use std::collections::BTreeSet;

use netenf_analysis::coverage::NamespaceCoverage;
use netenf_analysis::preflight::{self, Check, CheckName};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::metadata::is_of_boundary;
use netenf_proposals::lifecycle::Resource;

use crate::message::Level;
use crate::new_policy::closing_policy;
use crate::own_policy;
use crate::plan::Plan;
use crate::store_view::StoreView;
use crate::table::Connection;

/// The checks that say nothing about a namespace in which nothing has run yet.
const NEEDS_TRAFFIC: [CheckName; 4] =
    [CheckName::Window, CheckName::Quiet, CheckName::Source, CheckName::Traffic];

/// Removes those checks from the boundary of such a namespace, and says so.
pub(super) fn waive_traffic(traffic: &RecordedTraffic, namespace: &str, plan: &mut Plan) {
    let mut members =
        plan.checks.iter_mut().filter(|(key, _)| is_of_boundary(&key.name)).peekable();
    if members.peek().is_none() || !is_empty(traffic, namespace) {
        return;
    }

    for (_, checks) in members {
        checks.retain(|check| !NEEDS_TRAFFIC.contains(&check.name));
    }
    let text =
        format!("no workload of {namespace} is among the objects, so no traffic was checked");
    plan.effects.push(Level::Info.message(text));
}

/// Removes the questions about two namespaces whose calls all have questions of their own.
pub(super) fn remove_repeated(undecided: &mut Vec<Connection>) {
    let call = |own: &Connection| (format!("{} -> {}", own.client(), own.server()), own.ports());
    let asked: BTreeSet<_> = undecided.iter().map(call).collect();
    undecided.retain(|wide| {
        let calls = wide.calls();
        calls.is_empty() || calls.into_iter().any(|call| !asked.contains(&(call, wide.ports())))
    });
}

/// Whether nothing runs in the namespace yet. Then there is no traffic to watch, and none to cut.
pub(super) fn is_empty(traffic: &RecordedTraffic, namespace: &str) -> bool {
    let name = namespace.into();
    let mut workloads = traffic.index.workload_labels(&name);
    let is_new =
        |workload| traffic.release.as_ref().is_some_and(|release| release.is_new(workload));
    let mut ends = traffic.edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);

    // Without any objects, nothing shows what runs.
    !traffic.index.is_empty()
        && workloads.all(|(workload, _)| is_new(workload))
        && ends.all(|end| end.peer.namespace.as_deref() != Some(namespace))
}

/// The failed checks for what the source has not seen of the workloads that `boundary` closes.
pub(super) fn find_blind_spots(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    boundary: &Resource,
    coverage: &NamespaceCoverage,
) -> Vec<Check> {
    let Some(direction) = boundary.direction() else { return Vec::new() };
    let (namespace, index) = (boundary.key().namespace, &traffic.index);
    let name = namespace.as_str().into();

    // A proposal has the gaps of its workload. A workload without flows has those of the namespace.
    let objects = index.workload_labels(&name).filter_map(|(workload, _)| {
        let peer = own_policy::peer_of(workload);
        let own = own_policy::find(store.objects_in(&namespace), index, &peer, direction).cloned();
        let own =
            own.or_else(|| closing_policy(index, workload, boundary.backend(), direction).ok());
        Some(coverage.apply_to(&own?))
    });
    let objects: Vec<_> = objects.collect();

    let mut checks = Vec::new();
    for object in &objects {
        let watched = traffic.coverage_of(object);
        let mut found =
            preflight::find_blind_spots(index, object, &watched, traffic.source.as_ref());
        found.retain(|check| [CheckName::Source, CheckName::Restart].contains(&check.name));
        checks.push(found);
    }
    preflight::merge_restart_hints(objects.iter().zip(&mut checks));

    let mut merged: Vec<Check> = Vec::new();
    for check in checks.concat() {
        let is_same = |known: &&mut Check| {
            (known.name, known.result, &known.hint) == (check.name, check.result, &check.hint)
                && known.message_for(0) == check.message_for(0)
        };
        match merged.iter_mut().find(is_same) {
            Some(known) if check.name == CheckName::Restart => {
                known.message = known.message_for(known.details.len() + check.details.len());
                known.details.extend(check.details);
            }
            Some(known) if *known == check => {}
            Some(_) | None => merged.push(check),
        }
    }
    merged
}
