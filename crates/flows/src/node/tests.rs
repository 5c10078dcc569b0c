//! Tests of the server with real gRPC clients.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use netenf_learn::{NodeState, NodeStatus};
use netenf_proto::netenf::v1::node_flows_client::NodeFlowsClient;
use netenf_proto::netenf::v1::{EdgeReport, Loss, ReportEdgesRequest, ReportEdgesResponse};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Endpoint;
use tonic::{Code, Status, Streaming};

use super::sample::{edge, report};
use super::*;
use crate::{Receipt, Record};

mod authority;
mod secured;

/// The time limit of everything that should happen at once.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A running server, and the receiver of its deliveries.
struct Server {
    address: SocketAddr,
    deliveries: mpsc::Receiver<Delivery>,
    task: JoinHandle<Result<(), tonic::transport::Error>>,
    versions: AgentStates,
}

/// A client that reports as a node agent.
struct Agent {
    reports: mpsc::Sender<ReportEdgesRequest>,
    answers: Streaming<ReportEdgesResponse>,
}

impl Server {
    async fn start(tls: Option<ServerTls>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let (sender, deliveries) = mpsc::channel(CHANNEL_CAPACITY);
        let versions = AgentStates::default();
        let task = tokio::spawn(serve(listener, tls, None, sender, versions.clone()));
        Self { address, deliveries, task, versions }
    }

    async fn delivery(&mut self) -> Delivery {
        timeout(TIMEOUT, self.deliveries.recv()).await.unwrap().unwrap()
    }

    /// The next report: its counts of flows and lost events, and its receipt.
    async fn next_report(&mut self) -> ((u64, u64), Receipt) {
        let (mut flows, mut lost) = (0, 0);
        loop {
            match self.delivery().await {
                Delivery::Record(Record::Flow(flow)) => flows += flow.connections,
                Delivery::Record(Record::Lost(one)) => lost += one.count,
                Delivery::Record(Record::NodeStatus(_)) | Delivery::Interruption(_) => {}
                Delivery::Receipt(receipt) => return ((flows, lost), receipt),
            }
        }
    }

    async fn connect(&self) -> Agent {
        let endpoint = Endpoint::from_shared(format!("http://{}", self.address)).unwrap();
        Agent::connect(endpoint).await.unwrap()
    }
}

impl Agent {
    async fn connect(endpoint: Endpoint) -> Result<Self, Status> {
        let channel = endpoint.connect().await.map_err(|error| Status::from_error(error.into()))?;
        let (reports, receiver) = mpsc::channel(8);
        let mut client = NodeFlowsClient::new(channel);
        let answers = client.report_edges(ReceiverStream::new(receiver)).await?.into_inner();
        Ok(Self { reports, answers })
    }

    async fn send(&self, report: ReportEdgesRequest) {
        self.reports.send(report).await.unwrap();
    }

    /// The next acknowledged sequence number.
    async fn acknowledged(&mut self) -> Result<u64, Status> {
        let answer = timeout(TIMEOUT, self.answers.message()).await.unwrap()?;
        Ok(answer.unwrap().acknowledged_sequence)
    }

    /// The error that ends the stream.
    async fn error(mut self) -> Status {
        self.acknowledged().await.unwrap_err()
    }
}

#[tokio::test]
async fn acknowledges_confirmed_reports() {
    let mut server = Server::start(None).await;
    let mut agent = server.connect().await;
    agent.send(report(1, vec![edge(), edge()])).await;
    agent.send(report(2, vec![edge()])).await;
    let (counts, first) = server.next_report().await;
    assert_eq!(counts, (6, 0));
    let (counts, second) = server.next_report().await;
    assert_eq!(counts, (3, 0));
    // Both are delivered, and one is confirmed.
    first.confirm();
    assert_eq!(agent.acknowledged().await.unwrap(), 1);
    second.confirm();
    assert_eq!(agent.acknowledged().await.unwrap(), 2);
}

