//! The history of proposals and policies, as one `WorkloadNetworkPolicyRevision` for each change.

use kube::api::{DeleteParams, ListParams, PostParams};
use kube::core::Request;
use netenf_api::metadata::HISTORY_LABEL;
use netenf_api::{GROUP, VERSION};
use netenf_store::{
    Applied, Diagnostic, History, NewRevision, Resource, ResourceKind, Revision, Severity, Verb,
};
use serde::Deserialize as _;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::Collection;
use crate::resource::send;

/// The number of revisions that are kept for each name, as for a Deployment.
const KEPT: usize = 10;

/// How many numbers are tried while other users take them.
const ATTEMPTS: u64 = 5;

/// The revisions of the objects with this name, oldest first.
pub(super) fn read(
    connection: &Connection,
    namespace: &str,
    name: &str,
) -> Result<History, ClientError> {
    let parameters = ListParams::default().labels(&format!("{HISTORY_LABEL}={}", hash(name)));
    let operation = format!("read the history of {namespace}/{name}");
    let list = send(connection, &operation, requests(namespace).list(&parameters))?;
    let is_own = |revision: &Revision| {
        let key = revision.object.key();
        key.namespace == namespace && key.name == name
    };
    let mut history = History::default();
    for item in list["items"].as_array().into_iter().flatten() {
        match Revision::deserialize(&item["spec"]) {
            // A revision of another object must not be restored or deleted as one of this.
            Ok(revision) if !is_own(&revision) => {}
            Ok(revision) => history.revisions.push(revision),
            Err(error) => history.diagnostics.push(warning(
                format!("revision {} of {namespace}/{name}", item["spec"]["revision"]),
                error.to_string(),
                "use the version of kubectl netenf that wrote it".to_owned(),
            )),
        }
    }
    history.revisions.sort_by_key(|revision| revision.number);
    Ok(history)
}

/// Records the changes of one object. A failure is only a warning, as the object has changed.
pub(super) fn record(
    connection: &Connection,
    before: Option<&Resource>,
    records: Vec<&NewRevision>,
    applied: &mut Applied,
) {
    let Some(key) = records.first().map(|record| record.object.key()) else { return };
    let result = read(connection, &key.namespace, &key.name).and_then(|history| {
        let mut revisions = history.revisions;
        let earlier = before.and_then(|before| unrecorded(before, revisions.last(), &records));
        for record in earlier.iter().chain(records) {
            let revision = create(connection, record, revisions.last())?;
            applied.revisions.push((key.clone(), revision.number));
            revisions.push(revision);
        }
        revisions.iter().rev().skip(KEPT).try_for_each(|old| delete(connection, old))
    });
    if let Err(error) = result {
        let location = format!("the history of the {key} is incomplete");
        applied.diagnostics.push(warning(location, error.to_string(), error.next_step()));
    }
}

/// A revision for what the agent or kubectl changed since the last one, so that a rollback can
/// return to it.
fn unrecorded(
    before: &Resource,
    last: Option<&Revision>,
    records: &[&NewRevision],
) -> Option<NewRevision> {
    let first = records.first()?;
    if first.object == *before || last.is_some_and(|last| last.object.has_same_spec(before)) {
        return None;
    }
    let (verb, summary) = match before.kind() {
        ResourceKind::Proposal => (Verb::Learn, "as found before the next change"),
        ResourceKind::Policy => (Verb::Edit, "changed without kubectl netenf"),
    };
    let (time, summary) = (first.time.clone(), summary.to_owned());
    Some(NewRevision { time, verb, author: None, summary, object: before.clone() })
}

fn create(
    connection: &Connection,
    record: &NewRevision,
    last: Option<&Revision>,
) -> Result<Revision, ClientError> {
    let (key, last) = (record.object.key(), last.map_or(0, |last| last.number));
    let mut revision = record.clone().numbered(last + 1);
    loop {
        let document = json!({
            "apiVersion": format!("{GROUP}/{VERSION}"),
            "kind": "WorkloadNetworkPolicyRevision",
            "metadata": {"name": object_name(&revision), "labels": {HISTORY_LABEL: hash(&key.name)}},
            "spec": revision,
        });
        let body = document.to_string().into_bytes();
        let request = requests(&key.namespace).create(&PostParams::default(), body);
        match send(connection, "create a revision", request) {
            Err(error) if error.code() == Some(409) && revision.number < last + ATTEMPTS => {
                revision.number += 1;
            }
            other => return other.map(|_| revision),
        }
    }
}

fn delete(connection: &Connection, revision: &Revision) -> Result<(), ClientError> {
    let requests = requests(&revision.object.key().namespace);
    let request = requests.delete(&object_name(revision), &DeleteParams::default());
    match send(connection, "delete an old revision", request) {
        // Reviewers may not delete revisions; the next change by a promoter does.
        Err(error) if !matches!(error.code(), Some(403 | 404)) => Err(error),
        Ok(_) | Err(_) => Ok(()),
    }
}

fn requests(namespace: &str) -> Request {
    Collection::ours("workloadnetworkpolicyrevisions", Some(namespace)).requests
}

/// Names have at most 253 characters, and the number needs up to 21.
fn object_name(revision: &Revision) -> String {
    let name = revision.object.key().name;
    format!("{}-{}", if name.len() > 232 { hash(&name) } else { name }, revision.number)
}

/// A value for a label, which cannot hold every name.
fn hash(name: &str) -> String {
    format!("{:.32x}", Sha256::digest(name))
}

fn warning(location: String, cause: String, next_step: String) -> Diagnostic {
    Diagnostic { severity: Severity::Warning, location, line: None, cause, next_step, object: None }
}
