//! Whether all policies together open a port that a mesh needs.

use std::cell::RefCell;
use std::collections::HashMap;
use std::rc::Rc;

use netenf_policy::{Direction, Endpoint, Peer, PodSet, Protocol};

use super::ClusterChecks;
use crate::hop::{Ports, Proxy};
use crate::reachability::EquivalenceClass;

/// The pods of peers, which many policies share. `None` stands for a peer that selects no pods.
pub(super) type PeerCache = RefCell<HashMap<(Direction, Option<PodSet>), Rc<Pods>>>;

/// Pods, prepared for the rules of one direction.
pub(super) struct Pods {
    pub(super) endpoints: Vec<Endpoint>,
    classes: Vec<EquivalenceClass>,
}

impl ClusterChecks<'_> {
    /// Prepares pods without their names and addresses, which change.
    pub(super) fn prepare(
        &self,
        direction: Direction,
        pods: impl IntoIterator<Item = Endpoint>,
    ) -> Pods {
        let mut endpoints = Vec::from_iter(pods);
        for endpoint in &mut endpoints {
            if let Endpoint::Pod(pod) = endpoint {
                (pod.name, pod.addresses) = (None, Vec::new());
            }
        }
        Pods { classes: self.outlook.rules(direction).equivalence_classes(&endpoints), endpoints }
    }

    pub(super) fn pods_of(&self, set: &PodSet) -> Vec<Endpoint> {
        let selected = self.workloads.selected(set);
        selected.filter_map(|known| self.index.endpoints_of(known.workload)).flatten().collect()
    }

    /// The peer's pods in a mesh. Without a selector these are all, and one of a future namespace.
    pub(super) fn meshed_pods_of(&self, direction: Direction, peer: &Peer) -> Rc<Pods> {
        let set = if let Peer::Pods(set) = peer { Some(set.clone()) } else { None };
        let mut cache = self.peers.borrow_mut();
        Rc::clone(cache.entry((direction, set)).or_insert_with_key(|(_, set)| {
            let mut pods = self.pods_of(set.as_ref().unwrap_or(&PodSet::default()));
            pods.retain(|pod| Proxy::of(pod) != Proxy::None);
            pods.extend(set.is_none().then(|| Endpoint::Pod(self.index.any_pod_in(&"-".into()))));
            Rc::new(self.prepare(direction, pods))
        }))
    }

    /// Whether the network policies of `own` allow a TCP port with all `peers` after the promotion.
    pub(super) fn is_open(
        &self,
        direction: Direction,
        own: &Pods,
        peers: &Pods,
        port: u16,
    ) -> bool {
        let ends: [_; 2] = direction.subject_and_peer(&own.classes[..], &peers.classes).into();
        let ports = Ports { mesh: None, ..(Protocol::Tcp, port).into() };
        ends.iter().all(|pods| !pods.is_empty())
            && self.outlook.rules(direction).allows_classes(ends, &ports)
    }
}
