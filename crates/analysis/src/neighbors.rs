//! What the agent tells a namespace about the other ends of its connections.
//!
//! A team that may read only its own namespace evaluates its connections with this. It has outlines
//! of the workloads that the namespace talks to, and their policies without all that concerns others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_api::{ConnectionTableSpec, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::Policy;
use netenf_proposals::lifecycle::Resource;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::query::qualified_name;
use crate::recorded_traffic::{DecodeError, compress, decompress};

mod contacts;
mod copy;
mod foreign_policy;

pub use contacts::{Contacts, Directory, MAX_WANTED_SERVICES, Visible, wanted_services};
pub use copy::ViewerCopy;

const VERSION: i32 = 1;

/// The most bytes of JSON about one other namespace, so that it cannot displace the others.
const MAX_NAMESPACE_BYTES: usize = 512 << 10;

/// The neighbors of one namespace.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Neighbors {
    /// The outline of the namespace itself, which its team may not be allowed to list.
    own: Value,
    /// Whether the cluster has policies without a namespace.
    has_cluster_policies: bool,
    namespaces: BTreeMap<String, NeighborNamespace>,
    /// The Services that the team has asked for, whether they exist or not.
    services: BTreeSet<String>,
}

/// What is shown of one other namespace.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct NeighborNamespace {
    /// The outlines of the Namespace, of its workloads, of their Services and of their NetworkPolicies.
    objects: Vec<Value>,
    policies: Vec<WorkloadNetworkPolicy>,
    /// Only those with requests.
    proposals: Vec<WorkloadNetworkPolicyProposal>,
    /// The workloads under a policy of which there is no copy, such as one of Cilium.
    under_other_policies: BTreeSet<String>,
    /// Whether something was left out at a limit.
    is_cut: bool,
    /// The size of its JSON while it is built.
    #[serde(skip)]
    bytes: usize,
}

impl Neighbors {
    /// What `viewer` is told about all that is `visible` to it, with the `copies` of its objects.
    pub fn new(
        viewer: &str,
        visible: &Visible,
        copies: impl IntoIterator<Item = ViewerCopy>,
        index: &Index,
    ) -> Self {
        let Visible { workloads, services, .. } = visible;
        let mut namespaces = BTreeMap::<String, NeighborNamespace>::new();
        let foreign = index.foreign_policies();
        let labels = index.namespace_labels(viewer);
        for workload in workloads {
            let shown = namespaces.entry(workload.namespace.to_string()).or_default();
            shown.add_outlines(index.outlines_of(workload));

            let pods = index.labels(workload).unwrap_or_default();
            for policy in selecting(&foreign, workload, index) {
                match foreign_policy::for_viewer(policy, &pods, viewer, &labels) {
                    Some(copy) => shown.add_outlines([copy]),
                    None => _ = shown.under_other_policies.insert(qualified_name(workload)),
                }
            }
        }

        for ViewerCopy(copy) in copies {
            namespaces.entry(copy.key().namespace).or_default().add_copy(copy);
        }

        // With kube-system among the Namespaces, all others would seem to be deleted.
        for (name, shown) in namespaces.iter_mut().filter(|(name, _)| *name != "kube-system") {
            shown.objects.insert(0, index.namespace_outline(name));
        }
        let own =
            if viewer == "kube-system" { Value::Null } else { index.namespace_outline(viewer) };
        Self {
            own,
            has_cluster_policies: has_cluster_policies(&foreign),
            namespaces,
            services: services.clone(),
        }
    }

    /// The stored form. While that is too large, the largest namespace is left out and marked.
    pub fn encode(mut self) -> ConnectionTableSpec {
        loop {
            let text = serde_json::to_vec(&self).unwrap_or_default();
            let data = compress(&text);
            let filled = self.namespaces.values_mut().filter(|shown| !shown.is_empty());
            match filled.max_by_key(|shown| shown.bytes) {
                Some(largest) if data.is_none() => {
                    *largest = NeighborNamespace { is_cut: true, ..NeighborNamespace::default() };
                }
                Some(_) | None => {
                    let data = data.unwrap_or_default();
                    return ConnectionTableSpec { version: VERSION, rows: 0, data };
                }
            }
        }
    }

