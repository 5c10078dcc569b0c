//! Joins what the policies at both ends know about a connection.
//!
//! Uncovered items and violations belong to one policy. A person decides about the client, the server
//! and the port, so these have one ID, whatever found them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use netenf_analysis::denied_traffic::find_denied;
use netenf_analysis::monitor::{DeniedTraffic, to_violation};
use netenf_analysis::preflight::{
    DeniedDeclaration, KnownConnections, Outlook, end_name, find_uncovered,
};
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::{Direction, Mode, PeerRef, Protocol, UncoveredPeer, Violation};
use netenf_learn::wording::list_some;
use netenf_objects::Index;
use netenf_proposals::lifecycle::peer::{is_listed_peer, violation_peer};
use netenf_proposals::lifecycle::{Resource, ResourceKey, Stored, is_id_match};
use netenf_proposals::render;
use netenf_proposals::text::pluralize;

mod dropped;
mod entry;
mod hidden_network;
mod key;
mod open_port;
mod peer;
mod uncovered;

pub(crate) use dropped::dropped_with_id;
pub use dropped::{allow_into, group_drops};
pub use entry::Opening;
pub(crate) use entry::{Entry, Listing};
pub use key::{ConnectionGroup, ConnectionKey, group_by_connection};
pub use peer::workload_of;
pub use uncovered::UncoveredConnections;
pub(crate) use uncovered::kept_blocked;

/// Nobody can review all ports of a scan, so one command never opens them.
pub(crate) const ADVICE_FOR_SCAN: &str = "allow each needed port with --from and --to";

/// What a person is asked about: one port between a client and a server, or all ports of a scan.
#[derive(Debug, Clone, PartialEq)]
pub struct Connection(ConnectionGroup<Call>);

/// A client, a server and a port, and the policies that deny them.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Call {
    pub(crate) client: PeerRef,
    pub(crate) server: PeerRef,
    pub(crate) protocol: Protocol,
    pub(crate) port: Option<u16>,
    pub(crate) entries: Vec<Entry>,
    /// The object and the field that declare it.
    declared_in: Option<String>,
    /// The names of the peers that are known behind a hidden network.
    known_peers: BTreeSet<String>,
    /// For a port that everyone may call, the calls of single outside clients. Its rule allows them too.
    covered: Vec<Self>,
}

/// Calls by the names of their client and server, and by their port.
#[derive(Debug, Default)]
pub(crate) struct Calls(BTreeMap<(String, String), CallsByPort>);

/// The ID and the calls of each connection, sorted by ID.
#[derive(Debug)]
pub(crate) struct CallsById<'a>(Vec<(String, Vec<&'a Call>)>);

type CallsByPort = BTreeMap<(Option<u16>, Protocol), Call>;

impl Connection {
    /// Whether `text` has the form of its ID, and not of that of a violation or an uncovered item.
    pub fn is_id(text: &str) -> bool {
        text.starts_with('c')
    }

    /// The same at both ends.
    pub fn id(&self) -> &str {
        &self.0.id
    }

    /// The name of the client.
    pub fn client(&self) -> &str {
        &self.0.client
    }

    /// The name of the server.
    pub fn server(&self) -> &str {
        &self.0.server
    }

    /// The port and the protocol, or the number of ports and the first ones.
    pub fn ports(&self) -> String {
        self.0.describe_ports()
    }

    /// How many connections were seen.
    pub fn count(&self) -> i64 {
        self.calls().map(Call::count).fold(0, i64::saturating_add)
    }

    /// Whether a policy in protect mode has denied it.
    pub fn was_blocked(&self) -> bool {
        let mut entries = self.calls().flat_map(|call| &call.entries);
        entries.any(|entry| entry.listing == Listing::Violation(Mode::Protect))
    }

