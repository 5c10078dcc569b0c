//! When the calls of each namespace were recorded.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::cluster_lookup::AddressOwner;
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::{ClusterLookup as _, LogKind, Observation, Provider, Timestamp, cluster_dns};
use netenf_objects::Index;

use super::second;
use crate::preflight::RecordedTime;

/// The most namespaces and addresses. The time of others does not count, so their rules stay.
const MAX_SOURCES: usize = 100_000;

/// The times of a recording's flows, by their source.
#[derive(Debug, Default)]
pub struct FlowTimes(HashMap<Source, RecordedTime>);

#[derive(Debug, PartialEq, Eq, Hash)]
enum Source {
    Namespace(Arc<str>),
    Address(IpAddr),
}

impl FlowTimes {
    /// Adds a flow of this second, unless it is from a log that leaves out connections.
    pub fn add(&mut self, flow: &Observation, second: i64) {
        let is_partial = matches!(flow.provider, Provider::Log(kind) if kind != LogKind::Plain);
        let source = flow
            .source
            .identity
            .namespace
            .clone()
            .map(Source::Namespace)
            .or(flow.source.address.map(Source::Address));
        if let Some(source) = source.filter(|source| {
            !is_partial && (self.0.len() < MAX_SOURCES || self.0.contains_key(source))
        }) {
            self.0.entry(source).or_default().add_flow(second);
        }
    }

    /// The [`activity`] of the recording, whose connections are `edges`.
    pub fn into_activity(
        self,
        edges: &[ObservedEdge],
        index: &Index,
    ) -> BTreeMap<String, RecordedTime> {
        let mut times = HashMap::<Arc<str>, RecordedTime>::new();
        for (source, time) in self.0 {
            for period in time.periods() {
                let namespace = match &source {
                    Source::Namespace(name) => name.clone(),
                    Source::Address(address) => {
                        let Some(AddressOwner::Pod(pod)) =
                            index.address_owner(*address, Some(Timestamp::from_seconds(period.1)))
                        else {
                            continue;
                        };
                        pod.workload.namespace
                    }
                };
                times.entry(namespace).or_default().add_period(*period);
            }
        }
        activity(edges, |namespace| times.get(namespace))
    }
}

/// The part of each namespace's `recorded` time that its own calls span. A recording that is limited to one
/// namespace also has calls from others into it, so these show nothing.
pub fn activity<'a>(
    edges: &[ObservedEdge],
    recorded: impl Fn(&str) -> Option<&'a RecordedTime>,
) -> BTreeMap<String, RecordedTime> {
    let mut spans = BTreeMap::<&str, RecordedTime>::new();
    for edge in edges {
        let [client, server] =
            [&edge.source, &edge.destination].map(|end| end.peer.namespace.as_deref());
        let is_between_teams = client.zip(server).is_some_and(|(client, server)| {
            client != server && !cluster_dns::is_usual_namespace(server)
        });
        if let Some(namespace) = client.or(server).filter(|_| !is_between_teams)
            && let Some(span) = second(edge.first).zip(second(edge.last))
        {
            spans.entry(namespace).or_default().add_period(span);
        }
    }
    let clipped = |(name, seen): (&str, RecordedTime)| {
        let periods = recorded(name)?.periods();
        let common = seen.periods().iter().flat_map(|span| {
            periods.iter().map(|period| (period.0.max(span.0), period.1.min(span.1)))
        });
        Some((name.to_owned(), common.collect()))
    };
    spans.into_iter().filter_map(clipped).collect()
}
