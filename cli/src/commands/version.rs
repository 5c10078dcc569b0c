//! `version`: prints the version of the program and of the API.

use netenf_client::{Connection, version_skew};
use serde::Serialize;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print, report};

/// Print the version
///
/// The output has the version and the commit of this program, and the version of the API objects
/// that it reads and writes. No cluster is contacted without --agent.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # Print the version
  kubectl netenf version

  # Print the version as JSON
  kubectl netenf version -o json

  # Print the version without colour
  kubectl netenf version --color never")]
pub(crate) struct Args {
    /// Also print the version of the agent in the cluster
    #[arg(long)]
    agent: bool,
    /// Output: json
    #[arg(short, long, value_enum, value_name = "FORMAT")]
    output: Option<output::JsonFormat>,
}

/// The output of `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Versions<'a> {
    version: &'a str,
    commit: Option<&'a str>,
    api_version: &'a str,
    /// Set if the agent was asked and found.
    #[serde(flatten)]
    agent: Option<AgentVersion<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct AgentVersion<'a> {
    agent_version: Option<&'a str>,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let version = env!("CARGO_PKG_VERSION");
    let api = format!("{}/{}", netenf_api::GROUP, netenf_api::VERSION);
    let commit = option_env!("NETENF_COMMIT");
    let origin = commit.map_or_default(|commit| format!(" commit {commit}"));
    let mut text = format!("kubectl-netenf {version} ({api}){origin}\n");
    let mut json = Versions { version, commit, api_version: &api, agent: None };
    let leader = args.agent.then(|| Connection::open(&global.kube.options())?.leader());
    if let Some(Ok(leader)) = &leader {
        let version = leader.version.as_deref().unwrap_or("<unknown>");
        text += &format!("netenf-agent {version} ({}/{})\n", leader.namespace, leader.pod);
        json.agent = Some(AgentVersion { agent_version: leader.version.as_deref() });
    }
    print(&match args.output {
        Some(output::JsonFormat::Json) => output::json(&json)?,
        None => escaped(&text),
    })?;
    let leader = leader
        .transpose()
        .map_err(|error| CommandError::failed(error.to_string()).with_hint(error.next_step()))?;
    if let Some(warning) = leader.and_then(|leader| version_skew(&leader.version?)) {
        report(&escaped(&format!("warning: {warning}")));
    }
    Ok(Exit::Done)
}
