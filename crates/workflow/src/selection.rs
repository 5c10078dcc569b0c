//! Finds the rows that a person names, by any form of ID or by their ends.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::peer_of_pattern;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Direction, PeerRef};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::connection::{ConnectionKey, End, is_hidden};
use netenf_proposals::lifecycle::{ResourceKey, is_id_match};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};

use crate::changes::Changes;
use crate::message::RequestError;
use crate::new_policy::DIRECTIONS;
use crate::store_view::StoreView;
use crate::table::{Connection, Row, Table, rows_of_rules, workload_of};
use crate::{boundary, identifier, unlisted};

/// How the user names a connection.
#[derive(Debug, Clone, PartialEq)]
pub enum ConnectionRef {
    /// By its ID, or a unique prefix.
    Id(String),
    /// By its ends. It need not have been seen.
    Ends {
        /// The client.
        client: EndpointPattern,
        /// The server.
        server: EndpointPattern,
        /// The protocol, and the port of the server itself.
        transport: (Protocol, u16),
    },
}

/// The table of a store, with its rows by ID.
pub(crate) struct Selection<'a, S> {
    store: &'a S,
    pub(crate) index: &'a Index,
    traffic: Option<&'a RecordedTraffic>,
    pub(crate) table: Table,
    /// The policies that are not stored yet.
    pub(crate) changes: Changes,
    /// Only the IDs of a scan and of a client without labels have several rows.
    by_id: BTreeMap<String, Vec<ConnectionKey>>,
}

impl ConnectionRef {
    /// Its ID, if that is one of a violation, an uncovered item or a suggestion. These name one end.
    pub fn id_of_entry(&self) -> Option<&str> {
        match self {
            Self::Id(id) if !Connection::is_id(id) => Some(identifier::parse(id)),
            Self::Id(_) | Self::Ends { .. } => None,
        }
    }
}

impl<'a, S: StoreView> Selection<'a, S> {
    /// Without `traffic` it has only the rows that a status lists.
    pub(crate) fn new(
        store: &'a S,
        index: &'a Index,
        traffic: Option<&'a RecordedTraffic>,
    ) -> Result<Self, RequestError> {
        let objects = store.objects().iter().map(|stored| &stored.object);
        let edges = traffic.map_or(&[][..], |traffic| &traffic.edges);
        let mut table = Table::with_labels(objects.clone(), index, edges);
        let changes = Changes::new(store, traffic)?;
        if let Some(traffic) = traffic {
            table.add_known(store.objects(), traffic);
            if let Some(release) = &traffic.release {
                let policies: Vec<_> = changes.objects(store).collect();
                table.add_inherited_rules(release, &policies, index);
            }
        }
        table.add_rows_of_groups();
        table.add_rows_of_namespaces(|name| {
            DIRECTIONS.into_iter().any(|side| store.find(&boundary::key(name, side)).is_some())
        });
        let from_outside =
            table.rows().iter().filter(|(key, _)| matches!(key.client, End::Outside(_)));
        let world = PeerRef { kind: Some("NodePort".to_owned()), ..PeerRef::default() };
        let joined = from_outside
            .map(|(_, row)| Row::new([world.clone(), row.server.clone()], row.protocol, row.port));
        for row in joined.collect::<Vec<_>>() {
            table.get_or_insert(row);
        }

        let mut by_id = BTreeMap::<_, Vec<_>>::new();
        for key in table.rows().keys() {
            by_id.insert(key.id(), vec![key.clone()]);
            by_id.entry(key.scan_id()).or_default().push(key.clone());
            if table.lacks_labels(&key.client) {
                by_id.entry(key.client_id()).or_default().push(key.clone());
            }
        }
        // Another rendering of a chart may have given a Job another name.
        for (key, common) in table.template_keys() {
            if let Entry::Vacant(entry) = by_id.entry(common.id()) {
                entry.insert(vec![key.clone()]);
                by_id.entry(common.scan_id()).or_default().push(key.clone());
            }
        }
        // Messages about an unexpected denial name its peer as the source does.
        for policy in objects {
            for denial in policy.listed_violations().filter(|violation| violation.is_unexpected()) {
                by_id.insert(
                    ConnectionKey::of_denial(denial).id(),
                    vec![ConnectionKey::of_violation(policy, denial)],
                );
            }
        }
        Ok(Self { store, index, traffic, table, changes, by_id })
    }

