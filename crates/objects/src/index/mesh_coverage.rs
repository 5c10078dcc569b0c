//! Istio enforces a policy only for the pods that are in its mesh.

use std::sync::Arc;

use netenf_api::Backend;
use netenf_learn::ClusterLookup as _;
use netenf_policy::{Condition, Endpoint, Layer, MeshMode, PodEndpoint, Policy};

use super::Index;
use crate::enforcer::Enforcer;

impl Index {
    /// What enforces `policy` for all of its pods, in a cluster with this `enforcer`.
    pub fn enforcer_of(&self, policy: &Policy, enforcer: Enforcer) -> Enforcer {
        if self.selects_pod_outside_mesh(policy) {
            return Enforcer::Absent { why: "it selects pods outside the mesh" };
        }
        enforcer
    }

    /// One of our policies, for those of its pods that the mesh enforces it for.
    pub(super) fn within_mesh(&self, mut policy: Arc<Policy>) -> Arc<Policy> {
        if self.selects_pod_outside_mesh(&policy) {
            let is_inside = Condition::Mesh(MeshMode::Outside).negated();
            let conditions = policy.condition.as_deref().cloned().into_iter().chain([is_inside]);
            Arc::make_mut(&mut policy).condition = Some(Condition::all(conditions).into());
        }
        policy
    }

    /// Whether the objects show a mesh, so that its labels would be among them too.
    pub(super) fn has_mesh(&self) -> bool {
        matches!(self.enforcer(None, Backend::Istio), Enforcer::Present { .. })
    }

    fn selects_pod_outside_mesh(&self, policy: &Policy) -> bool {
        let (Layer::Mesh, Some(namespace)) = (policy.tier.layer, &policy.object.namespace) else {
            return false;
        };
        let is_outside =
            |pod: &PodEndpoint| pod.name.is_some() && pod.traits.mesh == Some(MeshMode::Outside);
        self.has_mesh()
            && self.selected_by(namespace, &policy.subject.pods).iter().any(|workload| {
                self.endpoints_of(workload)
                    .iter()
                    .flatten()
                    .filter_map(Endpoint::as_pod)
                    .any(is_outside)
            })
    }
}
