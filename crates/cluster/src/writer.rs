//! Writes objects to the API server.
//!
//! Every request has a time limit and is counted. An error names the object and has a [`Cause`],
//! from which the caller decides what to do: read the object again, wait until it changes, or retry
//! later.

use std::fmt::Debug;
use std::time::Duration;

use k8s_openapi::NamespaceResourceScope;
use k8s_openapi::api::core::v1::Pod;
use kube::api::{DeleteParams, ObjectMeta, Patch, PatchParams, PostParams, Preconditions};
use kube::core::Request;
use kube::{Api, Client, Resource, ResourceExt as _};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::timeout;

mod error;

pub use error::{Cause, Verb, WriteError};
pub use netenf_api::metadata::FIELD_MANAGER;

#[cfg(test)]
mod tests;

/// Time limit of a request. After it, the request may or may not have been carried out.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A kind of namespaced objects that can be written.
pub trait WritableObject:
    Resource<DynamicType = (), Scope = NamespaceResourceScope>
    + Clone
    + Debug
    + DeserializeOwned
    + Serialize
{
}

impl<K> WritableObject for K where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope>
        + Clone
        + Debug
        + DeserializeOwned
        + Serialize
{
}

/// Writes objects as the agent's field manager.
#[derive(Clone)]
pub struct Writer {
    client: Client,
    metrics: Metrics,
}

/// The metrics of a [`Writer`].
#[derive(Debug, Clone)]
pub struct Metrics {
    requests: Family<Labels, Counter>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    verb: &'static str,
    kind: String,
    outcome: &'static str,
}

/// What is read of the answer to a write.
#[derive(Deserialize)]
struct Stored {
    metadata: ObjectMeta,
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let requests = Family::default();
        registry.register(
            "api_writes",
            "Requests that write to the API server, by verb, kind and outcome",
            requests.clone(),
        );
        Self { requests }
    }
}

// === impl Writer ===

impl Writer {
    /// Creates a writer that sends its requests with `client`.
    pub fn new(client: Client, metrics: Metrics) -> Self {
        Self { client, metrics }
    }

    /// Patches the status. If `object` has a resource version, the stored one must be the same.
    pub async fn patch_status<K: WritableObject>(&self, object: &K) -> Result<K, WriteError> {
        let whole = serde_json::to_value(object).unwrap_or_default();
        let mut patch = json!({ "status": whole["status"] });
        if let Some(version) = object.resource_version() {
            patch["metadata"] = json!({ "resourceVersion": version });
        }
        let (name, params) = (object.name_any(), patch_params());
        let patch = Patch::Merge(patch);
        let request = async { self.api(object).patch_status(&name, &params, &patch).await };
        self.send(Verb::PatchStatus, object, request).await
    }

    /// Replaces the whole status. The stored resource version must be that of `object`.
    ///
    /// Returns only the new metadata: this is the most frequent request, and its objects are large.
    pub async fn replace_status<K: WritableObject>(
        &self,
        object: &K,
    ) -> Result<ObjectMeta, WriteError> {
        let request = async {
            let body = serde_json::to_vec(object).map_err(kube::Error::SerdeError)?;
            let request = Request::new(self.api(object).resource_url())
                .replace_subresource("status", &object.name_any(), &post_params(), body)
                .map_err(kube::Error::BuildRequest)?;
            Ok(self.client.request::<Stored>(request).await?.metadata)
        };
        self.send(Verb::PatchStatus, object, request).await
    }

    /// Reads an object that no watch follows, in order to change it.
    pub async fn read<K: WritableObject>(
        &self,
        namespace: &str,
        name: &str,
    ) -> Result<Option<K>, Cause> {
        with_timeout(Api::namespaced(self.client.clone(), namespace).get_opt(name)).await
    }

    /// Creates an object that must not exist yet.
    pub async fn create<K: WritableObject>(&self, object: &K) -> Result<K, WriteError> {
        let request = async { self.api(object).create(&post_params(), object).await };
        self.send(Verb::Create, object, request).await
    }

