//! Says on standard error what was derived: what the policies close, and what they leave open.

use netenf_api::Direction;
use netenf_derive::backend::application;
use netenf_derive::{
    Derivation, Edge, EdgeEnd, FindingKind, Language, Origin, Policy, Risk, Scope, Symbol,
    UnknownClients,
};

use super::Inputs;
use crate::output::{escaped_line, list_some, pluralize, report};

/// The most workloads, and the most wide rules, that are named.
const MAX_NAMED: usize = 5;

/// Prints the numbers of objects, workloads and connections, without those for DNS.
pub(crate) fn report_counts(derivation: &Derivation<'_>, inputs: &Inputs) {
    let workloads = derivation
        .workloads
        .values()
        .filter(|workload| matches!(workload.origin, Origin::Manifest | Origin::Operand));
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

/// Says what `policies` close, and what they assume.
pub(crate) fn report_effect(derivation: &Derivation<'_>, policies: &[Policy<'_>]) {
    let mut lines = match derivation.options.scope {
        Scope::Application => boundaries(derivation, policies),
        Scope::Workload => narrow_policies(derivation),
    };
    if derivation.options.closes_egress() {
        lines.extend(assumptions(derivation));
    }
    for line in lines {
        report(&escaped_line(&line));
    }
}

fn boundaries(derivation: &Derivation<'_>, policies: &[Policy<'_>]) -> Vec<String> {
    let mut lines = Vec::new();
    for bounded in &derivation.applications {
        for &direction in derivation.options.default_deny.directions() {
            lines.extend(application::summary(derivation, policies, bounded, direction));
        }
        if derivation.options.closes_egress()
            && bounded.has_created_pods
            && bounded.is_namespace()
            && !derivation.created_pods_have_internet(bounded)
        {
            lines.push(
                "  the pods that it may create reach no other address; --internet all includes them"
                    .to_owned(),
            );
        }
    }
    if !lines.is_empty() && !derivation.options.closes_egress() {
        lines.push(format!("{} stays open.", Direction::Egress));
    }

    let servers = list_some(derivation.closed_servers(), MAX_NAMED);
    if !servers.is_empty() {
        lines.push(format!("No client from outside is declared for {servers}."));
        lines.push(format!(
            "  To admit one, annotate the workload with {}/intent-from: namespace/NAME:PORT",
            netenf_api::GROUP
        ));
    }
    lines
}

fn narrow_policies(derivation: &Derivation<'_>) -> Vec<String> {
    let mut lines = vec![
        "Each workload gets only its declared connections. Manifests do not show the defaults of programs."
            .to_owned(),
    ];

    let findings = derivation.findings.iter();
    let admits_unknown = derivation.options.unknown_clients != UnknownClients::Closed;
    let wide = findings.filter(|finding| {
        let is_wide =
            finding.kind == FindingKind::Broad || (finding.lacks_client && admits_unknown);
        is_wide && finding.risk == Risk::None
    });
    let wide: Vec<_> = wide.collect();
    let shown = wide.iter().take(MAX_NAMED);
    lines.extend(shown.map(|wide| format!("  wider   {}: {}", wide.subject, wide.message)));
    if wide.len() > MAX_NAMED {
        lines.push(format!("  and {} more; derive --explain lists all", wide.len() - MAX_NAMED));
    }

    if derivation.options.closes_egress() {
        let exceptions = match list_some(derivation.world_clients(), MAX_NAMED) {
            names if names.is_empty() => names,
            names => format!(", except for {names}"),
        };
        lines.push(format!(
            "The internet is closed{exceptions}. To open it for a workload, annotate it with {}/intent-to: world:443",
            netenf_api::GROUP
        ));
    }
    lines
}

/// What the egress rules assume about DNS and the API server.
fn assumptions(derivation: &Derivation<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    if !derivation.is_bound(Symbol::Dns) {
        lines.push(
            "The rules for DNS name kube-system/k8s-app=kube-dns. For other pods, add --dns or --cluster-state.",
        );
    }

    let lacks_port =
        |edge: &Edge| edge.destination == EdgeEnd::Symbol(Symbol::ApiServer) && edge.port.is_none();
    if derivation.enforcer.language == Language::Cilium && derivation.edges.iter().any(lacks_port) {
        lines.push(
            "The rules for the API server name 443 and 6443. For another port, add --api-server or --cluster-state.",
        );
    }
    lines.into_iter().map(str::to_owned).collect()
}
