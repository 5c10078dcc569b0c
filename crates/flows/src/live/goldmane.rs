//! The client of Calico's Goldmane: `goldmane.Flows/List` for the past, then `Stream`.
//!
//! `List` adds up all windows in the requested time, so it is called for each window. Its flows
//! then equal those of the stream, and can be recognized when they arrive twice.

use std::convert::Infallible;
use std::time::SystemTime;

use netenf_learn::Timestamp;
use netenf_proto::goldmane::{
    Flow, FlowListRequest, FlowListResult, FlowResult, FlowStreamRequest,
};
use prost::Message;
use tonic::{Code, Status};

use super::client::{self, StreamReader, next_message};
use super::connection::Connection;
use super::intake::{SeenRecords, correct_time};
use super::output::{Output, State};
use super::position::{Position, Start};
use super::target::Target;
use crate::goldmane::Decoder;
use crate::{Delivery, Record};

/// The length of a window, in seconds.
const WINDOW: i64 = 15;

/// How many seconds of the past are read. Goldmane keeps an hour, and streams nothing of the past
/// if it is asked for more.
const HISTORY: i64 = 59 * 60;

/// Nodes may still add to the windows of the last so many seconds. Only the stream waits for that.
const INCOMPLETE: i64 = 4 * WINDOW;

/// The most deliveries for one flow: an interruption, and the flow.
const MAX_DELIVERIES: usize = 2;

struct Reader<'a> {
    output: &'a Output,
    decoder: Decoder,
    seen: SeenRecords,
    position: Position,
}

/// Delivers the flows of `target` until the receiver of `output` is closed.
pub async fn follow(target: Target, start: Start, output: &Output) {
    let (decoder, seen) = (Decoder::default(), SeenRecords::default());
    let reader = Reader { output, decoder, seen, position: Position::new(start) };
    client::run(reader, target, output).await;
}

// === impl Reader ===

impl StreamReader for Reader<'_> {
    const SERVER: &'static str = "Goldmane";
    const WRONG_SERVER: &'static str = "set --provider-endpoint to Goldmane of Calico 3.30 or \
                                        newer, and --provider-name to the cluster's provider";

    async fn read(&mut self, connection: &Connection) -> Result<Infallible, Status> {
        let now = SystemTime::now().into();
        let (since, now) = (seconds(self.position.open(now)), seconds(now));
        let mut since = since.clamp(now - HISTORY, now - INCOMPLETE);
        // The API does not define when windows start; any flow shows it. It also shows that the
        // server works, which a stream without flows does not.
        let any = FlowListRequest { page_size: 1, ..range(since, 0) };
        let any = list(connection, &any).await?.find(|flow| flow.start_time > 0);
        self.output.set_state(State::Streaming);
        if let Some(any) = any {
            let first = since + any.start_time.saturating_sub(since).rem_euclid(WINDOW);
            since = self.read_windows(connection, first, now - INCOMPLETE).await?;
        }
        let request =
            FlowStreamRequest { start_time_gte: since, filter: None, aggregation_interval: WINDOW };
        let mut stream = connection.stream("/goldmane.Flows/Stream", &request).await?;
        loop {
            match FlowResult::decode(next_message(&mut stream).await?) {
                Ok(result) => self.deliver(&result.flow.unwrap_or_default()).await,
                Err(error) => self.output.count_unreadable(&error),
            }
        }
    }
}

impl Reader<'_> {
    /// Delivers the windows from `start` to `end`. Returns the start of the next one.
    async fn read_windows(
        &mut self,
        connection: &Connection,
        mut start: i64,
        end: i64,
    ) -> Result<i64, Status> {
        while start + WINDOW <= end {
            // Not in pages: their order changes between calls.
            let flows = match list(connection, &range(start, start + WINDOW)).await {
                Ok(flows) => flows,
                // The answer is too large, or one of its flows is invalid. The stream sends the
                // same flows one by one.
                Err(status) if matches!(status.code(), Code::OutOfRange | Code::Internal) => break,
                Err(status) => return Err(status),
            };
            for flow in flows {
                self.deliver(&flow).await;
            }
            start += WINDOW;
        }
        Ok(start)
    }

    async fn deliver(&mut self, flow: &Flow) {
        let mut send = self.output.reserve(MAX_DELIVERIES).await;
        let key = flow.key.as_ref().map(Message::encode_to_vec);
        let is_new = self.seen.insert((key, flow.start_time), self.output);
        let mut flow = match self.decoder.convert_flow(flow) {
            Ok(flow) => flow,
            Err(error) if is_new => return self.output.count_unreadable(&error),
            Err(_) => return,
        };
        let now = SystemTime::now().into();
        let time = correct_time(&mut flow, now, self.output);
        if let Some(missed) = self.position.advance(None, time, now) {
            send(Delivery::Interruption(missed));
        }
        if is_new {
            send(Record::Flow(flow).into());
        }
    }
}

async fn list(
    connection: &Connection,
    request: &FlowListRequest,
) -> Result<impl Iterator<Item = Flow> + use<>, Status> {
    let answer: FlowListResult = connection.call("/goldmane.Flows/List", request).await?;
    Ok(answer.flows.into_iter().map(|result| result.flow.unwrap_or_default()))
}

/// Asks for the flows from `start` to `end`, or until now if `end` is 0.
fn range(start: i64, end: i64) -> FlowListRequest {
    FlowListRequest {
        start_time_gte: start,
        start_time_lt: end,
        aggregation_interval: WINDOW,
        ..FlowListRequest::default()
    }
}

fn seconds(time: Timestamp) -> i64 {
    time.0 / Timestamp::from_seconds(1).0
}
