//! Flows that node agents report. The test acts as a node agent.

use std::time::Duration;

use netenf_proto::netenf::v1;
use netenf_proto::netenf::v1::node_flows_client::NodeFlowsClient;
use netenf_proto::netenf::v1::watch_flows_response::Event;
use netenf_proto::netenf::v1::{
    EdgeReport, ReportEdgesRequest, ReportEdgesResponse, WatchFlowsRequest,
};
use netenf_testkit::control_plane::{Client, ControlPlane, Loan};
use serde_json::Value;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::{Channel, Endpoint};
use tonic::{Status, Streaming};

use super::{Agent, TIMEOUT, client, demo_cluster, wait_for};

mod released;
mod tls;
mod token;

/// The node agent of `n1`.
struct Node {
    reports: mpsc::Sender<ReportEdgesRequest>,
    responses: Streaming<ReportEdgesResponse>,
    sequence: u64,
}

impl Node {
    async fn connect(agent: &Agent) -> Self {
        let address = format!("http://{}", agent.address("node"));
        let endpoint = Endpoint::from_shared(address).unwrap();
        Self::connect_with(endpoint.connect_lazy()).await.unwrap()
    }

    async fn connect_with(channel: Channel) -> Result<Self, Status> {
        Self::connect_with_token(channel, None).await
    }

    async fn connect_with_token(channel: Channel, token: Option<&str>) -> Result<Self, Status> {
        let (reports, receiver) = mpsc::channel(8);
        let mut stream = tonic::Request::new(ReceiverStream::new(receiver));
        if let Some(token) = token {
            stream
                .metadata_mut()
                .insert("authorization", format!("Bearer {token}").parse().unwrap());
        }
        let responses = NodeFlowsClient::new(channel).report_edges(stream).await?;
        Ok(Self { reports, responses: responses.into_inner(), sequence: 0 })
    }

    /// Sends a report, and waits until the agent has written it.
    async fn report(&mut self, edges: Vec<EdgeReport>) {
        self.send(edges).await;
        self.acknowledged().await;
    }

    async fn send(&mut self, edges: Vec<EdgeReport>) {
        self.sequence += 1;
        let now = Some(std::time::SystemTime::now().into());
        let report = ReportEdgesRequest {
            node: "n1".into(),
            run: "one".into(),
            sequence: self.sequence,
            window_start: now,
            window_end: now,
            edges,
            version: "1.2.3".into(),
            ..ReportEdgesRequest::default()
        };
        self.reports.send(report).await.unwrap();
    }

    /// Waits until all reports are acknowledged.
    async fn acknowledged(&mut self) {
        let acknowledged = async {
            while self.responses.message().await.unwrap().unwrap().acknowledged_sequence
                < self.sequence
            {}
        };
        timeout(TIMEOUT, acknowledged).await.unwrap();
    }
}

/// Connections from the Deployment `web` to `db`.
fn edge(port: u32) -> EdgeReport {
    let endpoint = |name: &str| v1::Peer {
        kind: v1::PeerKind::Workload.into(),
        workload: Some(v1::Workload {
            namespace: "shop".into(),
            kind: "Deployment".into(),
            name: name.into(),
        }),
        ..v1::Peer::default()
    };
    EdgeReport {
        edge: Some(v1::Edge {
            source: Some(endpoint("web")),
            destination: Some(endpoint("db")),
            direction: v1::Direction::Egress.into(),
            protocol: v1::Protocol::Tcp.into(),
            port,
        }),
        count: 3,
        answered: Some(2),
        verdict: v1::Verdict::Allow.into(),
        ..EdgeReport::default()
    }
}

/// Starts an agent that learns from node agents, and writes at the given interval.
fn start(account: &Client, name: &str, interval: &str) -> Agent {
    let interval = format!("--learning-flush-interval={interval}");
    let status = "--wnp-status-update-interval=200ms";
    let source = ["--provider-name=node", "--provider-tls-mode=insecure", &interval, status];
    Agent::start_with(account, name, &[&source[..], &["--provider-endpoint=127.0.0.1:0"]].concat())
}

/// Borrows a control plane with the Deployments `web` and `db`, and starts an agent.
fn start_cluster(interval: &str) -> (Loan, Client, Agent) {
    let (plane, account) = demo_cluster();
    for name in ["web", "db"] {
        let image = format!("--image={name}");
        plane.admin().kubectl(&["create", "deployment", name, &image, "-n=shop"]).unwrap();
    }
    let agent = start(&account, "one", interval);
    (plane, account, agent)
}

