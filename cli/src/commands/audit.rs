//! `audit`: how exposed the workloads are, and what is wrong with the policies.

use std::path::PathBuf;

use netenf_overview::{Listing, Severity};

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, print};
use crate::wiring::FlowInput;
use crate::wiring::policies::PolicyInput;
use crate::wiring::policies::overview::report_unread;

mod environments;
mod lines;
mod text;
mod undeployed;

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
  kubectl netenf audit -f manifests -o sarif --fail-on high

  # Audit a repository with its kustomizations, charts, and objects of Flux or Argo CD
  kubectl netenf audit -f manifests --render --exclude examples

  # In a pull request: fail only on what it adds
  kubectl netenf audit -f manifests --base ../main/manifests --fail-on medium")]
pub(crate) struct Args {
    #[command(flatten)]
    input: PolicyInput,
    #[command(flatten)]
    flows: FlowInput,
    /// Exit with 1 if there is a finding of this severity or a higher one that is not accepted, and with 3 if a policy or a change cannot be evaluated
    #[arg(long, value_enum, value_name = "SEVERITY")]
    fail_on: Option<FailOn>,
    /// What -f, -k or --chart named before a change; reports what the change allows and no longer allows, and its new and fixed findings (repeatable)
    #[arg(long, value_name = "PLACE")]
    base: Vec<PathBuf>,
    /// Lay the files over the objects of the kubeconfig's cluster, which show the pods that they lack
    #[arg(long, conflicts_with = "cluster_state")]
    from_cluster: bool,
    /// Recorded time after which a rule that was used before is reported as unused
    #[arg(long, value_name = "TIME", default_value = "35d", value_parser = crate::clock::parse_unused_for)]
    unused_for: i64,
    /// List every finding by itself, also the low ones and the rules that no manifest declares
    #[arg(long)]
    all: bool,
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
    Markdown,
    Sarif,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    if let Some(path) = args.base.iter().find(|path| path.as_os_str() != "-" && !path.exists()) {
        return Err(CommandError::failed(format!("there is no {}", path.display()))
            .with_hint("--base takes a file or a directory; to compare with a Git branch, check it out first: git worktree add --detach ../base BRANCH"));
    }
    let mut global = global.clone();
    if args.from_cluster {
        global.cluster = Some(global.connect()?);
    }
    let (overview, is_complete) = environments::audit(&global, args)?;
    let listing = match args.fail_on {
        _ if args.all => Listing::All,
        Some(FailOn::Low) => Listing::Short(Severity::Low),
        Some(FailOn::Medium | FailOn::High) | None => Listing::Short(Severity::Medium),
    };
    print(&match args.output {
        Format::Text => text::text(&overview, listing),
        Format::Json => output::json(&overview)?,
        Format::Markdown => netenf_overview::markdown(&overview, listing),
        Format::Sarif => {
            let mut lines = lines::Lines::new(global.selected_namespace());
            output::json(&netenf_overview::sarif(&overview, |finding| lines.find(finding)))?
        }
    })?;
    let limit = args.fail_on.map(|limit| match limit {
        FailOn::Low => Severity::Low,
        FailOn::Medium => Severity::Medium,
        FailOn::High => Severity::High,
    });
    let fails = limit
        .is_some_and(|limit| overview.open_findings().any(|finding| finding.severity >= limit));
    let mut exit = if fails { Exit::Negative } else { Exit::Done };
    if !is_complete {
        exit = report_unread();
    }
    let has_unjudged_change =
        overview.base.as_ref().is_some_and(|base| !base.changes.not_judged.is_empty());
    if limit.is_some() && exit == Exit::Done && (has_unjudged_change || !overview.unread.is_empty())
    {
        output::report("error: the audit is incomplete, so it cannot pass --fail-on");
        exit = Exit::Failed;
    }
    Ok(exit)
}
