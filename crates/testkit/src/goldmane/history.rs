//! The complete windows, and which of them a call gets.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use futures_util::{Stream, StreamExt as _, stream};
use netenf_proto::goldmane::Flow;
use prost::Message as _;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tonic::Status;

use super::window::{EncodedResult, WINDOW_SECONDS, Window, merge, now, window_start};

/// The windows before the current one. Goldmane also has the current and the next one.
const PAST_WINDOWS: i64 = 240;

/// The windows that nodes send again to a restarted Goldmane.
const RESENT_WINDOWS: i64 = 20;

/// A call of a client, with its times as requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Call {
    /// `List` with `start_time_gte` and `start_time_lt`.
    List(i64, i64),
    /// `Stream` with `start_time_gte`.
    Stream(i64),
}

#[derive(Default)]
pub(super) struct History(Mutex<State>);

#[derive(Default)]
struct State {
    windows: BTreeMap<i64, Window>,
    streams: Vec<UnboundedSender<Window>>,
    calls: Vec<Call>,
    /// Added to all ids.
    restarts: i64,
}

// === impl History ===

impl History {
    pub(super) fn add(&self, window: &Window) {
        let mut state = self.lock();
        state.windows.insert(window.start, window.clone());
        state.streams.retain(|stream| stream.send(window.clone()).is_ok());
    }

    pub(super) fn add_late(&self, late: &Window) {
        let mut state = self.lock();
        let known = state.windows.get(&late.start).into_iter().chain([late]);
        let results = known.flat_map(|window| window.results.iter());
        let flows = results.flat_map(|result| Flow::decode(result.flow.clone())).collect();
        state
            .windows
            .insert(late.start, Window { start: late.start, results: merge(flows).into() });
    }

    pub(super) fn next_start(&self) -> i64 {
        let last = self.lock().windows.keys().next_back().copied().unwrap_or_default();
        window_start(-2).max(last + WINDOW_SECONDS)
    }

    pub(super) fn restart(&self) {
        let mut state = self.lock();
        state.restarts += 1;
        state.windows.retain(|start, _| *start >= window_start(-RESENT_WINDOWS));
    }

    pub(super) fn calls(&self) -> Vec<Call> {
        self.lock().calls.clone()
    }

    /// The merged flows of the windows that start in the range.
    pub(super) fn list(&self, from: i64, until: i64) -> Result<Vec<EncodedResult>, Status> {
        let mut state = self.lock();
        state.calls.push(Call::List(from, until));
        let oldest = window_start(-PAST_WINDOWS);
        let (from, until) = (if from == 0 { oldest } else { absolute(from) }, absolute(until));
        if from >= until {
            return Err(Status::unknown(format!("the start {from} is not before the end {until}")));
        }
        let windows = state.windows.range(from.max(oldest)..).map(|(_, window)| window);
        let flows = windows
            .take_while(|window| window.start < until)
            .flat_map(|window| window.results.iter())
            .flat_map(|result| Flow::decode(result.flow.clone()))
            .map(|flow| {
                if flow.end_time <= until {
                    flow
                } else {
                    Flow { key: flow.key, ..Flow::default() }
                }
            });
        Ok(renumbered(&merge(flows.collect()), state.restarts))
    }

    /// The flows from the window that contains `from`, and those of all windows that are added.
    pub(super) fn stream(&self, from: i64) -> impl Stream<Item = EncodedResult> + use<> {
        let mut state = self.lock();
        state.calls.push(Call::Stream(from));
        let oldest = window_start(-PAST_WINDOWS);
        let first = match absolute(from) {
            start if from == 0 || start < oldest || start >= window_start(2) => i64::MAX,
            // Goldmane walks forward through its ring until it reaches the first incomplete window.
            start if start >= window_start(0) => oldest,
            start => start - WINDOW_SECONDS + 1,
        };
        let past: Vec<_> = state.windows.range(first..).map(|(_, window)| window.clone()).collect();
        let (sender, mut receiver) = unbounded_channel();
        state.streams.push(sender);
        let restarts = state.restarts;
        stream::iter(past)
            .chain(stream::poll_fn(move |context| receiver.poll_recv(context)))
            .flat_map(move |window| stream::iter(renumbered(&window.results, restarts)))
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Resolves a time that is relative to now.
fn absolute(time: i64) -> i64 {
    if time <= 0 { now() + time } else { time }
}

fn renumbered(results: &[EncodedResult], restarts: i64) -> Vec<EncodedResult> {
    results.iter().map(|one| EncodedResult { id: one.id + restarts, ..one.clone() }).collect()
}
