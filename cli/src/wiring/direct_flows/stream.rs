//! Reads the server's flows across lost connections, and reports what is missing.
//!
//! The client runs on the caller's thread, between two batches, so a flow wakes no other thread.

use std::ops::ControlFlow;
use std::time::{Duration, Instant, SystemTime};

use netenf_client::ClientError;
use netenf_flows::live::{Backlog, Output, State, goldmane, hubble};
use netenf_flows::{Delivery, Record};
use netenf_learn::{Interruption, NodeState, Timestamp};
use tokio::sync::{mpsc, watch};

use super::source::{DirectSource, access_error};
use crate::error::CommandError;
use crate::output::{escaped, list_some, report};
use crate::wiring::drops::time_text;
use crate::wiring::flow_server::{FlowServer, ServerKind};
use crate::wiring::interrupt::Interrupt;
use crate::wiring::progress::Spinner;

/// The most deliveries that wait for the caller. Beyond it, the server waits or counts losses.
const CAPACITY: usize = 256;

/// The longest time between two ticks.
const TICK: Duration = Duration::from_millis(100);

/// The number of failures in a row that ends the stream. They take about five minutes.
const MAX_FAILURES: u32 = 30;

/// A connection that lasted so long has worked, so failures are counted from the start.
const STABLE_TIME: Duration = Duration::from_secs(5);

/// How far the clock of a node may be ahead of the API server's, in seconds.
const CLOCK_TOLERANCE: i64 = 5;

/// Which flows are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Those that the server holds.
    Recent,
    /// These, and the new ones of this time.
    For(Duration),
    /// These, and all new ones.
    Endless,
}

/// What happens while flows are read.
pub(crate) enum Event<'a> {
    Record(&'a mut Record),
    /// Flows of this time may be missing.
    Gap(&'a Interruption),
    /// A record could not be decoded.
    Unreadable,
    /// The flows that the server held are delivered. New ones follow.
    CaughtUp,
    /// All that has arrived is delivered.
    Tick,
}

/// The progress of a stream.
struct StreamProgress<'a> {
    server: &'a FlowServer,
    spinner: Spinner,
    flows: u64,
    /// When the latest delivery arrived, or else when the stream was opened.
    last_arrival: Option<Timestamp>,
    streaming_since: Option<Instant>,
    failures: u64,
    failures_in_a_row: u32,
}

// === impl DirectSource ===

