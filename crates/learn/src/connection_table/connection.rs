//! One connection. The table holds over a hundred thousand, so the type is small.

use netenf_policy::Protocol;

use super::report::Report;
use super::{
    DENIAL_BIT, Denied, IcmpErrors, Opening, ReportKind, address_pair_hash, attempt_pair_hash,
};
use crate::classify::SkipReason;

/// How many edges and denials are stored without a separate list.
///
/// A connection has several edges if two nodes report different identities for one endpoint (a node
/// names the workloads of its own pods only), or if a service has several workloads.
const INLINE_COUNTS: usize = 2;

/// Marks an unused inline count.
const NO_EDGE: u32 = u32::MAX;

/// SYNs within this many seconds belong to one attempt.
const ATTEMPT_SECONDS: i64 = 30;

/// Everything reported about one connection.
///
/// Pairs hold a value for each side, in the order of the endpoints' hashes. Times are in
/// nanoseconds, and `i64::MAX` is used for none.
#[derive(Debug, Clone)]
pub(crate) struct Connection {
    first: i64,
    last: i64,
    /// When the side first opened the connection.
    opened: [i64; 2],
    /// The first and the last answer that the side sent.
    answered: [(i64, i64); 2],
    /// The hash of both addresses, to find ICMP errors.
    addresses: u64,
    /// The second of the side's first SYN.
    first_syn: [i64; 2],
    /// Indexes of edges and denials, how many connections count for each, and the side that opened
    /// it.
    edges: [u32; INLINE_COUNTS],
    weights: [u32; INLINE_COUNTS],
    #[expect(
        clippy::box_collection,
        reason = "few connections need it, and a list without the box takes three words"
    )]
    more_counts: Option<Box<Vec<EdgeCount>>>,
    /// The index of the side's identity.
    pub(crate) identity: [u32; 2],
    /// How many packets of unknown direction the side sent.
    pub(crate) ambiguous: [u32; 2],
    pub(crate) port: [u16; 2],
    retransmissions: [Retransmissions; 2],
    openers: [u8; INLINE_COUNTS],
    pub(crate) protocol: Protocol,
    /// Whether the side's attempt was refused.
    refused: [bool; 2],
    /// Whether a report names the service that the client addressed.
    pub(crate) via_service: bool,
    /// Why the connection is skipped, if a report of its opening is skipped.
    pub(crate) ignored: Option<SkipReason>,
}

/// An edge or a denial, with the connections that are counted for it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct EdgeCount {
    /// Index of the edge, or of the denial with [`DENIAL_BIT`].
    pub(crate) edge: u32,
    pub(crate) weight: u32,
    /// The side that opened the connection.
    pub(crate) opener: u8,
}

/// The result of an attempt to open a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AttemptResult {
    /// The other endpoint answered, or the opener sent more packets.
    Answered,
    /// Refused or denied.
    Refused,
    /// The opener repeated its SYN without getting an answer.
    Repeated,
    /// No answer and no other reports.
    Silent,
    /// An answer was reported that may also belong to another port.
    MaybeAnswered,
    /// Silent so far, but the answer may not be reported yet.
    Waiting,
}

/// When a SYN was repeated: the first two different seconds after the first SYN, up to
/// [`ATTEMPT_SECONDS`]. 0 is used for none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Retransmissions([u8; 2]);

// === impl Connection ===

impl Connection {
    /// Creates a connection from its first report. Also returns how many connections its edge or
    /// denial has.
    pub(super) fn new(report: &Report, ranks: &[u64]) -> (Self, u32) {
        let &Report { endpoints: [low, high], protocol, time, .. } = report;
        let mut connection = Self {
            first: time,
            last: time,
            opened: [i64::MAX; 2],
            answered: [(i64::MAX, i64::MIN); 2],
            addresses: address_pair_hash(low, high),
            first_syn: [i64::MAX; 2],
            edges: [NO_EDGE; INLINE_COUNTS],
            weights: [0; INLINE_COUNTS],
            more_counts: None,
            identity: [low.identity, high.identity],
            ambiguous: [0; 2],
            port: [low.port, high.port],
            retransmissions: [Retransmissions::default(); 2],
            openers: [0; INLINE_COUNTS],
            protocol,
            refused: [false; 2],
            via_service: false,
            ignored: None,
        };
        let added = connection.add(report, ranks);
        (connection, added)
    }

