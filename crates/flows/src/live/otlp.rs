//! The receiver of log lines, which log shippers send as OTLP logs over gRPC.
//!
//! A request is answered when its flows are queued for the learner, so a slow learner slows the
//! shippers down and loses nothing.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use netenf_learn::Observation;
use netenf_tls::ServerTls;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_server::{
    LogsService, LogsServiceServer,
};
use opentelemetry_proto::tonic::collector::logs::v1::{
    ExportLogsPartialSuccess, ExportLogsServiceRequest, ExportLogsServiceResponse,
};
use tokio::net::TcpListener;
use tokio::sync::{Mutex, watch};
use tonic::codec::CompressionEncoding;
use tonic::service::LayerExt as _;
use tonic::{Request, Response, Status};
use tower::limit::GlobalConcurrencyLimitLayer;

use super::intake::{SeenRecords, correct_time};
use super::output::{Failure, FailureKind, Output, State};
use crate::error::excerpt;
use crate::{Decode, DecodeError, Format, Record, aws, gke, grpc_server, ztunnel};
use heartbeats::Heartbeats;
use log_line::LogLine;

mod heartbeats;
mod log_line;

/// The longest request after decompression, in bytes. The OpenTelemetry Collector's default batch
/// of 8,192 lines fits.
const MAX_REQUEST: usize = 16 << 20;

/// The most requests that are read at a time, of all shippers together.
const MAX_REQUESTS: u32 = 8;

/// The time limit of a request, so that a shipper that hangs does not block the others.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Failed handshakes and refused records are a failure of the source only if no line was accepted
/// for so long: one wrong client does not make the agent unready. A failure that does not recur
/// for so long ends.
const ACCEPTED_RECENTLY: Duration = Duration::from_mins(1);

/// How often the nodes with a recent heartbeat are reported.
const HEARTBEAT_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The log that the shippers send.
#[derive(Debug, Clone)]
pub enum Log {
    /// That of ztunnel, which runs in this namespace.
    Ztunnel(String),
    /// Another one.
    Other(&'static Format),
}

struct Receiver {
    output: Output,
    log: Log,
    lines: Mutex<LineDecoder>,
    last_accepted: watch::Sender<Option<Instant>>,
    heartbeats: Mutex<Heartbeats>,
}

struct LineDecoder {
    format: &'static Format,
    decoder: Box<dyn Decode>,
    seen: SeenRecords,
}

/// Accepts the lines of `log`, until the receiver of `output` is closed.
///
/// # Errors
/// If the server fails.
pub async fn serve(
    listener: TcpListener,
    tls: Option<ServerTls>,
    log: &Log,
    output: &Output,
) -> Result<(), tonic::transport::Error> {
    let receiver = Arc::new(Receiver::new(log, output));
    let service = LogsServiceServer::from_arc(Arc::clone(&receiver))
        .accept_compressed(CompressionEncoding::Gzip)
        .max_decoding_message_size(MAX_REQUEST);
    let service = GlobalConcurrencyLimitLayer::new(MAX_REQUESTS as usize).named_layer(service);
    let router = grpc_server::builder(MAX_REQUESTS).timeout(REQUEST_TIMEOUT).add_service(service);
    let expiry = Arc::clone(&receiver).expire_failures();
    let heartbeats = Arc::clone(&receiver).follow_heartbeats();
    let on_refusal = move |error: &io::Error| receiver.report_handshake(error);
    let serving = grpc_server::serve(router, listener, tls, on_refusal, output.deliveries.closed());
    tokio::select! {
        result = serving => result,
        never = expiry => match never {},
        never = heartbeats => match never {},
    }
}

// === impl Log ===

impl Log {
    /// Refuses a line of a pod that cannot write this log: any pod can print false lines.
    fn check_origin(&self, line: &LogLine<'_>) -> Result<(), String> {
        match self {
            Self::Ztunnel(namespace) => line.check_namespace(namespace),
            Self::Other(format) if [&gke::FORMAT, &aws::FORMAT].contains(format) => {
                line.check_from_node()
            }
            Self::Other(_) => Ok(()),
        }
    }
}

// === impl Receiver ===

#[tonic::async_trait]
impl LogsService for Receiver {
    async fn export(
        &self,
        request: Request<ExportLogsServiceRequest>,
    ) -> Result<Response<ExportLogsServiceResponse>, Status> {
        let mut decoder = self.lines.lock().await;
        let (mut rejected, mut is_any_accepted) = (ExportLogsPartialSuccess::default(), false);
        // A request that fits the queue is taken completely or not at all, even by a leader that
        // stops: the next one would count a part twice.
        for lines in LogLine::all(request.get_ref()).chunks(self.output.deliveries.max_capacity()) {
            let permits = self.output.deliveries.reserve_many(lines.len()).await;
            let permits =
                permits.map_err(|_| Status::unavailable("this replica no longer leads"))?;
            for (line, permit) in lines.iter().zip(permits) {
                let origin = self.log.check_origin(line);
                // It does not show that the shipper's lines can be used, so it ends no failure.
                if let Some(node) = line.heartbeat().filter(|_| origin.is_ok()) {
                    self.heartbeats.lock().await.add(node, Instant::now());
                    continue;
                }
                let is_of_source = origin.is_ok();
                let flow = origin.and_then(|()| decoder.decode(line, &self.output));
                is_any_accepted |= flow.is_ok();
                match flow {
                    Ok(Some(flow)) => permit.send(Record::Flow(flow).into()),
                    Ok(None) => {}
                    Err(cause) => {
                        // Any pod can print a line, which must not stop the preflights of others.
                        if is_of_source {
                            self.output.count_unreadable(&cause);
                        } else {
                            self.output.count_unused(&cause);
                        }
                        rejected.rejected_log_records += 1;
                        rejected.error_message = cause;
                    }
                }
            }
        }
        if is_any_accepted {
            self.last_accepted.send_replace(Some(Instant::now()));
            self.output.set_state(State::Streaming);
        } else if rejected.rejected_log_records > 0 {
            let cause = "no record of the log shippers can be used";
            let fix = "see unreadableSample in the status of the FlowSource";
            self.report(Failure::new(FailureKind::Protocol, cause, fix));
        }
        let partial_success = (rejected.rejected_log_records > 0).then_some(rejected);
        Ok(Response::new(ExportLogsServiceResponse { partial_success }))
    }
}

impl Receiver {
    fn new(log: &Log, output: &Output) -> Self {
        let format = match log {
            Log::Ztunnel(_) => &ztunnel::FORMAT,
            Log::Other(format) => *format,
        };
        let lines = LineDecoder { format, decoder: format.decoder(), seen: SeenRecords::default() };
        Self {
            output: output.clone(),
            log: log.clone(),
            lines: Mutex::new(lines),
            last_accepted: watch::Sender::new(None),
            heartbeats: Mutex::default(),
        }
    }

