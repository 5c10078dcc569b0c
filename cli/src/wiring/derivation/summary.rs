//! Reports on standard error what was derived, and what needs attention.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Direction;
use netenf_derive::{
    Derivation, Edge, EdgeEnd, Finding, FindingKind, Language, Origin, Policy, Scope, Symbol,
};

use super::Inputs;
use crate::output::list_some;
use crate::output::{escaped, pluralize, report};

/// The most findings that are printed of those that block no traffic; the others are counted.
const MAX_MINOR: usize = 5;

/// Prints the documents that cannot be read.
pub(crate) fn report_errors(derivation: &Derivation<'_>) {
    for finding in derivation.findings.iter().filter(|it| it.kind == FindingKind::Invalid) {
        report(&escaped(&format!("error: {}: {}", finding.subject, finding.message)));
    }
}

/// Prints all that may block traffic, the gravest first, and then the first of the other findings.
pub(crate) fn report_warnings(derivation: &Derivation<'_>, policies: &[Policy<'_>]) {
    let (grave, minor): (Vec<_>, Vec<_>) =
        merge_repeats(derivation).into_iter().partition(|group| group[0].kind.is_grave());
    for group in &grave {
        report_group(group, usize::MAX);
    }
    for (next_step, edges) in uncovered(policies) {
        report(&escaped(&format!("warning: no rule for {}: {next_step}", list_some(edges, 1))));
    }
    for group in minor.iter().take(MAX_MINOR) {
        report_group(group, MAX_MINOR);
    }
    if let more @ 1.. = minor.iter().skip(MAX_MINOR).map(Vec::len).sum::<usize>() {
        report(&format!(
            "note: {more} more not shown, of which none blocks traffic; derive --explain lists all"
        ));
    }
}

/// Names the connections that the written policies deny.
pub(crate) fn report_blocked(blocked: &BTreeSet<String>) {
    for connection in blocked {
        report(&escaped(&format!("error: the derived policies deny {connection}")));
    }
    report(
        "hint: add what is on its way, such as a waypoint or a Service's address, with -f or --cluster-state",
    );
}

/// Says whether anything is known to be missing, and returns whether something is or may be.
pub(crate) fn report_missing(derivation: &Derivation<'_>, policies: &[Policy<'_>]) -> bool {
    let ports =
        derivation.gaps.iter().filter(|gap| matches!(gap.source, EdgeEnd::Unknown(_))).count();
    let of_kind = |kind| derivation.findings.iter().filter(|finding| finding.kind == kind).count();
    let connections = uncovered(policies).into_values().flatten().collect::<BTreeSet<_>>().len();
    let counts = [
        (of_kind(FindingKind::Invalid), "unreadable document", ""),
        (of_kind(FindingKind::Unrendered), "unrendered source", ""),
        (
            of_kind(FindingKind::Isolated) + of_kind(FindingKind::NoSelector),
            "workload",
            " without rules",
        ),
        (ports, "port", " without a client"),
        (derivation.questions().count() - ports, "unknown peer", ""),
        (connections, "connection", " without a rule"),
    ];
    let missing = counts.iter().filter(|(count, ..)| *count > 0);
    let missing: Vec<String> =
        missing.map(|(count, noun, rest)| pluralize(*count, noun) + rest).collect();
    if !missing.is_empty() {
        report(&format!("incomplete: {}", missing.join(", ")));
        true
    } else if derivation.findings.iter().any(|finding| finding.kind.is_grave()) {
        report("connections may be missing; check the findings above");
        true
    } else {
        report(
            "nothing is known to be missing, but manifests do not show the defaults of programs",
        );
        false
    }
}