    /// Adds a report. Returns how many new connections its edge or denial has.
    pub(super) fn add(&mut self, report: &Report, ranks: &[u64]) -> u32 {
        let &Report { endpoints, time, sender, kind, .. } = report;
        self.extend_span(time);
        for (side, endpoint) in endpoints.iter().enumerate() {
            self.update_identity(side, endpoint.identity, ranks);
        }
        match kind {
            ReportKind::Open(opening) => return self.add_opening(sender, time, opening),
            ReportKind::Ignored(skip) => self.ignore(Some(skip)),
            ReportKind::Answer => self.add_answer(sender, time),
            ReportKind::Ambiguous => {
                self.ambiguous[sender] = self.ambiguous[sender].saturating_add(1);
            }
            ReportKind::Refused => self.refused = [true; 2],
            ReportKind::Reset => self.refused[1 - sender] = true,
            ReportKind::Denied(Denied { denial, weight }) => {
                self.refused = [true; 2];
                let Some(denial) = denial else { return 0 };
                let opener = u8::from(sender == 1);
                return self.count(EdgeCount { edge: denial | DENIAL_BIT, weight, opener });
            }
        }
        0
    }

    fn add_opening(&mut self, sender: usize, time: i64, opening: Opening) -> u32 {
        let Opening { edge, weight, is_syn, is_answered, via_service } = opening;
        self.opened[sender] = self.opened[sender].min(time);
        self.via_service |= via_service;
        if is_syn {
            self.add_syn(sender, time.div_euclid(1_000_000_000));
        }
        if is_answered {
            self.add_answer(1 - sender, time);
        }
        self.count(EdgeCount { edge, weight, opener: u8::from(sender == 1) })
    }

    fn add_answer(&mut self, sender: usize, time: i64) {
        let (first, last) = self.answered[sender];
        self.answered[sender] = (first.min(time), last.max(time));
    }

    fn add_syn(&mut self, sender: usize, second: i64) {
        let (first, repeated) = (self.first_syn[sender], self.retransmissions[sender]);
        if second < first {
            self.first_syn[sender] = second;
            self.retransmissions[sender] = match first {
                i64::MAX => Retransmissions::default(),
                _ => repeated.since_earlier_syn(first - second),
            };
        } else {
            self.retransmissions[sender] = repeated.with(second - first);
        }
    }

    fn ignore(&mut self, skip: Option<SkipReason>) {
        self.ignored = [self.ignored, skip].into_iter().flatten().min();
    }

    /// Counts the connection for an edge or a denial, only once for all of its reports. Returns the
    /// difference.
    fn count(&mut self, new: EdgeCount) -> u32 {
        for index in 0..INLINE_COUNTS {
            if self.edges[index] == new.edge {
                return raise(&mut self.weights[index], new.weight);
            }
            if self.edges[index] == NO_EDGE {
                self.edges[index] = new.edge;
                self.weights[index] = new.weight;
                self.openers[index] = new.opener;
                return new.weight;
            }
        }
        let more = self.more_counts.get_or_insert_default();
        match more.binary_search_by_key(&new.edge, |count| count.edge) {
            Ok(index) => raise(&mut more[index].weight, new.weight),
            Err(index) => {
                more.insert(index, new);
                new.weight
            }
        }
    }

    /// The edges that the connection counts for.
    pub(crate) fn edges(&self) -> impl Iterator<Item = EdgeCount> {
        self.counts().filter(|count| count.edge < DENIAL_BIT)
    }

    /// The edges and denials that the connection counts for.
    pub(crate) fn counts(&self) -> impl Iterator<Item = EdgeCount> {
        let inline = (0..INLINE_COUNTS).map(|index| EdgeCount {
            edge: self.edges[index],
            weight: self.weights[index],
            opener: self.openers[index],
        });
        let more = self.more_counts.iter().flat_map(|more| more.iter().copied());
        inline.filter(|count| count.edge != NO_EDGE).chain(more)
    }

    pub(super) fn renumber_edges(&mut self, new: impl Fn(u32) -> Option<u32>) {
        let more = self.more_counts.iter_mut().flat_map(|more| more.iter_mut());
        for edge in self.edges.iter_mut().chain(more.map(|count| &mut count.edge)) {
            *edge = new(*edge).unwrap_or(NO_EDGE);
        }
    }

    /// Uses the identity with the lowest rank, so that the order of reports does not matter.
    fn update_identity(&mut self, side: usize, identity: u32, ranks: &[u64]) {
        if ranks[identity as usize] < ranks[self.identity[side] as usize] {
            self.identity[side] = identity;
        }
    }

    /// The times of the first and the last report.
    pub(crate) fn span(&self) -> (i64, i64) {
        (self.first, self.last)
    }

    fn extend_span(&mut self, time: i64) {
        self.first = self.first.min(time);
        self.last = self.last.max(time);
    }

    /// Whether a report at `time` belongs to this connection.
    pub(super) fn includes(&self, time: i64, window: i64) -> bool {
        self.first.saturating_sub(window) <= time && time <= self.last.saturating_add(window)
    }

