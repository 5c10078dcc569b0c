//! `derive --explain`: each connection with its evidence, and all findings.

use std::collections::BTreeMap;

use netenf_api::UncoveredReason;
use netenf_derive::backend::intent;
use netenf_derive::{Derivation, Edge, Evidence, Finding, FindingKind, Policy, Uncovered};
use serde::Serialize;

use crate::error::CommandError;
use crate::output::{self, escaped_line};

/// The most places that are printed for one connection.
const MAX_PLACES: usize = 3;

pub(super) fn text(derivation: &Derivation<'_>, policies: &[Policy<'_>]) -> String {
    let uncovered = uncovered(policies);
    let mut lines = Vec::new();
    for edge in &derivation.edges {
        lines.push(edge.to_string());
        lines.extend(edge.evidence.iter().take(MAX_PLACES).map(evidence));
        if let Some(more @ 1..) = edge.evidence.len().checked_sub(MAX_PLACES) {
            lines.push(format!("  and {more} more"));
        }
        let item = uncovered.get(&std::ptr::from_ref(edge));
        lines.extend(item.map(|item| {
            format!("  no rule ({}): {}", output::uncovered_reason(item.reason), item.next_step())
        }));
    }
    let mut kind: Option<FindingKind> = None;
    for finding in &derivation.findings {
        if kind.replace(finding.kind) != Some(finding.kind) {
            lines.extend([String::new(), finding.kind.name().to_uppercase()]);
        }
        lines.push(format!("  {}: {}", finding.subject, finding.message));
    }
    if !derivation.skipped.is_empty() {
        let kinds: Vec<String> =
            derivation.skipped.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
        lines.extend([String::new(), "SKIPPED".to_owned(), format!("  {}", kinds.join(", "))]);
    }
    let intents = intent::templates(derivation);
    if !intents.is_empty() {
        lines.extend([String::new(), "INTENTS TO COMPLETE".to_owned()]);
        lines.extend(intents.lines().map(|line| format!("  {line}")));
    }
    lines.iter().map(|line| escaped_line(line) + "\n").collect()
}

/// The output of `--explain -o json`.
#[derive(Serialize)]
struct Report<'a> {
    enforcer: &'a str,
    edges: Vec<ExplainedEdge<'a>>,
    gaps: Vec<ExplainedEdge<'a>>,
    findings: &'a [Finding],
    skipped: &'a BTreeMap<String, usize>,
}

#[derive(Serialize)]
struct ExplainedEdge<'a> {
    #[serde(flatten)]
    edge: EdgeJson<'a>,
    /// Why no rule allows it.
    uncovered: Option<UncoveredReason>,
}

/// A declared connection.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EdgeJson<'a> {
    source: String,
    destination: String,
    port: Option<u16>,
    end_port: Option<u16>,
    protocol: Option<&'static str>,
    hint: bool,
    evidence: &'a [Evidence],
}

pub(super) fn json(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
) -> Result<String, CommandError> {
    let uncovered = uncovered(policies);
    let with_reason = |edge| ExplainedEdge {
        edge: edge_json(edge),
        uncovered: uncovered.get(&std::ptr::from_ref(edge)).map(|item| item.reason),
    };
    output::json(&Report {
        enforcer: derivation.enforcer.name,
        edges: derivation.edges.iter().map(with_reason).collect(),
        gaps: derivation.gaps.iter().map(with_reason).collect(),
        findings: &derivation.findings,
        skipped: &derivation.skipped,
    })
}

fn edge_json(edge: &Edge) -> EdgeJson<'_> {
    EdgeJson {
        source: edge.source.to_string(),
        destination: edge.destination.to_string(),
        port: edge.port.map(|port| port.first),
        end_port: edge.port.and_then(netenf_derive::Port::end),
        protocol: edge.port.map(|port| port.protocol.name()),
        hint: edge.is_hint(),
        evidence: &edge.evidence,
    }
}

/// One place, indented under its connection.
fn evidence(evidence: &Evidence) -> String {
    let matched =
        if evidence.matched.is_empty() { String::new() } else { format!(" {}", evidence.matched) };
    let shared =
        evidence.shared_by.map_or_default(|count| format!(", shared by {count} workloads"));
    format!(
        "  {} {}{matched}: {}{shared}",
        evidence.confidence.name(),
        <&str>::from(evidence.rule),
        evidence.place()
    )
}

fn uncovered<'a>(policies: &'a [Policy<'a>]) -> BTreeMap<*const Edge, &'a Uncovered<'a>> {
    policies
        .iter()
        .flat_map(|policy| &policy.uncovered)
        .map(|item| (std::ptr::from_ref(item.edge), item))
        .collect()
}
