//! `diff namespace/NAME`: the connections that promoting would allow, and those that nobody has decided.

use std::collections::BTreeMap;

use netenf_analysis::recorded_traffic::subject;
use netenf_api::Provenance;
use netenf_proposals::render::learned_direction;
use netenf_workflow::StoreView as _;
use netenf_workspace::Session;

use super::Args;
use super::line::{Change, Evidence, Line};
use super::pair::pair_with_policies;
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, escaped_line, pluralize, print, report};
use crate::wiring::connections::Undecided;

/// The rules that differ, with one entry for both ends of a connection.
#[derive(Default)]
struct Rules {
    /// By client, server, port and the symbol of the change.
    connections: BTreeMap<[String; 4], (Change, Evidence)>,
    /// The number of new rules that the cluster itself needs.
    infrastructure: usize,
}

impl Args {
    /// Prints the summary of a namespace. `global` has the store and that namespace.
    pub(super) fn compare_namespace(
        &self,
        global: &GlobalArgs,
        session: &Session,
        namespace: &str,
    ) -> Result<Exit, CommandError> {
        let mut search = self.selection.search([&*session.listing().objects], global)?;
        // The proposals behind a boundary only prepare the scope `workload`.
        let goals = session.protection(namespace).goals();
        search.objects.retain(|stored| goals.includes(&stored.object));

        let mut rules = Rules::default();
        for pair in pair_with_policies(session, &std::mem::take(&mut search.objects), |_| false) {
            let Some(own) = pair.new.map(|object| output::peer(&subject(object))) else { continue };
            for line in pair.lines(false) {
                rules.add(&own, line);
            }
        }
        let state = &self.evaluation.state;
        let traffic = session.expected_traffic(state)?;
        let connections = netenf_workflow::undecided_in_namespace(session, namespace, &traffic);
        global.reporter.send(netenf_workflow::table_warnings(&traffic, namespace));
        let scopes = netenf_workflow::describe_scopes(session, namespace);
        print(&scopes.iter().map(|line| output::escaped_line(line) + "\n").collect::<String>())?;
        let text = rules.text();
        print(&text)?;
        let undecided = Undecided {
            connections: &connections,
            namespace: Some(namespace),
            state,
            is_release: false,
        };
        print(&undecided.text())?;
        let is_different = !text.is_empty() || !connections.is_empty();
        if !is_different && search.missing.is_empty() {
            report("no differences");
        }
        let exit = search.report_missing(if is_different { Exit::Negative } else { Exit::Done });
        Ok(session.fail_if_unreadable(exit))
    }
}

impl Rules {
    /// Adds a line of an object of the workload `own`.
    fn add(&mut self, own: &str, line: Line) {
        if line.rule.is_none() || line.change == Change::Same {
            return;
        }
        let is_infrastructure = line.evidence.provenance == Some(Provenance::Infrastructure);
        if is_infrastructure && line.change == Change::Added {
            self.infrastructure += 1;
            return;
        }
        let (client, server) =
            learned_direction(line.direction).subject_and_peer(own.to_owned(), line.peer);
        let key = [client, server, line.port, line.change.symbol().to_owned()];
        self.connections.entry(key).or_insert((line.change, line.evidence));
    }

    fn text(&self) -> String {
        let mut lines = Vec::new();
        for ([client, server, port, symbol], (change, evidence)) in &self.connections {
            let line = format!("{symbol} {client} -> {server} {port}  {}", evidence.text());
            lines.push(change.colored(&escaped_line(line.trim_end())));
        }
        if self.infrastructure > 0 {
            let count = pluralize(self.infrastructure, "rule");
            lines.push(
                Change::Added.colored(&format!("+ {count} for DNS and other parts of the cluster")),
            );
        }
        if lines.is_empty() {
            return String::new();
        }
        format!("Connections that the proposals allow:\n  {}\n", lines.join("\n  "))
    }
}
