//! Checks whether the pods of a Helm release are updated and ready.

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment};
use k8s_openapi::api::core::v1::Pod;
use kube::api::{ListParams, PostParams};
use kube::{Api, ResourceExt as _};

use crate::connection::Connection;
use crate::error::ClientError;

// === impl Connection ===

impl Connection {
    /// The name of a `DaemonSet` of the release whose pods Pod Security admission refuses, and the
    /// API server's message. A dry run shows that, also for a default that no label shows.
    pub fn refused_daemon_set(&self, namespace: &str, release: &str) -> Option<(String, String)> {
        let selector =
            ListParams::default().labels(&format!("app.kubernetes.io/instance={release}"));
        let dry_run = PostParams { dry_run: true, ..PostParams::default() };
        self.block_on(async {
            let daemon_sets = Api::<DaemonSet>::namespaced(self.client(), namespace);
            let pods = Api::<Pod>::namespaced(self.client(), namespace);
            for set in self.request("list DaemonSets", daemon_sets.list(&selector)).await.ok()? {
                let (name, template) = (set.name_any(), set.spec?.template);
                let mut pod =
                    Pod { metadata: template.metadata?, spec: template.spec, status: None };
                pod.metadata.generate_name = Some(format!("{name}-"));
                let attempt = async { Ok(pods.create(&dry_run, &pod).await) };
                if let Ok(Err(kube::Error::Api(status))) =
                    self.request("check a pod", attempt).await
                    && let Some(start) = status.message.find("violates PodSecurity")
                {
                    return Some((name, status.message[start..].to_owned()));
                }
            }
            None
        })
    }

    /// Whether the DaemonSet exists.
    pub fn has_daemon_set(&self, namespace: &str, name: &str) -> Result<bool, ClientError> {
        self.block_on(async {
            let daemon_sets = Api::<DaemonSet>::namespaced(self.client(), namespace);
            Ok(self.request("get a DaemonSet", daemon_sets.get_opt(name)).await?.is_some())
        })
    }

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
