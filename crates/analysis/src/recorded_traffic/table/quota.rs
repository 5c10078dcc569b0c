//! Limits the rows of a table, so that a scan or a public port leaves room for other connections.

use foldhash::{HashMap, HashSet};
use netenf_policy::Protocol;

use super::GapCause;
use super::row::{Row, is_outside, peer_key};

/// The most rows of a table.
pub(super) const MAX_ROWS: usize = 10_000;

/// A group of rows with a limit. Peers are given by their keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Quota {
    /// The outside clients of a server's port.
    Clients {
        server: u64,
        port: (u16, Protocol),
        is_denied: bool,
    },
    /// The ports of a server that one client calls.
    Ports {
        client: u64,
        server: u64,
        is_denied: bool,
    },
    /// The outside servers that one client calls on a port.
    Servers {
        client: u64,
        port: (u16, Protocol),
        is_denied: bool,
    },
    /// The calls of one client.
    Calls {
        client: u64,
        is_denied: bool,
    },
    Denied,
    /// Passed connections with an end outside the cluster.
    Outside,
    All,
}

/// The number of rows in each group.
#[derive(Default)]
pub(super) struct Quotas {
    used: HashMap<Quota, usize>,
    expired: HashSet<Quota>,
}

impl Quota {
    pub(super) fn clients_of(Row { edge, is_denied }: &Row) -> Self {
        let (server, port) = (peer_key(&edge.destination.peer), (edge.port, edge.protocol));
        Self::Clients { server, port, is_denied: *is_denied }
    }

    /// The gap for the rows that exceed it.
    pub(super) fn gap_cause(self) -> GapCause {
        match self {
            Self::Ports { .. } => GapCause::Scan,
            Self::Servers { .. } => GapCause::ManyServers,
            Self::Clients { .. }
            | Self::Calls { .. }
            | Self::Denied
            | Self::Outside
            | Self::All => GapCause::Full,
        }
    }

    pub(super) fn includes(self, row: &Row) -> bool {
        Self::all_of(row).any(|quota| quota == self)
    }

    /// The groups of a row, the narrowest first.
    fn all_of(row: &Row) -> impl Iterator<Item = Self> {
        let ends = [&row.edge.source.peer, &row.edge.destination.peer];
        let ([client, server], is_denied) = (ends.map(peer_key), row.is_denied);
        let [from_outside, to_outside] = ends.map(is_outside);
        let outside = (from_outside || to_outside).then_some(Self::Outside);
        let quotas = [
            from_outside.then(|| Self::clients_of(row)),
            Some(Self::Ports { client, server, is_denied }),
            to_outside.then_some(Self::Servers {
                client,
                port: (row.edge.port, row.edge.protocol),
                is_denied,
            }),
            Some(Self::Calls { client, is_denied }),
            if is_denied { Some(Self::Denied) } else { outside },
            Some(Self::All),
        ];
        quotas.into_iter().flatten()
    }

    fn limit(self) -> usize {
        match self {
            Self::Clients { .. } | Self::Ports { .. } => 250,
            Self::Servers { is_denied: true, .. } => 200,
            Self::Servers { is_denied: false, .. } | Self::Calls { is_denied: true, .. } => 500,
            Self::Calls { is_denied: false, .. } | Self::Denied => 2_000,
            Self::Outside => 5_000,
            Self::All => MAX_ROWS,
        }
    }
}

impl Quotas {
    pub(super) fn of<'a>(rows: impl Iterator<Item = &'a Row>) -> Self {
        let mut quotas = Self::default();
        rows.for_each(|row| quotas.add(row));
        quotas
    }

    pub(super) fn add(&mut self, row: &Row) {
        Quota::all_of(row).for_each(|quota| *self.used.entry(quota).or_default() += 1);
    }

    pub(super) fn remove(&mut self, row: &Row) {
        Quota::all_of(row).for_each(|quota| *self.used.entry(quota).or_insert(1) -= 1);
    }

    pub(super) fn is_full(&self, quota: Quota) -> bool {
        self.used.get(&quota).is_some_and(|used| *used >= quota.limit())
    }

    pub(super) fn full(&self) -> HashSet<Quota> {
        self.used.keys().copied().filter(|quota| self.is_full(*quota)).collect()
    }

    pub(super) fn exceeded_by(&self, row: &Row) -> Option<Quota> {
        Quota::all_of(row).find(|quota| self.is_full(*quota))
    }

    /// Returns false if the old rows of the group were already removed.
    pub(super) fn start_expiry(&mut self, quota: Quota) -> bool {
        self.expired.insert(quota)
    }
}
