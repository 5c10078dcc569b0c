//! The flows of a cluster in which no agent runs: read from Hubble Relay or Goldmane through a
//! port-forward. Nothing in the cluster is changed.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use netenf_flows::Record;
use netenf_learn::proposal::LearningResult;
use netenf_objects::Index;

use super::drops;
use super::interrupt::Interrupt;
use super::recording::Recording;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{escaped, report};

mod learner;
pub(crate) mod listed_drops;
mod source;
mod stream;

pub(crate) use learner::DirectLearner;
pub(crate) use source::DirectSource;
pub(crate) use stream::{Event, Extent};

/// What the flows show that the source still holds.
pub(crate) struct Recent {
    /// Of all namespaces.
    pub(crate) learned: LearningResult,
    /// The cluster's objects.
    pub(crate) index: Arc<Index>,
    /// The time that the flows cover, as the end of a sentence.
    pub(crate) period: String,
}

/// Reads the recent flows and the objects of the cluster of the kubeconfig. `recording` has the
/// flags that interpret them; its default will do.
pub(crate) fn recent(global: &GlobalArgs, recording: &Recording) -> Result<Recent, CommandError> {
    recent_until(&DirectSource::find(global)?, recording, &Interrupt::default())
}

/// Like [`recent`], with the flows that `source` delivered before an interrupt.
pub(crate) fn recent_until(
    source: &DirectSource,
    recording: &Recording,
    interrupt: &Interrupt,
) -> Result<Recent, CommandError> {
    let mut learner = DirectLearner::load(source, recording)?;
    let mut starts = BTreeMap::new();
    source.read_with_progress(Extent::Recent, interrupt, |event| {
        if let Event::Record(Record::Flow(flow)) = &event
            && let Some((node, time)) = flow.node.clone().zip(flow.time)
        {
            let start = starts.entry(node).or_insert(time);
            *start = time.min(*start);
        }
        learner.add(&event);
        Ok(ControlFlow::Continue(()))
    })?;
    let mut learner = learner.finish().learner;
    learner.close_connections();
    let learned = learner.result();
    report_losses(learned.funnel.lost);
    drops::report_unknown_verdicts(&learned);
    let mut period = drops::period(&learned);
    // Each node keeps the same number of flows, so a busy one forgets sooner.
    if let Some((node, start)) =
        starts.iter().max_by_key(|(_, start)| **start).filter(|_| starts.len() > 1)
    {
        period = format!("{period} (on node {} from {})", escaped(node), drops::time_text(*start));
    }
    Ok(Recent { learned, period, index: Arc::clone(learner.cluster()) })
}

/// Says so if the source lost flows, for a command that does not print the counts.
pub(crate) fn report_losses(count: u64) {
    if count > 0 {
        report(&format!("flows lost by the source: {count}"));
    }
}
