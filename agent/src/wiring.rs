//! Runs the controller: starts its parts (`wiring/start.rs`), and shuts them down.
//!
//! ```text
//! API server ─► Watches ─► Controller ─► Index, ObjectCache ◄─ Learning ◄─ source of flows
//!      ▲                       │                                  │
//!      │                       └───────────► Queue ◄──────────────┘
//!      └─────── Writer ◄─ Reconciler ◄─────────┘
//! ```
//!
//! Only the leader learns and writes. It stops before another replica can become the leader, so
//! each write checks `Leadership::is_held` first.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use kube::{Client, Config};
use netenf_cluster::lease::{Elector, Leadership};
use netenf_cluster::queue::Queue;
use netenf_telemetry::Telemetry;
use prometheus_client::registry::Registry;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::arguments::ControllerArguments;
use crate::controller::Controller;
use crate::grpc_server::{self, Service};
use crate::http_server::{controller_readyz, serve_health};
use crate::listen_address::BusyPort;
use crate::metrics::{self, Election, Metrics};
use crate::metrics_server::serve_metrics;
use crate::object_key::ObjectKey;
use crate::readiness::Readiness;
use crate::signal::stop_signal;
use start::start;

mod start;

/// Time for the last writes after SIGTERM or SIGINT. What is not written by then is learned again.
///
/// Together with [`RELEASE_TIMEOUT`] it is less than the 10 seconds that the manual names, and
/// less than the 30 seconds that Kubernetes gives a pod by default.
const LAST_WRITES_TIMEOUT: Duration = Duration::from_secs(6);

/// Time to release the Lease. The last violations are exported in the same time
/// (`netenf_telemetry::config::Limits`).
const RELEASE_TIMEOUT: Duration = Duration::from_secs(3);

/// A running controller.
struct Parts {
    client: Client,
    controller: Controller,
    elector: Option<Elector>,
    leadership: Leadership,
    readiness: Readiness,
    service: Service,
    /// Closes when learning has ended; `None` if nothing is learned.
    learning: Option<oneshot::Receiver<()>>,
    queue: Arc<Queue<ObjectKey>>,
    /// Ends learning.
    stop: watch::Sender<bool>,
    telemetry: Telemetry,
    tasks: JoinSet<()>,
}

/// Runs the controller until SIGTERM or SIGINT.
pub(crate) async fn run(arguments: &ControllerArguments) -> anyhow::Result<()> {
    let signal = stop_signal()?;
    let config = Config::infer()
        .await
        .context("cannot find the cluster's address; run in a pod or set KUBECONFIG")?;
    let metrics_security = arguments.metrics.security()?;
    let mut registry = Registry::with_prefix(metrics::PREFIX);
    let election = if arguments.leader_elect { Election::Enabled } else { Election::Disabled };
    let metrics = Metrics::new(&mut registry, election);
    let mut parts = start(config, arguments, metrics)?;
    serve_health(
        arguments.health_probe_bind_address,
        BusyPort::Fail,
        controller_readyz(parts.readiness),
    )
    .await?;
    serve_metrics(arguments.metrics.metrics_bind_address, metrics_security, parts.client, registry)
        .await?;
    grpc_server::serve(arguments.grpc_bind_address, parts.service).await?;

    // The controller runs until the last write, since the reconciler needs the changes that the
    // writes cause.
    let shutdown = async {
        signal.await;
        parts.stop.send_replace(true);
        let last_writes = wait_for_last_writes(parts.learning, &parts.queue, &parts.leadership);
        if timeout(LAST_WRITES_TIMEOUT, last_writes).await.is_err() {
            tracing::warn!("not everything was written in time; the rest is learned again");
        }
    };
    // Other parts would wait forever for a task that panicked. Kubernetes restarts the agent.
    tokio::select! {
        () = parts.controller.run(shutdown) => {}
        error = first_panic(&mut parts.tasks) => return Err(error).context("a part of the agent failed"),
    }
    // Released after the last write, since another replica writes from then on.
    tokio::join!(release_lease(parts.elector), parts.telemetry.shutdown());
    Ok(())
}

/// Waits for a task that panics.
async fn first_panic(tasks: &mut JoinSet<()>) -> anyhow::Error {
    loop {
        match tasks.join_next().await {
            Some(Err(error)) if error.is_panic() => return error.into(),
            Some(_) => {}
            None => std::future::pending().await,
        }
    }
}

/// Waits until learning has ended and everything is written. A standby has nothing to write.
async fn wait_for_last_writes(
    learning: Option<oneshot::Receiver<()>>,
    queue: &Queue<ObjectKey>,
    leadership: &Leadership,
) {
    if let Some(learning) = learning {
        // Nothing is sent: the channel closes.
        let _ = learning.await;
    }
    if leadership.is_held() {
        queue.wait_until_idle().await;
    }
}

async fn release_lease(elector: Option<Elector>) {
    if let Some(elector) = elector
        && timeout(RELEASE_TIMEOUT, elector.release()).await.is_err()
    {
        tracing::warn!("the Lease was not released in time; another replica leads when it expires");
    }
}
