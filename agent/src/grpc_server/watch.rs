//! Answers `WatchFlows`: a stream of observations.
//!
//! Each observation is evaluated when it is about to be sent, by the objects and policies known
//! then. Learning only adds it to the [`FlowBuffer`](crate::flow_buffer::FlowBuffer), and never
//! waits for a client.

use std::collections::VecDeque;
use std::sync::{Arc, PoisonError};

use netenf_analysis::flow::{self, EvaluatedFlow};
use netenf_proto::netenf::v1;
use netenf_proto::netenf::v1::watch_flows_response::Event as Message;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::filter::{FlowContext, FlowSelection};
use super::{LimitedService, convert, record};
use crate::flow_buffer::{Batch, Event, Reader};

/// Maximum number of events that are evaluated at once. The index is locked during that time.
const BATCH: usize = 256;

/// Maximum number of messages that wait for a slow client, in addition to those in the buffers of
/// its connection.
const CAPACITY: usize = 64;

type Response = Result<v1::WatchFlowsResponse, Status>;

/// The stream to one client.
struct FlowWatch {
    service: LimitedService,
    selection: Arc<FlowSelection>,
    sender: mpsc::Sender<Response>,
    _permit: OwnedSemaphorePermit,
}

/// The client disconnected, or the agent is shutting down.
struct Closed;

/// Starts the stream to a client. `permit` is released at its end.
pub(super) fn start(
    service: LimitedService,
    selection: FlowSelection,
    permit: OwnedSemaphorePermit,
) -> ReceiverStream<Response> {
    let (sender, receiver) = mpsc::channel(CAPACITY);
    // Read before the client gets its answer, so that it receives every observation from then on.
    let buffer = &service.service.flow_buffer;
    let (reader, end) = (buffer.reader(), buffer.end());
    let watch = FlowWatch { service, selection: Arc::new(selection), sender, _permit: permit };
    tokio::spawn(async move {
        // After an error there is no client that could receive it.
        let _ = watch.run(reader, end).await;
    });
    ReceiverStream::new(receiver)
}

// === impl FlowWatch ===

impl FlowWatch {
    /// Sends the buffered events, which end at number `end`, and then new ones if the client
    /// follows.
    async fn run(&self, mut reader: Reader, end: u64) -> Result<(), Closed> {
        if self.selection.follow && self.selection.last == 0 {
            reader.skip_to(end);
        } else {
            self.send_buffered(&mut reader, end).await?;
        }
        if !self.selection.follow {
            return Ok(());
        }
        if self.selection.mark_live {
            self.sender.send(Ok(v1::WatchFlowsResponse::default())).await.map_err(|_| Closed)?;
        }
        loop {
            tokio::select! {
                () = reader.wait_for_events() => {}
                () = self.sender.closed() => return Err(Closed),
            }
            for message in self.evaluate(reader.read(BATCH)).await? {
                self.send(message).await?;
            }
        }
    }

    /// Sends the selected events before number `end`, or the last of them if the client limits
    /// their number.
    async fn send_buffered(&self, reader: &mut Reader, end: u64) -> Result<(), Closed> {
        let last = usize::try_from(self.selection.last).unwrap_or(usize::MAX);
        let (mut kept, mut observations) = (VecDeque::new(), 0);
        while reader.position() < end {
            let remaining = usize::try_from(end - reader.position()).unwrap_or(BATCH);
            for message in self.evaluate(reader.read(BATCH.min(remaining))).await? {
                if last == 0 {
                    self.send(message).await?;
                    continue;
                }
                observations += usize::from(matches!(message, Message::Observation(_)));
                kept.push_back(message);
                // Also removes the losses between the removed observations.
                while observations > last
                    && let Some(oldest) = kept.pop_front()
                {
                    observations -= usize::from(matches!(oldest, Message::Observation(_)));
                }
            }
        }
        for message in kept {
            self.send(message).await?;
        }
        Ok(())
    }

    async fn send(&self, event: Message) -> Result<(), Closed> {
        let response = v1::WatchFlowsResponse { event: Some(event) };
        self.sender.send(Ok(response)).await.map_err(|_| Closed)
    }

    /// The messages for a batch, starting with the number of missed events.
    async fn evaluate(&self, batch: Batch) -> Result<Vec<Message>, Closed> {
        let (service, selection) = (self.service.clone(), self.selection.clone());
        let task = tokio::task::spawn_blocking(move || {
            let missed = (batch.missed > 0).then(|| Message::Loss(missed(&service, batch.missed)));
            missed.into_iter().chain(messages(&service, &selection, &batch.events)).collect()
        });
        task.await.map_err(|_| Closed)
    }
}

/// Reports events that the client missed. Some of them may not match its selection.
fn missed(service: &LimitedService, count: u64) -> v1::Loss {
    v1::Loss {
        provider: service.service.status.provider().into(),
        reason: "the reader of this stream was too slow".to_owned(),
        count,
        ..v1::Loss::default()
    }
}

/// Evaluates the events and returns those that match the selection.
fn messages(
    service: &LimitedService,
    selection: &FlowSelection,
    events: &[Arc<Event>],
) -> Vec<Message> {
    let monitor = service.monitor();
    let config = &service.service.config;
    let index = service.service.index.read().unwrap_or_else(PoisonError::into_inner);
    let mut flows = Vec::new();
    // Losses, and observations with the positions of their flows, in the order of the events.
    let mut candidates = Vec::new();
    for event in events {
        match &**event {
            Event::Lost(lost) if selection.matches_time(lost.time) => {
                candidates.push(Err(convert::loss(lost, service.service.status.provider())));
            }
            Event::Lost(_) => {}
            Event::Observed(observation, skipped) => {
                let flow = EvaluatedFlow::new(&index, config, observation, *skipped);
                if selection.may_match(FlowContext { observation, flow: &flow, index: &index }) {
                    candidates.push(Ok((observation, flows.len())));
                    flows.push(flow);
                }
            }
        }
    }
    flow::evaluate_flows(&index, &monitor, &mut flows);
    let messages = candidates.into_iter().filter_map(|candidate| match candidate {
        Err(loss) => Some(Message::Loss(loss)),
        Ok((observation, position)) => {
            let flow = &flows[position];
            let is_selected = selection.matches(FlowContext { observation, flow, index: &index });
            is_selected.then(|| {
                let mut message = convert::observation(observation, flow, monitor.policies());
                if selection.with_json {
                    message.json = record::json(observation, flow);
                }
                Message::Observation(message)
            })
        }
    });
    messages.collect()
}
