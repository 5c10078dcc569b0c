//! Leader election while the API server hangs.

use std::time::Duration;

use netenf_cluster::lease::{self, ElectionConfig, Elector, Leadership, Timing};
use netenf_cluster::writer::{self, Writer};
use netenf_testkit::control_plane::Client;
use prometheus_client::registry::Registry;
use tokio::time::{Instant, sleep};

use crate::{connect, eventually, plane};

const TIMING: Timing = Timing {
    duration: Duration::from_secs(4),
    renew_deadline: Duration::from_secs(3),
    retry_period: Duration::from_millis(300),
};

async fn candidate(client: &Client, identity: &str) -> (Elector, Leadership) {
    let client = connect(client).await;
    let mut registry = Registry::default();
    let writer = Writer::new(client.clone(), writer::Metrics::new(&mut registry));
    let config = ElectionConfig {
        namespace: "default".to_owned(),
        name: "controller".to_owned(),
        identity: identity.to_owned(),
        holder_annotations: Vec::new(),
        timing: TIMING,
        annotation: None,
    };
    let annotations = tokio::sync::watch::channel(None).1;
    Elector::start(client, writer, &config, annotations, lease::Metrics::new(&mut registry))
}

/// The number of candidates that lead.
fn leaders(candidates: &[Leadership]) -> usize {
    candidates.iter().filter(|it| it.is_held()).count()
}

/// The server hangs for longer than the lease lasts, and then answers late renewals and takeovers
/// at the same time.
#[tokio::test(flavor = "multi_thread")]
async fn two_replicas_never_lead_at_once() {
    let plane = plane();
    let (first, a) = candidate(plane.admin(), "a").await;
    eventually(Duration::from_secs(20), "the first leads", || a.is_held()).await;
    let (second, b) = candidate(plane.admin(), "b").await;
    let both = [a.clone(), b.clone()];
    let watched = tokio::spawn(async move {
        loop {
            assert!(leaders(&both) < 2, "two lead");
            sleep(Duration::from_millis(2)).await;
        }
    });

    let paused = plane.pause_api_server().unwrap();
    let both = [a.clone(), b.clone()];
    eventually(TIMING.duration, "the leader stops", || leaders(&both) == 0).await;
    let resume_at = Instant::now() + 2 * TIMING.duration;
    eventually(3 * TIMING.duration, "the lease expires", || Instant::now() > resume_at).await;
    assert!(a.error().is_some() && b.error().is_some(), "the leader is unknown");
    drop(paused);
    eventually(Duration::from_secs(30), "one leads again", || leaders(&both) == 1).await;

    let (leader, standby) = if a.is_held() { (first, b) } else { (second, a) };
    leader.release().await;
    eventually(TIMING.duration, "the other takes the released lease", || standby.is_held()).await;
    assert!(!watched.is_finished(), "two replicas led at once");
}
