//! Proposals that wait to be written, in little memory: they share their peers and notes.

use std::collections::HashSet;
use std::hash::Hash;
use std::mem;
use std::sync::Arc;

use foldhash::fast::RandomState;
use netenf_policy::Protocol;

use super::{Evidence, Peer, Proposal, Provenance, RulePeer};
use crate::time::Timestamp;

/// A proposal whose parts are shared with others.
#[derive(Debug)]
pub struct PackedProposal {
    /// Without rules and evidence.
    rest: Proposal,
    rules: Box<[(Arc<RulePeer>, Arc<Ports>)]>,
    evidence: Box<[PackedEvidence]>,
}

/// The parts that packed proposals share.
#[derive(Debug, Default)]
pub struct SharedParts {
    rules: Shared<RulePeer>,
    ports: Shared<Ports>,
    peers: Shared<(RulePeer, Peer)>,
    details: Shared<Details>,
    pods: Shared<PodName>,
}

type Shared<T> = HashSet<Arc<T>, RandomState>;
type PodName = Arc<str>;
type Ports = Vec<(Protocol, u16)>;

/// Protocol, port, provenance, services and notes.
type Details = (Protocol, u16, Provenance, Vec<Arc<str>>, Vec<Arc<str>>);

#[derive(Debug)]
struct PackedEvidence {
    peer: Arc<(RulePeer, Peer)>,
    details: Arc<Details>,
    count: u64,
    /// [`i64::MIN`] stands for none.
    times: [i64; 2],
    example: Option<[Arc<PodName>; 2]>,
}

impl SharedParts {
    /// Packs a proposal.
    pub fn pack(&mut self, mut proposal: Proposal) -> PackedProposal {
        let rules = mem::take(&mut proposal.rules).into_iter();
        let rules = rules
            .map(|(peer, ports)| (share(&mut self.rules, peer), share(&mut self.ports, ports)));
        // Collecting would reuse the larger allocation of the unpacked list.
        let mut evidence = Vec::with_capacity(proposal.evidence.len());
        for Evidence {
            rule,
            peer,
            protocol,
            port,
            provenance,
            count,
            first,
            last,
            services,
            notes,
            example,
        } in mem::take(&mut proposal.evidence)
        {
            let peer = share(&mut self.peers, (rule, peer));
            let details = share(&mut self.details, (protocol, port, provenance, services, notes));
            let times = [first, last].map(|time| time.map_or(i64::MIN, |time| time.0));
            let example =
                example.map(|pods| <[_; 2]>::from(pods).map(|pod| share(&mut self.pods, pod)));
            evidence.push(PackedEvidence { peer, details, count, times, example });
        }
        proposal.uncovered.shrink_to_fit();
        proposal.denials.shrink_to_fit();
        PackedProposal { rules: rules.collect(), evidence: evidence.into(), rest: proposal }
    }

    /// Frees the parts that no proposal has any more.
    pub fn remove_unused(&mut self) {
        self.rules.retain(is_used);
        self.ports.retain(is_used);
        self.peers.retain(is_used);
        self.details.retain(is_used);
        self.pods.retain(is_used);
    }
}

impl PackedProposal {
    /// The proposal that was packed.
    pub fn unpack(&self) -> Proposal {
        let evidence = self.evidence.iter().map(|packed| {
            let (rule, peer) = (*packed.peer).clone();
            let (protocol, port, provenance, services, notes) = (*packed.details).clone();
            let [first, last] =
                packed.times.map(|time| (time != i64::MIN).then_some(Timestamp(time)));
            let example = packed
                .example
                .as_ref()
                .map(|pods| pods.each_ref().map(|pod| PodName::clone(pod)).into());
            Evidence {
                rule,
                peer,
                protocol,
                port,
                provenance,
                count: packed.count,
                first,
                last,
                services,
                notes,
                example,
            }
        });
        let rules = self.rules.iter().map(|(peer, ports)| ((**peer).clone(), (**ports).clone()));
        Proposal { rules: rules.collect(), evidence: evidence.collect(), ..self.rest.clone() }
    }
}

fn share<T: Hash + Eq>(parts: &mut Shared<T>, part: T) -> Arc<T> {
    parts.get(&part).cloned().unwrap_or_else(|| {
        let part = Arc::new(part);
        parts.insert(Arc::clone(&part));
        part
    })
}

fn is_used<T>(part: &Arc<T>) -> bool {
    Arc::strong_count(part) > 1
}
