//! `diff --connectivity`: compares which workloads may connect by two sets of policies.

use std::collections::BTreeSet;

use netenf_analysis::query::QueryContext;
use netenf_analysis::reachability;
use netenf_analysis::reachability::{ReachabilityChange, ReachabilitySnapshot};
use netenf_learn::Workload;
use netenf_policy::Endpoint;
use serde::Serialize;

use super::format::markdown_table;
use super::line::Change;
use super::{Args, Format};
use crate::args::GlobalArgs;
use crate::commands::explain::endpoint_text;
use crate::commands::explain::json::EndpointJson;
use crate::error::{CommandError, Exit};
use crate::output::{self, PortsJson, escaped, print, report};
use crate::wiring::StateArgs;
use crate::wiring::policies::{LoadedPolicies, PolicyInput};

/// The flags for `--connectivity` and `--draft`.
#[derive(Debug, Clone, Default, clap::Args)]
#[group(skip)]
#[command(group = clap::ArgGroup::new("with_objects").multiple(true).args(["connectivity", "draft", "delete"]))]
#[command(group = StateArgs::requiring("with_objects"))]
#[command(group = clap::ArgGroup::new("recorded").arg("files").requires("Draft"))]
pub(super) struct EvaluationArgs {
    #[command(flatten)]
    pub(super) flows: crate::wiring::FlowInput,
    #[command(flatten)]
    pub(super) state: StateArgs,
    /// Evaluate monitoring policies and proposals of both folders as if they protected; needs
    /// --connectivity and --base
    #[arg(long, requires = "connectivity", requires = "base")]
    assume_protect: bool,
}

// === impl Args ===

impl Args {
    /// Prints the connections that only one side allows, or on other ports.
    pub(super) fn compare_connectivity(&self, global: &GlobalArgs) -> Result<Exit, CommandError> {
        let has_files = self.base.is_some() || self.evaluation.state.has_files();
        let global = &if has_files { global.clone() } else { global.with_store()? };
        let EvaluationArgs { state, assume_protect, .. } = self.evaluation.clone();
        let input = PolicyInput { state, assume_protect, ..PolicyInput::default() };
        let (before, after) = input.read_both(global, self.base.as_deref())?;
        let (reach_before, reach_after) = (before.reachability(), after.reachability());
        let (mut old, mut new) = (
            before.query_context(global).workloads_with_endpoints(),
            after.query_context(global).workloads_with_endpoints(),
        );
        // A workload that only the policies of one side name exists on both sides.
        let named_by_policies = (
            only_in(&before.query_context(global), &old, &new),
            only_in(&after.query_context(global), &new, &old),
        );
        new.extend(named_by_policies.0);
        old.extend(named_by_policies.1);
        let selected = self
            .selection
            .names
            .iter()
            .map(|text| {
                let of_after = after.query_context(global).parse_workload(text);
                Ok(of_after.or_else(|_| before.query_context(global).parse_workload(text))?)
            })
            .collect::<Result<Vec<Workload>, CommandError>>()?;
        let namespace = global.selected_namespace();
        let is_in_namespace = |workload: &Workload| {
            namespace.is_none_or(|namespace| *workload.namespace == *namespace)
        };
        let is_selected = |workload: &Workload| {
            if selected.is_empty() {
                is_in_namespace(workload)
            } else {
                selected.contains(workload)
            }
        };
        let changes = reachability::compare(
            ReachabilitySnapshot { reach: &reach_before, index: &before.index, workloads: &old },
            ReachabilitySnapshot { reach: &reach_after, index: &after.index, workloads: &new },
            is_selected,
        );
        print(&match self.output {
            Format::Text => text(&changes),
            Format::Markdown => markdown(&changes),
            Format::Json => as_json(&changes, &left_out(&before, &after))?,
            Format::Dot => dot(&changes),
            Format::Yaml => {
                return Err(CommandError::usage("--connectivity has no -o yaml")
                    .with_hint("use -o text, markdown, json or dot"));
            }
        })?;
        if !old.iter().chain(&new).any(|(workload, _)| is_selected(workload)) {
            return Err(CommandError::nothing_checked("no selected workload is known")
                .with_hint("check -n, or give the workloads with --cluster-state"));
        }
        let is_unsure = reach_before.unknown_links(&before.index, &old, is_selected)
            != reach_after.unknown_links(&after.index, &new, is_selected);
        if changes.is_empty() && !is_unsure {
            let is_judged = |name: &str| namespace.is_none_or(|selected| selected == name);
            before.require_evaluated(is_judged)?;
            after.require_evaluated(is_judged)?;
        }
        if is_unsure {
            report(
                "connections with an unknown verdict differ, and count as denied here; explain lists them",
            );
        } else if changes.is_empty() {
            report("no differences");
        }
        let exit = if changes.is_empty() && !is_unsure { Exit::Done } else { Exit::Negative };
        Ok(after.fail_if_unreadable(before.fail_if_unreadable(exit)))
    }
}

