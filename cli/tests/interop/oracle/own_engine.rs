//! Our engine, with objects that are parsed as the command line parses them.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use netenf_objects::Index;
use netenf_policy::dns::{Answer, CacheSettings, DnsClient, Record, RecordData};
use netenf_policy::{Cluster, Direction, DomainCache, Engine, Explanation, Packet, Snapshot};

use super::scenario::Document;

/// The time of all packets: right after the domain names were resolved.
const NOW: Duration = Duration::ZERO;
const RESOLVER: &str = "10.96.0.10";

/// The cluster of a document, for the naive evaluator and for the compiled engine.
pub(crate) struct OwnEngine {
    pub(crate) cluster: Cluster,
    snapshot: Arc<Snapshot>,
}

// === impl OwnEngine ===

impl OwnEngine {
    pub(crate) fn read(document: &Document) -> Self {
        let text: String = document.objects.iter().map(|object| format!("{object}\n")).collect();
        let (objects, diagnostics) = netenf_objects::object::parse_objects("document", &text);
        assert_eq!(diagnostics, [], "objects that cannot be read");
        let mut cluster = Index::of(objects).cluster();
        cluster.dns = resolved(&document.domains);
        let snapshot = Engine::new(cluster.clone()).publish();
        Self { cluster, snapshot }
    }

    /// Explains a packet with the naive evaluator; fails if the compiled engine decides otherwise.
    pub(crate) fn explain(&self, packet: &Packet) -> Result<Explanation, String> {
        let explanation = self.cluster.explain(packet, NOW);
        let verdict = self.snapshot.verdict(packet, NOW);
        let compiled = [verdict.egress.is_allowed(), verdict.ingress.is_allowed()];
        if compiled
            == [Direction::Egress, Direction::Ingress]
                .map(|direction| allowed(&explanation, direction))
        {
            return Ok(explanation);
        }
        Err(format!(
            "the compiled engine gives {verdict:?}, but the naive evaluator {explanation:?}"
        ))
    }
}

/// Whether one direction allows the packet.
pub(crate) fn allowed(explanation: &Explanation, direction: Direction) -> bool {
    match direction {
        Direction::Egress => explanation.egress.is_allowed,
        Direction::Ingress => explanation.ingress.is_allowed,
    }
}

/// A cache that holds these domain names and addresses.
fn resolved(domains: &BTreeMap<String, Vec<IpAddr>>) -> DomainCache {
    let resolver: IpAddr = RESOLVER.parse().unwrap();
    let settings = CacheSettings { resolvers: [resolver].into(), ..CacheSettings::default() };
    let mut cache = DomainCache::new(settings);
    for (name, addresses) in domains {
        let record = |address: &IpAddr| Record {
            owner: name,
            ttl: Duration::from_mins(1),
            data: RecordData::Address(*address),
        };
        let records = addresses.iter().map(record).collect();
        let answer = Answer { resolver, client: DnsClient::Node, question: name, records };
        cache.insert_answer(&answer, NOW).unwrap();
    }
    cache
}
