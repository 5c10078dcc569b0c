//! The history of proposals and policies, as one `WorkloadNetworkPolicyRevision` for each change.
//!
//! The chart's admission policy makes reviewers mark their revisions. These never displace those of
//! promoters, and cannot keep a promoter from recording one.

use kube::api::{DeleteParams, ListParams, PostParams};
use kube::core::Request;
use netenf_api::metadata::{BY_REVIEWER_LABEL, HISTORY_LABEL};
use netenf_api::{GROUP, Mode, VERSION};
use netenf_proposals::lifecycle;
use netenf_store::{
    Applied, Diagnostic, History, NewRevision, Resource, ResourceKind, Revision, Severity, Verb,
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::connection::Connection;
use crate::error::ClientError;
use crate::list::Collection;
use crate::resource::send;

mod encoding;
pub(super) mod limit;
mod migrate;

const RESOURCE: &str = "workloadnetworkpolicyrevisions";

/// Label on a revision: a hash of its object's spec, which shows what a rollback would return to.
const SPEC_LABEL: &str = "networkenforcer.kubewarden.io/spec";

/// The number of revisions that are kept for each name, as for a Deployment.
const KEPT: usize = 10;

/// How many numbers are tried while other users take them.
const ATTEMPTS: u64 = 5;

/// A revision, and the name of the object that holds it.
struct StoredRevision {
    name: String,
    revision: Revision,
}

/// The revisions of the objects with this name, oldest first.
pub(super) fn read(
    connection: &Connection,
    namespace: &str,
    name: &str,
) -> Result<History, ClientError> {
    let mut history = History::default();
    let stored = list(connection, (namespace, name), &mut history.diagnostics)?;
    history.revisions.extend(stored.into_iter().map(|stored| stored.revision));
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
    let result = list(connection, (&key.namespace, &key.name), &mut Vec::new());
    let result = result.and_then(|mut history| {
        let earlier = before.and_then(|before| unrecorded(before, &history, &records));
        for record in earlier.iter().chain(records) {
            let last = history.last().map_or(0, |last| last.revision.number);
            let stored = create(connection, record, last)?;
            applied.revisions.push((key.clone(), stored.revision.number));
            history.push(stored);
        }
        expired(&history).try_for_each(|old| delete(connection, &key.namespace, &old.name))
    });
    if let Err(error) = result {
        let location = format!("the history of the {key} is incomplete");
        applied.diagnostics.push(warning(
            location,
            error.to_string(),
            error.next_step().to_string(),
        ));
    }
}

fn list(
    connection: &Connection,
    (namespace, name): (&str, &str),
    diagnostics: &mut Vec<Diagnostic>,
) -> Result<Vec<StoredRevision>, ClientError> {
    let operation = format!("read the history of {namespace}/{name}");
    let list = list_labelled(connection, (namespace, &hash(name)), &operation)?;
    let is_own = |revision: &Revision| {
        let key = revision.object.key();
        key.namespace == namespace && key.name == name
    };
    let mut history = Vec::new();
    for item in list["items"].as_array().into_iter().flatten() {
        match encoding::decode(&item["spec"]) {
            // A revision of another object must not be restored or deleted as one of this.
            Ok(revision) if !is_own(&revision) => {}
            Ok(revision) => history.push(StoredRevision::new(&item["metadata"], revision)),
            Err(error) => diagnostics.push(warning(
                format!("revision {} of {namespace}/{name}", item["spec"]["revision"]),
                error.to_string(),
                "use the version of kubectl netenf that wrote it".to_owned(),
            )),
        }
    }
    history.sort_by_key(|stored| stored.revision.number);
    Ok(history)
}

/// The list of a namespace's revisions with that value of [`HISTORY_LABEL`].
fn list_labelled(
    connection: &Connection,
    (namespace, label): (&str, &str),
    operation: &str,
) -> Result<Value, ClientError> {
    let parameters = ListParams::default().labels(&format!("{HISTORY_LABEL}={label}"));
    send(connection, operation, requests(namespace).list(&parameters))
}

// === impl StoredRevision ===

impl StoredRevision {
    fn new(metadata: &Value, revision: Revision) -> Self {
        let is_by_reviewer = metadata["labels"][BY_REVIEWER_LABEL] == "true";
        let name = metadata["name"].as_str().unwrap_or_default().to_owned();
        Self { name, revision: Revision { is_by_reviewer, ..revision } }
    }
}

/// The revisions that are neither among the last ones, nor among the last ones of promoters.
fn expired(history: &[StoredRevision]) -> impl Iterator<Item = &StoredRevision> {
    let mut of_promoters = 0;
    history.iter().rev().enumerate().filter_map(move |(newer, stored)| {
        of_promoters += usize::from(!stored.revision.is_by_reviewer);
        let is_kept = newer < KEPT || (!stored.revision.is_by_reviewer && of_promoters <= KEPT);
        (!is_kept).then_some(stored)
    })
}

/// A revision for what the agent, kubectl or a reviewer changed since the last one, so that a
/// rollback can return to it.
fn unrecorded(
    before: &Resource,
    history: &[StoredRevision],
    records: &[&NewRevision],
) -> Option<NewRevision> {
    let first = records.first()?;
    let revisions = history.iter().map(|stored| &stored.revision);
    if let Some(revert) = lifecycle::unrecorded_revert(before, revisions) {
        return Some(revert);
    }
    let is_enforced =
        first.object.mode() == Some(Mode::Protect) && !first.object.has_same_spec(before);
    let is_recorded = |ignores_reviewers: bool| {
        let mut revisions = history.iter().map(|stored| &stored.revision);
        let last = revisions.rfind(|revision| !(ignores_reviewers && revision.is_by_reviewer));
        last.is_some_and(|last| last.object.has_same_spec(before))
    };
    if first.object == *before || is_recorded(is_enforced) {
        return None;
    }
    let (verb, summary) = match before.kind() {
        ResourceKind::Proposal => (Verb::Learn, "as found before the next change"),
        ResourceKind::Policy if is_recorded(false) => (Verb::Review, "as reviewed"),
        ResourceKind::Policy => (Verb::Edit, "changed without kubectl netenf"),
    };
    let (time, summary) = (first.time.clone(), summary.to_owned());
    Some(NewRevision { time, verb, author: None, summary, object: before.clone() })
}

fn create(
    connection: &Connection,
    record: &NewRevision,
    last: u64,
) -> Result<StoredRevision, ClientError> {
    let key = record.object.key();
    let mut revision = record.clone().numbered(last + 1);
    let mut labels = json!({HISTORY_LABEL: hash(&key.name), SPEC_LABEL: spec_hash(&record.object)});
    loop {
        // If all names are taken, somebody has created them for that purpose.
        let metadata = if revision.number <= last + ATTEMPTS {
            json!({"name": object_name(&revision), "labels": labels})
        } else {
            let prefix = format!("{}-{}-", hash(&key.name), revision.number);
            json!({"generateName": prefix, "labels": labels})
        };
        let document = json!({
            "apiVersion": format!("{GROUP}/{VERSION}"),
            "kind": "WorkloadNetworkPolicyRevision",
            "metadata": metadata,
            "spec": encoding::encode(&revision),
        });
        let body = document.to_string().into_bytes();
        let request = requests(&key.namespace).create(&PostParams::default(), body);
        match send(connection, "create a revision", request) {
            Err(error) if error.code() == Some(409) && revision.number <= last + ATTEMPTS => {
                revision.number += 1;
            }
            Err(error) if error.code() == Some(403) && labels.get(BY_REVIEWER_LABEL).is_none() => {
                labels[BY_REVIEWER_LABEL] = json!("true");
            }
            other => {
                return other.map(|created| StoredRevision::new(&created["metadata"], revision));
            }
        }
    }
}

fn delete(connection: &Connection, namespace: &str, name: &str) -> Result<(), ClientError> {
    let request = requests(namespace).delete(name, &DeleteParams::default());
    match send(connection, "delete an old revision", request) {
        // Reviewers may not delete revisions; the next change by a promoter does.
        Err(error) if !matches!(error.code(), Some(403 | 404)) => Err(error),
        Ok(_) | Err(_) => Ok(()),
    }
}

fn requests(namespace: &str) -> Request {
    Collection::ours(RESOURCE, Some(namespace)).requests
}

/// Names have at most 253 characters, and the number needs up to 21.
fn object_name(revision: &Revision) -> String {
    let name = revision.object.key().name;
    format!("{}-{}", if name.len() > 232 { hash(&name) } else { name }, revision.number)
}

/// The value of [`SPEC_LABEL`].
fn spec_hash(object: &Resource) -> String {
    hash(&json!(object)["spec"].to_string())
}

/// A value for a label, which cannot hold every name.
fn hash(name: &str) -> String {
    hex::encode(&Sha256::digest(name)[..16])
}

fn warning(location: String, cause: String, next_step: String) -> Diagnostic {
    Diagnostic { severity: Severity::Warning, location, line: None, cause, next_step, object: None }
}
