//! Runs `netenf-agent node`: the observer on a thread of its own, and what takes its reports.

use std::sync::mpsc;
use std::time::Duration;

use anyhow::Context as _;
use axum::http::StatusCode;
use axum::routing::get;
use netenf_flows::live::State;
use netenf_flows::node;
use netenf_node::{Observer, Outbox, Problem};
use tokio::sync::watch;
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::timeout;

use crate::arguments::{Destination, NodeArguments};
use crate::http_server::serve_health;
use crate::signal::stop_signal;
use recording::record;

mod recording;

/// Time for the last reports after SIGTERM or SIGINT. The controller acknowledges them after its
/// next flush.
const LAST_REPORTS_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs until SIGTERM or SIGINT.
pub(crate) async fn run(arguments: &NodeArguments) -> anyhow::Result<()> {
    let signal = stop_signal()?;
    let (destination, config) = (arguments.destination()?, arguments.observer_config()?);
    let outbox = Outbox::new(&arguments.node_name()?, arguments.max_edges.get());
    let observer = block_in_place(|| Observer::start(config, outbox.clone()))
        .context("cannot read DNS answers for --dns-names or --dns-servers")?;
    let (problem, connection) = (observer.problem(), watch::Sender::default());
    // A pod keeps trying, and the controller shows its problem. A person should see it at once.
    let sees_nothing = problem.borrow().as_ref().is_some_and(Problem::is_total);
    anyhow::ensure!(
        !(sees_nothing && matches!(destination, Destination::Recording(_))),
        "nothing can be recorded"
    );
    let states = (problem, connection.subscribe());
    let readyz =
        get(move || std::future::ready(readiness(states.0.borrow().as_ref(), &states.1.borrow())));
    serve_health(arguments.health_probe_bind_address, readyz).await?;

    let delivery = async {
        match destination {
            Destination::Controller(target) => Ok(node::send(&outbox, target, &connection).await),
            Destination::Recording(path) => record(&outbox, &path)
                .await
                .with_context(|| format!("cannot write the recording {}", path.display())),
        }
    };
    tokio::select! {
        Err(error) = delivery => Err(error),
        result = observe_until(signal, observer, &outbox) => result,
    }
}

/// Runs the observer, and then waits until its last reports have arrived.
async fn observe_until(
    signal: impl Future<Output = ()>,
    observer: Observer,
    outbox: &Outbox,
) -> anyhow::Result<()> {
    let (stop, stopped) = mpsc::channel();
    let mut observing = spawn_blocking(move || observer.run(&stopped));
    tokio::select! {
        () = signal => drop(stop),
        result = &mut observing => return result.context("the observer failed"),
    }
    observing.await.context("the observer failed")?;
    if timeout(LAST_REPORTS_TIMEOUT, outbox.wait_until_empty()).await.is_err() {
        tracing::warn!("the last reports were not acknowledged in time, and may be lost");
    }
    Ok(())
}

/// The answer of `/readyz`. An agent that misses some pods is ready: the controller shows that.
fn readiness(problem: Option<&Problem>, connection: &State) -> (StatusCode, String) {
    let total = problem.filter(|it| it.is_total()).map(ToString::to_string);
    match total.or_else(|| connection.problem().map(str::to_owned)) {
        Some(fault) => (StatusCode::SERVICE_UNAVAILABLE, fault),
        None => (StatusCode::OK, "ok".to_owned()),
    }
}
