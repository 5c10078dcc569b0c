//! `version`: prints the version of the program and of the API.

use netenf_client::{ClientError, Connection, version_skew};
use serde::Serialize;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped, print};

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

struct FoundAgent {
    version: Option<String>,
    /// Its pod, or else where it has named its version.
    place: String,
}

/// Runs the command.
pub(crate) fn run(global: &GlobalArgs, args: &Args) -> Result<Exit, CommandError> {
    let version = env!("CARGO_PKG_VERSION");
    let api = format!("{}/{}", netenf_api::GROUP, netenf_api::VERSION);
    let commit = option_env!("NETENF_COMMIT");
    let origin = commit.map_or_default(|commit| format!(" commit {commit}"));
    let mut text = format!("kubectl-netenf {version} ({api}){origin}\n");
    let mut json = Versions { version, commit, api_version: &api, agent: None };
    let agent = args.agent.then(|| find_agent(global));
    if let Some(Ok(FoundAgent { version, place })) = &agent {
        text += &format!("netenf-agent {} ({place})\n", version.as_deref().unwrap_or("<unknown>"));
        if let Some(skew) = version.as_deref().and_then(version_skew) {
            text += &format!("{skew}\n");
        }
        json.agent = Some(AgentVersion { agent_version: version.as_deref() });
    }
    print(&match args.output {
        Some(output::JsonFormat::Json) => output::json(&json)?,
        None => escaped(&text),
    })?;
    agent
        .transpose()
        .map_err(|error| CommandError::failed(error.to_string()).with_hint(error.next_step()))?;
    Ok(Exit::Done)
}

/// The leader, or for a team that may not read its Lease, the agent that writes to its namespace.
fn find_agent(global: &GlobalArgs) -> Result<FoundAgent, ClientError> {
    let cluster = Connection::open(&global.kube.options())?;
    match cluster.leader() {
        Ok(leader) => {
            let place = format!("{}/{}", leader.namespace, leader.pod);
            Ok(FoundAgent { version: leader.version, place })
        }
        Err(error) if error.code() == Some(403) => {
            let namespace = global.namespace.as_deref().unwrap_or(cluster.namespace());
            let version = cluster.agent_version_in(namespace).ok_or(error)?;
            Ok(FoundAgent { version: Some(version), place: format!("seen in {namespace}") })
        }
        Err(error) => Err(error),
    }
}
