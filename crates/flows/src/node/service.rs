//! The gRPC service: one stream for each agent, with its reports in and acknowledgements out.

use std::collections::VecDeque;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use netenf_learn::{NodeState, NodeStatus, Timestamp};
use netenf_proto::netenf::v1::node_flows_server::NodeFlows;
use netenf_proto::netenf::v1::{ReportEdgesRequest, ReportEdgesResponse};
use rustls::pki_types::CertificateDer;
use tokio::sync::mpsc::PermitIterator;
use tokio::sync::mpsc::error::SendError;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::interval;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use super::agent_states::AgentStates;
use super::authenticator::{Authenticator, token};
use super::connected_nodes::{ConnectedNodes, Disconnection};
use super::convert::{Converter, window};
use super::pod_relay::PodRelay;
use super::report_sequence::{Acceptance, ReportSequences};
use crate::{Delivery, Record};

/// The most agents that report at a time: the size limit of a Kubernetes cluster.
const MAX_STREAMS: usize = 5_000;

/// The most reports of a stream that wait for their confirmation. The next one is read after that.
/// With a report every ten seconds, the receiver can be blocked for ten minutes.
const MAX_UNCONFIRMED: usize = 64;

/// The interval of the check for unavailable nodes.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The longest name of a node or a run, in bytes.
const MAX_NAME: usize = 253;

type Acknowledgement = Result<ReportEdgesResponse, Status>;

/// The gRPC service. Clones share their state.
#[derive(Debug, Clone)]
pub(super) struct Service {
    deliveries: mpsc::Sender<Delivery>,
    sequences: Arc<Mutex<ReportSequences>>,
    nodes: Arc<Mutex<ConnectedNodes>>,
    streams: Arc<Semaphore>,
    agents: AgentStates,
    pods: PodRelay,
    authenticator: Option<Arc<dyn Authenticator>>,
}

/// The stream of one agent.
struct Stream {
    service: Service,
    reports: Streaming<ReportEdgesRequest>,
    answers: mpsc::Sender<Acknowledgement>,
    /// The node that the client certificate names, if it names one.
    certified_node: Option<String>,
    /// The node of the pod whose token the agent sent, if tokens are required.
    token_node: Option<String>,
    /// The problem that the node reported last; `None` before its first report.
    problem: Option<String>,
    /// The revision of the last starting pods that were sent; `None` if the agent takes none.
    relayed: Option<u64>,
    converter: Converter,
    _permit: OwnedSemaphorePermit,
}

/// The agent that a stream belongs to.
#[derive(PartialEq, Eq)]
struct Agent {
    node: String,
    run: String,
}

// === impl Service ===

impl Service {
    pub(super) fn new(deliveries: mpsc::Sender<Delivery>, agents: AgentStates) -> Self {
        let streams = Arc::new(Semaphore::new(MAX_STREAMS));
        Self {
            deliveries,
            sequences: Arc::default(),
            nodes: Arc::default(),
            streams,
            agents,
            pods: PodRelay::default(),
            authenticator: None,
        }
    }

    pub(super) fn with_authenticator(self, authenticator: Option<Arc<dyn Authenticator>>) -> Self {
        Self { authenticator, ..self }
    }

    /// The number of open streams.
    #[cfg(test)]
    pub(super) fn streams(&self) -> usize {
        MAX_STREAMS - self.streams.available_permits()
    }

    /// Waits until the receiver of deliveries is dropped.
    pub(super) fn receiver_dropped(&self) -> impl Future<Output = ()> + use<> {
        let deliveries = self.deliveries.clone();
        async move { deliveries.closed().await }
    }

    /// Regularly reports unavailable nodes, until the receiver of deliveries is dropped.
    pub(super) async fn watch_nodes(self) {
        let mut checks = interval(CHECK_INTERVAL);
        loop {
            tokio::select! {
                _ = checks.tick() => {}
                () = self.deliveries.closed() => return,
            }
            if self.report_unavailable_nodes(Instant::now()).await.is_err() {
                return;
            }
        }
    }

    /// Reports the nodes that are unavailable at `now`.
    pub(super) async fn report_unavailable_nodes(&self, now: Instant) -> Result<(), Status> {
        loop {
            let permit = self.deliveries.reserve().await.map_err(|_| not_accepting())?;
            // The lock is held until the state is sent, so that a reconnection is reported after
            // it.
            let mut nodes = self.lock_nodes();
            let Some((node, disconnection)) = nodes.take_unavailable(now) else { return Ok(()) };
            self.agents.remove(&node);
            self.pods.remove(&node);
            let details = (disconnection.reason.as_str(), disconnection.version.as_str());
            permit.send(node_status((&node, disconnection.time), NodeState::Unavailable, details));
        }
    }

