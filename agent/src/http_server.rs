//! Serves `/healthz` and `/readyz`, and starts servers of HTTP.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use axum::Router;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Json, Response};
use axum::routing::{MethodRouter, get};
use axum::serve::Listener;
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};

use crate::listen_address::{BusyPort, ListenAddress};
use crate::readiness::Readiness;

/// How often a busy port is tried, and for how long.
const PORT_PAUSE: Duration = Duration::from_millis(200);
const PORT_TIMEOUT: Duration = Duration::from_hours(1);

/// Serves `/healthz` and `/readyz` until the process ends.
pub(crate) async fn serve_health(
    address: ListenAddress,
    busy: BusyPort,
    readyz: MethodRouter,
) -> anyhow::Result<()> {
    let router = Router::new().route("/healthz", get(async || "ok")).route("/readyz", readyz);
    serve_at("health", address, busy, router).await
}

/// Serves `router` over plain HTTP until the process ends.
pub(crate) async fn serve_at(
    what: &'static str,
    address: ListenAddress,
    busy: BusyPort,
    router: Router,
) -> anyhow::Result<()> {
    match listen(what, address).await {
        Ok(Some(listener)) => serve(what, listener, router),
        Ok(None) => {}
        Err(error) if busy == BusyPort::Wait && is_in_use(&error) => {
            tracing::info!(what, %address, "waiting for the port of the last agent");
            tokio::spawn(serve_when_free(what, address, router));
        }
        Err(error) => return Err(error),
    }
    Ok(())
}

/// The controller's answer to `/readyz`.
pub(crate) fn controller_readyz(readiness: Readiness) -> MethodRouter {
    get(readyz).with_state(readiness)
}

/// Listens on the address; `None` if it is disabled. `what` names the service in messages.
pub(crate) async fn listen(
    what: &'static str,
    address: ListenAddress,
) -> anyhow::Result<Option<TcpListener>> {
    let listener = address.listen().await;
    let listener = listener
        .with_context(|| format!("cannot serve {what} at {address}; choose another address"))?;
    let Some(listener) = listener else { return Ok(None) };
    let local = listener.local_addr().context("cannot read the address of a listener")?;
    tracing::info!(what, address = %local, "serving");
    Ok(Some(listener))
}

/// Serves `router` until the process ends.
pub(crate) fn serve<L>(what: &'static str, listener: L, router: Router)
where
    L: Listener,
    L::Addr: std::fmt::Debug,
{
    tokio::spawn(async move {
        if let Err(error) = axum::serve(listener, router).await {
            tracing::error!(what, %error, "serving failed");
        }
    });
}

async fn serve_when_free(what: &'static str, address: ListenAddress, router: Router) {
    let deadline = Instant::now() + PORT_TIMEOUT;
    while Instant::now() < deadline {
        sleep(PORT_PAUSE).await;
        if let Ok(Some(listener)) = listen(what, address).await {
            return serve(what, listener, router);
        }
    }
    tracing::error!(what, %address, "another program has the port; choose another address");
}

fn is_in_use(error: &anyhow::Error) -> bool {
    error
        .downcast_ref::<std::io::Error>()
        .is_some_and(|error| error.kind() == std::io::ErrorKind::AddrInUse)
}

/// One line for a probe; the whole report with `?verbose`.
async fn readyz(
    State(readiness): State<Readiness>,
    Query(query): Query<BTreeMap<String, String>>,
) -> Response {
    let report = readiness.report();
    let status = if report.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    if query.contains_key("verbose") {
        return (status, Json(report)).into_response();
    }
    let faults = report.faults.iter().map(|(part, fault)| format!("{part}: {fault}"));
    let text = if report.ready { "ok".to_owned() } else { faults.collect::<Vec<_>>().join("\n") };
    (status, text).into_response()
}
