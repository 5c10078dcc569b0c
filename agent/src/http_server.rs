//! Serves `/healthz` and `/readyz`, and starts servers of HTTP.

use std::collections::BTreeMap;

use anyhow::Context as _;
use axum::Router;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Json, Response};
use axum::routing::{MethodRouter, get};
use axum::serve::Listener;
use tokio::net::TcpListener;

use crate::listen_address::ListenAddress;
use crate::readiness::Readiness;

/// Serves `/healthz` and `/readyz` until the process ends.
pub(crate) async fn serve_health(
    address: ListenAddress,
    readyz: MethodRouter,
) -> anyhow::Result<()> {
    let router = Router::new().route("/healthz", get(async || "ok")).route("/readyz", readyz);
    if let Some(listener) = listen("health", address).await? {
        serve("health", listener, router);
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
