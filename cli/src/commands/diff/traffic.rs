//! `diff --against-traffic`: the recorded connections that would be denied.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::coverage::describe_unwatched;
use netenf_analysis::monitor::DeniedTraffic;
use netenf_analysis::preflight;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::{denied_traffic, monitor};
use netenf_api::{Mode, UncoveredPeer, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_proposals::connection::{ConnectionKey, KeptBlocked};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};
use netenf_store::{Resource, ResourceKind};
use netenf_workflow::Level;
use netenf_workflow::{StoreView as _, UserMessage};
use netenf_workspace::Session;
use serde::Serialize;

use super::format::markdown_table;
use super::{Args, Format, no_graph};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{self, print, report_advice};

/// The denied connections.
struct TrafficReport<'a> {
    /// The number of all recorded connections.
    recorded: u64,
    denied: Vec<Denied<'a>>,
}

/// The output of `-o json`.
#[derive(Serialize)]
struct TrafficJson<'a> {
    recorded: u64,
    denied: u64,
    uncovered: u64,
    items: Vec<DeniedJson<'a>>,
}

#[derive(Serialize)]
struct DeniedJson<'a> {
    #[serde(flatten)]
    violation: Violation,
    /// The ID of its uncovered item.
    uncovered: Option<&'a str>,
    accepted: bool,
}

/// A denied connection.
struct Denied<'a> {
    traffic: DeniedTraffic,
    /// The uncovered item that lists it.
    item: Option<&'a UncoveredPeer>,
    connection: ConnectionKey,
    is_kept_blocked: bool,
}

// === impl Args ===

impl Args {
    /// Lists the recorded connections that the selected objects would deny.
    pub(super) fn compare_traffic(
        &self,
        global: &GlobalArgs,
        session: &Session,
    ) -> Result<Exit, CommandError> {
        let found = self.selection.find(session, global)?;
        let traffic = session.recorded_traffic(&self.evaluation.state)?;
        let objects: Vec<&Resource> = found.iter().map(|stored| &stored.object).collect();
        let unwatched = describe_unwatched(&traffic.index, objects.iter().copied());
        global.reporter.send(unwatched.map(|line| Level::Warning.message(line)));
        let denied = TrafficReport::new(session, &objects, &traffic);
        print(&match self.output {
            Format::Json => denied.json()?,
            Format::Text => denied.text(),
            Format::Markdown => denied.markdown(),
            Format::Dot => return Err(no_graph()),
            Format::Yaml => {
                return Err(CommandError::usage("--against-traffic has no -o yaml")
                    .with_hint("use -o text, markdown or json"));
            }
        })?;
        if objects.is_empty() {
            return Err(self.nothing_selected(global));
        }
        if denied.is_empty() {
            require_connections(global, &objects, &traffic)?;
        }
        Ok(session.fail_if_unreadable(if denied.is_empty() { Exit::Done } else { Exit::Negative }))
    }
}

// === impl TrafficReport ===

