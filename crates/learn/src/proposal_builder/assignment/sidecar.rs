//! Rules that pods with the proxy of Linkerd or Istio need besides the observed ones.

use netenf_policy::{Protocol, Selector};

use super::Assigner;
use crate::cluster_lookup::ClusterLookup;
use crate::config::PeerKind;
use crate::identity::Workload;
use crate::mesh::{ISTIOD_PORT, istiod_labels, linkerd_control_plane};
use crate::proposal::RulePeer;
use crate::proposal_builder::draft::Draft;
use crate::proposal_builder::peer;

const CONTROL_PLANE_NOTE: &str = "Linkerd's proxy does not start without its control plane";

const ISTIOD_NOTE: &str = "Istio's sidecar does not start without istiod";

impl<D: ClusterLookup> Assigner<'_, D> {
    /// Whether the pods of both identities have the proxy.
    pub(super) fn has_linkerd_proxies(&self, source: u32, destination: u32) -> bool {
        [source, destination].iter().all(|id| self.groups.linkerd(*id).is_some())
    }

    /// Adds the rule for all revisions of istiod, so that it outlasts an upgrade.
    pub(super) fn add_istiod(&self, draft: &mut Draft, subject: u32) {
        let workload = self.learner.identities[subject as usize].identity.workload();
        let Some(istiod) = workload.and_then(|workload| self.learner.cluster.istiod_of(workload))
        else {
            return;
        };
        let selector = Selector::of_labels(istiod_labels());
        let rule = RulePeer::Pods { namespace: istiod.namespace.clone(), selector };
        draft.add_infrastructure(
            rule,
            peer::from_workload(&istiod),
            (Protocol::Tcp, ISTIOD_PORT),
            Some(ISTIOD_NOTE),
        );
    }

    /// Adds the rules for the control plane. The proxy connects once when it starts, so most
    /// recordings lack these connections.
    pub(super) fn add_linkerd_control_plane(&self, draft: &mut Draft, subject: u32) {
        let namespace = self.groups.linkerd(subject);
        let has_selectors = self.learner.config.backend.peers == PeerKind::Network;
        let Some(namespace) = namespace.filter(|_| has_selectors) else { return };
        for (component, labels, port) in linkerd_control_plane() {
            let name = format!("linkerd-{component}");
            let peer = peer::from_workload(&Workload::new(namespace.clone(), "Deployment", name));
            let selector = Selector::of_labels(labels);
            let rule = RulePeer::Pods { namespace: namespace.clone(), selector };
            draft.add_infrastructure(rule, peer, (Protocol::Tcp, port), Some(CONTROL_PLANE_NOTE));
        }
    }
}