impl DirectSource {
    /// Passes events to `visit` until the end of `extent`, an interrupt, or until it breaks. A first
    /// connection that fails is an error; a later one is tried again.
    pub(crate) fn read(
        &self,
        extent: Extent,
        interrupt: &Interrupt,
        mut visit: impl FnMut(Event<'_>) -> Result<ControlFlow<()>, CommandError>,
    ) -> Result<(), CommandError> {
        self.run(Spinner::hidden(), extent, interrupt, &mut visit)
    }

    /// Like [`Self::read`], for a caller that prints nothing meanwhile.
    pub(crate) fn read_with_progress(
        &self,
        extent: Extent,
        interrupt: &Interrupt,
        mut visit: impl FnMut(Event<'_>) -> Result<ControlFlow<()>, CommandError>,
    ) -> Result<(), CommandError> {
        self.run(Spinner::new(), extent, interrupt, &mut visit)
    }

    fn run(
        &self,
        spinner: Spinner,
        extent: Extent,
        interrupt: &Interrupt,
        visit: &mut dyn FnMut(Event<'_>) -> Result<ControlFlow<()>, CommandError>,
    ) -> Result<(), CommandError> {
        let server = &self.server;
        let (title, namespace) = (server.title(), &server.namespace);
        report(&escaped(&format!("reading the flows of {title} in namespace {namespace}")));
        let (deliveries, mut queue) = mpsc::channel(CAPACITY);
        let (state, counts, is_delivered) = Default::default();
        let output = Output { deliveries, state, counts };
        let now = self.cluster.server_time().as_second();
        let until = Timestamp::from_seconds(now + CLOCK_TOLERANCE);
        let backlog = Backlog { until, is_followed: extent != Extent::Recent, is_delivered };
        let (mut has_backlog, mut states) =
            (backlog.is_delivered.subscribe(), output.state.subscribe());
        let (refuse, refusal) = watch::channel(None);
        let target = self.target(move |error| {
            refuse.send_replace(matches!(error.code(), Some(401 | 403)).then(|| error.clone()));
        })?;
        let mut client = Box::pin(async {
            match server.kind {
                ServerKind::Relay => hubble::read(target, backlog, &output).await,
                ServerKind::Goldmane => goldmane::read(target, backlog, &output).await,
            }
        });
        let mut progress = StreamProgress::new(server, spinner);
        let (started, mut batch) = (Instant::now(), Vec::with_capacity(CAPACITY));
        let (mut is_caught_up, mut unreadable) = (false, 0);
        let result = 'read: loop {
            self.cluster.block_on(async {
                tokio::select! {
                    biased;
                    () = &mut client => {}
                    _ = queue.recv_many(&mut batch, CAPACITY) => {}
                    _ = states.changed() => {}
                    Ok(()) = has_backlog.changed() => {}
                    () = tokio::time::sleep(TICK) => {}
                }
            });
            // The client's state counts only after all that it delivered.
            batch.extend(std::iter::from_fn(|| queue.try_recv().ok()));
            progress.add(&batch);
            let is_new_end = !is_caught_up && *has_backlog.borrow();
            if is_new_end {
                is_caught_up = true;
                // The caller may say what happens next.
                progress.spinner.clear();
            }
            let known = std::mem::replace(&mut unreadable, output.counts.borrow().unreadable);
            let events = batch
                .iter_mut()
                .filter_map(event)
                .chain((known..unreadable).map(|_| Event::Unreadable))
                .chain((is_new_end && extent != Extent::Recent).then_some(Event::CaughtUp))
                .chain([Event::Tick]);
            for event in events {
                if visit(event)?.is_break() {
                    break 'read Ok(());
                }
            }
            batch.clear();
            let checked = progress.check(&output, refusal.borrow().as_ref());
            let left = extent.left(started);
            let is_over = is_caught_up && left.is_some_and(|left| left.is_zero());
            if checked.is_err() || is_over || interrupt.is_caught() {
                if let Some(gap) = progress.open_gap() {
                    progress.report_gap(&gap);
                    let _ = visit(Event::Gap(&gap))?;
                }
                break checked;
            }
            progress.spinner.show(progress.flows, left.filter(|_| is_caught_up));
        };
        if unreadable > 0 {
            let sample = &output.counts.borrow().unreadable_sample;
            progress.report(&format!("cannot read {unreadable} of the records: {sample}"));
        }
        result
    }
}

// === impl Extent ===

impl Extent {
    /// How much longer new flows are read; `None` without a limit.
    fn left(self, started: Instant) -> Option<Duration> {
        match self {
            Self::Recent => Some(Duration::ZERO),
            Self::For(duration) => Some(duration.saturating_sub(started.elapsed())),
            Self::Endless => None,
        }
    }
}

// === impl StreamProgress ===

impl<'a> StreamProgress<'a> {
    fn new(server: &'a FlowServer, spinner: Spinner) -> Self {
        Self {
            server,
            spinner,
            flows: 0,
            last_arrival: None,
            streaming_since: None,
            failures: 0,
            failures_in_a_row: 0,
        }
    }

    /// Counts the flows, and reports gaps and nodes that do not report.
    fn add(&mut self, batch: &[Delivery]) {
        for delivery in batch {
            match delivery {
                Delivery::Record(Record::Flow(_)) => self.flows += 1,
                Delivery::Record(Record::NodeStatus(status))
                    if status.state != NodeState::Connected =>
                {
                    let nodes = list_some(status.nodes.iter().map(ToString::to_string), 3);
                    self.report(&format!("{} gets no flows from {nodes}", self.server.title()));
                }
                Delivery::Interruption(gap) => self.report_gap(gap),
                Delivery::Record(Record::Lost(_) | Record::NodeStatus(_))
                | Delivery::Receipt(_) => {}
            }
        }
        if batch.iter().any(|delivery| matches!(delivery, Delivery::Record(Record::Flow(_)))) {
            self.last_arrival = Some(SystemTime::now().into());
        }
    }

    /// Reports a lost or restored connection. Fails if it is not tried again.
    fn check(
        &mut self,
        output: &Output,
        refusal: Option<&ClientError>,
    ) -> Result<(), CommandError> {
        let failures = output.counts.borrow().failures;
        match &*output.state.borrow() {
            State::Streaming if self.streaming_since.is_none() => {
                self.streaming_since = Some(Instant::now());
                self.last_arrival.get_or_insert_with(|| SystemTime::now().into());
                if self.failures_in_a_row > 0 {
                    self.spinner.report("connected again");
                }
            }
            State::Failed(failure) if failures > self.failures => {
                let since = self.streaming_since.take();
                let was_stable = since.is_some_and(|since| since.elapsed() > STABLE_TIME);
                let count = if was_stable { 1 } else { self.failures_in_a_row + 1 };
                (self.failures, self.failures_in_a_row) = (failures, count);
                if let Some(refusal) = refusal {
                    return Err(access_error(refusal.clone()));
                }
                if self.last_arrival.is_none() || count >= MAX_FAILURES {
                    let (service, namespace) = (self.server.service(), &self.server.namespace);
                    return Err(CommandError::failed(failure.cause()).with_hint(format!(
                        "check it with kubectl logs -n {namespace} service/{service}"
                    )));
                }
                self.report(&format!(
                    "{}; trying again ({count} of {MAX_FAILURES})",
                    failure.cause()
                ));
            }
            State::Idle
            | State::Connecting
            | State::Streaming
            | State::Ended
            | State::Failed(_) => {}
        }
        Ok(())
    }

    /// The time since the last flow, if the connection is lost.
    fn open_gap(&self) -> Option<Interruption> {
        let since = self.last_arrival.filter(|_| self.streaming_since.is_none())?;
        Some(Interruption { node: None, since, until: SystemTime::now().into() })
    }

    fn report_gap(&self, gap: &Interruption) {
        let [since, until] = [gap.since, gap.until].map(time_text);
        let node = gap.node.as_ref().map_or_default(|node| format!(" of node {node}"));
        self.report(&format!("flows{node} from {since} to {until} may be missing"));
    }

    fn report(&self, text: &str) {
        self.spinner.report(&escaped(text));
    }
}

fn event(delivery: &mut Delivery) -> Option<Event<'_>> {
    match delivery {
        Delivery::Record(record) => Some(Event::Record(record)),
        Delivery::Interruption(gap) => Some(Event::Gap(gap)),
        Delivery::Receipt(_) => None,
    }
}
