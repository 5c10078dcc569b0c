//! Removes our scheduling gate from pods whose policies are in force.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::runtime::reflector::Store;
use netenf_api::metadata::SCHEDULING_GATE;
use netenf_cluster::lease::Leadership;
use netenf_cluster::writer::{Cause, Writer};
use netenf_reconcile::may_schedule;
use tokio::time::sleep;

use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;

/// Time between two checks. They send no request unless a pod is ready.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);

/// The longest pause after a failure. It starts with [`CHECK_INTERVAL`] and doubles each time.
const MAX_PAUSE: Duration = Duration::from_secs(8);

/// Removes the gates while this replica leads.
pub(crate) struct SchedulingGates {
    pub(crate) pods: Store<Pod>,
    pub(crate) cache: SharedObjectCache,
    pub(crate) writer: Writer,
    pub(crate) leadership: Leadership,
}

// === impl SchedulingGates ===

impl SchedulingGates {
    /// Runs until the task is dropped.
    pub(crate) async fn run(self) {
        let mut pause = CHECK_INTERVAL;
        loop {
            sleep(pause).await;
            pause =
                if self.remove_gates().await { CHECK_INTERVAL } else { MAX_PAUSE.min(pause * 2) };
        }
    }

    /// Returns false if a write failed.
    async fn remove_gates(&self) -> bool {
        let mut is_done = true;
        for pod in self.pods.state() {
            if !(self.leadership.is_held() && self.is_ready(&pod)) {
                continue;
            }
            match self.writer.remove_scheduling_gate(&pod, SCHEDULING_GATE).await {
                Err(error) if !matches!(error.cause, Cause::NotFound(_)) => {
                    tracing::warn!(%error, cause = %error.cause, "a pod keeps its scheduling gate; retrying");
                    is_done = false;
                }
                Ok(()) | Err(_) => {}
            }
        }
        is_done
    }

    fn is_ready(&self, pod: &Pod) -> bool {
        let mut gates = pod.spec.iter().flat_map(|spec| spec.scheduling_gates.iter().flatten());
        gates.any(|gate| gate.name == SCHEDULING_GATE) && {
            let (cache, namespace) =
                (self.cache.lock(), pod.metadata.namespace.as_deref().unwrap_or_default());
            let own = cache
                .policies
                .range(ObjectKey::new(namespace, "")..)
                .take_while(|(key, _)| key.namespace == namespace);
            may_schedule(&pod.metadata, own.map(|(_, policy)| &policy.outline))
        }
    }
}
