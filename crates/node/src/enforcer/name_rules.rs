//! The extended rules with domain names, for which an address outlasts its TTL.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use netenf_policy::cluster::{ObjectKey, Pod};
use netenf_policy::dns::DomainName;
use netenf_policy::peer::PodLabels;
use netenf_policy::{Cluster, Direction, Packet, Peer, Policy};

use crate::dns::Names;

/// The NetworkPolicies with such rules, for each pod of this node.
#[derive(Debug, Default)]
pub(super) struct NameRules(BTreeMap<ObjectKey, Vec<Arc<Policy>>>);

pub(super) fn has_names(policy: &Policy) -> bool {
    policy.peers(Direction::Egress).any(|peer| !peer.domains().is_empty())
}

impl NameRules {
    pub(super) fn find(cluster: &Cluster, pods: &[&Pod]) -> Self {
        let mut by_pod = BTreeMap::<_, Vec<_>>::new();
        let policies = cluster.policies.values().filter(|policy| has_names(policy));
        for policy in policies {
            let Some(namespace) = &policy.object.namespace else { continue };
            let namespace_labels = &cluster.namespace_labels(namespace);
            for pod in pods.iter().filter(|pod| pod.namespace == *namespace) {
                let labels = PodLabels { namespace, namespace_labels, labels: &pod.labels };
                if policy.subject.contains(labels) {
                    let key = (namespace.clone(), pod.name.clone());
                    by_pod.entry(key).or_default().push(Arc::clone(policy));
                }
            }
        }
        Self(by_pod)
    }

    /// Whether a rule of `client` has a name under which it looked up the server.
    pub(super) fn allow(&self, client: &ObjectKey, tuple: &Packet, names: &Names) -> bool {
        let Some(policies) = self.0.get(client) else { return false };
        let names = names.renew(tuple.source, tuple.destination, SystemTime::now());
        names.iter().filter_map(|name| DomainName::parse(name)).any(|name| {
            policies.iter().flat_map(|policy| policy.egress.iter().flatten()).any(|rule| {
                rule.peers.iter().flat_map(Peer::domains).any(|pattern| pattern.matches(&name))
                    && rule.transports(&[]).contains(tuple.transport)
            })
        })
    }
}
