//! The source of flows. All kinds implement [`Source`], and end in the same learner, counts and
//! status.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use netenf_flows::live::{Counts, Output, Start, State};
use netenf_flows::{Delivery, node};
use netenf_proto::netenf::v1::Provider;
use netenf_tls::CertificateStore;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

pub(crate) use certificates::{CertificateObjects, CertificateOrigin};
pub(crate) use client::{Client, Server};
pub(crate) use listener::{Listener, Senders};
pub(crate) use node_tokens::NodeTokens;
pub(crate) use recording_reader::Recording;

mod certificates;
mod client;
mod listener;
mod node_tokens;
mod recording_reader;

/// Maximum number of records that wait for the learner. Then the source waits.
const CAPACITY: usize = node::CHANNEL_CAPACITY;

/// The work of a source, which ends with its last state.
type Task = Pin<Box<dyn Future<Output = State> + Send>>;

/// A source of flows.
pub(crate) trait Source: fmt::Debug + Send + Sync {
    fn provider(&self) -> Provider;

    /// Its address or path.
    fn endpoint(&self) -> String;

    /// Which earlier flows a new start can read.
    fn history(&self) -> History;

    /// Where its certificates are; `None` without TLS.
    fn certificates(&self) -> Option<&CertificateOrigin>;

    /// What the node agents behind it enforce; `None` for other sources.
    fn agent_states(&self) -> Option<node::AgentStates> {
        None
    }

    /// Gives it the client of the API server, before it runs.
    fn connect(&self, _client: &kube::Client) {}

    /// Delivers flows until the receiver of `output` is closed, or there are no more.
    fn run(self: Arc<Self>, start: Start, tls: Option<CertificateStore>, output: Output) -> Task;
}

/// Which earlier flows a source delivers again after a restart of the agent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum History {
    /// All of them.
    Complete,
    /// Those that the server still has.
    Recent,
    /// Those that were not written.
    Unwritten,
    /// None: what was received and not written is lost.
    None,
}

/// The output of a started source. The source stops when this is dropped.
pub(crate) struct Flows {
    pub(crate) records: mpsc::Receiver<Delivery>,
    pub(crate) counts: watch::Receiver<Counts>,
    pub(crate) task: JoinHandle<State>,
}

// === impl Source ===

impl dyn Source {
    /// Runs the source in a task.
    pub(crate) fn start(
        self: Arc<Self>,
        start: Start,
        tls: Option<CertificateStore>,
        state: watch::Sender<State>,
    ) -> Flows {
        let (deliveries, records) = mpsc::channel(CAPACITY);
        let output = Output { deliveries, state, counts: watch::Sender::default() };
        let counts = output.counts.subscribe();
        Flows { records, counts, task: tokio::spawn(self.run(start, tls, output)) }
    }

    /// The provider's name, as `--provider-name` has it.
    pub(crate) fn name(&self) -> &'static str {
        match self.provider() {
            Provider::Cilium => "cilium",
            Provider::Calico => "calico",
            Provider::Istio => "istio",
            Provider::Node => "node",
            Provider::Logs => "logs",
            Provider::Replay | Provider::Unspecified => "replay",
        }
    }

    /// The text that identifies the source in the Lease. A provider has the same flows at any
    /// address, unlike another recording.
    pub(crate) fn lease_name(&self) -> String {
        match self.history() {
            History::Complete => format!("{}:{}", self.name(), self.endpoint()),
            History::Recent | History::Unwritten | History::None => self.name().to_owned(),
        }
    }
}