#[tokio::test(flavor = "multi_thread")]
async fn reported_flows_become_a_proposal() {
    let (plane, _account, agent) = start_cluster("200ms");
    let mut node = Node::connect(&agent).await;
    node.report(vec![edge(5432), EdgeReport { answered: Some(0), ..edge(81) }]).await;
    let get = ["get", "wnpp/deployment-web-egress", "-n=shop", "-o=json", "--ignore-not-found"];
    let rules = || {
        let object: Value = serde_json::from_str(&plane.admin().kubectl(&get)?).unwrap_or_default();
        let rules = object.pointer("/status/rules").and_then(Value::as_array).cloned();
        Ok(rules.filter(|rules| !rules.is_empty()).map(|rules| (rules, object)))
    };
    let (rules, object) = wait_for(TIMEOUT, "the proposal exists", rules).unwrap();
    let fields =
        |rule: &Value| (rule["peer"]["name"].clone(), rule["port"].clone(), rule["count"].clone());
    let observed: Vec<_> =
        rules.iter().filter(|rule| rule["provenance"] == "observed").map(fields).collect();
    // All three connections count, although one was not answered.
    assert_eq!(observed, [("db".into(), 5432.into(), 3.into())], "{object}");
    // Connections that were never answered are listed as uncovered.
    let uncovered = object.pointer("/status/uncovered").and_then(Value::as_array).unwrap();
    let uncovered: Vec<_> =
        uncovered.iter().map(|it| (it["port"].clone(), it["reason"].clone())).collect();
    assert_eq!(uncovered, [(81.into(), "Unanswered".into())], "{object}");

    let status = client(&agent).status(v1::StatusRequest {}).await.unwrap().into_inner();
    let [source] = status.sources.as_slice() else { panic!("{:?}", status.sources) };
    assert_eq!(
        (source.provider(), source.state()),
        (v1::Provider::Node, v1::SourceState::Streaming)
    );
    assert_eq!(source.endpoint, "127.0.0.1:0");
    // The provider of flows is not an enforcer of policies.
    assert_eq!(status.enforcer, "");
    assert_eq!((source.nodes.len(), source.nodes[0].name.as_str()), (1, "n1"));
    assert_eq!(source.nodes[0].state(), v1::SourceState::Streaming);
    assert_eq!((source.nodes[0].message.as_str(), source.nodes[0].version.as_str()), ("", "1.2.3"));
}

/// Whether the proposal of `web` has a rule for the port.
fn has_rule(plane: &ControlPlane, port: u32) -> bool {
    let path = "-o=jsonpath={.status.rules[*].port}";
    let get = ["get", "wnpp/deployment-web-egress", "-n=shop", path, "--ignore-not-found"];
    plane.admin().kubectl(&get).unwrap().split(' ').any(|own| own == port.to_string())
}

/// Waits until the agent has received an observation.
async fn wait_for_observation(agent: &Agent) {
    let request = WatchFlowsRequest { follow: true, last: 1, ..WatchFlowsRequest::default() };
    let mut watching = client(agent).watch_flows(request).await.unwrap().into_inner();
    timeout(TIMEOUT, watching.message()).await.unwrap().unwrap().unwrap();
}

/// A report is acknowledged only when it is written. So a node agent sends it again to the next
/// replica. An agent that is stopped with SIGTERM writes it first.
#[tokio::test(flavor = "multi_thread")]
async fn a_report_survives_a_killed_agent() {
    let (plane, account, agent) = start_cluster("1h");
    let mut node = Node::connect(&agent).await;
    node.send(vec![edge(5432)]).await;
    wait_for_observation(&agent).await;
    let answer = timeout(Duration::from_millis(300), node.responses.message()).await;
    assert!(answer.is_err(), "acknowledged before it is written: {answer:?}");
    drop(agent);
    assert!(node.responses.message().await.is_err(), "the stream is closed");
    assert!(!has_rule(&plane, 5432));

    let agent = start(&account, "two", "1h");
    let mut node = Node::connect(&agent).await;
    node.send(vec![edge(5432)]).await;
    wait_for_observation(&agent).await;
    agent.stop();
    node.acknowledged().await;
    assert!(has_rule(&plane, 5432));
}

