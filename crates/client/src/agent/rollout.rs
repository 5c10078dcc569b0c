//! Checks whether the pods of a Helm release are updated and ready.

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use kube::api::ListParams;
use kube::{Api, ResourceExt as _};

use crate::connection::Connection;
use crate::error::ClientError;

// === impl Connection ===

impl Connection {
    /// The workloads of a release whose rollout has not ended, as `KIND/NAME`.
    pub fn pending_rollouts(
        &self,
        namespace: &str,
        release: &str,
    ) -> Result<Vec<String>, ClientError> {
        const OPERATION: &str = "read the workloads of the release";
        let selector =
            ListParams::default().labels(&format!("app.kubernetes.io/instance={release}"));
        self.block_on(async {
            let deployments = Api::<Deployment>::namespaced(self.client(), namespace);
            let daemon_sets = Api::<DaemonSet>::namespaced(self.client(), namespace);
            let deployments = self.request(OPERATION, deployments.list(&selector)).await?.items;
            let daemon_sets = self.request(OPERATION, daemon_sets.list(&selector)).await?.items;
            let deployments = deployments.iter().filter(|it| !is_deployment_ready(it));
            let daemon_sets = daemon_sets.iter().filter(|it| !is_daemon_set_ready(it));
            let names = deployments.map(|it| format!("deployment/{}", it.name_any()));
            Ok(names.chain(daemon_sets.map(|it| format!("daemonset/{}", it.name_any()))).collect())
        })
    }
}

fn is_deployment_ready(deployment: &Deployment) -> bool {
    let wanted = deployment.spec.as_ref().and_then(|spec| spec.replicas).unwrap_or(1);
    deployment.status.as_ref().is_some_and(|status| {
        let counts = [status.replicas, status.updated_replicas, status.ready_replicas];
        status.observed_generation >= deployment.metadata.generation && counts == [Some(wanted); 3]
    })
}

fn is_daemon_set_ready(set: &DaemonSet) -> bool {
    set.status.as_ref().is_some_and(|status| {
        let counts = [status.updated_number_scheduled.unwrap_or_default(), status.number_ready];
        status.observed_generation >= set.metadata.generation
            && counts == [status.desired_number_scheduled; 2]
    })
}