    /// Adds the connections that have a rule, since not all of them were recorded.
    pub(crate) fn add_rules(&mut self) {
        let objects = self.store.objects().iter().map(|stored| &stored.object);
        for (row, _) in objects.flat_map(rows_of_rules) {
            let key = self.table.get_or_insert(row).key();
            self.by_id.entry(key.id()).or_insert(vec![key]);
        }
    }

    /// The full ID and the rows of a connection, with an entry for each end that may deny them.
    pub(crate) fn find(
        &self,
        connection: &ConnectionRef,
    ) -> Result<(String, Vec<Row>), RequestError> {
        match connection {
            ConnectionRef::Id(id) => self.find_id(id),
            ConnectionRef::Ends { client, server, transport } => {
                let row = typed_row(self.store, self.index, client, server, *transport)?;
                let key = row.key();
                Ok((
                    key.id(),
                    vec![self.with_both_ends(self.table.rows().get(&key).unwrap_or(&row))],
                ))
            }
        }
    }

    /// The row of the violation or uncovered item `id` of an object.
    pub(crate) fn row_of_entry(&self, object: &ResourceKey, id: &str) -> Option<&Row> {
        let listing = self.table.rows().values().filter(|row| row.seen_as.is_none());
        let mut rows = listing.filter(|row| {
            row.entries
                .iter()
                .any(|entry| is_id_match(&entry.item.id, id) && entry.object == *object)
        });
        match (rows.next(), rows.next()) {
            (row, None) => row,
            (_, Some(_)) => None,
        }
    }

    /// The row with entries for the ends that deny it and do not list it.
    pub(crate) fn with_both_ends(&self, row: &Row) -> Row {
        let mut row = row.clone();
        row.entries
            .extend(self.table.other_runs(&row.key()).flat_map(|other| other.entries.clone()));
        unlisted::add_entries(self.store, &self.changes, self.index, &mut row);
        // These come last, since an end that lists a member needs an entry for the group too.
        if row.has_pod_group() {
            let members = self.table.rows_of_members(&row.key());
            row.entries.extend(members.iter().flat_map(|member| member.entries.clone()));
        }
        row
    }

    /// Adds the entries of the hidden networks that a list shows as one question with `row`.
    pub(crate) fn add_joined_networks(&self, row: &mut Row) {
        let key = row.key();
        let rows = self.table.rows().iter();
        let joined =
            rows.filter(|(other_key, other)| **other_key != key && other.question_key() == key);
        let entries = joined.flat_map(|(_, other)| &other.entries);
        row.entries.extend(entries.filter(|entry| is_hidden(&entry.item.peer)).cloned());
    }

    /// The rows of the calls between the namespaces of `row` that a person keeps blocked.
    pub(crate) fn decided_calls(&self, row: &Row) -> Vec<Row> {
        let known = self.table.rows().get(&row.key()).into_iter().flat_map(Row::rows_of_calls);
        let decided = known.filter(|call| self.table.is_kept_blocked(&call.key()));
        decided.map(|call| self.table.rows().get(&call.key()).cloned().unwrap_or(call)).collect()
    }

    /// Reduces the calls of `rows` between two namespaces to those that their question shows, or if
    /// all are decided, to these. An answer must not change the others.
    fn retain_shown_calls(&self, rows: &mut [Row]) {
        let first = rows.first().filter(|row| !row.calls.is_empty());
        let Some((first, traffic)) = first.zip(self.traffic) else { return };
        let ends = [&first.client, &first.server].into_iter();
        let namespaces: Vec<_> = ends.filter_map(|end| end.namespace.as_deref()).collect();
        let questions = Table::of_boundaries(self.store, &namespaces, traffic);

        for row in rows {
            let decided = self.decided_calls(row);
            if let Some(question) = questions.rows().get(&row.key()) {
                row.calls.clone_from(&question.calls);
            } else if !decided.is_empty() {
                row.calls = decided.into_iter().map(|call| [call.client, call.server]).collect();
            }
        }
    }

