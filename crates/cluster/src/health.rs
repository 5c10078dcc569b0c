//! Checks periodically whether the API server answers.
//!
//! The agent is ready only while the server answers. Watches cannot show that: a watch of a server
//! that hangs reports no error, it just receives nothing.

use std::time::Duration;

use kube::Client;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval, timeout};

/// How often the server is asked, and how long it may take.
#[derive(Debug, Clone, Copy)]
pub struct Schedule {
    period: Duration,
    limit: Duration,
}

/// The result of the last check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServerHealth {
    /// No check has finished yet.
    Unknown,
    /// The server answered.
    Available,
    /// The server did not answer, or answered with an error: the cause.
    Unavailable(String),
}

/// The metrics of [`start`].
#[derive(Debug, Clone)]
pub struct Metrics {
    answers: Gauge,
}

impl Schedule {
    /// For the controller.
    pub const QUICK: Self = Self { period: Duration::from_secs(2), limit: Duration::from_secs(3) };

    /// For an agent on each node.
    pub const SLOW: Self = Self { period: Duration::from_secs(15), limit: Duration::from_secs(10) };
}

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let answers = Gauge::default();
        registry.register("api_server_answers", "1 while the API server answers", answers.clone());
        Self { answers }
    }
}

/// Checks the server until all receivers are dropped.
pub fn start(
    client: Client,
    schedule: Schedule,
    metrics: Metrics,
) -> watch::Receiver<ServerHealth> {
    let (sender, receiver) = watch::channel(ServerHealth::Unknown);
    tokio::spawn(async move {
        let mut period = interval(schedule.period);
        period.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !sender.is_closed() {
            period.tick().await;
            let health = check(&client, schedule.limit).await;
            metrics.answers.set(i64::from(health == ServerHealth::Available));
            sender.send_if_modified(|known| {
                let is_new = *known != health;
                *known = health;
                is_new
            });
        }
    });
    receiver
}

/// Requests the version, which everybody may read (ClusterRole `system:public-info-viewer`).
async fn check(client: &Client, limit: Duration) -> ServerHealth {
    match timeout(limit, client.apiserver_version()).await {
        Ok(Ok(_)) => ServerHealth::Available,
        Ok(Err(error)) => ServerHealth::Unavailable(error.to_string()),
        Err(_) => ServerHealth::Unavailable(format!("no answer in {} s", limit.as_secs())),
    }
}
