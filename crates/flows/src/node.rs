//! The server that netenf's node agents report flows to (gRPC service `netenf.v1.NodeFlows`), its
//! client, and the recording that an agent writes without a server.
//!
//! ```text
//! node agent ── ReportEdges ──► tls ──► service ──► report_sequence ──► Delivery ──► receiver
//!      ▲                                                                                 │
//!      └────────────── acknowledged sequence ◄────────────── Receipt::confirm ◄──────────┘
//! ```
//!
//! **No loss is silent.** A report is acknowledged when the receiver has confirmed it. Until then
//! the agent keeps it, and sends it again after a broken stream. Missing reports, edges that cannot
//! be read and losses that the agent reports become [`crate::Record::Lost`].
//!
//! **Nothing is counted twice** within one call of [`serve`]: a report is delivered completely or
//! not at all, and only once ([`crate::Receipt`]). The next call starts without that history, and accepts
//! again what was not acknowledged.

use std::sync::Arc;

use netenf_proto::netenf::v1::node_flows_server::NodeFlowsServer;
use netenf_tls::ServerTls;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

use crate::{Delivery, grpc_server};
use service::Service;

mod agent_states;
mod authenticator;
mod connected_nodes;
mod convert;
mod pod_relay;
mod recording;
mod report_sequence;
#[cfg(test)]
mod sample;
mod sender;
mod service;

pub use agent_states::AgentStates;
pub use authenticator::{Authenticator, TOKEN_AUDIENCE};
pub use convert::{MAX_LOSSES, MAX_REPORT_EDGES};
pub use pod_relay::MAX_POD_ADDRESSES;
pub use recording::recording_lines;
pub use sender::{ReportQueue, send};

/// The capacity that the channel of deliveries needs: the records of one report, the loss of the
/// reports missing before it, an interruption, and its receipt.
pub const CHANNEL_CAPACITY: usize = 4_096;

const _: () =
    assert!(convert::MAX_RECORDS + 3 <= CHANNEL_CAPACITY, "a report fits into the channel");

/// The longest report, in bytes.
pub const MAX_REPORT_BYTES: usize = 2 << 20;

/// The most streams of a connection. An agent needs one, and a second one while the first breaks.
const MAX_STREAMS: u32 = 4;

/// Accepts reports until the receiver of `deliveries` is dropped. Without `tls` every client that
/// reaches the address may report. Without an `authenticator` it may do so for any node that its
/// certificate allows.
///
/// # Errors
/// If the server fails.
pub async fn serve(
    listener: TcpListener,
    tls: Option<ServerTls>,
    authenticator: Option<Arc<dyn Authenticator>>,
    deliveries: mpsc::Sender<Delivery>,
    agents: AgentStates,
) -> Result<(), tonic::transport::Error> {
    agents.restart(std::time::Instant::now());
    run(listener, tls, Service::new(deliveries, agents).with_authenticator(authenticator)).await
}

async fn run(
    listener: TcpListener,
    tls: Option<ServerTls>,
    service: Service,
) -> Result<(), tonic::transport::Error> {
    let node_watch = tokio::spawn(service.clone().watch_nodes());
    let receiver_dropped = service.receiver_dropped();
    let service = NodeFlowsServer::new(service).max_decoding_message_size(MAX_REPORT_BYTES);
    let router = grpc_server::builder(MAX_STREAMS).add_service(service);
    let result = grpc_server::serve(router, listener, tls, |_| {}, receiver_dropped).await;
    node_watch.abort();
    result
}

#[cfg(test)]
mod tests;