    /// Why it is known.
    pub fn evidence(&self) -> String {
        let times = pluralize(usize::try_from(self.count()).unwrap_or(usize::MAX), "time");
        let declared = self.0.members.iter().find_map(|call| call.declared_in.as_ref());
        let seen = match (self.was_blocked(), self.count()) {
            (true, _) => format!("blocked {times}"),
            (false, 0) => "not seen yet".to_owned(),
            (false, _) if self.entries().all(Entry::is_unanswered) => {
                format!("tried {times}, never answered")
            }
            (false, _) => format!("seen {times}"),
        };
        let is_guessed = self.0.members.iter().any(|call| !call.known_peers.is_empty());
        let seen =
            if is_guessed { format!("{seen}, but the source hides the address") } else { seen };
        let covered = self.0.members.iter().flat_map(|call| &call.covered);
        let clients = list_some(covered.map(|call| call.names().0), 3);
        let seen = if clients.is_empty() { seen } else { format!("{seen}, from {clients}") };
        declared.map_or_else(|| seen.clone(), |place| format!("{seen}; declared in {place}"))
    }

    /// The narrowest way to allow it that works at each end.
    pub fn opening(&self) -> Opening {
        if self.0.is_scan() {
            return Opening::Impossible(format!("{ADVICE_FOR_SCAN}. To keep the others blocked"));
        }
        self.entries().map(|entry| &entry.opening).max().cloned().unwrap_or(Opening::Narrowest)
    }

    /// Whether this proposal or policy denies it.
    pub fn is_denied_by(&self, object: &ResourceKey) -> bool {
        self.entries().any(|entry| {
            (&entry.object.namespace, &entry.object.name) == (&object.namespace, &object.name)
        })
    }

    fn calls(&self) -> impl Iterator<Item = &Call> {
        self.0.members.iter().flat_map(|call| std::iter::once(call).chain(&call.covered))
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.0.members.iter().flat_map(|call| &call.entries)
    }
}

impl fmt::Display for Connection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

impl Call {
    /// A call that no policy lists yet.
    pub(crate) fn new(
        client: PeerRef,
        server: PeerRef,
        protocol: Protocol,
        port: Option<u16>,
    ) -> Self {
        Self {
            client,
            server,
            protocol,
            port,
            entries: Vec::new(),
            declared_in: None,
            known_peers: BTreeSet::new(),
            covered: Vec::new(),
        }
    }

    /// The call of an uncovered item; `None` if its object has no direction.
    fn of_item(object: &Resource, item: &UncoveredPeer) -> Option<Self> {
        // An item that was never seen comes from a manifest, and has a decision of its own.
        let network = if item.first_seen.is_some() {
            hidden_network::of_address(object, &item.peer, (item.protocol, item.port))
        } else {
            None
        };
        let (client, server) = render::learned_direction(object.direction()?)
            .subject_and_peer(subject(object), network.unwrap_or(&item.peer).clone());
        Some(Self::new(client, server, item.protocol, item.port))
    }

    fn of_violation(policy: &Resource, violation: &Violation) -> Self {
        let Violation { source, dest, protocol, dst_port, .. } = violation;
        let (seen, transport) = (violation_peer(violation), (*protocol, *dst_port));
        // An uncovered item knows more, such as that a node only forwards a node port.
        let item = policy.uncovered().iter().find(|item| {
            (item.protocol, item.port) == transport && is_listed_peer(&item.peer, seen)
        });
        let peer = item.map_or(seen, |item| &item.peer);
        let peer = hidden_network::of_address(policy, peer, transport).unwrap_or(peer).clone();
        match violation.direction {
            Direction::Ingress => Self::new(peer, dest.clone(), *protocol, *dst_port),
            Direction::Egress => Self::new(source.clone(), peer, *protocol, *dst_port),
        }
    }

    fn key(&self) -> ConnectionKey {
        let (client, server) = self.names();
        ConnectionKey { client, server, port: self.port, protocol: self.protocol }
    }

    /// The ID of the connection with only this call.
    pub(crate) fn id(&self) -> String {
        self.key().id()
    }

    /// The names of the client and the server, with the known peers in place of a hidden network.
    pub(crate) fn shown_names(&self) -> (String, String) {
        let (client, server) = self.names();
        let known = list_some(&self.known_peers, 3);
        if known.is_empty() {
            return (client, server);
        }
        match hidden_network::hidden_end(self) {
            Some(Direction::Ingress) => (known, server),
            Some(Direction::Egress) => (client, known),
            None => (client, server),
        }
    }

