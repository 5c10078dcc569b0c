//! Finds what the recording says nothing about: workloads that did not run, and pods whose workload
//! is unknown.

use std::collections::HashSet;

use netenf_api::metadata::is_of_boundary;
use netenf_learn::PeerType;
use netenf_learn::Workload;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Layer, PodEndpoint, Policy, Transport};
use netenf_proposals::connection::ConnectionKey;
use netenf_proposals::text::times;

use super::cluster::finding;
use super::stale::is_peer;
use super::{Check, CheckName};
use crate::query::qualified_name;

/// The ends of all recorded connections.
#[derive(Debug)]
pub(super) struct RecordedEnds<'a> {
    index: &'a Index,
    workloads: HashSet<Workload>,
    /// The identities of the clients in a mesh.
    identities: HashSet<&'a str>,
    /// The connections with an end that is a pod without known labels, each with the direction that
    /// a policy of that pod has.
    unattributed: Vec<(Direction, &'a ObservedEdge)>,
}

impl<'a> RecordedEnds<'a> {
    pub(super) fn new(index: &'a Index, edges: &'a [ObservedEdge]) -> Self {
        let identities = edges.iter().filter_map(|edge| edge.source.peer.identity.as_deref());
        let mut ends = Self {
            index,
            workloads: HashSet::new(),
            identities: identities.collect(),
            unattributed: Vec::new(),
        };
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

    /// Names the workloads that had no pod to show their calls, if the policy restricts these calls.
    /// A job fails the check, since it will run. A workload without pods may never get one.
    pub(super) fn unseen(&self, policy: &Policy) -> [Option<Check>; 2] {
        let Some(namespace) = &policy.object.namespace else { return [None, None] };
        let workloads = self.index.workload_labels(namespace);
        // A group only stands for the next of some pods, and is asked about with their connections.
        let unseen = workloads.filter(|(workload, _)| {
            !workload.is_pod_group() && !self.workloads.contains(*workload)
        });
        let restricted = unseen.filter_map(|(workload, _)| {
            let endpoints = self.index.endpoints_of(workload)?;
            let pod = endpoints.first()?.as_pod()?;
            if pod.name.is_some() && *workload.kind != *"CronJob" {
                return None;
            }
            let is_kept_out = policy.ingress.is_some() && !self.is_covered(policy, pod);
            let is_kept_in = policy.egress.is_some() && policy.selects(endpoints.first()?);
            (is_kept_out || is_kept_in).then_some(workload)
        });
        let (jobs, idle): (Vec<_>, Vec<_>) =
            restricted.partition(|workload| matches!(&*workload.kind, "CronJob" | "Job"));
        let names = |workloads: Vec<&Workload>| workloads.into_iter().map(qualified_name).collect();

        let message = "jobs that were not seen, and whose calls would be blocked";
        let hint = "run them while netenf learns (for a CronJob: kubectl create job --from)";
        let jobs = Check::listing(CheckName::Unseen, message, names(jobs), hint);
        let message = "workloads without pods, which get only their declared calls";
        let idle = finding(CheckName::Unseen, message, names(idle));
        [jobs, idle.map(Check::into_note)]
    }

    /// Fails for connections that the policy would deny if their unknown pods were its own.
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
        let hint = "learn these flows with objects from the time when the pods existed";
        Check::listing(CheckName::Unattributed, message, details.collect(), hint)
    }

    /// Whether the rules of an ingress policy have taken a pod of its own namespace into account.
    fn is_covered(&self, policy: &Policy, pod: &PodEndpoint) -> bool {
        if is_of_boundary(&policy.object.name) {
            return true;
        }
        match policy.tier.layer {
            Layer::Network => is_peer(policy, pod),
            // A rule counts the calls of all pods with a service account together.
            Layer::Mesh => pod.traits.account.as_ref().is_some_and(|account| {
                let ending = format!("/ns/{}/sa/{account}", policy.object.key().0);
                self.identities.iter().any(|identity| identity.ends_with(&ending))
            }),
        }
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