    /// Whether the spans of both connections are within the window of each other.
    pub(super) fn is_near(&self, other: &Self, window: i64) -> bool {
        other.first <= self.last.saturating_add(window)
            && self.first <= other.last.saturating_add(window)
    }

    /// Merges another connection of the same 5-tuple into this one.
    pub(super) fn merge(&mut self, other: &Self, ranks: &[u64], corrections: &mut Vec<(u32, u64)>) {
        self.extend_span(other.first);
        self.extend_span(other.last);
        for count in other.counts() {
            let added = self.count(count);
            corrections.push((count.edge, u64::from(count.weight - added)));
        }
        for side in 0..2 {
            self.update_identity(side, other.identity[side], ranks);
            self.opened[side] = self.opened[side].min(other.opened[side]);
            self.answered[side].0 = self.answered[side].0.min(other.answered[side].0);
            self.answered[side].1 = self.answered[side].1.max(other.answered[side].1);
            self.ambiguous[side] = self.ambiguous[side].saturating_add(other.ambiguous[side]);
            if other.first_syn[side] != i64::MAX {
                self.add_syn(side, other.first_syn[side]);
                for after in other.retransmissions[side].seconds() {
                    self.add_syn(side, other.first_syn[side] + after);
                }
            }
        }
        for (own, other) in self.refused.iter_mut().zip(other.refused) {
            *own |= other;
        }
        self.via_service |= other.via_service;
        self.ignore(other.ignored);
    }

    /// Identifies the attempts of `side` to the other endpoint, if the source leaves out the port
    /// that tells them apart.
    pub(crate) fn attempt_pair(&self, side: usize) -> Option<u64> {
        (self.port[side] == 0).then(|| attempt_pair_hash(self.addresses, self.protocol))
    }

    /// When `side` first opened the connection.
    pub(crate) fn opened(&self, side: usize) -> i64 {
        self.opened[side]
    }

    /// The result of the attempt that `side` made.
    pub(crate) fn attempt_result(
        &self,
        side: usize,
        answer_timeout: i64,
        icmp_errors: &IcmpErrors,
    ) -> AttemptResult {
        if self.is_answered(side, answer_timeout) {
            AttemptResult::Answered
        } else if self.refused[side]
            || icmp_errors.answers(self.addresses, self.opened[side], answer_timeout)
        {
            AttemptResult::Refused
        } else if self.retransmissions[side].is_full() {
            // SYNs in three different seconds of one attempt: an answered SYN is not repeated.
            AttemptResult::Repeated
        } else {
            AttemptResult::Silent
        }
    }

    /// Whether the other side answered in time. Packets of unknown direction also show it: a TCP
    /// client sends them only after an answer, and packets from the other side are answers.
    fn is_answered(&self, side: usize, answer_timeout: i64) -> bool {
        let opened = self.opened[side];
        let (first, last) = self.answered[1 - side];
        // Clocks of nodes differ, so an answer may appear to precede the attempt.
        let is_in_time = first <= opened.saturating_add(answer_timeout)
            && last >= opened.saturating_sub(answer_timeout);
        let client_continues = self.ambiguous[side] > 0 && self.protocol == Protocol::Tcp;
        (first <= last && is_in_time) || client_continues || self.ambiguous[1 - side] > 0
    }
}

/// Raises `known` to `weight` if that is more, and returns the difference.
fn raise(known: &mut u32, weight: u32) -> u32 {
    let added = weight.saturating_sub(*known);
    *known += added;
    added
}

// === impl Retransmissions ===

impl Retransmissions {
    /// Adds a repetition `after` seconds after the first SYN.
    fn with(self, after: i64) -> Self {
        let Self([next, last]) = self;
        let after = match u8::try_from(after) {
            Ok(after) if after > 0 && i64::from(after) <= ATTEMPT_SECONDS => after,
            _ => return self,
        };
        match (next, last) {
            (0, _) => Self([after, 0]),
            _ if after == next || after == last => self,
            _ if after < next => Self([after, next]),
            (_, 0) => Self([next, after]),
            _ => Self([next, last.min(after)]),
        }
    }

    /// The same repetitions, relative to a new first SYN that is `before` seconds earlier.
    fn since_earlier_syn(self, before: i64) -> Self {
        let later = self.seconds().map(|after| after + before);
        std::iter::once(before).chain(later).fold(Self::default(), Self::with)
    }

    fn seconds(self) -> impl Iterator<Item = i64> {
        self.0.into_iter().filter(|after| *after > 0).map(i64::from)
    }

    fn is_full(self) -> bool {
        self.0[1] > 0
    }
}