    /// The names of the client and the server.
    pub(crate) fn names(&self) -> (String, String) {
        (end_name(&self.client, Direction::Ingress), end_name(&self.server, Direction::Egress))
    }

    /// The workload whose policy for `direction` decides, and its peer.
    pub(crate) fn subject_and_peer(&self, direction: Direction) -> (&PeerRef, &PeerRef) {
        render::learned_direction(direction).subject_and_peer(&self.client, &self.server)
    }

    /// Removes the declared peers behind a hidden network, for a user who says what that network is.
    pub(crate) fn remove_guessed_peers(&mut self) {
        if hidden_network::hidden_end(self).is_some() {
            self.entries.retain(|entry| {
                entry.listing != Listing::Missing || hidden_network::is_hidden(&entry.item.peer)
            });
        }
    }

    /// Whether a person has decided, at either end, that it stays blocked.
    pub(crate) fn is_blocked_on_purpose(&self) -> bool {
        self.entries.iter().any(|entry| entry.item.accepted)
    }

    /// Both ends count the same connections, and so do a policy's violations and uncovered items,
    /// and its entries for a hidden network and for the addresses in it.
    fn count(&self) -> i64 {
        let mut counts = BTreeMap::<_, i64>::new();
        for Entry { object, item, listing, .. } in &self.entries {
            let is_violation = matches!(listing, Listing::Violation(_));
            let count = counts.entry((object, is_violation, &item.peer.kind)).or_default();
            *count = count.saturating_add(item.count);
        }
        counts.into_values().max().unwrap_or_default()
    }
}

impl CallsById<'_> {
    /// The calls of each connection with this ID, which may be shortened.
    pub(crate) fn find(&self, wanted: &str) -> Vec<Vec<Call>> {
        let first = self.0.partition_point(|(id, _)| id.as_str() < wanted);
        let found = self.0[first..].iter().take_while(|(id, _)| is_id_match(id, wanted));
        found.map(|(_, calls)| calls.iter().copied().cloned().collect()).collect()
    }
}