    fn report_handshake(&self, error: &io::Error) {
        // Other errors are those of clients that only check whether the port is open.
        let Some(error) = error.get_ref().and_then(|inner| inner.downcast_ref()) else { return };
        let (kind, fix) = match error {
            rustls::Error::NoCertificatesPresented | rustls::Error::InvalidCertificate(_) => (
                FailureKind::Certificate,
                "give the shipper a valid client certificate of the CA in the agent's ca.crt",
            ),
            rustls::Error::AlertReceived(_) => (
                FailureKind::Certificate,
                "check that the agent's certificate has not expired, and that the shipper has its \
                 CA and uses a name in it",
            ),
            _ => (FailureKind::Protocol, "configure the shipper for OTLP over gRPC with TLS"),
        };
        let cause = format!("the TLS handshake with a log shipper failed: {error}");
        self.report(Failure::new(kind, cause, fix));
    }

    fn report(&self, failure: Failure) {
        if self.last_accepted.borrow().is_none_or(|time| time.elapsed() > ACCEPTED_RECENTLY) {
            self.output.set_state(State::Failed(failure));
        } else {
            self.output.counts.send_modify(|counts| counts.failures += 1);
        }
    }

    async fn follow_heartbeats(self: Arc<Self>) -> ! {
        loop {
            tokio::time::sleep(HEARTBEAT_CHECK_INTERVAL).await;
            let nodes = self.heartbeats.lock().await.expire(Instant::now());
            self.output.counts.send_modify(|counts| counts.heartbeat_nodes = nodes.into());
        }
    }

    async fn expire_failures(self: Arc<Self>) -> ! {
        loop {
            let before = self.output.counts.borrow().failures;
            tokio::time::sleep(ACCEPTED_RECENTLY).await;
            if self.output.counts.borrow().failures == before {
                self.output.set_state(State::Streaming);
            }
        }
    }
}

// === impl LineDecoder ===

impl LineDecoder {
    /// The flow in a line; `None` if the line arrived before, or is not about a connection.
    fn decode(
        &mut self,
        line: &LogLine<'_>,
        output: &Output,
    ) -> Result<Option<Observation>, String> {
        let json = if self.format.is_log { line.to_text() } else { line.to_json() };
        let record = self.decoder.decode(&json);
        if self.format.is_log && matches!(record, Ok(None) | Err(DecodeError::Foreign)) {
            output.counts.send_modify(|counts| counts.ignored += 1);
            return Ok(None);
        }
        let record = record
            .map_err(|error| format!("{error}: {}", excerpt(&String::from_utf8_lossy(&json))))?;
        let Some(Record::Flow(mut flow)) = record else {
            return match ztunnel::message_about_connection(&json) {
                Some(message) => Err(format!("unknown message of ztunnel: {}", excerpt(&message))),
                None => Ok(None),
            };
        };
        flow.time = flow.time.or_else(|| line.time());
        if !self.seen.insert((&json, flow.time), output) {
            return Ok(None);
        }
        correct_time(&mut flow, SystemTime::now().into(), output);
        Ok(Some(flow))
    }
}

#[cfg(test)]
mod tests;