    /// Records that a stream of the node began, and reports the node's state if `first` has one.
    async fn connect(&self, first: &ReportEdgesRequest) -> Result<(), Status> {
        let permit = self.deliveries.reserve().await.map_err(|_| not_accepting())?;
        let mut nodes = self.lock_nodes();
        nodes.connect(&first.node);
        self.agents.connect(first);
        if first.sequence > 0 {
            permit.send(reported_status(first));
        }
        Ok(())
    }

    /// Records that a stream of the node ended.
    fn disconnect(&self, Agent { node, run }: &Agent, disconnection: Disconnection) {
        self.agents.disconnect(node, run);
        self.lock_nodes().disconnect(node, disconnection, Instant::now());
    }

    fn lock_nodes(&self) -> MutexGuard<'_, ConnectedNodes> {
        self.nodes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn lock_sequences(&self) -> MutexGuard<'_, ReportSequences> {
        self.sequences.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[tonic::async_trait]
impl NodeFlows for Service {
    type ReportEdgesStream = ReceiverStream<Acknowledgement>;

    async fn report_edges(
        &self,
        request: Request<Streaming<ReportEdgesRequest>>,
    ) -> Result<Response<Self::ReportEdgesStream>, Status> {
        let permit = self.streams.clone().try_acquire_owned().map_err(|_| {
            Status::resource_exhausted(format!("the limit of {MAX_STREAMS} streams is reached"))
        })?;
        let certificates = request.peer_certs();
        let certified_node = certificates.and_then(|all| all.first().and_then(certified_node));
        let token = token(request.metadata()).map(str::to_owned);
        let token_node = match &self.authenticator {
            Some(authenticator) => Some(authenticator.node_of(&token?).await?),
            None => None,
        };
        let (answers, acknowledgements) = mpsc::channel(1);
        let stream = Stream {
            service: self.clone(),
            reports: request.into_inner(),
            answers,
            certified_node,
            token_node,
            problem: None,
            relayed: None,
            converter: Converter::default(),
            _permit: permit,
        };
        tokio::spawn(stream.run());
        Ok(Response::new(ReceiverStream::new(acknowledgements)))
    }
}

// === impl Stream ===

impl Stream {
    async fn run(mut self) {
        let Err(status) = self.serve().await else { return };
        // Fails only if the agent disconnected.
        let _ = self.answers.send(Err(status)).await;
    }

    /// Serves the stream. The first report decides which agent it belongs to.
    async fn serve(&mut self) -> Result<(), Status> {
        let Some(first) = self.first_report().await? else { return Ok(()) };
        let agent = self.agent(&first)?;
        let mut confirmed = self.service.lock_sequences().subscribe(&agent.node, &agent.run);
        self.service.connect(&first).await?;
        self.problem = (first.sequence > 0).then(|| first.problem.clone());
        let version = first.version.clone();
        let result = self.receive(first, &agent, &mut confirmed).await;
        let reason = result.as_ref().err().map_or("the stream ended", Status::message).to_owned();
        self.service.disconnect(&agent, Disconnection { time: now(), reason, version });
        if confirmed.has_changed().unwrap_or_default() {
            // Then the agent need not send these reports again, to another replica.
            let _ = self.acknowledge(latest(&mut confirmed)).await;
        }
        result
    }

