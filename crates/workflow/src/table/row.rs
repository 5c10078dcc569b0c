//! One connection, and the ends that deny it.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use netenf_analysis::recorded_traffic::request::Request;
use netenf_api::{Direction, PeerRef, Protocol};
use netenf_learn::wording::list_some;
use netenf_proposals::connection::{ConnectionKey, End, Opening, is_hidden};
use netenf_proposals::render;

use super::{Entry, Listing, RuleCopy, hidden_network};

/// A client, a server and a port.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Row {
    pub(crate) client: PeerRef,
    pub(crate) server: PeerRef,
    pub(crate) protocol: Protocol,
    pub(crate) port: Option<u16>,
    /// The verdicts of the policies that deny it, with their evidence.
    pub(crate) entries: Vec<Entry>,
    /// If its ends are namespaces: the client and the server of each known call between them.
    pub(crate) calls: BTreeSet<[PeerRef; 2]>,
    /// Why it is expected, as the end of a sentence.
    pub(super) origin: Option<String>,
    /// Whether that reason is only a guess.
    pub(super) is_guess: bool,
    /// The request of the other namespace that it stands for.
    pub(crate) request: Option<Request>,
    /// The inherited rules that allow it.
    pub(crate) copies: Vec<RuleCopy>,
    /// The names of the peers that are known behind a hidden network.
    pub(super) known_peers: BTreeSet<String>,
    /// If its server is a declared name: the server in the flows that is taken to be the same.
    pub(crate) seen_as: Option<SeenServer>,
    /// If its server is a declared name: the addresses that its client was seen to call on its port.
    pub(super) addresses_on_port: BTreeSet<String>,
}

/// A server of which the flows have no name.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct SeenServer {
    /// Its address or its hidden network, as lists show it.
    pub(super) name: String,
    pub(super) blocks: Vec<IpNet>,
}

impl Row {
    /// A row that no policy denies yet.
    pub(crate) fn new(
        [client, server]: [PeerRef; 2],
        protocol: Protocol,
        port: Option<u16>,
    ) -> Self {
        Self {
            client,
            server,
            protocol,
            port,
            entries: Vec::new(),
            calls: BTreeSet::new(),
            origin: None,
            is_guess: false,
            request: None,
            copies: Vec::new(),
            known_peers: BTreeSet::new(),
            seen_as: None,
            addresses_on_port: BTreeSet::new(),
        }
    }

    pub(crate) fn key(&self) -> ConnectionKey {
        ConnectionKey::new([&self.client, &self.server], self.protocol, self.port)
    }

    /// The key of the question that it is part of. The clients of a node port are one question,
    /// however many networks the source reports them as.
    pub(crate) fn question_key(&self) -> ConnectionKey {
        let is_world = self.known_peers.contains(&End::World.to_string());
        if is_world { self.key().for_world() } else { self.key() }
    }

    /// The keys of the forms in which its entries have its peer: by address, by name or by network.
    pub(super) fn keys_of_entries(&self) -> impl Iterator<Item = ConnectionKey> {
        let outside = self.entries.iter().filter(|entry| entry.item.peer.namespace.is_none());
        outside.map(|Entry { item, .. }| {
            let ends = match self.client.namespace {
                Some(_) => [&self.client, &item.peer],
                None => [&item.peer, &self.server],
            };
            ConnectionKey::new(ends, self.protocol, self.port)
        })
    }

    /// The keys of the calls between its namespaces.
    pub(crate) fn keys_of_calls(&self) -> impl Iterator<Item = ConnectionKey> {
        self.calls.iter().map(|ends| ConnectionKey::new(ends.each_ref(), self.protocol, self.port))
    }

    /// A row without entries for each call between its namespaces.
    pub(crate) fn rows_of_calls(&self) -> impl Iterator<Item = Self> {
        self.calls.iter().map(|ends| Self::new(ends.clone(), self.protocol, self.port))
    }

    /// The names of the client and the server.
    pub(crate) fn names(&self) -> (String, String) {
        (End::client(&self.client).to_string(), End::server(&self.server).to_string())
    }

    /// Whether an answer about all outside clients may stand for it.
    pub(crate) fn may_be_joined(&self) -> bool {
        self.copies.is_empty()
            && self
                .entries
                .iter()
                .all(|entry| entry.opening.flags().is_some() && !entry.may_be_outage)
    }

    /// The narrowest way to allow it that works at each end.
    pub(super) fn opening(&self) -> Opening {
        self.entries.iter().map(|entry| &entry.opening).max().cloned().unwrap_or(Opening::Narrowest)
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

    /// The workload whose policy for `direction` decides, and its peer.
    pub(crate) fn subject_and_peer(&self, direction: Direction) -> (&PeerRef, &PeerRef) {
        render::learned_direction(direction).subject_and_peer(&self.client, &self.server)
    }

    /// Removes the peers that are only guessed to be the same as its own, for a user who says what
    /// that is: the declared ones behind a hidden network, and the seen ones behind a name.
    pub(crate) fn remove_guessed_peers(&mut self) {
        if hidden_network::hidden_end(self).is_some() {
            self.entries
                .retain(|entry| entry.listing != Listing::Missing || is_hidden(&entry.item.peer));
        } else if self.seen_as.take().is_some() {
            self.entries.retain(|entry| !entry.item.peer.names.is_empty());
        }
    }

    /// How many connections were seen.
    pub(super) fn count(&self) -> i64 {
        self.total(|entry| entry.item.count)
    }

    /// How many connections a policy has blocked.
    pub(super) fn blocked_count(&self) -> i64 {
        self.total(|entry| entry.blocked_count)
    }

    /// Both ends count the same connections, and so do a policy's violations and uncovered items,
    /// and its entries for a hidden network and for the addresses in it.
    fn total(&self, count_of: impl Fn(&Entry) -> i64) -> i64 {
        let mut counts = BTreeMap::<_, i64>::new();
        for entry @ Entry { object, item, listing, .. } in &self.entries {
            let is_violation = *listing == Listing::Violation;
            // Each entry of a row for two namespaces is for other workloads.
            let form = self.calls.is_empty().then_some((is_violation, &item.peer.kind));
            let count = counts.entry((object, form)).or_default();
            *count = count.saturating_add(count_of(entry));
        }
        counts.into_values().max().unwrap_or_default()
    }
}
