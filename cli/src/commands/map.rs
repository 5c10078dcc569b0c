//! `map`: draws the workloads, their traffic and what policies allow.

use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use netenf_analysis::unchecked::UncheckedKind;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line, place, pluralize, print, report, report_advice};
use crate::wiring::FlowInput;
use crate::wiring::policies::PolicyInput;
use crate::wiring::policies::overview::{Declaring, Inventory};

/// The file for a page that would otherwise go to a terminal.
const DEFAULT_FILE: &str = "netenf-map.html";

/// How many of the things that could not be read are also printed.
const WARNINGS: usize = 5;

/// Draw the workloads, their traffic and what policies allow, as one HTML file
///
/// The page opens without a server or network. It shows each workload as open, monitored or
/// protected, and each connection as allowed, denied, to be denied, declared or unused. A click shows
/// the ports, the evidence, the deciding rule, findings and the command to run next. It needs no
/// agent, changes nothing, and covers all namespaces unless -n is given.
///
/// On a terminal the page is written to netenf-map.html, and otherwise to standard output.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Map the cluster of the kubeconfig
  kubectl netenf map

  # Map saved objects together with the traffic that a folder has learned
  kubectl netenf map --cluster-state state.yaml --dir policies --output-file map.html

  # A diagram of what manifests declare, for a README
  kubectl netenf map -f manifests -o mermaid")]
pub(crate) struct Args {
    #[command(flatten)]
    input: PolicyInput,
    #[command(flatten)]
    flows: FlowInput,
    /// Output: html, svg, mermaid, dot or json
    #[arg(short, long, value_enum, default_value_t = Format::Html, value_name = "FORMAT")]
    output: Format,
    /// File to write; - is standard output
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    output_file: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Html,
    Svg,
    Mermaid,
    Dot,
    Json,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let inventory = Inventory::read(&args.input, &args.flows, global, Declaring::Once)?;
    let mut overview = inventory.analyze(netenf_overview::map)?;
    overview.notes.extend(undrawn_note(&inventory));
    for text in overview.unread.iter().take(WARNINGS) {
        report(&format!("warning: {}", escaped_line(text)));
    }
    if overview.unread.len() > WARNINGS {
        let more = overview.unread.len() - WARNINGS;
        report_advice(advice![
            format!("warning: and {more} more; "),
            Subcommand::Audit,
            " lists all"
        ]);
    }
    let text = match args.output {
        Format::Html => netenf_map::html(&overview),
        Format::Svg => netenf_map::svg(&overview),
        Format::Mermaid => netenf_map::mermaid(&overview),
        Format::Dot => netenf_map::dot(&overview),
        Format::Json => output::json(&overview)?,
    };
    if args.output == Format::Mermaid && netenf_map::is_too_large_for_mermaid(&overview, &text) {
        report("warning: Mermaid may refuse a diagram of this size; add -n, or use -o svg or html");
    }
    let is_for_terminal = args.output == Format::Html && std::io::stdout().is_terminal();
    let file = args.output_file.as_deref().or(is_for_terminal.then_some(Path::new(DEFAULT_FILE)));
    match file.filter(|file| *file != Path::new("-")) {
        None => print(&text)?,
        Some(file) => {
            std::fs::write(file, text).map_err(|error| {
                CommandError::failed(format!("cannot write {}", file.display()))
                    .with_cause(error)
                    .with_hint("name another file with --output-file")
            })?;
            let workloads = overview.namespaces.iter().map(|namespace| namespace.workloads).sum();
            let edges = overview.edges.iter().filter(|edge| !edge.folded).count();
            let (workloads, edges) = (pluralize(workloads, "workload"), pluralize(edges, "edge"));
            report(&escaped_line(&format!(
                "{workloads} and {edges} written to {}",
                file.display()
            )));
        }
    }
    let exit = inventory.fail_if_unread(Exit::Done);
    std::mem::forget(inventory);
    Ok(exit)
}

/// Counts the declared connections that have no edge.
fn undrawn_note(inventory: &Inventory) -> Option<String> {
    let namespace = inventory.global.selected_namespace();
    let selected = inventory.unchecked_connections().iter().filter(|connection| {
        connection.kind == UncheckedKind::Incomplete
            && namespace.is_none_or(|namespace| namespace == &*connection.workload.namespace)
    });
    let texts: BTreeSet<&str> = selected.map(|connection| &*connection.text).collect();
    let (count, first) = (pluralize(texts.len(), "declared connection"), texts.first()?);
    let command = Subcommand::Derive.with(["--explain"]).line(place());
    Some(format!(
        "not drawn: {count} without a known peer or port, such as {first}; {command} lists all"
    ))
}
