//! Gives each packet of one queue its verdict.

use std::io;
use std::time::{Duration, Instant};

use netenf_policy::{Decision, Direction};

use super::header::Header;
use super::held_packets::HeldPackets;
use super::mark::{self, Record, State};
use super::metrics::Outcome;
use super::queue::{Queue, Ticket};
use super::view::{LINK_LOCAL, Query, Verdict, View};
use super::{FailureMode, MAX_TUPLES, Shared, lock};

/// How often held packets are checked.
const RELEASE_INTERVAL: Duration = Duration::from_millis(10);

struct Worker<'a> {
    shared: &'a Shared,
    queue: Queue,
    held: HeldPackets<Queued>,
    next_release: Instant,
}

/// A packet that waits for its verdict.
struct Queued {
    ticket: Ticket,
    /// From the client to the server, also for a reply.
    header: Header,
}

/// Runs until the queue fails.
pub(super) fn run(shared: &Shared, queue: Queue) -> io::Error {
    let held = HeldPackets::new(shared.config.new_pod_timeout, shared.started);
    let mut worker = Worker { shared, queue, held, next_release: Instant::now() };
    loop {
        if let Err(error) = worker.step() {
            return error;
        }
    }
}

impl Worker<'_> {
    fn step(&mut self) -> io::Result<()> {
        let timeout = (!self.held.is_empty()).then_some(RELEASE_INTERVAL);
        let received = self.queue.receive(timeout)?;
        let received = received.map(|(ticket, bytes)| (ticket, Header::parse(bytes)));
        let (shared, now) = (self.shared, Instant::now());
        let view = shared.view();
        if !self.held.is_empty() && self.next_release <= now {
            self.next_release = now + RELEASE_INTERVAL;
            for (query, packet) in self.held.release(&view, now) {
                shared.metrics.held.dec();
                self.decide(&view, &query, packet)?;
            }
        }
        match received {
            None => return Ok(()),
            Some((ticket, Some(header))) => self.handle(&view, ticket, header, now)?,
            // Headers that hide the port must not get past a rule that denies it.
            Some((ticket, None)) => {
                shared.metrics.count(None, Outcome::Malformed);
                self.queue.drop(ticket)?;
            }
        }
        shared.metrics.observe_packet(now.elapsed());
        Ok(())
    }

    fn handle(
        &mut self,
        view: &View,
        ticket: Ticket,
        header: Header,
        now: Instant,
    ) -> io::Result<()> {
        let bits = self.shared.config.marks.decode(ticket.mark);
        let state = State::of(bits);
        let header = if state == State::Reply { header.reversed() } else { header };
        let was_allowed_by_name = bits & mark::RECORD == Record::ByName as u32;
        let query = Query { tuple: header.tuple(), state, was_allowed_by_name };
        let packet = Queued { ticket, header };
        if state != State::New || !self.held.must_wait(view, &query, Duration::ZERO) {
            return self.decide(view, &query, packet);
        }
        if let Err(packet) = self.held.hold(query, packet, now) {
            return self.drop(packet, Outcome::UnknownPod);
        }
        self.shared.metrics.held.inc();
        Ok(())
    }

    fn decide(&self, view: &View, query: &Query, packet: Queued) -> io::Result<()> {
        let Shared { config, started, .. } = self.shared;
        let now = started.elapsed();
        let for_starting_pods = view.verdict_for_starting_pods(query, now);
        let is_starting = |address| for_starting_pods.is_some() && address == query.tuple.source;
        let is_unknown_here = || {
            view.unknown_addresses(&query.tuple)
                .any(|(address, range)| range.is_local && !is_starting(address))
        };
        if LINK_LOCAL.contains(&query.tuple.destination)
            || (config.failure == FailureMode::Closed && is_unknown_here())
        {
            return self.drop(packet, Outcome::UnknownPod);
        }
        match for_starting_pods.unwrap_or_else(|| view.verdict(query, now)) {
            Verdict::Accept(record) => self.accept(view, query, packet, record),
            Verdict::Deny(direction, decision) => {
                self.report(view, query, packet.header, direction, decision);
                self.drop(packet, Outcome::Denied)
            }
        }
    }

    fn accept(
        &self,
        view: &View,
        query: &Query,
        packet: Queued,
        mut record: Record,
    ) -> io::Result<()> {
        if matches!(record, Record::Tuple | Record::ReversedTuple) {
            let mut tuples = lock(&self.shared.tuples);
            if tuples.len() < MAX_TUPLES {
                tuples.insert(query.tuple);
            } else {
                record = Record::Connection;
            }
        }
        let marks = self.shared.config.marks;
        let mark = packet.ticket.mark & !marks.encode(mark::MASK)
            | marks.encode(record as u32 | view.generation.bits());
        self.count(packet.header, Outcome::Accepted);
        self.queue.accept(packet.ticket, mark)
    }

    fn drop(&self, packet: Queued, outcome: Outcome) -> io::Result<()> {
        self.count(packet.header, outcome);
        self.queue.drop(packet.ticket)
    }

    fn count(&self, header: Header, outcome: Outcome) {
        self.shared.metrics.count(Some(header), outcome);
        let Header { source, destination, protocol, ports } = header;
        let [source_port, port] = ports.unwrap_or_default();
        let verdict = outcome.name();
        tracing::debug!(%source, source_port, %destination, port, protocol, verdict, "packet");
    }

    /// Reports a denied connection, but not the last packets of one that has ended.
    fn report(
        &self,
        view: &View,
        query: &Query,
        header: Header,
        direction: Direction,
        decision: Decision,
    ) {
        let is_late = match query.state {
            State::New => false,
            State::Established | State::Reply => view.unknown_addresses(&query.tuple).count() > 0,
            State::Invalid => true,
        };
        if !is_late {
            self.shared
                .denials
                .add(header, direction, || view.denier(&query.tuple, direction, decision));
        }
    }
}
