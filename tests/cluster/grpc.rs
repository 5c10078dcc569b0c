//! The gRPC server of the agent (`netenf.v1`).

use std::time::Duration;

use netenf_proto::netenf::v1;
use netenf_proto::netenf::v1::controller_client::ControllerClient;
use netenf_testkit::control_plane::{Client, Loan};
use netenf_testkit::deadline::wait_for;
use tonic::transport::{Channel, Endpoint};

use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::plane;

mod explain;
mod node;
mod status;
mod watch;

const TIMEOUT: Duration = Duration::from_mins(1);

/// Borrows a control plane with the namespaces of the demo, and creates the account of the agent.
fn demo_cluster() -> (Loan, Client) {
    let plane = plane();
    for namespace in ["shop", "monitoring"] {
        Kubectl::in_new_namespace(plane.admin(), namespace);
    }
    let account = account(&plane);
    (plane, account)
}

/// Starts an agent, and waits until it has learned the recording of the demo.
fn agent_with_demo_flows(account: &Client) -> Agent {
    let recording = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/demo/flows.jsonl");
    let endpoint = format!("--provider-endpoint={recording}");
    let agent = Agent::start_with(account, "one", &["--provider-name=replay", &endpoint]);
    let is_done = || Ok((agent.has_ended() && agent.has_learned()).then_some(()));
    wait_for(TIMEOUT, "the recording is learned", is_done)
        .unwrap_or_else(|error| panic!("{error}: {}", agent.describe()));
    agent
}

/// A client with small buffers, so that a slow reader blocks the stream soon.
fn client(agent: &Agent) -> ControllerClient<Channel> {
    let endpoint = Endpoint::from_shared(format!("http://{}", agent.address("grpc"))).unwrap();
    let endpoint =
        endpoint.initial_stream_window_size(1 << 16).initial_connection_window_size(1 << 16);
    ControllerClient::new(endpoint.connect_lazy())
}

/// All events in the response to a request without `follow`.
async fn watched_flows(
    agent: &Agent,
    request: v1::WatchFlowsRequest,
) -> Vec<v1::watch_flows_response::Event> {
    let mut stream = client(agent).watch_flows(request).await.unwrap().into_inner();
    let mut all = Vec::new();
    while let Some(message) = stream.message().await.unwrap() {
        all.extend(message.event);
    }
    all
}