    /// Receives reports one by one, and acknowledges confirmed ones in between.
    async fn receive(
        &mut self,
        first: ReportEdgesRequest,
        agent: &Agent,
        confirmed: &mut watch::Receiver<u64>,
    ) -> Result<(), Status> {
        let mut unconfirmed = VecDeque::from_iter(self.accept(&first, agent, confirmed).await?);
        loop {
            let last_confirmed = *confirmed.borrow();
            while unconfirmed.front().is_some_and(|sequence| *sequence <= last_confirmed) {
                unconfirmed.pop_front();
            }
            let has_room = unconfirmed.len() < MAX_UNCONFIRMED;
            tokio::select! {
                // Acknowledgements come first, even if the receiver of deliveries is dropped.
                biased;
                changed = confirmed.changed() => {
                    changed.map_err(|_| not_accepting())?;
                    self.acknowledge(latest(confirmed)).await?;
                }
                report = self.reports.message(), if has_room => match report? {
                    Some(report) => unconfirmed.extend(self.accept(&report, agent, confirmed).await?),
                    None => return self.acknowledge_rest(confirmed).await,
                },
                (revision, pods) = self.service.pods.next_after(self.relayed.unwrap_or_default(), &agent.node),
                    if self.relayed.is_some() =>
                {
                    self.relayed = Some(revision);
                    let answer = ReportEdgesResponse { acknowledged_sequence: 0, starting_pods: Some(pods) };
                    self.answers.send(Ok(answer)).await.map_err(|_| disconnected())?;
                }
                () = self.answers.closed() => return Ok(()),
                () = self.service.deliveries.closed() => return Err(not_accepting()),
            }
        }
    }

    /// Acknowledges the remaining reports of an agent that sends no more, until it disconnects.
    async fn acknowledge_rest(&self, confirmed: &mut watch::Receiver<u64>) -> Result<(), Status> {
        loop {
            tokio::select! {
                biased;
                changed = confirmed.changed() => changed.map_err(|_| not_accepting())?,
                () = self.answers.closed() => return Ok(()),
                () = self.service.deliveries.closed() => return Err(not_accepting()),
            }
            self.acknowledge(latest(confirmed)).await?;
        }
    }

    async fn first_report(&mut self) -> Result<Option<ReportEdgesRequest>, Status> {
        tokio::select! {
            report = self.reports.message() => report,
            () = self.service.deliveries.closed() => Err(not_accepting()),
        }
    }

    /// Checks and delivers a report, and returns its sequence number. A duplicate is answered with
    /// the last acknowledgement, and gives `None`, like a message with only a version of policies.
    async fn accept(
        &mut self,
        report: &ReportEdgesRequest,
        agent: &Agent,
        confirmed: &mut watch::Receiver<u64>,
    ) -> Result<Option<u64>, Status> {
        if self.agent(report)? != *agent {
            return Err(Status::invalid_argument("node and run must not change within a stream"));
        }
        self.service.agents.update(report);
        if let Some(starting) = &report.starting_pods {
            // An agent that has not taken over must not erase the list of the last one.
            if report.policy_version != Some(0) || !starting.pods.is_empty() {
                self.service.pods.set(&agent.node, &starting.pods);
            }
            self.relayed.get_or_insert(0);
        }
        if report.sequence == 0 && report.policy_version.is_some() {
            return Ok(None);
        }
        if report.sequence == 0 {
            return Err(Status::invalid_argument("sequence must be at least 1"));
        }
        let records = self.converter.report(report, now()).map_err(Status::invalid_argument)?;
        if self.problem.as_ref() != Some(&report.problem) {
            self.problem = Some(report.problem.clone());
            self.service
                .deliveries
                .send(reported_status(report))
                .await
                .map_err(|_| not_accepting())?;
        }
        if self.deliver(report, records, confirmed).await? {
            return Ok(Some(report.sequence));
        }
        self.acknowledge(latest(confirmed)).await?;
        Ok(None)
    }

    /// Delivers all records of a report. False if the report is a duplicate; then nothing is
    /// delivered.
    async fn deliver(
        &mut self,
        report: &ReportEdgesRequest,
        records: Vec<Record>,
        confirmed: &mut watch::Receiver<u64>,
    ) -> Result<bool, Status> {
        let deliveries = self.service.deliveries.clone();
        // Three more than the records: missing reports, an interruption, and the receipt.
        let permits = deliveries.reserve_many(records.len() + 3);
        let mut permits = self.wait_for_permits(pin!(permits), confirmed).await?;
        // No await from here on: the report is delivered completely or not at all.
        let Self { service, converter, .. } = self;
        let acceptance =
            service.lock_sequences().accept(&report.node, &report.run, report.sequence);
        let Acceptance::New { missing, receipt } = acceptance else { return Ok(false) };
        let missing = (missing > 0).then(|| converter.missing(&report.node, missing, now()));
        let records = missing.into_iter().chain(records).map(Delivery::Record);
        let restart = service.lock_sequences().add_window(
            &report.node,
            report.sequence,
            window(report, now()),
        );
        let records = records.chain(restart.map(Delivery::Interruption));
        for (delivery, permit) in records.chain([Delivery::Receipt(receipt)]).zip(&mut permits) {
            permit.send(delivery);
        }
        Ok(true)
    }