/// The warnings in their order, those with the same cause together.
fn merge_repeats<'a>(derivation: &'a Derivation<'_>) -> Vec<Vec<&'a Finding>> {
    // Errors are printed apart, and most pods have a token that they never use.
    let warnings = derivation.findings.iter();
    let warnings = warnings
        .filter(|finding| !matches!(finding.kind, FindingKind::Invalid | FindingKind::UnusedToken));
    let mut groups: BTreeMap<_, Vec<&Finding>> = BTreeMap::new();
    for finding in warnings {
        groups.entry((finding.kind, finding.common_text())).or_default().push(finding);
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    // Closed ports are the most likely to matter.
    groups.sort_by_key(|group| (group[0].kind, !group[0].lacks_client, group[0]));
    groups
}

/// Prints the first finding, and names up to `limit` subjects of the others.
fn report_group(group: &[&Finding], limit: usize) {
    let Some((first, others)) = group.split_first() else { return };
    report(&escaped(&format!("warning: {}: {}", first.subject, first.message)));
    let mut subjects: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for other in
        others.iter().filter(|other| (&other.subject, &other.item) != (&first.subject, &first.item))
    {
        subjects.entry(&other.subject).or_default().insert(&other.item);
    }
    let describe = |(subject, items): (&&str, &BTreeSet<&str>)| match list_some(items, usize::MAX) {
        items if items.is_empty() => (*subject).to_owned(),
        items => format!("{subject} ({items})"),
    };
    if !subjects.is_empty() {
        report(&escaped(&format!(
            "  likewise {}",
            list_some(subjects.iter().map(describe), limit)
        )));
    }
}

/// The connections without a rule, by what would give them one. Gaps have findings instead.
fn uncovered(policies: &[Policy<'_>]) -> BTreeMap<String, BTreeSet<String>> {
    let mut groups: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let items = policies.iter().flat_map(|policy| &policy.uncovered);
    for item in items.filter(|item| !matches!(item.peer, EdgeEnd::Unknown(_))) {
        groups.entry(item.next_step()).or_default().insert(item.edge.to_string());
    }
    groups
}

/// Says what the egress rules assume about DNS, the API server and the internet.
pub(crate) fn report_assumptions(derivation: &Derivation<'_>) {
    if !derivation.options.default_deny.directions().contains(&Direction::Egress) {
        return;
    }
    if !derivation.is_bound(Symbol::Dns) {
        report(
            "note: the cluster's DNS is assumed to be kube-system/k8s-app=kube-dns; if it is not, add --dns or --cluster-state",
        );
    }
    let lacks_port =
        |edge: &Edge| edge.destination == EdgeEnd::Symbol(Symbol::ApiServer) && edge.port.is_none();
    if derivation.enforcer.language == Language::Cilium && derivation.edges.iter().any(lacks_port) {
        report(
            "note: the API server is assumed to listen on 443 or 6443; if it does not, add --api-server or --cluster-state",
        );
    }
    if derivation.options.scope == Scope::Workload {
        report(&escaped(&format!(
            "note: {}; to open it for a workload, annotate it with {}/intent-to: world:443",
            closed_internet(derivation),
            netenf_api::GROUP
        )));
    }
}

/// Says that the internet is closed, and names the clients for which the manifests open it.
fn closed_internet(derivation: &Derivation<'_>) -> String {
    match list_some(derivation.world_clients(), MAX_MINOR) {
        names if names.is_empty() => "the internet is closed".to_owned(),
        names => format!("the internet is closed, except for {names}"),
    }
}

/// Names the applications, and asks who needs the internet.
pub(crate) fn report_applications(derivation: &Derivation<'_>) {
    for application in &derivation.applications {
        let pods = if application.is_namespace() {
            "all pods of the namespace".to_owned()
        } else {
            pluralize(application.members.len(), "workload")
        };
        report(&escaped(&format!(
            "application {}/{} ({pods}): the inside is open on all ports, and only declared connections cross the boundary",
            application.namespace, application.name
        )));
    }
    let options = &derivation.options;
    let closed =
        list_some(derivation.closed_servers().map(|id| EdgeEnd::Workload(id.clone())), MAX_MINOR);
    if !closed.is_empty() && options.default_deny.directions().contains(&Direction::Ingress) {
        report(&escaped(&format!(
            "question: does another namespace call {closed}? That is blocked. To allow it, annotate the workload:"
        )));
        report(&format!("  {}/intent-from: namespace/NAME:PORT", netenf_api::GROUP));
    }
    if derivation.applications.is_empty()
        || !options.default_deny.directions().contains(&Direction::Egress)
    {
        return;
    }
    for application in &derivation.applications {
        if application.has_created_pods
            && application.is_namespace()
            && !derivation.created_pods_have_internet(application)
        {
            report(&escaped(&format!(
                "note: the pods that {}/{} may create reach only their namespace and DNS; --internet all includes them",
                application.namespace, application.name
            )));
        }
    }
    let candidates = match list_some(derivation.internet_candidates(), MAX_MINOR) {
        names if names.is_empty() => names,
        names => format!("; these name outside hosts: {names}"),
    };
    let text = match list_some(derivation.internet.iter().map(|id| EdgeEnd::Workload(id.clone())), MAX_MINOR) {
        _ if options.internet.is_empty() => "question: does a workload need the internet? That is blocked. To allow it, add --internet WORKLOAD,... or --internet all".to_owned(),
        names if names.is_empty() => format!("note: {}", closed_internet(derivation)),
        names => format!("note: the internet, without private networks, is open only for {names}"),
    };
    report(&escaped(&(text + &candidates)));
}

/// Prints the numbers of objects, workloads and connections, without those for DNS.
pub(crate) fn report_counts(derivation: &Derivation<'_>, inputs: &Inputs) {
    for note in inputs.unread.notes() {
        if derivation.findings.iter().all(|finding| finding.message != note) {
            report(&escaped(&format!("warning: {note}")));
        }
    }
    let resources = inputs.unread.required().join(", ");
    if !resources.is_empty() {
        report(&format!(
            "warning: you may not list all {resources}, so peers in other namespaces are unknown"
        ));
    }
    let workloads = derivation
        .workloads
        .values()
        .filter(|it| matches!(it.origin, Origin::Manifest | Origin::Operand));
    let connections = derivation.edges.iter().filter(|edge| !edge.is_dns()).count();
    let hints = derivation.edges.iter().filter(|edge| edge.is_hint() && !edge.is_dns()).count();
    let skipped = derivation.skipped.values().sum::<usize>() + inputs.manifests.foreign;
    report(&format!(
        "derived {} and {} of {} for {}; read {}, skipped {skipped}",
        pluralize(connections - hints, "connection"),
        pluralize(hints, "hint"),
        pluralize(workloads.count(), "workload"),
        derivation.enforcer.name,
        pluralize(inputs.manifests.objects.len() + inputs.manifests.foreign, "document"),
    ));
}
