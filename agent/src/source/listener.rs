//! The sources that connect to the agent: node agents, and the shippers of logs.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use netenf_flows::live::{Failure, FailureKind, Output, Start, State, otlp};
use netenf_flows::node;
use netenf_proto::netenf::v1::Provider;
use netenf_tls::{CertificateStore, ClientAuth, ServerTls};
use tokio::task::block_in_place;
use tokio::time::timeout;

use super::{CertificateOrigin, History, NodeTokens, Source, Task};
use crate::listen_address::ListenAddress;

/// Pause between two attempts to listen.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// A server that receives flows.
#[derive(Debug)]
pub(crate) struct Listener {
    pub(crate) senders: Senders,
    pub(crate) address: ListenAddress,
    pub(crate) certificates: Option<CertificateOrigin>,
    pub(crate) client_auth: ClientAuth,
    /// Set if node agents must prove their node.
    pub(crate) node_tokens: Option<Arc<NodeTokens>>,
}

/// The clients of a [`Listener`].
#[derive(Debug)]
pub(crate) enum Senders {
    NodeAgents(node::AgentStates),
    LogShippers(otlp::Log),
}

// === impl Listener ===

impl Source for Listener {
    fn provider(&self) -> Provider {
        match self.senders {
            Senders::NodeAgents(_) => Provider::Node,
            Senders::LogShippers(otlp::Log::Ztunnel(_)) => Provider::Istio,
            Senders::LogShippers(otlp::Log::Other(_)) => Provider::Logs,
        }
    }

    fn endpoint(&self) -> String {
        self.address.to_string()
    }

    fn history(&self) -> History {
        match self.senders {
            Senders::NodeAgents(_) => History::Unwritten,
            Senders::LogShippers(_) => History::None,
        }
    }

    fn certificates(&self) -> Option<&CertificateOrigin> {
        self.certificates.as_ref()
    }

    fn agent_states(&self) -> Option<node::AgentStates> {
        match &self.senders {
            Senders::NodeAgents(agents) => Some(agents.clone()),
            Senders::LogShippers(_) => None,
        }
    }

    fn connect(&self, client: &kube::Client) {
        if let Some(tokens) = &self.node_tokens {
            tokens.connect(client);
        }
    }

    /// Tries again after an error: the certificates may be created later, and the process that uses
    /// the address may be about to end.
    fn run(self: Arc<Self>, _: Start, tls: Option<CertificateStore>, output: Output) -> Task {
        Box::pin(async move {
            while let Err(Failure { kind, message }) = self.serve(tls.clone(), &output).await {
                let message = format!("{} cannot report: {message}", self.senders);
                output.set_state(State::Failed(Failure { kind, message }));
                if timeout(RETRY_PAUSE, output.deliveries.closed()).await.is_ok() {
                    break;
                }
            }
            State::Idle
        })
    }
}

impl Listener {
    async fn serve(&self, tls: Option<CertificateStore>, output: &Output) -> Result<(), Failure> {
        let tls =
            tls.map(|store| block_in_place(|| ServerTls::server(store, self.client_auth, "h2")));
        let tls = tls.transpose()?;
        let listener = self.address.listen().await.map_err(|error| self.failure(&error))?;
        let Some(listener) = listener else { return Ok(()) };
        let address = listener.local_addr().map_err(|error| self.failure(&error))?;
        tracing::info!(what = self.senders.service(), %address, tls = tls.is_some(), "serving");
        if tls.is_none() {
            tracing::warn!(
                "TLS is turned off: anyone who reaches {address} can report flows of any node; \
                 set --provider-tls-cert-dir or --provider-tls-cert-secret"
            );
        } else if self.client_auth == ClientAuth::None {
            tracing::warn!(
                "clients need no certificate: anyone who reaches {address} can report flows of \
                 any node; leave out --provider-tls-client-auth"
            );
        }
        output.set_state(State::Streaming);
        let served = match &self.senders {
            Senders::NodeAgents(agents) => {
                let tokens =
                    self.node_tokens.clone().map(|tokens| tokens as Arc<dyn node::Authenticator>);
                node::serve(listener, tls, tokens, output.deliveries.clone(), agents.clone()).await
            }
            Senders::LogShippers(log) => otlp::serve(listener, tls, log, output).await,
        };
        served.map_err(|error| self.failure(&error))
    }

    fn failure(&self, error: &dyn fmt::Display) -> Failure {
        let cause = format!("cannot listen on {}: {error}", self.address);
        Failure::new(FailureKind::Unreachable, cause, "choose another --provider-endpoint")
    }
}

// === impl Senders ===

impl Senders {
    /// The name of their service in the log.
    fn service(&self) -> &'static str {
        match self {
            Self::NodeAgents(_) => "node",
            Self::LogShippers(_) => "otlp",
        }
    }
}

impl fmt::Display for Senders {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NodeAgents(_) => "node agents",
            Self::LogShippers(_) => "log shippers",
        })
    }
}
