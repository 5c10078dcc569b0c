//! The client of a node agent: sends reports until they are acknowledged.

use std::path::Path;

use netenf_proto::netenf::v1::{ReportEdgesRequest, ReportEdgesResponse, StartingPods};
use prost::Message as _;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::live::client::{StreamReader, keep_connected};
use crate::live::connection::Connection;
use crate::live::{State, Target};

const METHOD: &str = "/netenf.v1.NodeFlows/ReportEdges";

/// The reports of a run that are not acknowledged.
pub trait ReportQueue: Sync {
    /// Waits for the first such report with a number above `sequence`. May be cancelled.
    fn next_after(&self, sequence: u64) -> impl Future<Output = ReportEdgesRequest> + Send;

    /// Waits until the message with the state of the enforcer differs from `sent`, and returns it. May
    /// be cancelled.
    fn next_state(
        &self,
        sent: Option<&ReportEdgesRequest>,
    ) -> impl Future<Output = ReportEdgesRequest> + Send;

    /// Takes the starting pods of another node.
    fn receive_starting_pods(&self, pods: StartingPods);

    /// Drops the reports up to `sequence`.
    fn acknowledge(&self, sequence: u64);
}

struct Sender<'a, Q> {
    queue: &'a Q,
    token_file: Option<&'a Path>,
    state: &'a watch::Sender<State>,
}

/// Sends reports to the controller at `target`, and connects again after each failure. The state is
/// [`State::Streaming`] from the first acknowledgement of a stream on.
pub async fn send(
    queue: &impl ReportQueue,
    target: Target,
    token_file: Option<&Path>,
    state: &watch::Sender<State>,
) -> ! {
    state.send_replace(State::Connecting);
    let on_failure = |failure| set_state(state, State::Failed(failure));
    keep_connected(Sender { queue, token_file, state }, target, on_failure).await
}

// === impl Sender ===

impl<Q: ReportQueue> StreamReader for Sender<'_, Q> {
    const ACTION: &'static str = "report to";
    const SERVER: &'static str = "the controller";
    const WRONG_SERVER: &'static str = "check that it has the provider node, and that the certificate and the token are those of this node";

    async fn read(&mut self, connection: &Connection) -> Result<!, Status> {
        // The kubelet replaces the token before it expires.
        let token = self.token_file.map(std::fs::read_to_string).transpose().map_err(|error| {
            Status::unauthenticated(format!("cannot read --provider-token-file: {error}"))
        })?;
        let (requests, stream) = mpsc::channel(1);
        let sending = async {
            let (mut sequence, mut state) = (0, None);
            // If the stream breaks, the answers end with the cause.
            while let Ok(permit) = requests.reserve().await {
                let report = tokio::select! {
                    biased;
                    report = self.queue.next_state(state.as_ref()) => report,
                    report = self.queue.next_after(sequence) => report,
                };
                sequence = sequence.max(report.sequence);
                permit.send(report.encode_to_vec());
                if report.policy_version.is_some() {
                    state = Some(report);
                }
            }
            std::future::pending().await
        };
        let receiving = async {
            let mut answers =
                connection.exchange(METHOD, token.as_deref(), ReceiverStream::new(stream)).await?;
            while let Some(answer) = answers.message().await? {
                let answer = ReportEdgesResponse::decode(answer);
                let answer = answer.map_err(|error| Status::data_loss(error.to_string()))?;
                if let Some(pods) = answer.starting_pods {
                    self.queue.receive_starting_pods(pods);
                }
                self.queue.acknowledge(answer.acknowledged_sequence);
                set_state(self.state, State::Streaming);
            }
            Err(Status::unavailable("the stream ended"))
        };
        tokio::select! {
            result = sending => result,
            result = receiving => result,
        }
    }
}

/// Sets the state, and logs each change.
fn set_state(state: &watch::Sender<State>, new: State) {
    if *state.borrow() != new {
        match new.problem() {
            Some(problem) => tracing::warn!("{problem}"),
            None => tracing::info!("the controller accepts the reports"),
        }
        state.send_replace(new);
    }
}