/// The connection breaks before the acknowledgement, so the agent sends the report again.
#[tokio::test]
async fn delivers_a_repeated_report_once() {
    let mut server = Server::start(None).await;
    let broken = server.connect().await;
    broken.send(report(1, vec![edge()])).await;
    let (counts, first) = server.next_report().await;
    assert_eq!(counts, (3, 0));
    drop(broken);
    let mut agent = server.connect().await;
    agent.send(report(1, vec![edge()])).await;
    agent.send(report(2, vec![edge()])).await;
    let (counts, second) = server.next_report().await;
    assert_eq!(counts, (3, 0), "the first report is not delivered again");
    first.confirm();
    assert_eq!(agent.acknowledged().await.unwrap(), 1);
    second.confirm();
    assert_eq!(agent.acknowledged().await.unwrap(), 2);
    // A confirmed report that is sent again is acknowledged at once.
    let mut again = server.connect().await;
    again.send(report(2, vec![edge()])).await;
    assert_eq!(again.acknowledged().await.unwrap(), 2);
}

#[tokio::test]
async fn reports_missing_reports_and_losses_of_the_agent() {
    let mut server = Server::start(None).await;
    let agent = server.connect().await;
    agent.send(report(1, vec![])).await;
    let losses = vec![Loss { count: 5, reason: "queue".into(), ..Loss::default() }];
    agent.send(ReportEdgesRequest { losses, ..report(4, vec![edge()]) }).await;
    assert_eq!(server.next_report().await.0, (0, 0));
    assert_eq!(server.next_report().await.0, (3, 5 + 2));
}

/// The next state of a node.
async fn next_status(server: &mut Server) -> NodeStatus {
    loop {
        if let Delivery::Record(Record::NodeStatus(status)) = server.delivery().await {
            return status;
        }
    }
}

/// An agent loses nothing between two connections, so a short gap is not reported.
#[tokio::test]
async fn a_node_is_unavailable_only_if_it_does_not_reconnect() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (sender, deliveries) = mpsc::channel(CHANNEL_CAPACITY);
    let versions = AgentStates::default();
    let service = Service::new(sender, versions.clone());
    let task = tokio::spawn(run(listener, None, service.clone()));
    let mut server = Server { address, deliveries, task, versions };
    let later = || Instant::now() + 2 * connected_nodes::UNAVAILABLE_AFTER;

    let old = server.connect().await;
    old.send(report(1, vec![])).await;
    assert_eq!(next_status(&mut server).await.state, NodeState::Connected);
    // The new stream begins before the old one ends.
    let new = server.connect().await;
    new.send(report(2, vec![])).await;
    assert_eq!(next_status(&mut server).await.state, NodeState::Connected);
    drop(old);
    wait_for_streams(&service, 1).await;
    service.report_unavailable_nodes(later()).await.unwrap();
    // The next stream begins within moments.
    drop(new);
    wait_for_streams(&service, 0).await;
    service.report_unavailable_nodes(Instant::now()).await.unwrap();
    let again = server.connect().await;
    again.send(report(3, vec![])).await;
    assert_eq!(
        next_status(&mut server).await.state,
        NodeState::Connected,
        "no other state is reported in between"
    );
    drop(again);
    wait_for_streams(&service, 0).await;
    service.report_unavailable_nodes(later()).await.unwrap();
    let status = next_status(&mut server).await;
    assert_eq!((status.state, &*status.nodes[0]), (NodeState::Unavailable, "n1"));
}

/// Waits until the service has this number of streams.
async fn wait_for_streams(service: &Service, count: usize) {
    let is_reached = async {
        while service.streams() != count {
            tokio::task::yield_now().await;
        }
    };
    timeout(TIMEOUT, is_reached).await.unwrap();
}

#[tokio::test]
async fn refuses_invalid_reports_and_accepts_others() {
    let mut server = Server::start(None).await;
    let of_node = |node: &str| ReportEdgesRequest { node: node.into(), ..report(1, vec![]) };
    let without_run = ReportEdgesRequest { run: String::new(), ..report(1, vec![]) };
    let invalid = [
        of_node(""),
        of_node("a/b"),
        of_node(&"a".repeat(254)),
        without_run,
        report(0, vec![]),
        report(1, vec![edge(); MAX_REPORT_EDGES + 1]),
    ];
    for report in invalid {
        let agent = server.connect().await;
        agent.send(report).await;
        assert_eq!(agent.error().await.code(), Code::InvalidArgument);
    }
    let agent = server.connect().await;
    agent
        .send(ReportEdgesRequest { version: "x".repeat(MAX_REPORT_BYTES), ..report(1, vec![]) })
        .await;
    assert_eq!(agent.error().await.code(), Code::OutOfRange);

    let agent = server.connect().await;
    agent.send(report(1, vec![edge()])).await;
    assert_eq!(server.next_report().await.0, (3, 0));
    // A stream belongs to one node.
    agent.send(of_node("n2")).await;
    assert_eq!(agent.error().await.code(), Code::InvalidArgument);
}

