//! `derive --against`: compares existing policies with the declared connections.

use std::path::Path;

use clap::ValueEnum;
use netenf_analysis::reachability::AllowedTransports;
use netenf_api::Direction;
use netenf_derive::audit::{Audit, Undeclared, audit, pod};
use netenf_derive::{Derivation, Plugin};
use netenf_loader::require_rendered;
use netenf_objects::Diagnostic;
use serde::Serialize;

use super::explain::{self, EdgeJson, edge_json};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::report_diagnostics;
use crate::output::{self, PortsJson, escaped_line, pluralize, print, report};
use crate::wiring::StateArgs;
use crate::wiring::derivation::{Inputs, lacks_objects, referenced_objects};
use crate::wiring::policies::PolicyInput;

/// A comparison writes no policy, so it needs no network plugin.
pub(super) const ANY_ENFORCER: Plugin = Plugin::OTHER;

/// Values of `--fail-on`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum FailOn {
    /// Declared connections that are blocked, and allowed ones that are not declared
    Any,
    /// Only declared connections that are blocked
    Blocked,
}

/// The output of `--against -o json`.
#[derive(Serialize)]
struct Report<'a> {
    blocked: Vec<BlockedJson<'a>>,
    undeclared: Vec<UndeclaredJson>,
    unchecked: Vec<EdgeJson<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BlockedJson<'a> {
    #[serde(flatten)]
    edge: EdgeJson<'a>,
    denied_by: &'a [Direction],
}

#[derive(Serialize)]
struct UndeclaredJson {
    source: String,
    destination: String,
    ports: Vec<PortsJson>,
}

/// Compares with the policies of `cluster`, or else with those in `place`.
pub(super) fn run(
    global: &GlobalArgs,
    cluster: Option<&GlobalArgs>,
    (place, state): (&Path, StateArgs),
    (derivation, inputs): (&Derivation<'_>, &Inputs),
    (fail_on, is_json): (FailOn, bool),
) -> Result<Exit, CommandError> {
    let referenced = referenced_objects(inputs);
    let mut input = PolicyInput { state, ..PolicyInput::default() };
    let policies = match cluster {
        Some(cluster) => input.read_beside(cluster, referenced)?,
        None => {
            require_rendered(place, Some("--against"))?;
            input.filename.push(place.to_owned());
            input.read_beside(&GlobalArgs { dir: None, ..global.clone() }, referenced)?
        }
    };
    let audit = audit(derivation, &policies.for_expected_pods());
    let needs_objects = audit.doubts.values().any(|needs_objects| *needs_objects);
    let doubts: Vec<_> =
        audit.doubts.keys().map(|doubt| Diagnostic::new("a verdict is unknown", doubt)).collect();
    report_diagnostics(doubts.iter());
    print(&if is_json { output::json(&as_json(&audit))? } else { text(&audit) })?;
    report(&format!(
        "{} blocked, {} allowed but not declared, {} not checked",
        pluralize(audit.blocked.len(), "declared connection"),
        audit.undeclared.len(),
        audit.unchecked.len()
    ));
    if !policies.ignored().is_empty() {
        let ignored = pluralize(policies.ignored().len(), "object");
        report(&format!("error: cannot evaluate {ignored}, so the result may be wrong"));
        return Ok(Exit::Failed);
    }
    if needs_objects {
        report(
            "error: some verdicts are unknown; see the warnings, or add the missing objects with --cluster-state",
        );
        return Ok(Exit::Failed);
    }
    let differs = !audit.blocked.is_empty()
        || audit.may_block_name
        || (fail_on == FailOn::Any && !audit.undeclared.is_empty());
    if differs || lacks_objects(derivation) {
        return Ok(policies.fail_if_unreadable(Exit::Negative));
    }

    if !derivation.workloads.values().any(|workload| workload.is_managed) {
        return Err(CommandError::nothing_checked("the manifests have no workload")
            .with_hint("add the manifests of the workloads, or use --running"));
    }
    // A cluster without policies is an answer. Files without them are likely the wrong ones.
    let mut pods = derivation.workloads.values().map(|workload| pod(derivation, workload));
    if cluster.is_none() && !pods.any(|pod| pod.as_pod().is_some_and(|pod| policies.selects(pod))) {
        return Err(CommandError::nothing_checked(format!(
            "no policy in {} selects a workload of the manifests",
            place.display()
        ))
        .with_hint("check -n; proposals and policies in monitor mode do not count"));
    }
    Ok(policies.fail_if_unreadable(Exit::Done))
}

fn text(audit: &Audit<'_>) -> String {
    let mut lines = Vec::new();
    for (edge, directions) in &audit.blocked {
        let directions: Vec<String> =
            directions.iter().map(|it| it.as_str().to_lowercase()).collect();
        lines.push(format!("blocked     {edge} (by {})", directions.join(" and ")));
        lines.extend(
            edge.evidence
                .first()
                .map(|evidence| format!("          {}", explain::evidence(evidence))),
        );
    }
    for item in &audit.undeclared {
        lines.push(format!(
            "undeclared  {} -> {} {}",
            item.source,
            item.destination,
            output::ports_text(&ports(item))
        ));
    }
    lines.extend(audit.unchecked.iter().map(|edge| format!("unchecked   {edge}")));
    lines.iter().map(|line| escaped_line(line) + "\n").collect()
}

fn as_json<'a>(audit: &'a Audit<'_>) -> Report<'a> {
    let blocked = audit
        .blocked
        .iter()
        .map(|(edge, denied_by)| BlockedJson { edge: edge_json(edge), denied_by });
    let undeclared = audit.undeclared.iter().map(|item| UndeclaredJson {
        source: item.source.to_string(),
        destination: item.destination.to_string(),
        ports: output::ports_json(&ports(item)),
    });
    Report {
        blocked: blocked.collect(),
        undeclared: undeclared.collect(),
        unchecked: audit.unchecked.iter().map(|edge| edge_json(edge)).collect(),
    }
}

fn ports(item: &Undeclared) -> AllowedTransports {
    AllowedTransports { any_pair: item.ports.clone(), every_pair: item.ports.clone() }
}
