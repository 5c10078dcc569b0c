//! Executes the steps of a plan.

use std::collections::HashMap;
use std::sync::Arc;

use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::api::ObjectMeta;
use netenf_api::{
    ApplicationNetworkPolicy, AuthorizationPolicy, CiliumNetworkPolicy, FQDNNetworkPolicy,
    WorkloadNetworkPolicy,
};
use netenf_cluster::writer::{Cause, Verb, WritableObject, WriteError};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::{NativePolicy, NativePolicyKind};
use netenf_reconcile::{ManagedObject, Step};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use super::Reconciler;
use crate::export;
use crate::object_cache::owner_key;
use crate::object_key::ObjectKey;
use crate::unconfirmed_writes::{ExpectedState, ObjectKind};

/// Metadata of the objects that the plan wrote so far, by type.
type WrittenObjects = HashMap<&'static str, ObjectMeta>;

/// A request that writes an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Operation {
    Create,
    Replace,
    ReplaceStatus,
    Delete,
}

// === impl Operation ===

impl Operation {
    fn verb(self) -> Verb {
        match self {
            Self::Create => Verb::Create,
            Self::Replace => Verb::Replace,
            Self::ReplaceStatus => Verb::PatchStatus,
            Self::Delete => Verb::Delete,
        }
    }
}

// === impl Reconciler ===

impl Reconciler {
    /// Executes the steps in order, up to the first that fails.
    pub(super) async fn execute(
        &self,
        key: &ObjectKey,
        steps: Vec<Step>,
    ) -> Result<(), WriteError> {
        let mut written = WrittenObjects::new();
        for step in steps {
            let (object, operation) = match step {
                Step::Create(object) => (object, Operation::Create),
                Step::Replace(object) => (object, Operation::Replace),
                Step::ReplaceStatus(resource) => {
                    (ManagedObject::CustomResource(resource), Operation::ReplaceStatus)
                }
                Step::Delete(object) => (object, Operation::Delete),
                Step::ExportAcknowledgements(export) => {
                    export::export_acknowledged(&self.telemetry, &export);
                    continue;
                }
                Step::Event(event) => {
                    self.publish_event(event);
                    continue;
                }
            };
            let kind = ObjectKind::of(&object);
            self.check_before_write(key, &object, operation).await?;
            let target = match &object {
                ManagedObject::Native(native) => owner_key(native),
                ManagedObject::CustomResource(_) => None,
            };
            let expected = self.write(object, &mut written, operation).await?;
            self.record_write(target.as_ref().unwrap_or(key), kind, expected);
        }
        Ok(())
    }

    /// Checks that this replica still leads, and that a native policy is not created for a deleted
    /// policy.
    ///
    /// When a policy is deleted, its native policy is deleted with it, and the watches may report
    /// that first. A native policy that was created again would block traffic until the garbage
    /// collector deletes it.
    async fn check_before_write(
        &self,
        key: &ObjectKey,
        object: &ManagedObject,
        operation: Operation,
    ) -> Result<(), WriteError> {
        let error = |verb, cause| WriteError { verb, object: key.to_string(), cause };
        if !self.leadership.is_held() {
            return Err(error(operation.verb(), Cause::NotLeading));
        }
        if !matches!((object, operation), (ManagedObject::Native(_), Operation::Create)) {
            return Ok(());
        }
        match self.policy(key) {
            Some(policy) => self.writer.confirm_exists(&policy).await,
            None => Err(error(Verb::Confirm, Cause::NotFound("its policy was deleted".to_owned()))),
        }
    }

    pub(super) fn policy(&self, key: &ObjectKey) -> Option<WorkloadNetworkPolicy> {
        self.cache.lock().policy(key)
    }

    /// Records a write, so that the key is not planned again before the watches report it.
    fn record_write(&self, key: &ObjectKey, kind: ObjectKind, expected: Option<ExpectedState>) {
        if matches!(kind, ObjectKind::Proposal | ObjectKind::Policy) {
            let version = expected.as_ref().and_then(ExpectedState::version);
            self.cache.lock().pending.object_written(key, version);
        }
        if let Some(expected) = expected {
            self.unconfirmed().add(key, kind, expected, Instant::now());
        }
    }