#[tokio::test]
async fn streams_end_when_the_receiver_is_dropped() {
    let server = Server::start(None).await;
    let agent = server.connect().await;
    let Server { deliveries, task, .. } = server;
    drop(deliveries);
    agent.send(report(1, vec![edge()])).await;
    assert_eq!(agent.error().await.code(), Code::Unavailable);
    timeout(TIMEOUT, task).await.unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn an_agent_that_reads_no_answers_does_not_block_others() {
    let mut server = Server::start(None).await;
    let silent = server.connect().await;
    for sequence in 1..200 {
        silent.send(report(sequence, edges(100))).await;
        server.next_report().await.1.confirm();
    }
    let mut other = server.connect().await;
    other.send(ReportEdgesRequest { node: "n2".into(), ..report(1, vec![edge()]) }).await;
    assert_eq!(server.next_report().await.0, (3, 0));
    drop(silent);
    other.send(ReportEdgesRequest { node: "n2".into(), ..report(2, vec![edge()]) }).await;
    server.next_report().await.1.confirm();
    assert_eq!(other.acknowledged().await.unwrap(), 2);
}

#[tokio::test]
async fn reads_a_bounded_number_of_unconfirmed_reports() {
    let mut server = Server::start(None).await;
    let mut agent = server.connect().await;
    let reports = agent.reports.clone();
    let sending = tokio::spawn(async move {
        for sequence in 1..=100 {
            reports.send(report(sequence, vec![])).await.unwrap();
        }
    });
    let mut receipts = Vec::new();
    while receipts.len() < 64 {
        receipts.push(server.next_report().await.1);
    }
    let more = timeout(Duration::from_millis(200), server.delivery()).await;
    assert!(more.is_err(), "{more:?}");
    receipts.into_iter().for_each(Receipt::confirm);
    for _ in 64..100 {
        server.next_report().await.1.confirm();
    }
    timeout(TIMEOUT, sending).await.unwrap().unwrap();
    while agent.acknowledged().await.unwrap() < 100 {}
}

/// This number of edges with different ports.
fn edges(count: u32) -> Vec<EdgeReport> {
    let port = |port| {
        let mut edge = edge();
        edge.edge.as_mut().unwrap().port = port;
        edge
    };
    (1..=count).map(port).collect()
}

/// A receiver that shuts down accepts no more reports, but still confirms earlier ones.
#[tokio::test]
async fn acknowledges_reports_while_the_channel_is_full() {
    let mut server = Server::start(None).await;
    let mut agent = server.connect().await;
    agent.send(report(1, vec![edge()])).await;
    agent.send(report(2, vec![edge()])).await;
    let (first, second) = (server.next_report().await.1, server.next_report().await.1);
    for sequence in 3..9 {
        agent.send(report(sequence, edges(1_000))).await;
    }
    // The stream that waits for room has reserved the rest of the channel.
    let is_full = async {
        while server.deliveries.capacity() > 0 {
            tokio::task::yield_now().await;
        }
    };
    timeout(TIMEOUT, is_full).await.unwrap();
    first.confirm();
    assert_eq!(agent.acknowledged().await.unwrap(), 1);
    second.confirm();
    drop(server.deliveries);
    assert_eq!(agent.acknowledged().await.unwrap(), 2);
    assert_eq!(agent.error().await.code(), Code::Unavailable);
}

#[tokio::test]
async fn a_version_of_policies_is_kept_and_is_no_report() {
    let mut server = Server::start(None).await;
    let agent = server.connect().await;
    let message = ReportEdgesRequest { policy_version: Some(41), ..report(0, vec![]) };
    let node = message.node.as_str().into();
    agent.send(message).await;
    agent.send(report(1, vec![edge()])).await;
    let ((flows, lost), _) = server.next_report().await;
    assert!(flows > 0 && lost == 0, "{flows} flows, {lost} lost");
    assert_eq!(
        server.versions.policy_versions(std::iter::empty(), std::time::Instant::now()),
        [(node, 41)].into()
    );
}
