//! Sends requests with current credentials, and reports them to the listener.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use http::header::{DATE, USER_AGENT, WARNING};
use http::{HeaderMap, HeaderValue, Request, Response, StatusCode};
use jiff::Timestamp;
use kube::client::Body;
use kube::{Client, Config};
use tower::BoxError;

use super::kubeconfig::invalid;
use super::login::log_in;
use super::options::{EXPIRY_MARGIN, Notice, Options};
use super::version_1;
use crate::error::ClientError;

const PROGRAM: &str = concat!("kubectl-netenf/", env!("CARGO_PKG_VERSION"));

/// The service behind the client of a connection.
pub(super) struct Transport {
    config: Config,
    options: Options,
    /// Replaced when its credentials expire, since a certificate needs new connections.
    current: tokio::sync::Mutex<Client>,
    server_time: Mutex<Option<Timestamp>>,
}

// === impl Transport ===

impl Transport {
    /// Logs in. Returns a client that stays usable when the credentials expire.
    pub(super) fn start(
        mut config: Config,
        options: &Options,
    ) -> Result<(Client, Arc<Self>), ClientError> {
        config.headers.push((USER_AGENT, HeaderValue::from_static(PROGRAM)));
        let namespace = config.default_namespace.clone();
        let transport = Arc::new(Self {
            current: authenticated_client(config.clone(), options)?.into(),
            config,
            // By the time of a renewal, the review may own the terminal.
            options: Options { is_unattended: true, ..options.clone() },
            server_time: Mutex::default(),
        });
        let shared = Arc::clone(&transport);
        let service = tower::service_fn(move |request| Arc::clone(&shared).send(request));
        Ok((Client::new(service, namespace), transport))
    }

    pub(super) fn server_time(&self) -> Option<Timestamp> {
        *self.server_time.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn send(self: Arc<Self>, request: Request<Body>) -> Result<Response<Body>, BoxError> {
        let client = self.client().await?;
        let (line, start) = (format!("{} {}", request.method(), request.uri()), Instant::now());
        let response = client.send(request).await;
        let status = response.as_ref().map_or("failed".to_owned(), |it| it.status().to_string());
        let milliseconds = start.elapsed().as_millis();
        self.options.notify(Notice::Request(&format!("{line} {status} in {milliseconds} ms")));
        // As in client-go, the login plugin runs again after its credentials were refused.
        let is_refused = response.as_ref().is_ok_and(|it| it.status() == StatusCode::UNAUTHORIZED);
        if is_refused && self.config.auth_info.exec.is_some() {
            *self.current.lock().await = client.with_valid_until(Some(Timestamp::UNIX_EPOCH));
        }
        Ok(response.inspect(|response| self.read_headers(response.headers()))?)
    }

    async fn client(&self) -> Result<Client, BoxError> {
        let mut current = self.current.lock().await;
        if current.valid_until().is_some_and(|expiry| expiry < Timestamp::now() + EXPIRY_MARGIN) {
            let (config, options) = (self.config.clone(), self.options.clone());
            *current = tokio::task::spawn_blocking(move || authenticated_client(config, &options))
                .await??;
        }
        Ok(current.clone())
    }

    fn read_headers(&self, headers: &HeaderMap) {
        let parser = jiff::fmt::rfc2822::DateTimeParser::new();
        let time = headers.get(DATE).and_then(|date| parser.parse_timestamp(date).ok());
        *self.server_time.lock().unwrap_or_else(PoisonError::into_inner) = time;
        for warning in headers.get_all(WARNING) {
            let text = String::from_utf8_lossy(warning.as_bytes());
            let quoted = text.trim_start_matches("299 - ");
            let text = serde_json::from_str(quoted).unwrap_or_else(|_| quoted.to_owned());
            self.options.notify(Notice::Warning(&text));
        }
    }
}

fn authenticated_client(mut config: Config, options: &Options) -> Result<Client, ClientError> {
    let expiry = log_in(&mut config.auth_info, options)?;
    let client = Client::try_from(config.clone()).or_else(|error| {
        version_1::is_cause_of(&error).then(|| version_1::client(config)).flatten().ok_or(error)
    });
    match client {
        Ok(client) => Ok(client.with_valid_until(expiry)),
        // The message may quote credentials.
        Err(kube::Error::Auth(_)) => Err(ClientError::login(
            "the kubeconfig's auth-provider has no usable token",
            "get one with kubectl auth whoami, or use an exec plugin",
        )),
        Err(kube::Error::RustlsTls(_)) => {
            Err(invalid("a certificate, the key or tls-server-name is not valid"))
        }
        Err(error) => Err(invalid(error)),
    }
}
