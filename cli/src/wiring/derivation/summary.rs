//! Reports on standard error what was derived, and what needs attention.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Direction;
use netenf_derive::{Derivation, Finding, FindingKind, Origin, Policy, Symbol};

use super::Inputs;
use crate::output::list_some;
use crate::output::{escaped, pluralize, report};

/// The most findings that are printed besides errors; the others are counted.
const MAX_FINDINGS: usize = 10;

/// Prints the documents that cannot be read.
pub(crate) fn report_errors(derivation: &Derivation<'_>) {
    for finding in derivation.findings.iter().filter(|it| it.kind == FindingKind::Invalid) {
        report(&escaped(&format!("error: {}: {}", finding.subject, finding.message)));
    }
}

/// Prints the first findings.
pub(crate) fn report_findings(derivation: &Derivation<'_>) {
    // Most pods have a token that they never use.
    let is_warning =
        |it: &Finding| !matches!(it.kind, FindingKind::Invalid | FindingKind::UnusedToken);
    let findings: Vec<&Finding> = derivation.findings.iter().filter(|it| is_warning(it)).collect();
    for finding in findings.iter().take(MAX_FINDINGS) {
        report(&escaped(&format!("warning: {}: {}", finding.subject, finding.message)));
    }
    if let Some(more @ 1..) = findings.len().checked_sub(MAX_FINDINGS) {
        report(&format!("warning: {more} more not shown; derive --explain lists all"));
    }
}

/// Prints the connections without a rule, grouped by what would give them one.
pub(crate) fn report_uncovered(policies: &[Policy<'_>]) {
    let mut groups: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for item in policies.iter().flat_map(|policy| &policy.uncovered) {
        groups.entry(item.next_step()).or_default().insert(item.edge.to_string());
    }
    for (next_step, edges) in groups {
        report(&escaped(&format!("warning: no rule for {}: {next_step}", list_some(edges, 1))));
    }
}

/// Says that native policies allow the usual DNS pods, if the cluster's are unknown.
pub(crate) fn report_assumed_dns(derivation: &Derivation<'_>) {
    if !derivation.is_bound(Symbol::Dns)
        && derivation.options.default_deny.directions().contains(&Direction::Egress)
    {
        report(
            "note: the cluster's DNS is assumed to be kube-system/k8s-app=kube-dns; if it is not, add --dns or --cluster-state",
        );
    }
}

/// Prints the numbers of objects, workloads and connections.
pub(crate) fn report_counts(derivation: &Derivation<'_>, inputs: &Inputs) {
    if !inputs.forbidden.is_empty() {
        let resources = inputs.forbidden.join(", ");
        report(&format!(
            "warning: you may not list all {resources}, so peers in other namespaces are unknown"
        ));
    }
    let workloads = derivation
        .workloads
        .values()
        .filter(|it| matches!(it.origin, Origin::Manifest | Origin::Operand));
    let hints = derivation.edges.iter().filter(|edge| edge.is_hint()).count();
    let skipped = derivation.skipped.values().sum::<usize>() + inputs.manifests.foreign;
    report(&format!(
        "derived {} and {} of {} for {}; read {}, skipped {skipped}",
        pluralize(derivation.edges.len() - hints, "connection"),
        pluralize(hints, "hint"),
        pluralize(workloads.count(), "workload"),
        derivation.enforcer.name,
        pluralize(inputs.manifests.objects.len() + inputs.manifests.foreign, "document"),
    ));
}
