//! Any of the three sources with mutual TLS, for tests that apply to all of them.

use std::net::TcpListener;
use std::path::{Path, PathBuf};

use netenf_testkit::goldmane::Goldmane;
use netenf_testkit::hubble::{Hubble, Options, Tls};
use netenf_testkit::log_shipper::LogShipper;
use netenf_testkit::pki::Pki;
use serde_json::Value;

use super::flow::Flows;
use super::scenario::provider;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Provider {
    Cilium,
    Calico,
    Istio,
}

/// A running source.
pub(super) struct Source {
    peer: Peer,
    provider: Provider,
    pub(super) endpoint: String,
    pub(super) pki: Pki,
}

enum Peer {
    Hubble(Hubble),
    Goldmane(Goldmane),
    Shipper(LogShipper),
}

/// The flags for a provider with the certificates in a folder.
pub(super) fn provider_with_tls(name: &str, endpoint: &str, folder: &Path) -> Vec<String> {
    let mut arguments = provider(name, endpoint);
    arguments.push(format!("--provider-tls-cert-dir={}", folder.display()));
    arguments
}

/// An address for several agents in turn. Other tests get no ports of this loopback address.
pub(super) fn free_address() -> String {
    TcpListener::bind("127.0.43.17:0").unwrap().local_addr().unwrap().to_string()
}

// === impl Provider ===

impl Provider {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Cilium => "cilium",
            Self::Calico => "calico",
            Self::Istio => "istio",
        }
    }
}

// === impl Source ===

impl Source {
    pub(super) fn start(provider: Provider) -> Self {
        let pki = match provider {
            Provider::Cilium | Provider::Calico => Pki::create().unwrap(),
            Provider::Istio => Pki::with_names(&["127.0.43.17"]).unwrap(),
        };
        let (endpoint, peer) = match provider {
            Provider::Cilium => {
                let options = Options { tls: Tls::Mutual(&pki), ..Options::default() };
                let hubble = Hubble::start(&options).unwrap();
                (hubble.address().to_owned(), Peer::Hubble(hubble))
            }
            Provider::Calico => {
                let goldmane = Goldmane::start(&pki).unwrap();
                (goldmane.address(), Peer::Goldmane(goldmane))
            }
            Provider::Istio => {
                let address = free_address();
                let shipper = LogShipper::start(&address, Some(&pki.client())).unwrap();
                (address, Peer::Shipper(shipper))
            }
        };
        Self { peer, provider, endpoint, pki }
    }

    /// The folder with the certificates of the agent.
    pub(super) fn certificates(&self) -> PathBuf {
        if self.provider == Provider::Istio { self.pki.server() } else { self.pki.client() }
    }

    /// The flags with which an agent reads this source.
    pub(super) fn arguments(&self) -> Vec<String> {
        provider_with_tls(self.provider.name(), &self.endpoint, &self.certificates())
    }

    /// Reports one connection to each of the ports.
    pub(super) fn connect(&self, flows: &Flows, ports: &[u16]) {
        let flow = |port: &u16| match self.provider {
            Provider::Cilium => flows.hubble(*port),
            Provider::Calico => flows.goldmane(*port),
            Provider::Istio => flows.ztunnel(*port),
        };
        self.send(&ports.iter().map(flow).collect::<Vec<_>>());
    }

    /// Reports a connection that the policy of `db` denied.
    pub(super) fn deny(&self, flows: &Flows, port: u16) {
        match self.provider {
            Provider::Cilium => self.send(&[flows.hubble_denied(port)]),
            Provider::Calico => self.send(&[flows.goldmane_denied(port)]),
            Provider::Istio => self.send(&flows.ztunnel_denied(port)),
        }
    }

    pub(super) fn send(&self, messages: &[Value]) {
        match &self.peer {
            Peer::Hubble(hubble) => hubble.node(0).send(messages).unwrap(),
            Peer::Goldmane(goldmane) => goldmane.send(messages).unwrap(),
            Peer::Shipper(shipper) => shipper.write(messages).unwrap(),
        }
    }

    /// Kills the program that is connected to the agent. Flows can still be reported.
    pub(super) fn kill(&mut self) {
        match &mut self.peer {
            Peer::Hubble(hubble) => hubble.kill_relay().unwrap(),
            Peer::Goldmane(goldmane) => goldmane.kill(),
            Peer::Shipper(shipper) => shipper.kill().unwrap(),
        }
    }

    /// Kills that program if it runs, and starts it with the current certificates.
    pub(super) fn restart(&mut self) {
        match &mut self.peer {
            Peer::Hubble(hubble) => hubble.restart_relay().unwrap(),
            Peer::Goldmane(goldmane) => goldmane.restart().unwrap(),
            Peer::Shipper(shipper) => shipper.restart().unwrap(),
        }
    }
}