/// A slow reader receives the number of observations that it missed, and does not block others.
#[tokio::test(flavor = "multi_thread")]
async fn a_slow_reader_receives_the_number_of_missed_flows() {
    const REPORTS: u32 = 20;
    let (_plane, _account, agent) = start_cluster("200ms");
    let request = WatchFlowsRequest { follow: true, ..WatchFlowsRequest::default() };
    let mut watching = client(&agent).watch_flows(request).await.unwrap().into_inner();
    let mut node = Node::connect(&agent).await;
    for number in 0..REPORTS {
        // Different Services, since observations that differ only in the decision are merged.
        let through = |service| {
            let mut through = EdgeReport { answered: Some(3), ..edge(1 + number) };
            let destination = through.edge.as_mut().unwrap().destination.as_mut().unwrap();
            destination.service = format!("shop/db{service}");
            through
        };
        node.report((0..1_000).map(through).collect()).await;
    }
    let all = u64::from(REPORTS) * 1_000;
    let (mut received, mut missed) = (0, 0);
    let read = async {
        while received + missed < all {
            match watching.message().await.unwrap().unwrap().event.unwrap() {
                Event::Observation(_) => received += 1,
                Event::Loss(loss) => {
                    assert_eq!(loss.reason, "the reader of this stream was too slow");
                    missed += loss.count;
                }
            }
        }
    };
    timeout(TIMEOUT, read).await.unwrap();
    assert_eq!(received + missed, all);
    assert!(missed > 0 && received > 0, "{received} received, {missed} missed");
    // The stream continues with new observations.
    node.report(vec![EdgeReport { answered: None, ..edge(9999) }]).await;
    let Event::Observation(next) = watching.message().await.unwrap().unwrap().event.unwrap() else {
        panic!("expected an observation")
    };
    assert_eq!((next.edge.unwrap().port, next.count, next.node.as_str()), (9999, 3, "n1"));
    assert_eq!(next.provider, i32::from(v1::Provider::Node));
}

/// A policy that allows the Deployment `web` to connect only to `db` on port 5432.
const POLICY: &str = r"
apiVersion: networkenforcer.kubewarden.io/v1alpha1
kind: WorkloadNetworkPolicy
metadata: {name: deployment-web-egress, namespace: shop}
spec:
  backend: kubernetes
  mode: protect
  targetRef: {kind: Deployment, name: web}
  direction: Egress
  kubernetes:
    podSelector: {matchLabels: {app: web}}
    policyTypes: [Egress]
    egress: [{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{protocol: TCP, port: 5432}]}]
";

/// A denied connection is in the status, with the same id as in the watched flows, when the report
/// is acknowledged.
#[tokio::test(flavor = "multi_thread")]
async fn a_denied_connection_is_a_violation() {
    let (plane, _account, agent) = start_cluster("200ms");
    plane.admin().kubectl_with_input(POLICY, &["apply", "-f", "-"]).unwrap();
    let native =
        ["get", "netpol/deployment-web-egress", "-n=shop", "-o=name", "--ignore-not-found"];
    let exists = || Ok(plane.admin().kubectl(&native)?.contains('/').then_some(()));
    wait_for(TIMEOUT, "the native policy exists", exists).unwrap();
    let request = WatchFlowsRequest { follow: true, ..WatchFlowsRequest::default() };
    let mut watching = client(&agent).watch_flows(request).await.unwrap().into_inner();
    let policy = v1::PolicyRef {
        kind: "WorkloadNetworkPolicy".into(),
        namespace: "shop".into(),
        name: "deployment-web-egress".into(),
    };
    let decision = v1::Decision {
        verdict: v1::Verdict::Deny.into(),
        policy: Some(policy.clone()),
        ..v1::Decision::default()
    };
    let denied = EdgeReport {
        verdict: v1::Verdict::Deny.into(),
        answered: None,
        decision: Some(decision),
        ..edge(81)
    };
    let mut node = Node::connect(&agent).await;
    node.report(vec![denied]).await;

    let get = ["get", "wnp/deployment-web-egress", "-n=shop", "-o=json"];
    let object: Value = serde_json::from_str(&plane.admin().kubectl(&get).unwrap()).unwrap();
    let [violation] = object["status"]["violations"].as_array().unwrap().as_slice() else {
        panic!("{object}")
    };
    assert_eq!((&violation["dstPort"], &violation["count"]), (&81.into(), &3.into()));
    assert_eq!(violation["action"], "protect");
    let Event::Observation(observation) = watching.message().await.unwrap().unwrap().event.unwrap()
    else {
        panic!("expected an observation")
    };
    assert_eq!(
        (observation.outcome(), observation.verdict()),
        (v1::Outcome::Violation, v1::Verdict::Deny)
    );
    assert_eq!(violation["id"], observation.violation);
    let decision = observation.decision.unwrap();
    assert_eq!((decision.verdict(), decision.mode()), (v1::Verdict::Deny, v1::Mode::Protect));
    assert_eq!((decision.policy, decision.rule), (Some(policy), None));
}