    /// Waits for room in the channel of deliveries. Meanwhile it acknowledges reports: a receiver
    /// that accepts no more may still confirm earlier ones.
    async fn wait_for_permits<'a>(
        &self,
        mut permits: Pin<
            &mut impl Future<Output = Result<PermitIterator<'a, Delivery>, SendError<()>>>,
        >,
        confirmed: &mut watch::Receiver<u64>,
    ) -> Result<PermitIterator<'a, Delivery>, Status> {
        loop {
            tokio::select! {
                biased;
                changed = confirmed.changed() => {
                    changed.map_err(|_| not_accepting())?;
                    self.acknowledge(latest(confirmed)).await?;
                }
                permits = &mut permits => return permits.map_err(|_| not_accepting()),
                () = self.answers.closed() => return Err(disconnected()),
            }
        }
    }

    /// Acknowledges all reports up to `sequence`.
    async fn acknowledge(&self, sequence: u64) -> Result<(), Status> {
        if sequence == 0 {
            return Ok(());
        }
        let answer = ReportEdgesResponse { acknowledged_sequence: sequence, starting_pods: None };
        self.answers.send(Ok(answer)).await.map_err(|_| disconnected())
    }

    /// The agent that the report names, if its certificate and its token allow that.
    fn agent(&self, report: &ReportEdgesRequest) -> Result<Agent, Status> {
        let is_valid = |letter: char| letter.is_ascii_alphanumeric() || ".-".contains(letter);
        let node = &report.node;
        if node.is_empty() || node.len() > MAX_NAME || !node.chars().all(is_valid) {
            return Err(Status::invalid_argument("node is not a valid node name"));
        }
        if report.run.is_empty() || report.run.len() > MAX_NAME {
            return Err(Status::invalid_argument(format!("run must have 1 to {MAX_NAME} bytes")));
        }
        if let Some(own) = self.token_node.as_ref().filter(|own| *own != node) {
            return Err(Status::permission_denied(format!(
                "the agent of the node {own} cannot report for the node {node}"
            )));
        }
        match &self.certified_node {
            Some(own) if own != node => Err(Status::permission_denied(format!(
                "the certificate of the node {own} cannot report for the node {node}"
            ))),
            Some(_) | None => Ok(Agent { node: node.clone(), run: report.run.clone() }),
        }
    }
}

fn latest(confirmed: &mut watch::Receiver<u64>) -> u64 {
    *confirmed.borrow_and_update()
}

/// The state of a node that reports. One with a problem counts as not reporting, since some of its
/// connections are missing.
fn reported_status(report: &ReportEdgesRequest) -> Delivery {
    let state = if report.problem.is_empty() { NodeState::Connected } else { NodeState::Error };
    node_status((&report.node, now()), state, (&report.problem, &report.version))
}

/// The state of a node since `time`, with an error message and the version of its agent.
fn node_status(
    (node, time): (&str, Timestamp),
    state: NodeState,
    (message, version): (&str, &str),
) -> Delivery {
    let text = |text: &str| -> Option<Arc<str>> {
        let text: String =
            text.chars().filter(|letter| !letter.is_control()).take(MAX_NAME).collect();
        (!text.is_empty()).then(|| text.into())
    };
    Delivery::Record(Record::NodeStatus(NodeStatus {
        state,
        nodes: vec![node.into()],
        message: text(message),
        version: text(version),
        time: Some(time),
    }))
}

fn disconnected() -> Status {
    Status::cancelled("the agent disconnected")
}

/// The receiver of deliveries was dropped.
fn not_accepting() -> Status {
    Status::unavailable("this replica accepts no reports; try again to reach the leader")
}

fn now() -> Timestamp {
    Timestamp::from(SystemTime::now())
}

/// The node that a client certificate names by the URI `spiffe://DOMAIN/node/NAME`. A certificate
/// without such a URI may report for any node: agents that get it from a Secret all share it.
fn certified_node(certificate: &CertificateDer<'_>) -> Option<String> {
    let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
    certificate.valid_uri_names().find_map(|uri| {
        let (domain, path) = uri.strip_prefix("spiffe://")?.split_once('/')?;
        let name = path.strip_prefix("node/")?;
        (!domain.is_empty() && !name.is_empty() && !name.contains('/')).then(|| name.to_owned())
    })
}
