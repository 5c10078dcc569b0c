//! Watches the pods that have no node yet.

use futures_util::StreamExt as _;
use k8s_openapi::api::core::v1::{Pod, PodSpec};
use kube::runtime::reflector::{self, Store};
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client};

/// Returns the pods with only their metadata and scheduling gates, and the task that updates them.
pub fn watch(client: Client) -> (Store<Pod>, impl Future<Output = ()>) {
    let (pods, writer) = reflector::store();
    let events =
        watcher(Api::<Pod>::all(client), watcher::Config::default().fields("spec.nodeName="));
    let trimmed = events.default_backoff().modify(|pod| {
        let scheduling_gates = pod.spec.take().and_then(|spec| spec.scheduling_gates);
        (pod.spec, pod.status) = (Some(PodSpec { scheduling_gates, ..PodSpec::default() }), None);
        pod.metadata.managed_fields = None;
    });
    let task = trimmed.reflect(writer).for_each(async |event| {
        if let Err(error) = event {
            tracing::warn!(%error, "cannot watch the pods without a node; retrying");
        }
    });
    (pods, task)
}
