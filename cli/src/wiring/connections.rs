//! Shows the connections that nobody has decided.

use std::net::IpAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use netenf_proposals::text::{Command, Subcommand};
use netenf_workflow::{Connection, Opening};
use netenf_workspace::retry;
use serde::Serialize;

use super::StateArgs;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::report_escaped;
use crate::output::{self, escaped_line};

mod prompt;

/// The most connections that are printed or asked about at once.
pub(crate) const MAX_SHOWN: usize = 50;

/// The reason that is stored if the user gives none.
const UNWANTED: &str = "unwanted";

/// The flags by which `allow` and `ack` find the connections that only manifests declare.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct ObjectFiles {
    /// File or folder with the cluster's objects, for the ID of a connection (repeatable)
    #[arg(long, value_name = "PLACE", help_heading = "Objects")]
    pub(crate) cluster_state: Vec<PathBuf>,
    /// Manifests of the next release, for its connections; - is standard input (repeatable)
    #[arg(short, long, value_name = "PLACE", help_heading = "Objects")]
    filename: Vec<PathBuf>,
    /// Whether kustomizations and charts among the objects are rendered.
    #[arg(skip)]
    pub(crate) renders: bool,
}

/// The undecided connections of a namespace.
pub(crate) struct Undecided<'a> {
    pub(crate) connections: &'a [Connection],
    /// `None` for the connections of several namespaces.
    pub(crate) namespace: Option<&'a str>,
    /// Where the objects were read.
    pub(crate) state: &'a StateArgs,
    pub(crate) is_release: bool,
}

/// A connection in JSON.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ConnectionJson<'a> {
    id: &'a str,
    client: &'a str,
    server: &'a str,
    ports: String,
    count: i64,
    evidence: String,
    /// Whether only a guess suggests it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    guessed: bool,
    /// The command that allows it; `None` if no rule can.
    allow: Option<String>,
    /// The command that keeps it blocked.
    ack: String,
}

impl ObjectFiles {
    /// Runs `command`, and again after new traffic, unless an input is a pipe that it has used up.
    pub(crate) fn with_retries<T>(
        &self,
        global: &GlobalArgs,
        command: impl Fn() -> Result<T, CommandError>,
    ) -> Result<T, CommandError> {
        let mut paths = self.cluster_state.iter().chain(&self.filename);
        if paths.all(|path| path.is_file() || path.is_dir()) {
            retry::on_new_traffic(&global.reporter, command)
        } else {
            command()
        }
    }

    /// The objects, with the manifests of `--filename`.
    pub(crate) fn read(&self, global: &GlobalArgs) -> Result<StateArgs, CommandError> {
        let mut state = self.state();
        if !self.filename.is_empty() {
            let namespace = global.selected_namespace().ok_or_else(|| {
                CommandError::usage("--filename needs the namespace of the release")
                    .with_hint("add -n")
            })?;
            state.read_manifests(&self.filename, namespace, report_escaped)?;
        }
        Ok(state)
    }

    pub(crate) fn state(&self) -> StateArgs {
        let mut state =
            StateArgs { cluster_state: self.cluster_state.clone(), ..StateArgs::default() };
        state.rendered.repository.render = self.renders;
        state
    }
}

impl Undecided<'_> {
    /// Each connection with the command that allows it.
    pub(crate) fn text(&self) -> String {
        if self.connections.is_empty() {
            return String::new();
        }
        let is_past = self.connections.iter().all(Connection::was_blocked);
        let verb = if is_past { "were" } else { "would be" };
        let mut lines =
            vec![format!("Connections that {verb} blocked, and that nobody has decided:")];
        // One command answers the rows of a release, so all of them are shown.
        let limit = if self.is_release { usize::MAX } else { MAX_SHOWN };
        for connection in self.connections.iter().take(limit) {
            lines.push(format!("  {}  {connection}: {}", connection.id(), connection.evidence()));
            if self.is_simple(connection) {
                if connection.opening() != Opening::Narrowest {
                    lines.push(format!(
                        "    the command below allows {}",
                        connection.opening().scope()
                    ));
                }
                continue;
            }
            let next = match self.allow_command(connection) {
                Some(command) => format!("allow {}: {command}", connection.opening().scope()),
                None => format!(
                    "{}: {}",
                    connection.opening().scope(),
                    self.ack_command(connection.id())
                ),
            };
            lines.push(format!("    {next}"));
        }
        if let more @ 1.. = self.connections.len().saturating_sub(limit) {
            lines.push(format!("  and {more} more"));
        }
        let simple: Vec<_> = self
            .connections
            .iter()
            .filter(|connection| self.is_simple(connection))
            .map(Connection::id)
            .collect();
        if !simple.is_empty() {
            let which =
                if simple.len() == self.connections.len() { "all of them" } else { "the others" };
            lines
                .push(format!("  to allow {which}: {}", self.line(Subcommand::Allow.with(simple))));
        }
        lines.push(format!("  to keep one blocked: {}", self.ack_command("ID")));
        if self.state.manifests.as_ref().is_some_and(|manifests| manifests.file_flags().is_none()) {
            lines.push("  pipe the same manifests into these commands".to_owned());
        }
        lines.iter().map(|line| escaped_line(line) + "\n").collect()
    }

    pub(crate) fn to_json(&self) -> Vec<ConnectionJson<'_>> {
        let all = self.connections.iter().map(|connection| ConnectionJson {
            id: connection.id(),
            client: connection.client(),
            server: connection.server(),
            ports: connection.ports(),
            count: connection.count(),
            evidence: connection.evidence(),
            guessed: connection.is_guess(),
            allow: self.allow_command(connection),
            ack: self.ack_command(connection.id()),
        });
        all.collect()
    }

    /// Whether it is a row of a release that needs no choice, and is no guess.
    fn is_simple(&self, connection: &Connection) -> bool {
        self.is_release && !connection.is_guess() && connection.opening().flags() == Some(&[])
    }

    fn allow_command(&self, connection: &Connection) -> Option<String> {
        let flags = connection.opening().flags()?;
        Some(self.line(Subcommand::Allow.with([connection.id()]).with(flags)))
    }

    fn ack_command(&self, id: &str) -> String {
        self.line(Subcommand::Ack.with([id, "--reason", UNWANTED]))
    }

    fn line(&self, command: Command) -> String {
        let files = self.state.cluster_state.iter();
        let flags = files.flat_map(|file| ["--cluster-state".into(), file.to_string_lossy()]);
        let command = match self.state.manifests.as_ref().map(|manifests| manifests.file_flags()) {
            Some(Some(files)) => command.with(files),
            Some(None) => command.with(["-f", "-"]),
            None => command,
        };
        let command = match self.namespace {
            Some(namespace) => command.in_namespace(namespace),
            None => command.in_all_namespaces(),
        };
        command.with(flags).line(output::place())
    }
}

/// Parses a CIDR. An address without a prefix length is refused, as it is often a mistake.
pub(crate) fn parse_cidr(text: &str) -> Result<IpNet, String> {
    match (text.parse(), text.parse::<IpAddr>().map(IpNet::from)) {
        (Ok(cidr), _) => Ok(cidr),
        (Err(_), Ok(cidr)) => Err(format!("not a CIDR; write {cidr} for this address")),
        (Err(_), Err(_)) => Err("not a CIDR; write for example 203.0.113.0/24".to_owned()),
    }
}
