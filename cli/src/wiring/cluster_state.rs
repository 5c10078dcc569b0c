//! Loads objects for a command, and reports their problems.

use netenf_client::Connection;
use netenf_loader::{ClusterObjects, Request, StateArgs};
use netenf_objects::{Diagnostic, Index};
use netenf_workflow::{Level, UserMessage};

use crate::error::CommandError;
use crate::output::{Reporter, escaped, report};

/// Asks for the objects of `state`, or without files for those of `cluster`.
pub(super) fn request<'a>(
    state: &'a StateArgs,
    cluster: Option<&'a Connection>,
    namespace: Option<&'a str>,
) -> Request<'a> {
    let cluster = cluster.filter(|_| !state.has_files());
    Request { cluster, state, files: &[], namespace, report: report_escaped }
}

/// Reads the objects of [`request`], and reports their problems.
pub(crate) fn read_index(
    state: &StateArgs,
    cluster: Option<&Connection>,
    namespace: Option<&str>,
    reporter: &Reporter,
) -> Result<Index, CommandError> {
    let mut objects = ClusterObjects::default();
    objects.load(request(state, cluster, namespace))?;
    Ok(into_index(objects, reporter))
}

/// Reports the problems of `objects` and what they lack, and returns their index.
pub(super) fn into_index(objects: ClusterObjects, reporter: &Reporter) -> Index {
    let of_policies: Vec<Diagnostic> = objects.policy_diagnostics().collect();
    reporter.send(UserMessage::of_diagnostics(objects.diagnostics.iter().chain(&of_policies)));
    reporter.send(objects.notes.into_iter().map(|note| Level::Note.message(note)));
    objects.index
}

pub(crate) fn report_escaped(line: &str) {
    report(&escaped(line));
}

/// Prints the first diagnostics as warnings, and the number of the others.
pub(crate) fn report_diagnostics<'a>(diagnostics: impl Iterator<Item = &'a Diagnostic>) {
    Reporter::default().send(UserMessage::of_diagnostics(diagnostics));
}
