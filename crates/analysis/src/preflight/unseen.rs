//! Finds what the recording says nothing about: workloads that did not run, and pods whose workload
//! is unknown.

use std::collections::HashSet;

use netenf_learn::PeerType;
use netenf_learn::Workload;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Layer, PodEndpoint, Policy, Transport};
use netenf_proposals::connection::ConnectionKey;
use netenf_proposals::text::{Advice, times};

use super::cluster::warning;

use super::stale::is_peer;
use super::{Check, CheckName};
use crate::query::qualified_name;

/// The ends of all recorded connections.
#[derive(Debug)]
pub(super) struct RecordedEnds<'a> {
    index: &'a Index,
    workloads: HashSet<Workload>,
    /// The connections with an end that is a pod without known labels, each with the direction that
    /// a policy of that pod has.
    unattributed: Vec<(Direction, &'a ObservedEdge)>,
}

impl<'a> RecordedEnds<'a> {
    pub(super) fn new(index: &'a Index, edges: &'a [ObservedEdge]) -> Self {
        let mut ends = Self { index, workloads: HashSet::new(), unattributed: Vec::new() };
        for edge in edges {
            for direction in Direction::BOTH {
                let (end, _) = direction.subject_and_peer(&edge.source, &edge.destination);
                ends.workloads.extend(end.peer.workload());
                if is_unknown_pod(index, end) {
                    ends.unattributed.push((direction, edge));
                }
            }
        }
        ends
    }

    /// Warns about workloads of the namespace that may be clients, but had no pod to show it.
    pub(super) fn unseen(&self, policy: &Policy) -> Option<Check> {
        let namespace = policy.object.namespace.as_ref()?;
        if policy.tier.layer != Layer::Network || policy.rules(Direction::Ingress).is_none() {
            return None;
        }
        let workloads = self.index.workload_labels(namespace);
        // A group only stands for the next of some pods, and is asked about with their connections.
        let unseen = workloads.filter(|(workload, _)| {
            !workload.is_pod_group() && !self.workloads.contains(*workload)
        });
        let details = unseen.filter_map(|(workload, _)| {
            let endpoints = self.index.endpoints_of(workload)?;
            let pod = endpoints.first()?.as_pod()?;
            let reason = match (&*workload.kind, &pod.name) {
                ("CronJob", _) => "did not run in the window, or made no connection",
                (_, None) => "has no pod, and was not seen in the window",
                (_, Some(_)) => return None,
            };
            if is_peer(policy, pod) {
                return None;
            }
            Some(format!("{} {reason}", qualified_name(workload)))
        });
        let check =
            warning(CheckName::Unseen, "possible clients that were not seen", details.collect())?;
        let hint = "if they call this workload, run them while you learn (for a CronJob: kubectl create \
                    job --from)";
        Some(Check { hint: Some(Advice::from(hint).or_accept(check.name.label())), ..check })
    }

    /// Warns about connections that the policy would deny if their unknown pods were its own.
    pub(super) fn unattributed(&self, policy: &Policy) -> Option<Check> {
        let details = self.unattributed.iter().filter_map(|(direction, edge)| {
            let (own, peer) = direction.subject_and_peer(&edge.source, &edge.destination);
            // Of a pod that was gone before the objects were read, only the address may be known.
            let may_be_own =
                own.peer.namespace.is_none() || own.peer.namespace == policy.object.namespace;
            if !may_be_own || policy.rules(*direction).is_none() {
                return None;
            }
            let transport = Transport::Port(edge.protocol, edge.port);
            if policy.allows(*direction, &self.endpoint(peer), transport) {
                return None;
            }
            Some(format!("{}, {}", ConnectionKey::of_edge(edge), times(edge.count)))
        });
        let message = "connections of unknown pods, denied if these are its own";
        let check = warning(CheckName::Unattributed, message, details.collect())?;
        let hint = "learn these flows with objects from the time when the pods existed, or accept with \
                    --accept unattributed";
        Some(Check { hint: Some(hint.into()), ..check })
    }

    fn endpoint(&self, end: &ObservedEndpoint) -> Endpoint {
        match (&end.peer.namespace, &end.labels, end.peer.address) {
            (Some(namespace), Some(labels), _) => Endpoint::Pod(PodEndpoint {
                labels: labels.clone(),
                identity: end.peer.identity.clone(),
                ..self.index.any_pod_in(namespace)
            }),
            (.., Some(address)) => Endpoint::Address(address),
            (.., None) => Endpoint::Unknown,
        }
    }
}

/// Whether the end is a pod for which no policy could be evaluated.
fn is_unknown_pod(index: &Index, end: &ObservedEndpoint) -> bool {
    end.labels.is_none()
        && match PeerType::from(&end.peer.kind) {
            PeerType::External | PeerType::Unmanaged => {
                end.peer.address.is_some_and(|address| index.is_in_pod_range(address))
            }
            PeerType::Pod | PeerType::Pods => true,
            _ => false,
        }
}
