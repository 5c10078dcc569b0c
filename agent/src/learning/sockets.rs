//! Adds the open connections that node agents list to the flows of another source.

use std::sync::{Arc, PoisonError};

use netenf_api::Backend;
use netenf_flows::live::Start;
use netenf_flows::{Delivery, Record};
use netenf_learn::{Observation, Timestamp, Verdict};
use netenf_proto::netenf::v1::Provider;
use netenf_tls::CertificateStore;
use tokio::sync::{mpsc, watch};

use super::Learning;
use crate::source::Source;

/// The most edges that wait for the first new flow of the source: about 20 MB.
const MAX_WAITING: usize = 65_536;

/// The server to which node agents send their lists.
pub(crate) struct SocketServer {
    source: Arc<dyn Source>,
    certificates: Option<CertificateStore>,
}

/// Gives sockets the time and the trust domain of the source's flows.
#[derive(Debug, Default)]
pub(super) struct Sockets {
    newest: Option<Timestamp>,
    trust_domain: Option<String>,
    waiting: Vec<Observation>,
    dropped: u64,
}

// === impl SocketServer ===

impl SocketServer {
    pub(crate) fn new(source: Arc<dyn Source>, client: &kube::Client) -> Self {
        source.connect(client);
        Self { certificates: source.certificates().map(|origin| origin.open(client)), source }
    }

    /// Serves until the result is dropped. Without a server, the result is closed.
    pub(super) fn start(server: Option<&Self>) -> mpsc::Receiver<Delivery> {
        let Some(Self { source, certificates }) = server else { return mpsc::channel(1).1 };
        Arc::clone(source)
            .start(Start::Oldest, certificates.clone(), watch::Sender::default())
            .records
    }
}

// === impl Sockets ===

impl Sockets {
    /// Takes note of a flow of the source.
    pub(super) fn follow(&mut self, flow: &Observation) {
        self.newest = self.newest.max(flow.time);
        if self.trust_domain.is_none()
            && let Some(identity) = &flow.destination.identity.mesh_identity
        {
            self.trust_domain = identity.split_once('/').map(|(domain, _)| domain.to_owned());
        }
    }

    /// Takes a part of a list. Each list is complete, so the next one makes up for a loss.
    pub(super) fn receive(&mut self, delivery: Delivery, learning: &Learning) {
        match delivery {
            // Only Goldmane's flows of short and blocked calls lack the address.
            Delivery::Record(Record::Flow(socket))
                if socket.verdict != Verdict::Forwarded
                    && learning.source.provider() != Provider::Calico => {}
            Delivery::Record(Record::Flow(socket)) if self.waiting.len() < MAX_WAITING => {
                self.waiting.push(socket);
            }
            Delivery::Record(Record::NodeStatus(status)) => {
                learning.status.update_listing_nodes(&status);
            }
            Delivery::Receipt(receipt) => receipt.confirm(),
            Delivery::Record(Record::Flow(_)) => self.dropped += 1,
            Delivery::Record(Record::Lost(_)) | Delivery::Interruption(_) => {}
        }
    }

    /// The flows of the received sockets, once the source has sent one.
    pub(super) fn take_flows(&mut self, learning: &Learning) -> Vec<Observation> {
        if self.newest.is_none() {
            return Vec::new();
        }
        if let dropped @ 1.. = std::mem::take(&mut self.dropped) {
            tracing::warn!(
                dropped,
                "too many sockets waited for the first flow; the next list has them again"
            );
        }
        let sockets = std::mem::take(&mut self.waiting);
        sockets.into_iter().filter_map(|socket| self.flow_of(socket, learning)).collect()
    }

    /// A later time than the source's would hide its silence, and move the point at which the next
    /// leader resumes it.
    fn flow_of(&self, socket: Observation, learning: &Learning) -> Option<Observation> {
        let index = learning.index.read().unwrap_or_else(PoisonError::into_inner);
        let trust_domain = match learning.backend {
            Backend::Istio => Some(index.trust_domain().or(self.trust_domain.as_deref())?),
            Backend::Kubernetes => None,
        };
        let flow = index.flow_of_socket(socket, trust_domain)?;
        Some(Observation { time: Some(self.newest?), idle_since: flow.time, ..flow })
    }
}