impl<'a> TrafficReport<'a> {
    fn new(session: &Session, objects: &[&'a Resource], traffic: &RecordedTraffic) -> Self {
        let objects = without_superseded(session, objects);
        let by_name: BTreeMap<(String, String), &Resource> = objects
            .iter()
            .map(|object| ((object.key().namespace, object.key().name), *object))
            .collect();
        let (denied, conflicts) = denied_traffic::find_denied(session.objects(), &objects, traffic);
        UserMessage::of_diagnostics(conflicts.iter()).into_iter().for_each(output::report_message);
        let kept_blocked = KeptBlocked::of(session.objects().iter().map(|stored| &stored.object));
        let denied = denied.into_iter().map(|traffic| {
            let object = by_name[&traffic.policy];
            Denied {
                item: preflight::find_uncovered(object.uncovered(), &traffic),
                connection: preflight::key_of_denied(object, &traffic),
                is_kept_blocked: preflight::is_kept_blocked(&kept_blocked, object, &traffic),
                traffic,
            }
        });
        Self {
            recorded: traffic.edges.iter().map(|edge| edge.count).sum(),
            denied: denied.collect(),
        }
    }

    fn is_empty(&self) -> bool {
        self.denied.is_empty()
    }

    /// The number of denied connections whose item `is_wanted` accepts. A connection that the
    /// policies of both endpoints deny counts once; its two entries are next to each other.
    fn count(&self, is_wanted: impl Fn(Option<&UncoveredPeer>) -> bool) -> u64 {
        let denied = self.denied.iter().filter(|one| is_wanted(one.item));
        let mut edges: Vec<&ObservedEdge> = denied.map(|one| &one.traffic.edge).collect();
        edges.dedup();
        edges.iter().map(|edge| edge.count).sum()
    }

    fn json(&self) -> Result<String, CommandError> {
        let items = self.denied.iter().filter_map(|denied| {
            Some(DeniedJson {
                violation: monitor::to_violation(&denied.traffic, Mode::Protect)?,
                uncovered: denied.item.map(|item| item.id.as_str()),
                accepted: denied.is_kept_blocked,
            })
        });
        output::json(&TrafficJson {
            recorded: self.recorded,
            denied: self.count(|_| true),
            uncovered: self.count(|item| item.is_some()),
            items: items.collect(),
        })
    }

    fn markdown(&self) -> String {
        markdown_table("| Policy | From | To | Port | Count | Reason | Uncovered |", self.rows())
    }

    fn text(&self) -> String {
        let titles = ["POLICY", "FROM", "TO", "PORT", "COUNT", "REASON", "UNCOVERED"];
        let mut table = output::Table::new(&titles);
        self.rows().for_each(|row| table.row(row));
        let rows = if table.is_empty() { String::new() } else { table.text(true) };
        let (denied, recorded) = (self.count(|_| true), self.recorded);
        format!("{rows}recorded connections that would be denied: {denied} of {recorded}\n")
    }

    fn rows(&self) -> impl Iterator<Item = Vec<String>> {
        let peer = |peer| output::peer_with_address(&render::peer(peer));
        self.denied.iter().map(move |Denied { traffic: one, item, connection, is_kept_blocked }| {
            let edge = &one.edge;
            vec![
                format!("{}/{}", one.policy.0, one.policy.1),
                peer(&edge.source.peer),
                peer(&edge.destination.peer),
                format!("{}/{}", edge.port, render::protocol(edge.protocol)),
                edge.count.to_string(),
                reason(one),
                match (is_kept_blocked, item) {
                    (true, _) => format!("{}(kept-blocked)", connection.id()),
                    (false, Some(_)) => connection.id(),
                    (false, None) => String::new(),
                },
            ]
        })
    }
}

/// Fails unless a recorded connection has an end in the namespace of one of `objects`.
fn require_connections(
    global: &GlobalArgs,
    objects: &[&Resource],
    traffic: &RecordedTraffic,
) -> Result<(), CommandError> {
    let namespaces: BTreeSet<_> = objects.iter().map(|object| object.key().namespace).collect();
    let ends = traffic.edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
    if ends.filter_map(|end| end.peer.namespace.as_deref()).any(|name| namespaces.contains(name)) {
        return Ok(());
    }

    let hint = if global.cluster.is_some() {
        advice![Subcommand::Status, " shows why"]
    } else {
        advice!["add some with ", Subcommand::Learn]
    };
    Err(CommandError::nothing_checked(format!(
        "{} has no recorded connections of {}",
        global.store_name(),
        output::list_some(namespaces, 3)
    ))
    .with_hint(hint))
}

/// Removes and reports the proposals that have a policy of the same name, which replaces them.
fn without_superseded<'a>(session: &Session, objects: &[&'a Resource]) -> Vec<&'a Resource> {
    let (superseded, others): (Vec<&Resource>, _) = objects.iter().partition(|object| {
        object.kind() == ResourceKind::Proposal
            && session.find(&object.key().counterpart()).is_some()
    });
    for object in superseded {
        report_advice(advice![
            format!(
                "ignored the {}: a policy of the same name replaces it; compare them with ",
                object.key()
            ),
            Subcommand::Diff
        ]);
    }
    others
}

/// Why a connection would be denied: by the named rule of a cluster-wide policy, or because no rule
/// allows it.
fn reason(denied: &DeniedTraffic) -> String {
    denied.rule.as_ref().map_or_else(
        || "no-rule".to_owned(),
        |rule| format!("denied-by-{}/{}", rule.policy.kind, rule.policy.name),
    )
}
