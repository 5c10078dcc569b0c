//! Reports the outcomes of the flows of a recording, and the inputs that could not be used.

use std::collections::{BTreeMap, BTreeSet};

use netenf_flows::Summary;
use netenf_learn::proposal::{Funnel, LearningResult, ObservedEndpoint, Peer};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use serde::Serialize;

use super::GetState;
use crate::output::{self, escaped, report};

/// The number of observations per outcome as JSON, as documented in `docs/reference/output.md`.
#[derive(Serialize)]
pub(crate) struct FunnelJson<'a> {
    received: u64,
    learned: u64,
    skipped: &'a BTreeMap<&'static str, u64>,
    uncovered: u64,
    violations: u64,
    errors: u64,
    lost: u64,
}

pub(crate) fn funnel_json(funnel: &Funnel) -> FunnelJson<'_> {
    let Funnel { received, learned, ref skipped, uncovered, violations, errors, lost } = *funnel;
    FunnelJson { received, learned, skipped, uncovered, violations, errors, lost }
}

/// Reports the number of flows per outcome. Several flows may report one connection.
pub(crate) fn report_funnel(funnel: &Funnel, summary: &Summary) {
    let skipped: u64 = funnel.skipped.values().sum();
    let counted = |number: u64, noun: &str| {
        output::pluralize(usize::try_from(number).unwrap_or(usize::MAX), noun)
    };
    report(&format!(
        "{} received: {} learned, {} uncovered, {} skipped, {} violating, {}; {} lost by the source",
        counted(funnel.received, "flow"),
        funnel.learned,
        funnel.uncovered,
        skipped,
        funnel.violations,
        counted(funnel.errors, "error"),
        funnel.lost
    ));
    if skipped > 0 {
        report(&format!("skipped: {}", output::skip_reasons(&funnel.skipped).join(", ")));
    }
    let without_flows = summary.ignored + summary.bad - summary.unreadable();
    if without_flows > 0 {
        report(&format!("{} without flows", counted(without_flows, "line")));
    }
}

/// Reports what could not be read of each input, and those that end too early.
pub(crate) fn report_unreadable(summary: &Summary) {
    for input in &summary.inputs {
        let name = &input.input;
        if let Some(problem) = input.problem() {
            report(&escaped(&format!("not read: {name}: {problem}")));
        } else if let Some(line) = input.cut_off {
            report(&escaped(&format!(
                "{name} ends in the middle of line {line}, which is left out"
            )));
        }
    }
}

/// Says so if `--cluster-state` lacks the owners of some of its pods, or if they own each other.
pub(crate) fn report_missing_owners(index: &Index) {
    let loops = index.owner_loops();
    if !loops.is_empty() {
        let names = list_some(loops.into_iter().map(netenf_analysis::query::qualified_name), 3);
        report(&escaped(&format!(
            "the ownerReferences of {names} form a loop, so each counts as a workload"
        )));
    }
    let missing = index.missing_owners();
    if missing.is_empty() {
        return;
    }
    let kinds = missing.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    report(&format!(
        "--cluster-state lacks the owners of some pods, so their workloads are unknown: {kinds}\n\
         hint: get all objects that learning uses:\n      {GetState} > state.yaml"
    ));
}

/// Says so if `--cluster-state` has less than half of the recorded workloads. It is probably from
/// another cluster or time.
pub(crate) fn report_unknown_workloads(learned: &LearningResult, index: &Index) {
    if index.is_empty() {
        return;
    }
    let endpoints = learned.edges.iter().flat_map(|edge| [&*edge.source, &*edge.destination]);
    let workloads: BTreeSet<Workload> = endpoints.filter_map(workload).collect();
    let known = workloads.iter().filter(|workload| index.has_workload(workload)).count();
    if known * 2 >= workloads.len() {
        return;
    }
    let known = if known == 0 { "none".to_owned() } else { format!("only {known}") };
    report(&format!(
        "--cluster-state has {known} of the {} of this recording; \
         the selectors of missing ones come from flows\n\
         hint: run without --cluster-state, or give the objects of the same cluster and time:\n      \
         {GetState} > state.yaml",
        output::pluralize(workloads.len(), "workload")
    ));
}

/// The workload of an endpoint; `None` if the endpoint is not a pod or its workload is unknown.
fn workload(endpoint: &ObservedEndpoint) -> Option<Workload> {
    let Peer { kind, namespace, name, .. } = &endpoint.peer;
    endpoint.labels.as_ref()?;
    Some(Workload::new(namespace.clone()?, kind.clone()?, name.clone()?))
}