    /// Reads the stored form.
    pub fn decode(stored: &ConnectionTableSpec) -> Result<Self, DecodeError> {
        if stored.version > VERSION {
            return Err(DecodeError::Version(stored.version));
        }
        let text = decompress(&stored.data).ok_or(DecodeError::Damaged)?;
        serde_json::from_slice(&text).map_err(|_| DecodeError::Damaged)
    }

    /// The outlines of all objects, as a Kubernetes list.
    pub fn outlines(&self) -> String {
        let others = self.namespaces.values().flat_map(|shown| &shown.objects);
        let items: Vec<_> =
            [&self.own].into_iter().chain(others).filter(|own| !own.is_null()).collect();
        json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string()
    }

    /// The copies of the policies and proposals. They are incomplete, and must never be written.
    pub fn resources(&self) -> impl Iterator<Item = Resource> {
        self.namespaces.values().flat_map(|shown| {
            let policies = shown.policies.iter().cloned().map(Resource::from);
            policies.chain(shown.proposals.iter().cloned().map(Resource::from))
        })
    }

    /// Whether it shows anything of this namespace.
    pub fn has_namespace(&self, namespace: &str) -> bool {
        self.namespaces.contains_key(namespace)
    }

    /// Whether the agent has answered the question about this Service, as `NAMESPACE/NAME`.
    pub fn has_looked_up(&self, service: &str) -> bool {
        self.services.contains(service)
    }

    /// Why the copies do not decide about the connections of a workload; `None` if they do.
    pub fn doubt_about(&self, workload: &Workload) -> Option<String> {
        let namespace = &workload.namespace;
        let shown = self.namespaces.get(&**namespace)?;
        if shown.is_cut {
            return Some(format!("{namespace} has more policies than the agent can show"));
        }

        if self.has_cluster_policies {
            return Some(
                "the cluster has policies for all namespaces that you may not read".into(),
            );
        }

        let is_selected = shown.under_other_policies.contains(&qualified_name(workload));
        is_selected.then(|| format!("{namespace} has policies for it that you may not read"))
    }
}

impl NeighborNamespace {
    fn add_outlines(&mut self, outlines: impl IntoIterator<Item = Value>) {
        for outline in outlines {
            // One Service or policy may select several workloads.
            if !self.is_cut && !self.objects.contains(&outline) && self.has_room_for(&outline) {
                self.objects.push(outline);
            }
        }
    }

    fn add_copy(&mut self, copy: Resource) {
        match copy {
            Resource::Policy(policy) if self.has_room_for(&*policy) => {
                self.policies.push(Arc::unwrap_or_clone(policy));
            }
            Resource::Proposal(proposal) if self.has_room_for(&*proposal) => {
                self.proposals.push(Arc::unwrap_or_clone(proposal));
            }
            Resource::Policy(_) | Resource::Proposal(_) => {}
        }
    }

    /// Counts the size of `object`, and marks the namespace as cut if it exceeds the limit.
    fn has_room_for(&mut self, object: &impl Serialize) -> bool {
        self.bytes += serde_json::to_vec(object).map_or(0, |text| text.len());
        self.is_cut |= self.bytes > MAX_NAMESPACE_BYTES;
        !self.is_cut
    }

    fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.policies.is_empty() && self.proposals.is_empty()
    }
}

fn has_cluster_policies(policies: &[&Policy]) -> bool {
    policies.iter().any(|policy| policy.object.namespace.is_none())
}

/// Those of `policies` that select the pods of a workload.
fn selecting<'a>(policies: &[&'a Policy], workload: &Workload, index: &Index) -> Vec<&'a Policy> {
    let pods = index.endpoints_of(workload).unwrap_or_default();
    let selects = |policy: &&Policy| pods.first().is_some_and(|pod| policy.selects(pod));
    policies.iter().copied().filter(selects).collect()
}

#[cfg(test)]
mod tests;
