//! The times and ports for which a table lacks connections.

use std::collections::BTreeSet;
use std::fmt;

use netenf_api::Protocol;
use netenf_learn::Timestamp;
use netenf_objects::time::api_time;
use serde::{Deserialize, Serialize};

/// The most ports that a gap names. It keeps one more, which shows that there are others.
const MAX_PORTS: usize = 10;

/// Connections that a table lacks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableGap {
    /// Why they are missing.
    pub cause: GapCause,
    /// The start; `None` if it includes all earlier time.
    pub since: Option<Timestamp>,
    /// The end; `None` if it has not ended.
    pub until: Option<Timestamp>,
    /// The lowest of the ports; empty for all ports.
    pub ports: BTreeSet<(u16, Protocol)>,
}

/// Why a table lacks connections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum GapCause {
    /// No agent wrote it, as before an upgrade or a restore.
    Missing,
    /// The user cannot read it, for this reason.
    #[serde(skip)]
    Unreadable(String),
    /// Somebody deleted it.
    Deleted,
    /// Its content was invalid.
    Damaged,
    /// It had no room.
    Full,
    /// One client called too many ports of one server. They are one question, which the others show.
    Scan,
    /// One client called too many outside servers on one port, as a crawler does every day.
    ManyServers,
}

impl TableGap {
    /// A gap on all ports, for all time before `until`.
    pub fn new(cause: GapCause, until: Option<Timestamp>) -> Self {
        Self { cause, since: None, until, ports: BTreeSet::new() }
    }

    /// Whether a part of it is later than this second.
    pub fn ends_after(&self, second: i64) -> bool {
        self.until.and_then(api_time).is_none_or(|until| until.0.as_second() >= second)
    }

    /// Whether the agent has lost connections that no question stands for.
    pub fn is_loss(&self) -> bool {
        match self.cause {
            GapCause::Deleted | GapCause::Damaged | GapCause::Full => true,
            GapCause::Missing
            | GapCause::Unreadable(_)
            | GapCause::Scan
            | GapCause::ManyServers => false,
        }
    }

    /// Whether the table has other rows that stand for the missing ones.
    pub fn is_sample(&self) -> bool {
        matches!(self.cause, GapCause::Scan | GapCause::ManyServers)
    }

    pub(super) fn extend(&mut self, other: Self) {
        (self.since, self.until) = (self.since.min(other.since), self.until.max(other.until));
        self.ports.extend(other.ports);
        while self.ports.len() > MAX_PORTS + 1 {
            self.ports.pop_last();
        }
    }
}

/// Continues a sentence whose subject is the table.
impl fmt::Display for TableGap {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.until.is_some() { "was" } else { "is" };
        match &self.cause {
            GapCause::Missing if self.since.is_some() => write!(formatter, "{verb} not updated"),
            GapCause::Missing => write!(formatter, "{verb} missing"),
            GapCause::Unreadable(reason) => write!(formatter, "cannot be read ({reason})"),
            GapCause::Deleted => write!(formatter, "{verb} deleted"),
            GapCause::Damaged => write!(formatter, "{verb} damaged"),
            GapCause::Scan => write!(formatter, "has only a part of a scan"),
            GapCause::ManyServers => write!(formatter, "has only some outside servers of a client"),
            GapCause::Full => write!(formatter, "{verb} full"),
        }?;
        let named = self.ports.iter().take(MAX_PORTS);
        let named: Vec<_> = named.map(|(port, protocol)| format!("{port}/{protocol}")).collect();
        let ports = if named.is_empty() { "any port".to_owned() } else { named.join(", ") };
        let others = if self.ports.len() > MAX_PORTS { " and higher ports" } else { "" };
        write!(formatter, ": connections to {ports}{others} may be unknown")?;
        if let Some(since) = self.since.and_then(api_time) {
            write!(formatter, " from {:.0}", since.0)?;
        }
        match self.until.and_then(api_time) {
            Some(until) => write!(formatter, " until {:.0}", until.0),
            None => write!(formatter, " until now"),
        }
    }
}
