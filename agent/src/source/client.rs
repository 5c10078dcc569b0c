//! The sources that the agent connects to: Hubble and Goldmane.

use std::sync::Arc;

use netenf_flows::live::{HostPort, Output, Start, State, Target, goldmane, hubble};
use netenf_proto::netenf::v1::Provider;
use netenf_tls::CertificateStore;
use rustls::pki_types::ServerName;

use super::{CertificateOrigin, History, Source, Task};

/// A client of a provider's server.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) server: Server,
    pub(crate) address: HostPort,
    /// The name in the server's certificate, if that is not the host of the address.
    pub(crate) server_name: Option<ServerName<'static>>,
    pub(crate) certificates: Option<CertificateOrigin>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Server {
    Hubble,
    Goldmane,
}

// === impl Client ===

impl Source for Client {
    fn provider(&self) -> Provider {
        match self.server {
            Server::Hubble => Provider::Cilium,
            Server::Goldmane => Provider::Calico,
        }
    }

    fn endpoint(&self) -> String {
        self.address.to_string()
    }

    fn history(&self) -> History {
        History::Recent
    }

    fn certificates(&self) -> Option<&CertificateOrigin> {
        self.certificates.as_ref()
    }

    fn run(self: Arc<Self>, start: Start, tls: Option<CertificateStore>, output: Output) -> Task {
        let (address, server_name) = (self.address.clone(), self.server_name.clone());
        let target = Target { address, server_name, certificates: tls, tunnel: None };
        Box::pin(async move {
            match self.server {
                Server::Hubble => hubble::follow(target, start, &output).await,
                Server::Goldmane => goldmane::follow(target, start, &output).await,
            }
            State::Idle
        })
    }
}