    fn find_id(&self, id: &str) -> Result<(String, Vec<Row>), RequestError> {
        let found =
            self.by_id.range(id.to_owned()..).take_while(|(known, _)| is_id_match(known, id));
        match found.collect::<Vec<_>>()[..] {
            [(id, keys)] => {
                let rows = keys.iter().map(|key| self.with_both_ends(&self.table.rows()[key]));
                let mut rows: Vec<_> = rows.collect();
                self.retain_shown_calls(&mut rows);
                Ok((id.clone(), rows))
            }
            [] => Err(identifier::explain_missing(self.store, id).unwrap_or_else(|| {
                let command =
                    Subcommand::Promote.with(["namespace/NAME", "--protect", "--dry-run"]);
                RequestError::new(
                    format!("no connection has the id {id:?}"),
                    advice![command, " shows the ids; for those of a release, add its -f here too"],
                )
            })),
            ref several => {
                Err(identifier::ambiguous(id, &format!("{} connections have it", several.len())))
            }
        }
    }
}

fn typed_row(
    store: &impl StoreView,
    index: &Index,
    client: &EndpointPattern,
    server: &EndpointPattern,
    (protocol, port): (Protocol, u16),
) -> Result<Row, RequestError> {
    let client = typed_peer(store, index, client, Direction::Egress, (protocol, port))?;
    let server = typed_peer(store, index, server, Direction::Ingress, (protocol, port))?;
    Ok(Row::new([client, server], render::protocol(protocol), Some(port)))
}

/// The end of a connection that the user has typed. Its own policy for it has the direction `side`.
pub(crate) fn typed_peer(
    store: &impl StoreView,
    index: &Index,
    pattern: &EndpointPattern,
    side: Direction,
    transport: (Protocol, u16),
) -> Result<PeerRef, RequestError> {
    let other_side = match side {
        Direction::Egress => Direction::Ingress,
        Direction::Ingress => Direction::Egress,
    };
    let peer = peer_of_pattern(pattern, other_side, transport, index).ok_or_else(|| {
        RequestError::new(
            format!("no rule can be written for {pattern} at this end"),
            "name a workload with its namespace, an address, a CIDR or apiserver; the client may also be world, and the server a domain name",
        )
    })?;

    // A misspelled workload would get no rule, and the command would seem to succeed.
    let pods = unlisted::pods(store, index, &peer);
    if workload_of(&peer).is_some() && pods.is_empty() {
        let hint = if store.neighbors().is_some() {
            "check its name; name a server of another team as NAMESPACE/service/NAME"
        } else {
            "check its name and namespace; in a folder, add --cluster-state"
        };
        return Err(RequestError::new(format!("the workload {pattern} is not known"), hint));
    }

    if side == Direction::Ingress {
        refuse_service_port(index, &pods, transport)?;
    }
    Ok(peer)
}

/// Fails for a port that only the Service in front of the `servers` has. Policies see that of the pods.
fn refuse_service_port(
    index: &Index,
    servers: &[Endpoint],
    (protocol, port): (Protocol, u16),
) -> Result<(), RequestError> {
    let Some(pod) = servers.first().and_then(Endpoint::as_pod) else { return Ok(()) };
    let services: Vec<_> = index.service_ports(pod, protocol).collect();
    let is_own = pod.ports.iter().any(|own| (own.protocol, own.number) == (protocol, port))
        || services.iter().any(|(.., target)| *target == port);
    match services.iter().find(|(_, own, _)| *own == port) {
        Some((name, _, target)) if !is_own => Err(RequestError::new(
            format!("{port} is the port of the Service {name}, whose pods listen on {target}"),
            format!("give the port {target} in --to"),
        )),
        _ => Ok(()),
    }
}