    async fn write(
        &self,
        object: ManagedObject,
        written: &mut WrittenObjects,
        operation: Operation,
    ) -> Result<Option<ExpectedState>, WriteError> {
        match object {
            ManagedObject::CustomResource(Resource::Proposal(proposal)) => {
                self.write_typed(Arc::unwrap_or_clone(proposal), written, operation).await
            }
            ManagedObject::CustomResource(Resource::Policy(policy)) => {
                self.write_typed(Arc::unwrap_or_clone(policy), written, operation).await
            }
            ManagedObject::Native(policy) => match policy.kind {
                NativePolicyKind::NetworkPolicy => {
                    let policy = from_native_policy::<NetworkPolicy>(&policy)?;
                    self.write_typed(policy, written, operation).await
                }
                NativePolicyKind::CiliumNetworkPolicy => {
                    // A deletion has the stored spec, which can be anything.
                    let spec =
                        if policy.spec.is_object() { policy.spec } else { serde_json::json!({}) };
                    let policy = from_native_policy::<CiliumNetworkPolicy>(&NativePolicy {
                        spec,
                        ..*policy
                    })?;
                    self.write_typed(policy, written, operation).await
                }
                NativePolicyKind::FqdnNetworkPolicy => {
                    let policy = from_native_policy::<FQDNNetworkPolicy>(&policy)?;
                    self.write_typed(policy, written, operation).await
                }
                NativePolicyKind::ApplicationNetworkPolicy => {
                    let policy = from_native_policy::<ApplicationNetworkPolicy>(&policy)?;
                    self.write_typed(policy, written, operation).await
                }
                NativePolicyKind::AuthorizationPolicy => {
                    let policy = from_native_policy::<AuthorizationPolicy>(&policy)?;
                    self.write_typed(policy, written, operation).await
                }
            },
        }
    }

    /// Writes an object. One without a resource version gets the version that an earlier step
    /// wrote.
    async fn write_typed<K: WritableObject>(
        &self,
        mut object: K,
        written: &mut WrittenObjects,
        operation: Operation,
    ) -> Result<Option<ExpectedState>, WriteError> {
        let type_name = std::any::type_name::<K>();
        // The API server maintains these fields, and the cache holds only those of the agent.
        object.meta_mut().managed_fields = None;
        if operation != Operation::Create
            && object.meta().resource_version.is_none()
            && let Some(earlier) = written.get(type_name)
        {
            let metadata = object.meta_mut();
            metadata.resource_version.clone_from(&earlier.resource_version);
            metadata.uid.clone_from(&earlier.uid);
        }
        let stored = match operation {
            Operation::Create => self.writer.create(&object).await?.meta().clone(),
            Operation::Replace => self.writer.replace(&object).await?.meta().clone(),
            Operation::ReplaceStatus => self.writer.replace_status(&object).await?,
            Operation::Delete => {
                self.writer.delete(&object).await?;
                return Ok(object.meta().uid.clone().map(ExpectedState::Deleted));
            }
        };
        let version = stored.resource_version.clone();
        written.insert(type_name, stored);
        Ok(version.map(ExpectedState::Version))
    }
}

/// Converts a native policy to its Kubernetes type.
fn from_native_policy<K: DeserializeOwned>(policy: &NativePolicy) -> Result<K, WriteError> {
    let object = serde_json::to_value(policy).and_then(serde_json::from_value);
    object.map_err(|error| {
        let key = ObjectKey::of(&policy.metadata);
        let key = key.map_or_else(String::new, |key| key.to_string());
        WriteError {
            verb: Verb::Replace,
            object: format!("{} {key}", policy.kind.as_str()),
            cause: Cause::Invalid(error.to_string()),
        }
    })
}
