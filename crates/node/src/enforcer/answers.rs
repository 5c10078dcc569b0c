//! Adds the DNS answers to pods of this node to the engine, before the pods get them.

use std::io;
use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use netenf_policy::dns::{Answer, DnsClient, Record, RecordData};
use simple_dns::rdata::RData;
use simple_dns::{Packet, ResourceRecord};

use super::header::Header;
use super::queue::Queue;
use super::{Shared, lock};
use crate::dns::{Messages, address_of, answered_name};

/// The text of a record, which the engine's [`Record`] borrows.
pub(super) struct OwnedRecord {
    owner: String,
    ttl: Duration,
    data: OwnedData,
}

enum OwnedData {
    Address(IpAddr),
    Cname(String),
}

/// Runs until the queue fails. Every packet is accepted.
pub(super) fn run(shared: &Shared, mut queue: Queue) -> io::Error {
    let mut messages = Messages::new(shared.config.resolvers.clone());
    loop {
        if let Err(error) = step(shared, &mut queue, &mut messages) {
            return error;
        }
    }
}

fn step(shared: &Shared, queue: &mut Queue, messages: &mut Messages) -> io::Result<()> {
    let Some((ticket, bytes)) = queue.receive(None)? else { return Ok(()) };
    if let Some(Header { source: resolver, .. }) = Header::parse(bytes) {
        messages.add(bytes, |client, message| add(shared, resolver, client, message));
    }
    let mark = ticket.mark;
    queue.accept(ticket, mark)
}

fn add(shared: &Shared, resolver: IpAddr, client: IpAddr, message: &[u8]) {
    let Some((question, records)) = parse(message) else { return };
    // The lock keeps a save from coming between the two tables.
    let mut engine = lock(&shared.engine);
    let view = shared.view();
    view.names.add(client, message, SystemTime::now());
    // An unknown client may be any starting pod. Each can use only the names of its own rules.
    let pods: Vec<_> = match view.snapshot.pod_at(client) {
        Some(pod) => vec![pod.key.clone()],
        None => view
            .snapshot
            .starting_pods(&shared.config.node)
            .map(|pod| pod.location().key.clone())
            .collect(),
    };
    drop(view);
    if pods.is_empty() {
        return;
    }
    let cached = pods.into_iter().try_for_each(|(namespace, name)| {
        let answer = Answer {
            resolver,
            client: DnsClient::Pod(namespace, name),
            question: &question,
            records: records.iter().map(OwnedRecord::borrow).collect(),
        };
        engine.apply_dns_answer(&answer, shared.started.elapsed())
    });
    if cached.is_ok() {
        let snapshot = engine.publish();
        shared.view_mut().snapshot = snapshot;
        shared.metrics.count_answer();
    }
}

/// The question and the records of a successful answer; `None` if it has no address.
pub(super) fn parse(message: &[u8]) -> Option<(String, Vec<OwnedRecord>)> {
    let answer = Packet::parse(message).ok()?;
    let question = answered_name(&answer)?;
    let records: Vec<_> = answer.answers.iter().filter_map(OwnedRecord::read).collect();
    records
        .iter()
        .any(|record| matches!(record.data, OwnedData::Address(_)))
        .then_some((question, records))
}

impl OwnedRecord {
    fn read(record: &ResourceRecord<'_>) -> Option<Self> {
        let data = match &record.rdata {
            RData::CNAME(alias) => OwnedData::Cname(alias.0.to_string()),
            _ => OwnedData::Address(address_of(record)?),
        };
        let ttl = Duration::from_secs(record.ttl.into());
        Some(Self { owner: record.name.to_string(), ttl, data })
    }

    fn borrow(&self) -> Record<'_> {
        let data = match &self.data {
            OwnedData::Address(address) => RecordData::Address(*address),
            OwnedData::Cname(name) => RecordData::Cname(name),
        };
        Record { owner: &self.owner, ttl: self.ttl, data }
    }
}
