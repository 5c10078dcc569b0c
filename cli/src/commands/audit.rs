//! `audit`: how exposed the workloads are, and what is wrong with the policies.

use std::collections::BTreeMap;

use netenf_overview::{Finding, Overview, Severity};

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, Table, colored, escaped, escaped_line, print};
use crate::wiring::FlowInput;
use crate::wiring::object_source;
use crate::wiring::policies::PolicyInput;
use crate::wiring::policies::overview::{Declaring, Inventory};

/// How many commands the text suggests.
const NEXT_STEPS: usize = 3;

/// Show how exposed each namespace is, and what is wrong with anybody's policies
///
/// Counts the workloads that are protected, monitored or open, and names the one to protect next.
/// Then lists findings about the policies of Kubernetes, Cilium, Calico, Istio and netenf, each with
/// its rule, severity and fix. With recorded traffic it also finds rules that are unused or far wider
/// than their use. It needs no agent, changes nothing, and covers all namespaces unless -n is given.
///
/// To accept the findings of a check about an object, annotate it with
/// networkenforcer.kubewarden.io/accept-CHECK=REASON.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Audit the cluster of the kubeconfig
  kubectl netenf audit

  # Audit saved objects together with the traffic that a folder has learned
  kubectl netenf audit --cluster-state state.yaml --dir policies

  # In CI: audit manifests for code scanning, and fail on findings of high severity
  kubectl netenf audit -f manifests -o sarif --fail-on high")]
pub(crate) struct Args {
    #[command(flatten)]
    input: PolicyInput,
    #[command(flatten)]
    flows: FlowInput,
    /// Exit with 1 if there is a finding of this severity or a higher one that is not accepted
    #[arg(long, value_enum, value_name = "SEVERITY")]
    fail_on: Option<FailOn>,
    /// Output: text, json, markdown (for a pull request) or sarif (for code scanning)
    #[arg(short, long, value_enum, default_value_t = Format::Text, value_name = "FORMAT")]
    output: Format,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum FailOn {
    Low,
    Medium,
    High,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Text,
    Json,
    #[value(alias = "md")]
    Markdown,
    Sarif,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let inventory = Inventory::read(&args.input, &args.flows, global, Declaring::Files)?;
    let overview = inventory.analyze(netenf_overview::audit)?;
    print(&match args.output {
        Format::Text => text(&overview),
        Format::Json => output::json(&overview)?,
        Format::Markdown => netenf_overview::markdown(&overview),
        Format::Sarif => {
            let mut files = BTreeMap::new();
            output::json(&netenf_overview::sarif(&overview, |finding| {
                let read = |file: &String| object_source::lines(file, global.selected_namespace());
                files
                    .entry(finding.file.clone()?)
                    .or_insert_with_key(read)
                    .get(&finding.object)
                    .copied()
            }))?
        }
    })?;
    let limit = args.fail_on.map(|limit| match limit {
        FailOn::Low => Severity::Low,
        FailOn::Medium => Severity::Medium,
        FailOn::High => Severity::High,
    });
    let fails = limit
        .is_some_and(|limit| overview.open_findings().any(|finding| finding.severity >= limit));
    let mut exit = inventory.fail_if_unread(if fails { Exit::Negative } else { Exit::Done });
    if limit.is_some() && exit == Exit::Done && !overview.unread.is_empty() {
        output::report("error: the audit is incomplete, so it cannot pass --fail-on");
        exit = Exit::Failed;
    }
    std::mem::forget(inventory);
    Ok(exit)
}

fn text(overview: &Overview) -> String {
    let mut parts = Vec::new();
    if !overview.unread.is_empty() {
        let lines: String = overview.unread.iter().map(|text| line("  ", text)).collect();
        parts.push(format!(
            "{}\n{lines}",
            colored(31, "Not read or not evaluated, so the rest may be wrong:")
        ));
    }
    parts.push(namespaces(overview));
    let mut steps: Vec<_> = overview
        .namespaces
        .iter()
        .filter_map(|namespace| Some((&namespace.name, namespace.next.as_ref()?)))
        .collect();
    // A mistake there can take the whole cluster down.
    steps.sort_by_key(|(namespace, step)| (step.rank, namespace.starts_with("kube-")));
    let steps = steps.iter().take(NEXT_STEPS).map(|(namespace, step)| {
        line("  ", &format!("{namespace}/{}: {}", step.workload, step.reason))
            + &format!("    {}\n", escaped_line(&step.command))
    });
    let steps: String = steps.collect();
    if !steps.is_empty() {
        parts.push(format!("Protect next:\n{steps}"));
    }
    parts.extend(overview.findings.iter().map(finding));
    let notes: String = overview.notes.iter().map(|note| line("", note)).collect();
    let window = overview.window.map(|window| format!("; {window}")).unwrap_or_default();
    parts.push(format!("{notes}{}{window}\n", overview.findings_summary()));
    parts.join("\n")
}

fn namespaces(overview: &Overview) -> String {
    if overview.namespaces.is_empty() {
        return "There are no workloads.\n".to_owned();
    }
    let mut table = Table::new(&["NAMESPACE", "WORKLOADS", "INGRESS", "EGRESS", "NEXT"]);
    for namespace in &overview.namespaces {
        table.row(vec![
            namespace.name.clone(),
            namespace.workloads.to_string(),
            namespace.ingress.to_string(),
            namespace.egress.to_string(),
            namespace.next.as_ref().map(|next| next.workload.clone()).unwrap_or_default(),
        ]);
    }
    table.text(true)
}

fn finding(finding: &Finding) -> String {
    let (label, color) = match (&finding.accepted, finding.severity) {
        (Some(_), _) => ("accepted", 32),
        (None, Severity::High) => ("high", 31),
        (None, Severity::Medium) => ("medium", 33),
        (None, Severity::Low) => ("low", 36),
    };
    let place = escaped_line(&finding.place());
    let mut text = format!("{}  {}  {place}\n", colored(color, label), finding.check.name());
    text.push_str(&line("  ", &finding.message));
    if let Some(reason) = &finding.accepted {
        return text + &line("  ", &format!("reason: {reason}"));
    }
    text.push_str(&line("  ", &format!("fix: {}", finding.fix)));
    let proposal = escaped(finding.proposal.as_deref().unwrap_or_default());
    text.extend(proposal.lines().map(|line| format!("    {line}\n")));
    text
}

/// A line that is wrapped on a terminal.
fn line(indent: &str, text: &str) -> String {
    let text = escaped_line(text);
    let width =
        output::terminal_width().map_or(usize::MAX, |width| width.saturating_sub(indent.len()));
    output::wrapped(&text, width, 2).lines().map(|line| format!("{indent}{line}\n")).collect()
}
