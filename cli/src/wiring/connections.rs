//! Shows the connections that nobody has decided, and asks about them.

use std::path::PathBuf;

use netenf_proposals::text::{Command, Subcommand};
use netenf_workflow::{AllowBy, Connection, ConnectionRef, Opening};
use serde::Serialize;

use super::StateArgs;
use super::session::Session;
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line, print};

/// The most connections that are printed or asked about at once.
const MAX_SHOWN: usize = 50;

/// The reason that is stored if the user gives none.
const UNWANTED: &str = "unwanted";

/// The flag by which `allow` and `ack` find the connections that only manifests declare.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct ObjectFiles {
    /// File or folder with the cluster's objects, for the ID of a connection (repeatable)
    #[arg(long, value_name = "PLACE", help_heading = "Objects")]
    cluster_state: Vec<PathBuf>,
}

/// The undecided connections of a namespace.
pub(crate) struct Undecided<'a> {
    pub(crate) connections: &'a [Connection],
    pub(crate) namespace: &'a str,
    /// Where the objects were read.
    pub(crate) state: &'a StateArgs,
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
    /// The command that allows it; `None` if no rule can.
    allow: Option<String>,
    /// The command that keeps it blocked.
    ack: String,
}

/// What the user has answered.
#[derive(Default)]
pub(crate) struct Answers {
    narrowest: Vec<ConnectionRef>,
    any: Vec<ConnectionRef>,
    blocked: Vec<ConnectionRef>,
}

impl ObjectFiles {
    pub(crate) fn state(&self) -> StateArgs {
        StateArgs { cluster_state: self.cluster_state.clone(), ..StateArgs::default() }
    }
}

impl Undecided<'_> {
    /// Prints each connection with the command that allows it.
    pub(crate) fn print(&self) -> Result<(), CommandError> {
        if self.connections.is_empty() {
            return Ok(());
        }
        let is_past = self.connections.iter().all(Connection::was_blocked);
        let verb = if is_past { "were" } else { "would be" };
        let mut lines =
            vec![format!("Connections that {verb} blocked, and that nobody has decided:")];
        for connection in self.connections.iter().take(MAX_SHOWN) {
            lines.push(format!("  {}  {connection}: {}", connection.id(), connection.evidence()));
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
        if let more @ 1.. = self.connections.len().saturating_sub(MAX_SHOWN) {
            lines.push(format!("  and {more} more"));
        }
        lines.push(format!("  to keep one blocked: {}", self.ack_command("ID")));
        print(&lines.iter().map(|line| escaped_line(line) + "\n").collect::<String>())
    }

    pub(crate) fn to_json(&self) -> Vec<ConnectionJson<'_>> {
        let all = self.connections.iter().map(|connection| ConnectionJson {
            id: connection.id(),
            client: connection.client(),
            server: connection.server(),
            ports: connection.ports(),
            count: connection.count(),
            evidence: connection.evidence(),
            allow: self.allow_command(connection),
            ack: self.ack_command(connection.id()),
        });
        all.collect()
    }

    /// Asks about each connection, until the input ends.
    pub(crate) fn ask(&self) -> Result<Answers, CommandError> {
        let (mut answers, count) = (Answers::default(), self.connections.len());
        for (position, connection) in self.connections.iter().enumerate().take(MAX_SHOWN) {
            let (number, evidence) = (position + 1, connection.evidence());
            output::report(&escaped_line(&format!("({number}/{count}) {connection}: {evidence}")));
            let opening = connection.opening();
            let can_allow = !matches!(opening, Opening::Network | Opening::Impossible(_));
            let allow =
                if can_allow { format!("[a] allow {}, ", opening.scope()) } else { String::new() };
            let question = format!("  {allow}[b] keep it blocked, [s] skip?");
            let chosen = loop {
                match output::ask(&question)?.as_deref() {
                    Some("a" | "allow") if matches!(opening, Opening::Any | Opening::AnyCaller) => {
                        break Some(&mut answers.any);
                    }
                    Some("a" | "allow") if can_allow => break Some(&mut answers.narrowest),
                    Some("b" | "block") => break Some(&mut answers.blocked),
                    Some("s" | "skip") => break None,
                    Some(_) => {}
                    None => return Ok(answers),
                }
            };
            if let Some(list) = chosen {
                list.push(ConnectionRef::Id(connection.id().to_owned()));
            }
        }
        Ok(answers)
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
        command.with(flags).in_namespace(self.namespace).line(output::place())
    }
}

impl Answers {
    /// Whether every question was skipped.
    pub(crate) fn is_empty(&self) -> bool {
        self.narrowest.is_empty() && self.any.is_empty() && self.blocked.is_empty()
    }

    /// Stores the answers, as `allow` and `ack` would.
    pub(crate) fn write(&self, global: &GlobalArgs, state: &StateArgs) -> Result<(), CommandError> {
        let decisions = [
            (&self.narrowest, Some(AllowBy::Narrowest)),
            (&self.any, Some(AllowBy::Any(&[]))),
            (&self.blocked, None),
        ];
        for (connections, by) in decisions.into_iter().filter(|(list, _)| !list.is_empty()) {
            let session = Session::open_for_change(global, "promote", None)?;
            let traffic = session.expected_traffic(state, global)?;
            let mut plan = match by {
                Some(by) => {
                    netenf_workflow::allow_connections(&session, &traffic, connections, by)?
                }
                None => netenf_workflow::block_connections(
                    &session,
                    &traffic,
                    connections,
                    Some(UNWANTED),
                )?,
            };
            session.write_plan(&mut plan)?;
            global.reporter.send(plan.follow_ups);
            session.await_agent_quietly(global, Exit::Done)?;
        }
        Ok(())
    }
}

/// The IDs as connections; `None` if they are those of violations or uncovered items.
pub(crate) fn parse_ids(ids: &[String]) -> Result<Option<Vec<ConnectionRef>>, CommandError> {
    match ids.iter().filter(|id| Connection::is_id(id)).count() {
        0 => Ok(None),
        count if count == ids.len() => {
            Ok(Some(ids.iter().cloned().map(ConnectionRef::Id).collect()))
        }
        _ => Err(CommandError::usage("the IDs of connections cannot be mixed with other IDs")
            .with_hint(
                "run the command once for those that begin with c, and once for the others",
            )),
    }
}