/// The workloads of `own` that are not in `other`, and that only policies name.
fn only_in(
    side: &QueryContext<'_>,
    own: &[(Workload, Vec<Endpoint>)],
    other: &[(Workload, Vec<Endpoint>)],
) -> Vec<(Workload, Vec<Endpoint>)> {
    let by_policies: BTreeSet<Workload> = side.workloads_without_objects().collect();
    let is_only = |one: &&(Workload, Vec<Endpoint>)| {
        by_policies.contains(&one.0) && !other.iter().any(|(workload, _)| *workload == one.0)
    };
    own.iter().filter(is_only).cloned().collect()
}

fn kind_of(change: &ReachabilityChange) -> Change {
    match (change.before.is_empty(), change.after.is_empty()) {
        (true, _) => Change::Added,
        (false, true) => Change::Removed,
        (false, false) => Change::Changed,
    }
}

/// The allowed ports, as `BEFORE to AFTER` if they changed.
fn ports(change: &ReachabilityChange) -> String {
    let [before, after] =
        [&change.before, &change.after].map(|allowed| output::ports_from(&change.source, allowed));
    match kind_of(change) {
        Change::Added => after,
        Change::Removed => before,
        Change::Changed | Change::Uncovered | Change::Same => format!("{before} to {after}"),
    }
}

pub(crate) fn text(changes: &[ReachabilityChange]) -> String {
    let endpoints: Vec<String> = changes
        .iter()
        .map(|change| {
            format!("{} -> {}", endpoint_text(&change.source), endpoint_text(&change.destination))
        })
        .collect();
    let width = endpoints.iter().map(|text| text.chars().count()).max().unwrap_or(0);
    let line = |(change, endpoints): (&ReachabilityChange, &String)| {
        let kind = kind_of(change);
        let row = format!("{} {endpoints:<width$}  {}", kind.symbol(), ports(change));
        kind.colored(&output::escaped_line(&row)) + "\n"
    };
    changes.iter().zip(&endpoints).map(line).collect()
}

pub(super) fn markdown(changes: &[ReachabilityChange]) -> String {
    let row = |change: &ReachabilityChange| {
        let [source, destination] = [&change.source, &change.destination].map(endpoint_text);
        vec![kind_of(change).symbol().to_owned(), source, destination, ports(change)]
    };
    markdown_table("| | From | To | Ports |", changes.iter().map(row))
}

/// The policies of either side that are not evaluated.
fn left_out<'a>(before: &'a LoadedPolicies, after: &'a LoadedPolicies) -> BTreeSet<&'a str> {
    before.ignored().into_iter().chain(after.ignored()).collect()
}

/// The output of `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Report<'a> {
    items: Vec<ChangeJson>,
    left_out: &'a BTreeSet<&'a str>,
}

/// A pair whose allowed ports differ.
#[derive(Serialize)]
pub(super) struct ChangeJson {
    change: &'static str,
    from: EndpointJson,
    to: EndpointJson,
    before: Vec<PortsJson>,
    after: Vec<PortsJson>,
}

fn as_json(
    changes: &[ReachabilityChange],
    left_out: &BTreeSet<&str>,
) -> Result<String, CommandError> {
    let items = changes.iter().map(change_json).collect();
    output::json(&Report { items, left_out })
}

pub(super) fn change_json(change: &ReachabilityChange) -> ChangeJson {
    ChangeJson {
        change: kind_of(change).name(),
        from: EndpointJson::new(&change.source),
        to: EndpointJson::new(&change.destination),
        before: output::ports_json(&change.before),
        after: output::ports_json(&change.after),
    }
}

/// A graph for Graphviz. Removed connections are dashed.
fn dot(changes: &[ReachabilityChange]) -> String {
    let mut text = "digraph connectivity {\n  rankdir=LR;\n  node [shape=box];\n".to_owned();
    for change in changes {
        let kind = kind_of(change);
        let color = match kind {
            Change::Added => "green",
            Change::Removed => "red, style=dashed",
            Change::Changed | Change::Uncovered | Change::Same => "orange",
        };
        text.push_str(&format!(
            "  {} -> {} [label={}, color={color}];\n",
            quoted(&endpoint_text(&change.source)),
            quoted(&endpoint_text(&change.destination)),
            quoted(&format!("{} {}", kind.symbol(), ports(change)))
        ));
    }
    text + "}\n"
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", escaped(text).replace('\\', "\\\\").replace('"', "\\\""))
}
