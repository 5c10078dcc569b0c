//! Serves `/metrics`: over plain HTTP, or over HTTPS to clients that the API server authorizes.
//!
//! A client sends a token as `Authorization: Bearer TOKEN`. The answers for clients that may not read
//! the metrics are those of controller-runtime.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context as _;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use kube::Client;
use netenf_cluster::access_review::{Access, AccessReviewer};
use netenf_tls::{CertificateStore, Certificates, ClientAuth, ServerTls};
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tokio::sync::watch;

use crate::http_server::{listen, serve, serve_at};
use crate::listen_address::{BusyPort, ListenAddress};
use tls_listener::TlsListener;

mod tls_listener;

/// Content type of the metrics (`OpenMetrics` 1.0).
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Names in the self-signed certificate. Clients cannot verify it in any case.
const SELF_SIGNED_NAMES: [&str; 2] = ["localhost", "netenf-agent"];

/// Who can read the metrics.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Security {
    /// Everybody who reaches the address, over plain HTTP.
    None,
    /// Users that may `get` the path `/metrics`, over HTTPS. Without files, the certificate is a
    /// self-signed one.
    Authenticated(Option<CertificateFiles>),
}

/// The files with the certificate of the server and its private key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateFiles {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// Serves `/metrics` until the process ends.
pub(crate) async fn serve_metrics(
    address: ListenAddress,
    security: Security,
    client: Client,
    registry: Registry,
) -> anyhow::Result<()> {
    let router = metrics_router(registry);
    let Security::Authenticated(files) = security else {
        return serve_at("metrics", address, BusyPort::Fail, router).await;
    };
    let tls = server_tls(files).context("cannot serve metrics with --metrics-secure")?;
    let Some(listener) = listen("metrics", address).await? else { return Ok(()) };
    serve("metrics", TlsListener::start(listener, tls)?, secured(router, client));
    Ok(())
}

/// Reads the files, or creates a certificate if there are none.
fn server_tls(files: Option<CertificateFiles>) -> anyhow::Result<ServerTls> {
    let store = match files {
        Some(CertificateFiles { certificate, key }) => {
            CertificateStore::Files { identity: Some((certificate, key)), authorities: None }
        }
        None => {
            let created = rcgen::generate_simple_self_signed(SELF_SIGNED_NAMES.map(str::to_owned))
                .context("cannot create a certificate")?;
            let mut certificates = Certificates::default();
            certificates.chain.text = Some(created.cert.pem().into());
            certificates.key.text = Some(created.signing_key.serialize_pem().into());
            CertificateStore::Channel(watch::channel(Ok(certificates)).1)
        }
    };
    Ok(ServerTls::server(store, ClientAuth::None, "http/1.1")?)
}

pub(crate) fn metrics_router(registry: Registry) -> Router {
    Router::new().route("/metrics", get(metrics)).with_state(Arc::new(registry))
}

/// The same router for clients that the API server behind `client` authorizes.
fn secured(router: Router, client: Client) -> Router {
    router.layer(from_fn_with_state(Arc::new(AccessReviewer::new(client)), authorize))
}

async fn metrics(State(registry): State<Arc<Registry>>) -> Response {
    let mut text = String::new();
    match encode(&mut text, &registry) {
        Ok(()) => ([(header::CONTENT_TYPE, OPEN_METRICS)], text).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

/// Handles the request only if the API server allows its sender to send it.
async fn authorize(
    State(reviewer): State<Arc<AccessReviewer>>,
    request: Request,
    next: Next,
) -> Response {
    let refuse = |status: StatusCode, message: String| (status, message + "\n").into_response();
    let Some(token) = bearer_token(&request) else {
        return refuse(StatusCode::UNAUTHORIZED, "Unauthorized".to_owned());
    };
    let verb = request.method().as_str().to_lowercase();
    match reviewer.review(token, &verb, request.uri().path()).await {
        Ok(Access::Allowed) => next.run(request).await,
        Ok(Access::Unauthenticated) => refuse(StatusCode::UNAUTHORIZED, "Unauthorized".to_owned()),
        Ok(Access::Forbidden(user)) => {
            refuse(StatusCode::FORBIDDEN, format!("Authorization denied for user {user}"))
        }
        Err(error) => {
            let error = format!("{:#}", anyhow::Error::from(error));
            tracing::warn!(error, "cannot check who requests metrics; see agent/rbac.yaml");
            refuse(StatusCode::INTERNAL_SERVER_ERROR, "Authentication failed".to_owned())
        }
    }
}

/// The token of the request; `None` if it has none. The scheme may have any case (RFC 9110, 11.1).
fn bearer_token(request: &Request) -> Option<&str> {
    let value = request.headers().get(header::AUTHORIZATION)?.to_str().ok()?;
    let (scheme, token) = value.split_once(' ')?;
    let token = token.trim();
    (scheme.eq_ignore_ascii_case("bearer") && !token.is_empty()).then_some(token)
}

#[cfg(test)]
mod tests;