impl Calls {
    /// The uncovered items and violations of `objects`.
    pub(crate) fn listed<'a>(
        objects: impl IntoIterator<Item = &'a Resource>,
        index: &Index,
    ) -> Self {
        let mut calls = Self::default();
        for object in objects {
            calls.add_uncovered(object);
            for violation in object.violations() {
                calls.add_violation(
                    object,
                    Entry::of_violation(object, violation, index),
                    violation,
                );
            }
            for acknowledged in object.acknowledged() {
                let mut entry = Entry::of_violation(object, &acknowledged.violation, index);
                entry.item.accepted = true;
                calls.add_violation(object, entry, &acknowledged.violation);
            }
        }
        calls
            .0
            .values_mut()
            .flat_map(BTreeMap::values_mut)
            .for_each(hidden_network::use_known_peers);
        calls
    }

    /// What `policies` and the other `stored` objects list, and the recorded and declared calls that
    /// `policies` would deny in protect mode.
    pub(crate) fn denied_by(
        policies: &[&Resource],
        stored: &[Stored],
        traffic: &RecordedTraffic,
    ) -> Self {
        let RecordedTraffic { index, edges, declared, unchecked, .. } = traffic;
        let name = |object: &Resource| (object.key().namespace, object.key().name);
        let by_name: BTreeMap<_, _> =
            policies.iter().map(|policy| (name(policy), *policy)).collect();
        let others = stored.iter().map(|stored| &stored.object);
        let others = others.filter(|other| !by_name.contains_key(&name(other)));
        let mut calls = Self::listed(others.chain(policies.iter().copied()), index);
        for denied in find_denied(stored, policies, traffic).0 {
            calls.add_denied(by_name[&denied.policy], &denied, index);
        }
        let outlook = Outlook::new(
            stored,
            policies,
            index,
            KnownConnections { recorded: edges, declared, unchecked },
        );
        for DeniedDeclaration { declaration, policy } in outlook.denied_declarations(declared) {
            let Some(call) = peer::declared_call(declaration, index) else { continue };
            let (policy, call) = (by_name[policy], calls.get_or_insert(call));
            call.declared_in.get_or_insert_with(|| declaration.place.clone());
            if call.entries.iter().all(|entry| entry.object != policy.key()) {
                call.entries.extend(Entry::unlisted(policy, call, index));
            }
        }
        let find = |key: &ResourceKey| {
            let policy = by_name.get(&(key.namespace.clone(), key.name.clone())).copied();
            policy.or_else(|| Some(&Stored::find(stored, key)?.object))
        };
        hidden_network::join_declared(&mut calls, traffic, find);
        calls
    }

    /// Adds all recorded and declared calls without evaluating them, so that their IDs are found.
    pub(crate) fn add_known(&mut self, stored: &[Stored], traffic: &RecordedTraffic) {
        for edge in &traffic.edges {
            self.get_or_insert(peer::recorded_call(edge));
        }
        for declaration in &traffic.declared {
            if let Some(call) = peer::declared_call(declaration, &traffic.index) {
                self.get_or_insert(call);
            }
        }
        let find = |key: &ResourceKey| Some(&Stored::find(stored, key)?.object);
        hidden_network::join_declared(self, traffic, find);
    }

    /// The known call with the same ends and port, or else `call`.
    pub(crate) fn get_or_insert(&mut self, call: Call) -> &mut Call {
        self.0.entry(call.names()).or_default().entry((call.port, call.protocol)).or_insert(call)
    }

    /// All calls.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Call> {
        self.0.values().flat_map(BTreeMap::values)
    }

    /// The connections that nobody has decided, and that a `wanted` object denies.
    pub(crate) fn undecided(&self, wanted: impl Fn(&ResourceKey) -> bool) -> Vec<Connection> {
        let undecided = self.iter().filter(|call| {
            !call.is_blocked_on_purpose() && call.entries.iter().any(|entry| wanted(&entry.object))
        });
        let undecided = open_port::join_outside_clients(undecided.cloned().collect());
        let mut groups = group_by_connection(undecided.into_iter().map(|call| (call.key(), call)));
        for group in groups.iter_mut().filter(|group| !group.is_scan()) {
            (group.client, group.server) = group.members[0].shown_names();
        }
        groups.into_iter().map(Connection).collect()
    }

    /// Computes all IDs once, so that many can be looked up.
    pub(crate) fn by_id(&self) -> CallsById<'_> {
        let mut connections = Vec::new();
        for ((client, server), calls) in &self.0 {
            connections.push((key::scan_id(client, server), calls.values().collect()));
            connections.extend(calls.values().map(|call| (call.id(), vec![call])));
        }
        connections.sort_by(|(first, _), (second, _)| first.cmp(second));
        CallsById(connections)
    }

    /// The known call with the same ends and port as `call`.
    pub(crate) fn get(&self, call: &Call) -> Option<&Call> {
        self.0.get(&call.names())?.get(&(call.port, call.protocol))
    }

    fn add_uncovered(&mut self, object: &Resource) {
        for item in object.uncovered() {
            let Some(call) = Call::of_item(object, item) else { continue };
            let entry = Entry::of_item(object, item.clone(), Listing::Uncovered);
            self.get_or_insert(call).entries.push(entry);
        }
    }

    fn add_violation(&mut self, object: &Resource, entry: Entry, violation: &Violation) {
        self.get_or_insert(Call::of_violation(object, violation)).entries.push(entry);
    }

    fn add_denied(&mut self, policy: &Resource, denied: &DeniedTraffic, index: &Index) {
        let Some(violation) = to_violation(denied, Mode::Monitor) else { return };
        let is_listed = find_uncovered(policy.uncovered(), denied).is_some()
            || policy.listed_violations().any(|known| known.id == violation.id);
        if !is_listed {
            let call = self.get_or_insert(peer::recorded_call(&denied.edge));
            let mut entry = Entry::of_violation(policy, &violation, index);
            entry.listing = Listing::Missing;
            call.entries.push(entry);
        }
    }
}
