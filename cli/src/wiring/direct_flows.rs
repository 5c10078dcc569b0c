//! The flows of a cluster in which no agent runs: read from Hubble Relay or Goldmane through a
//! port-forward. Nothing in the cluster is changed.

use std::ops::ControlFlow;
use std::sync::Arc;

use netenf_client::{ClientError, Connection};
use netenf_learn::proposal::LearningResult;
use netenf_objects::Index;

use super::interrupt::Interrupt;
use super::recording::Recording;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::report;

mod learner;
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
}

/// Whether it is known that no agent runs in the cluster of `global`. False for a folder.
pub(crate) fn lacks_agent(global: &GlobalArgs) -> bool {
    let cluster = global.cluster.as_ref().filter(|_| global.kube.direct.is_none());
    cluster.is_some_and(|cluster| agent_absence(cluster).is_some())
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
    source.read_with_progress(Extent::Recent, interrupt, |event| {
        learner.add(&event);
        Ok(ControlFlow::Continue(()))
    })?;
    let mut learner = learner.finish().learner;
    learner.close_connections();
    let learned = learner.result();
    warn_of_losses(learned.funnel.lost);
    Ok(Recent { learned, index: Arc::clone(learner.cluster()) })
}

/// Warns if the source lost flows, for a command that does not print the counts.
pub(crate) fn warn_of_losses(count: u64) {
    if count > 0 {
        report(&format!("warning: flows lost by the source: {count}"));
    }
}

/// Why no agent runs; `None` if one does, or if that is unknown.
fn agent_absence(cluster: &Connection) -> Option<String> {
    match cluster.leader() {
        Err(ClientError::Agent { problem, next_step }) => Some(format!("{problem}; {next_step}")),
        // The user may not read Leases, but an agent needs its CRDs.
        Err(error)
            if error.code() == Some(403) && matches!(cluster.serves_our_resources(), Ok(false)) =>
        {
            Some("no agent is running; run kubectl netenf install".to_owned())
        }
        Ok(_) | Err(_) => None,
    }
}
