//! Reads the agent's flows, across lost connections and changes of the leader.

use std::time::Duration;

use netenf_proto::netenf::v1::watch_flows_response::Event;
use netenf_proto::netenf::v1::{Loss, Observation, WatchFlowsRequest};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::seen_flows::SeenFlows;
use super::service::{Agent, Replica, describe};
use crate::error::ClientError;
use crate::retry::Retry;
use crate::runtime::Runtime;

/// Maximum number of events that wait for the reader. Beyond it, the agent counts losses.
const CAPACITY: usize = 256;

/// The longest time without an event.
const IDLE: Duration = Duration::from_millis(250);

/// After this time without a flow, the agent is asked whether it still leads.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// What happens while flows are read.
#[derive(Debug)]
pub enum FlowEvent {
    /// The stream is open, and the flows that the agent held are delivered. New ones follow.
    Connected,
    /// A flow that was not delivered before.
    Flow(Box<Observation>),
    /// Flows are missing. A count of 0 means that their number is unknown.
    Lost(Loss),
    /// The connection is lost, and is opened again.
    Interrupted {
        /// The cause.
        error: ClientError,
        /// The time until the next attempt.
        retry_in: Duration,
    },
    /// Nothing happened for a moment.
    Idle,
}

/// A blocking iterator over flows. It ends after an error.
#[derive(Debug)]
pub struct FlowStream {
    events: mpsc::Receiver<Result<FlowEvent, ClientError>>,
    runtime: Runtime,
}

struct Reader {
    agent: Agent,
    request: WatchFlowsRequest,
    events: mpsc::Sender<Result<FlowEvent, ClientError>>,
    seen: SeenFlows,
    retry: Retry,
}

// === impl FlowStream ===

impl FlowStream {
    /// Reads all flows that the agent holds and, if the request follows, new ones.
    pub fn start(agent: Agent, request: WatchFlowsRequest) -> Self {
        let (sender, events) = mpsc::channel(CAPACITY);
        let request = WatchFlowsRequest { last: u64::MAX, mark_live: true, ..request };
        let runtime = agent.runtime.clone();
        let seen = SeenFlows::default();
        let reader =
            Reader { agent, request, events: sender.clone(), seen, retry: Retry::default() };
        runtime.spawn(async move {
            tokio::select! {
                () = sender.closed() => {}
                result = reader.run() => if let Err(error) = result {
                    let _ = sender.send(Err(error)).await;
                },
            }
        });
        Self { events, runtime }
    }
}

impl Iterator for FlowStream {
    type Item = Result<FlowEvent, ClientError>;

    fn next(&mut self) -> Option<Self::Item> {
        let event = self.runtime.block_on(async { timeout(IDLE, self.events.recv()).await });
        event.unwrap_or(Some(Ok(FlowEvent::Idle)))
    }
}

// === impl Reader ===

impl Reader {
    async fn run(mut self) -> Result<(), ClientError> {
        while let Err(error) = self.read().await {
            let is_refused = matches!(error.code(), Some(401 | 403));
            let continues = self.request.follow && self.retry.was_open() && !is_refused;
            let Some(retry_in) = self.retry.on_failure().filter(|_| continues) else {
                return Err(error);
            };
            self.send(FlowEvent::Interrupted { error, retry_in }).await;
            self.seen.reconnect();
            sleep(retry_in).await;
        }
        Ok(())
    }

    async fn read(&mut self) -> Result<(), ClientError> {
        let replica = self.agent.connect().await?;
        require_source(&replica).await?;
        let mut client = replica.client.clone();
        let mut stream = replica.call(client.watch_flows(self.request.clone())).await?.into_inner();
        self.retry.on_open(Instant::now());
        loop {
            match timeout(PROBE_INTERVAL, stream.message()).await {
                Ok(Ok(Some(message))) => self.deliver(message.event).await,
                Ok(Ok(None)) if !self.request.follow => return Ok(()),
                Ok(Ok(None)) => return Err(replica.error("it ended the stream")),
                Ok(Err(status)) => return Err(replica.error(&describe(&status))),
                Err(_) => require_source(&replica).await?,
            }
        }
    }

    async fn deliver(&mut self, event: Option<Event>) {
        match event {
            Some(event) if !self.seen.add(&event) => {}
            Some(Event::Observation(flow)) => self.send(FlowEvent::Flow(Box::new(flow))).await,
            Some(Event::Loss(loss)) => self.send(FlowEvent::Lost(loss)).await,
            None => {
                if self.seen.may_have_gap() {
                    let reason = "the connection to the agent was interrupted".to_owned();
                    self.send(FlowEvent::Lost(Loss { reason, ..Loss::default() })).await;
                }
                self.send(FlowEvent::Connected).await;
            }
        }
    }

    async fn send(&self, event: FlowEvent) {
        // The task ends when the receiver is dropped.
        let _ = self.events.send(Ok(event)).await;
    }
}

/// Fails unless the replica leads and has a source.
async fn require_source(replica: &Replica) -> Result<(), ClientError> {
    if replica.leader_status().await?.sources.is_empty() {
        return Err(ClientError::agent(
            "the agent has no source of flows",
            "set the chart's value controller.provider.name",
        ));
    }
    Ok(())
}
