//! Tests against a real Kubernetes API server, started by `netenf_testkit::control_plane`.
//!
//! `agent`, `background`, `feed`, `kubectl`, `namespace`, `objects` and `foreign_crds` are helpers; the other
//! modules are tests. Tests that pause, restart or configure the API server start a control plane
//! of their own ([`plane`]); the others share one ([`admin`]).
#![expect(clippy::panic, clippy::unwrap_used, reason = "helpers of tests fail as tests do")]

mod admission;
mod agent;
mod agent_process;
mod compatibility;
mod concurrent_edits;
mod control_plane;
mod control_plane_lifetime;
mod crds;
mod derive;
mod enforcer;
mod event;
mod fault;
mod feed;
mod foreign_crds;
mod grpc;
mod guide;
mod invalid_objects;
mod istio;
mod kubeconfig;
mod kubectl;
mod kubectl_conventions;
mod lease;
mod lifecycle;
mod lifecycle_table;
mod live;
mod live_verbs;
mod long_names;
mod many_proposals;
mod metrics;
mod namespace;
mod objects;
mod peers;
mod promotion;
mod proxy;
mod rbac;
mod retries;
mod review;
mod saved_counts;
mod scale;
mod store;
mod telemetry;
mod violations;
mod watch;
mod writer;

use std::path::PathBuf;
use std::time::Duration;

use kube::config::{KubeConfigOptions, Kubeconfig};
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use tokio::time::{Instant, sleep};

/// The administrator of the shared control plane.
fn admin() -> &'static Client {
    ControlPlane::shared().admin()
}

fn create_namespace(name: &str) {
    admin().kubectl(&["create", "namespace", name]).unwrap();
}

/// Applies the objects of a manifest.
fn apply(manifest: &str) {
    admin().kubectl_with_input(manifest, &["apply", "--server-side", "-f", "-"]).unwrap();
}

/// The error message of a request that must fail.
#[track_caller]
fn refusal(result: anyhow::Result<String>) -> String {
    result.expect_err("the request must fail").to_string()
}

/// Starts a separate control plane with our custom resource definitions.
fn plane() -> ControlPlane {
    plane_with(Options::default())
}

fn plane_with(options: Options) -> ControlPlane {
    let repository = release().unwrap_or_else(repository);
    let definitions = vec![repository.join("crds")];
    ControlPlane::start(&Options { definitions, ..options }).unwrap()
}

fn repository() -> PathBuf {
    concat!(env!("CARGO_MANIFEST_DIR"), "/../..").into()
}

/// The checkout of a release, if its agent and definitions are tested instead of today's.
fn release() -> Option<PathBuf> {
    std::env::var_os("NETENF_TEST_RELEASE").map(PathBuf::from)
}

/// Creates a client of kube with the same credentials.
async fn connect(client: &Client) -> kube::Client {
    let kubeconfig = Kubeconfig::read_from(client.kubeconfig()).unwrap();
    let options = KubeConfigOptions::default();
    let config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await.unwrap();
    kube::Client::try_from(config).unwrap()
}

/// Waits until `holds` returns true, without blocking other tasks.
#[track_caller]
fn eventually(limit: Duration, what: &str, holds: impl Fn() -> bool) -> impl Future<Output = ()> {
    let end = Instant::now() + limit;
    async move {
        while !holds() {
            assert!(Instant::now() < end, "timeout after {limit:?}: {what}");
            sleep(Duration::from_millis(20)).await;
        }
    }
}