    /// Replaces the whole object. The stored resource version must be that of `object`.
    pub async fn replace<K: WritableObject>(&self, object: &K) -> Result<K, WriteError> {
        let name = object.name_any();
        let request = async { self.api(object).replace(&name, &post_params(), object).await };
        self.send(Verb::Replace, object, request).await
    }

    /// Deletes the object if its UID and resource version are unchanged: not one that was recreated
    /// with the same name, and not one that was changed.
    pub async fn delete<K: WritableObject>(&self, object: &K) -> Result<(), WriteError> {
        let preconditions =
            Preconditions { uid: object.uid(), resource_version: object.resource_version() };
        let params = DeleteParams::background().preconditions(preconditions);
        let name = object.name_any();
        let request = async { self.api(object).delete(&name, &params).await };
        self.send(Verb::Delete, object, request).await.map(|_| ())
    }

    /// Removes one scheduling gate from the pod with this UID, and keeps its others.
    pub async fn remove_scheduling_gate(&self, pod: &Pod, gate: &str) -> Result<(), WriteError> {
        let spec = json!({"schedulingGates": [{"name": gate, "$patch": "delete"}]});
        let patch = Patch::Strategic(json!({"metadata": {"uid": pod.uid()}, "spec": spec}));
        let (name, params) = (pod.name_any(), patch_params());
        let request = async { self.api(pod).patch(&name, &params, &patch).await };
        self.send(Verb::RemoveGate, pod, request).await.map(|_| ())
    }

    /// Checks that the object with this UID exists and is not being deleted. The objects from a
    /// watch may be out of date.
    ///
    /// # Errors
    /// If it does not exist, is being deleted, or the request fails.
    pub async fn confirm_exists<K: WritableObject>(&self, object: &K) -> Result<(), WriteError> {
        let name = object.name_any();
        let request = async { self.api(object).get_metadata(&name).await };
        let found = with_timeout(request)
            .await
            .map_err(|cause| write_error(Verb::Confirm, object, cause))?;
        let is_kept = found.metadata.deletion_timestamp.is_none();
        if is_kept && found.metadata.uid == object.uid() {
            return Ok(());
        }
        let cause = Cause::NotFound("it is being deleted or was recreated".to_owned());
        Err(write_error(Verb::Confirm, object, cause))
    }

    fn api<K: WritableObject>(&self, object: &K) -> Api<K> {
        Api::namespaced(self.client.clone(), &object.namespace().unwrap_or_default())
    }

    async fn send<K: WritableObject, T>(
        &self,
        verb: Verb,
        object: &K,
        request: impl Future<Output = kube::Result<T>>,
    ) -> Result<T, WriteError> {
        let result = with_timeout(request).await;
        let kind = K::kind(&()).into_owned();
        let outcome = result.as_ref().err().map_or("Done", Cause::name);
        self.metrics.requests.get_or_create(&Labels { verb: verb.into(), kind, outcome }).inc();
        result.map_err(|cause| write_error(verb, object, cause))
    }
}

async fn with_timeout<T>(request: impl Future<Output = kube::Result<T>>) -> Result<T, Cause> {
    match timeout(TIMEOUT, request).await {
        Ok(result) => result.map_err(Cause::from_error),
        Err(_) => Err(Cause::Unreachable(format!("no answer in {} s", TIMEOUT.as_secs()).into())),
    }
}

fn write_error<K: WritableObject>(verb: Verb, object: &K, cause: Cause) -> WriteError {
    let (namespace, name) = (object.namespace().unwrap_or_default(), object.name_any());
    WriteError { verb, object: format!("{} {namespace}/{name}", K::kind(&())), cause }
}

fn patch_params() -> PatchParams {
    PatchParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PatchParams::default() }
}

fn post_params() -> PostParams {
    PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), ..PostParams::default() }
}
