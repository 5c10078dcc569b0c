//! Runs `netenf-agent node`: the observer on a thread of its own, what takes its reports, and with
//! `--enforce` the enforcer (`node_agent/enforcing.rs`).

use std::sync::mpsc;
use std::time::Duration;

use anyhow::Context as _;
use axum::http::StatusCode;
use axum::routing::get;
use netenf_flows::live::State;
use netenf_flows::node;
use netenf_node::enforcer::{Denials, has_abandoned_rules, remove_rules};
use netenf_node::{Names, Observer, Outbox, Problem, SocketLister};
use tokio::sync::watch;
use tokio::task::{block_in_place, spawn_blocking};
use tokio::time::timeout;

use crate::arguments::{Destination, NodeArguments};
use crate::http_server::serve_health;
use crate::signal::stop_signal;
use recording::record;

mod enforcing;
mod names_file;
mod objects;
mod pod_scanner;
pub(crate) mod readiness_file;
mod recording;

/// Time for the last reports after SIGTERM or SIGINT. The controller acknowledges them after its
/// next flush.
const LAST_REPORTS_TIMEOUT: Duration = Duration::from_secs(10);

/// Queues reports until the sender of its argument is dropped.
type Observing = Box<dyn FnOnce(&mpsc::Receiver<()>) + Send>;

/// Runs until SIGTERM or SIGINT.
pub(crate) async fn run(arguments: &NodeArguments) -> anyhow::Result<()> {
    let (stop_observing, stop_enforcing) = (stop_signal()?, stop_signal()?);
    let (destination, outbox) =
        (arguments.destination()?, Outbox::new(&arguments.node_name()?, arguments.max_edges.get()));
    let (mut observer, mut denials) = (None::<Observing>, Denials::default());
    let names = Names::new(&arguments.cluster_domain);
    let mut problem = watch::channel(None).1;
    if arguments.sockets {
        let (config, outbox) = (arguments.observer_config()?, outbox.clone());
        observer = Some(Box::new(move |stop| SocketLister::run(&config, &outbox, stop)));
    } else if let Some(destination) = &destination {
        if arguments.enforcer.enforce {
            denials = Denials::new(arguments.max_edges.get());
        }
        let started =
            start_observer(arguments, destination, &outbox, denials.clone(), names.clone())?;
        problem = started.problem();
        observer = Some(Box::new(|stop| started.run(stop)));
    }
    let (connection, enforcer_fault) = (watch::Sender::default(), watch::Sender::default());
    if arguments.enforcer.enforce {
        enforcer_fault.send_replace(Some("the policies are not read yet".to_owned()));
    }
    let (state, last_fault) = (connection.subscribe(), enforcer_fault.subscribe());
    let enforces = arguments.enforcer.enforce;
    let readyz = get(move || {
        // Enforcing does not need the controller, whose absence must not stop a rollout.
        let fault = if enforces {
            last_fault.borrow().clone()
        } else {
            observer_fault(problem.borrow().as_ref(), &state.borrow())
        };
        std::future::ready(match fault {
            Some(fault) => (StatusCode::SERVICE_UNAVAILABLE, fault),
            None => (StatusCode::OK, "ok".to_owned()),
        })
    });
    serve_health(arguments.health_probe_bind_address, arguments.enforcer.busy_port(), readyz)
        .await?;

    let observing = async {
        let Some((observer, destination)) = observer.zip(destination) else { return Ok(()) };
        observe(stop_observing, observer, (&outbox, destination), &connection).await
    };
    let probed = readiness_file::follow(
        arguments.enforcer.readiness_file.as_deref(),
        enforcer_fault.subscribe(),
    );
    let enforcing = async {
        let fault = enforcer_fault;
        if !enforces {
            return remove_abandoned_rules(arguments);
        }
        enforcing::run(arguments, denials, names, outbox.clone(), &fault, stop_enforcing).await
    };
    tokio::try_join!(probed, observing, enforcing).map(drop)
}

/// An enforcer that crashed before its `DaemonSet` stopped enforcing would keep the node closed.
fn remove_abandoned_rules(arguments: &NodeArguments) -> anyhow::Result<()> {
    if arguments.enforcer.daemon_set.is_some() && has_abandoned_rules() {
        remove_rules()?;
        tracing::info!("removed the rules of an earlier agent, since this one does not enforce");
    }
    Ok(())
}

fn start_observer(
    arguments: &NodeArguments,
    destination: &Destination,
    outbox: &Outbox,
    denials: Denials,
    names: Names,
) -> anyhow::Result<Observer> {
    let config = arguments.observer_config()?;
    let observer = block_in_place(|| Observer::start(config, outbox.clone(), denials, names))
        .context("cannot read DNS answers for --dns-names or --dns-servers")?;
    // A pod keeps trying, and the controller shows its problem. A person should see it at once. The
    // rules of the enforcer turn on connection tracking, if nothing else has.
    let sees_nothing = observer.problem().borrow().as_ref().is_some_and(Problem::is_total);
    let is_recording = matches!(destination, Destination::Recording(_));
    anyhow::ensure!(
        !(sees_nothing && is_recording) || arguments.enforcer.enforce,
        "nothing can be recorded"
    );
    Ok(observer)
}

/// Runs the observer, and delivers its reports.
async fn observe(
    signal: impl Future<Output = ()>,
    observer: Observing,
    (outbox, destination): (&Outbox, Destination),
    connection: &watch::Sender<State>,
) -> anyhow::Result<()> {
    let delivery = async {
        match destination {
            Destination::Controller(target, token_file) => {
                node::send(outbox, target, token_file.as_deref(), connection).await
            }
            Destination::Recording(path) => record(outbox, &path)
                .await
                .with_context(|| format!("cannot write the recording {}", path.display())),
        }
    };
    tokio::select! {
        Err(error) = delivery => Err(error),
        result = observe_until(signal, observer, outbox) => result,
    }
}

/// Runs the observer, and then waits until its last reports have arrived.
async fn observe_until(
    signal: impl Future<Output = ()>,
    observer: Observing,
    outbox: &Outbox,
) -> anyhow::Result<()> {
    let (stop, stopped) = mpsc::channel();
    let mut observing = spawn_blocking(move || observer(&stopped));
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

/// Why an agent that only observes is not ready. One that misses some pods is ready: the controller
/// shows that.
fn observer_fault(problem: Option<&Problem>, connection: &State) -> Option<String> {
    let total = problem.filter(|problem| problem.is_total()).map(ToString::to_string);
    total.or_else(|| connection.problem().map(str::to_owned))
}
