//! Sends the requests of an operation.

use std::time::Duration;

use kube::api::{DeleteParams, Patch, PatchParams, PostParams, Preconditions};
use kube::core::Request;
use netenf_api::GROUP;
use netenf_api::metadata::{
    DECISIONS_ANNOTATION, REVERT_AFTER_ANNOTATION, REVERT_RULES_ANNOTATION, SUSPENDED_ANNOTATION,
};
use netenf_proposals::lifecycle::Decisions;
use netenf_store::{Resource, ResourceKey, StoreError, Version};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::operation::{Operation, changed, check_applicable, rebase};
use crate::connection::Connection;
use crate::error::ClientError;
use crate::resource::{self, send};

/// The name under which the API server records the fields that users write.
const FIELD_MANAGER: &str = "kubectl-netenf";

/// The same for a suspension or a time limit, which must outlast a sync. Flux removes the fields of
/// managers whose names begin with `kubectl`.
const LASTING_MANAGER: &str = "netenf-suspend";

/// How often a write is tried while the agent keeps writing counts.
const ATTEMPTS: usize = 10;

#[derive(Clone, Copy)]
pub(super) struct Writer<'a> {
    pub(super) connection: &'a Connection,
    pub(super) dry_run: bool,
}

// === impl Writer ===

impl Writer<'_> {
    /// Returns the version of the written object.
    pub(super) fn write(self, operation: &Operation) -> Result<Version, StoreError> {
        let written = match operation {
            Operation::Create(object @ Resource::Policy(policy)) if policy.status.is_none() => {
                self.create(object)?
            }
            Operation::Create(object) => {
                self.create(object).and_then(|_| self.write_status(object))?
            }
            Operation::Delete(object) => self.delete(object)?,
            Operation::Update { before, after } => self.update(before, after)?,
            Operation::Promote { before, after } => self.promote(before, after)?,
            Operation::Demote { before, after } => self.demote(before, after)?,
        };
        Ok(Version::new(written["metadata"]["resourceVersion"].as_str().unwrap_or_default()))
    }

    fn update(self, before: &Resource, after: &Resource) -> Result<Value, StoreError> {
        let key = before.key();
        for _ in 0..ATTEMPTS {
            let (current, mut document) = self.read_again(before, after)?;
            rebase(before, after, &current, &mut document);
            self.mark_decisions(&current, &mut document);
            let body = document.to_string().into_bytes();
            let mut parameters = self.parameters();
            let lasting = [SUSPENDED_ANNOTATION, REVERT_AFTER_ANNOTATION, REVERT_RULES_ANNOTATION];
            if lasting.iter().any(|name| before.annotation(name) != after.annotation(name)) {
                parameters.field_manager = Some(LASTING_MANAGER.to_owned());
            }
            let request = requests(&key).replace(&key.name, &parameters, body);
            match send(self.connection, &format!("change the {key}"), request) {
                Err(error) if error.code() == Some(409) => {}
                other => return Ok(other?),
            }
        }
        Err(changed(&key))
    }

    /// Marks the decisions in `document` as those of a promoter, if they need it and the user is one.
    fn mark_decisions(self, current: &Resource, document: &mut Value) {
        let annotations = &mut document["metadata"]["annotations"];
        let text = annotations.get(DECISIONS_ANNOTATION).and_then(Value::as_str);
        let Some(marked) = text.and_then(|text| Decisions::mark_as_promoter(text, current)) else {
            return;
        };
        let policies = format!("workloadnetworkpolicies.{GROUP}");
        if self.connection.can("create", &policies, Some(&current.key().namespace)).unwrap_or(false)
        {
            annotations[DECISIONS_ANNOTATION] = json!(marked);
        }
    }

    /// Creates the policy with exactly the rules that the user saw. The agent moves the evidence to
    /// it, lists rules that it learned since as uncovered, and deletes the proposal.
    fn promote(self, proposal: &Resource, policy: &Resource) -> Result<Value, StoreError> {
        self.read_again(proposal, policy)?;
        let mut annotated = policy.clone();
        Decisions::between(proposal, policy).annotate(&mut annotated);
        // The agent may read the decisions before it has moved the evidence.
        let mut new = json!(policy);
        new["status"] = Value::Null;
        let marked = Resource::deserialize(&new).ok().and_then(|new| {
            Decisions::mark_as_promoter(annotated.annotation(DECISIONS_ANNOTATION)?, &new)
        });
        if marked.is_some() {
            annotated.set_annotation(DECISIONS_ANNOTATION, marked);
        }
        Ok(self.create(&annotated)?)
    }

    fn demote(self, policy: &Resource, proposal: &Resource) -> Result<Value, StoreError> {
        self.read_again(policy, proposal)?;
        // The agent deletes a proposal that is not younger than the policy of its name. Creation
        // times have whole seconds.
        let now = Self { dry_run: true, ..self }.create(proposal)?;
        if now["metadata"]["creationTimestamp"] == json!(policy.metadata().creation_timestamp) {
            std::thread::sleep(Duration::from_secs(1));
        }
        self.create(proposal)?;
        match self.write_status(proposal).and_then(|written| self.delete(policy).map(|_| written)) {
            Err(error) if !self.dry_run => {
                let written = vec![proposal.key().to_string()];
                Err(StoreError::Partial { cause: Box::new(error.into()), written })
            }
            other => Ok(other?),
        }
    }

    /// The current version of `before`, parsed and as JSON. Fails if the change no longer applies.
    fn read_again(
        self,
        before: &Resource,
        after: &Resource,
    ) -> Result<(Resource, Value), StoreError> {
        let key = before.key();
        let document = resource::get(self.connection, &key)?.unwrap_or_default();
        let current = Resource::deserialize(&document).map_err(|_| changed(&key))?;
        check_applicable(before, after, &resource::with_decisions(current.clone()))?;
        Ok((current, document))
    }

    fn create(self, object: &Resource) -> Result<Value, ClientError> {
        let (key, body) = (object.key(), json!(object).to_string().into_bytes());
        let request = requests(&key).create(&self.parameters(), body);
        send(self.connection, &format!("create the {key}"), request)
    }

    fn write_status(self, object: &Resource) -> Result<Value, ClientError> {
        let key = object.key();
        let PostParams { dry_run, field_manager, .. } = self.parameters();
        let parameters = PatchParams { dry_run, field_manager, ..PatchParams::default() };
        let patch = Patch::Merge(json!({"status": json!(object)["status"]}));
        let request = requests(&key).patch_subresource("status", &key.name, &parameters, &patch);
        match send(self.connection, &format!("write the evidence of the {key}"), request) {
            // A dry run created nothing, but shows whether the request is allowed.
            Err(error) if dry_run && error.code() == Some(404) => Ok(Value::Null),
            other => other,
        }
    }

    fn delete(self, object: &Resource) -> Result<Value, ClientError> {
        let (key, uid) = (object.key(), object.metadata().uid.clone());
        let parameters = DeleteParams { dry_run: self.dry_run, ..DeleteParams::background() };
        let parameters = parameters.preconditions(Preconditions { uid, resource_version: None });
        let request = requests(&key).delete(&key.name, &parameters);
        send(self.connection, &format!("delete the {key}"), request)
    }

    fn parameters(self) -> PostParams {
        PostParams { dry_run: self.dry_run, field_manager: Some(FIELD_MANAGER.to_owned()) }
    }
}

fn requests(key: &ResourceKey) -> Request {
    resource::collection(key.kind, Some(&key.namespace)).requests
}
