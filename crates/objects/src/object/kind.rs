//! The kind, namespace and name of an object.

use std::sync::Arc;

use serde_json::Value;

use super::{Object, PolicyDocument, PolicyKind};
use crate::translation::Scope;

/// The kind of an object. A kind of another API group that has the name of one of these, such as
/// Knative's Service, is [`Kind::Other`].
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Kind {
    /// A pod.
    Pod,
    /// A `ReplicaSet`.
    ReplicaSet,
    /// A Deployment.
    Deployment,
    /// A `StatefulSet`.
    StatefulSet,
    /// A `DaemonSet`.
    DaemonSet,
    /// A Job.
    Job,
    /// A `CronJob`.
    CronJob,
    /// A core Service.
    Service,
    /// An `EndpointSlice`.
    EndpointSlice,
    /// Endpoints.
    Endpoints,
    /// A node.
    Node,
    /// A namespace.
    Namespace,
    /// A Kubernetes `NetworkPolicy`.
    NetworkPolicy,
    /// A policy of a kind that has a translation.
    PolicyDocument(PolicyKind),
    /// A `WorkloadNetworkPolicyProposal`.
    Proposal,
    /// A `WorkloadNetworkPolicy`.
    Policy,
    /// Another kind, by its name.
    Other(Arc<str>),
}

impl Kind {
    /// Its name in the Kubernetes API.
    pub fn name(&self) -> &str {
        match self {
            Self::Pod => "Pod",
            Self::ReplicaSet => "ReplicaSet",
            Self::Deployment => "Deployment",
            Self::StatefulSet => "StatefulSet",
            Self::DaemonSet => "DaemonSet",
            Self::Job => "Job",
            Self::CronJob => "CronJob",
            Self::Service => "Service",
            Self::EndpointSlice => "EndpointSlice",
            Self::Endpoints => "Endpoints",
            Self::Node => "Node",
            Self::Namespace => "Namespace",
            Self::NetworkPolicy => "NetworkPolicy",
            Self::PolicyDocument(kind) => kind.name(),
            Self::Proposal => "WorkloadNetworkPolicyProposal",
            Self::Policy => "WorkloadNetworkPolicy",
            Self::Other(name) => name,
        }
    }
}

impl Object {
    /// Its kind.
    pub fn kind(&self) -> Kind {
        match self {
            Self::Pod(_) => Kind::Pod,
            Self::ReplicaSet(_) => Kind::ReplicaSet,
            Self::Deployment(_) => Kind::Deployment,
            Self::StatefulSet(_) => Kind::StatefulSet,
            Self::DaemonSet(_) => Kind::DaemonSet,
            Self::Job(_) => Kind::Job,
            Self::CronJob(_) => Kind::CronJob,
            Self::Service(_) => Kind::Service,
            Self::EndpointSlice(_) => Kind::EndpointSlice,
            Self::Endpoints(_) => Kind::Endpoints,
            Self::Node(_) => Kind::Node,
            Self::Namespace(_) => Kind::Namespace,
            Self::NetworkPolicy(_) => Kind::NetworkPolicy,
            Self::PolicyDocument(policy) => Kind::PolicyDocument(policy.kind),
            Self::Proposal(_) => Kind::Proposal,
            Self::Policy(_) => Kind::Policy,
            Self::Other(document) => Kind::Other(text(document, "/kind").into()),
            Self::Broken { kind, .. } => Kind::Other(kind.as_str().into()),
        }
    }

    /// Sets the namespace of an object that needs one and has none, as `kubectl apply -n` does.
    pub fn set_default_namespace(&mut self, namespace: &str) {
        let metadata = match self {
            Self::Pod(it) => &mut it.metadata,
            Self::ReplicaSet(it) => &mut it.metadata,
            Self::Deployment(it) => &mut it.metadata,
            Self::StatefulSet(it) => &mut it.metadata,
            Self::DaemonSet(it) => &mut it.metadata,
            Self::Job(it) => &mut it.metadata,
            Self::CronJob(it) => &mut it.metadata,
            Self::Service(it) => &mut it.metadata,
            Self::EndpointSlice(it) => &mut it.metadata,
            Self::Endpoints(it) => &mut it.metadata,
            Self::NetworkPolicy(it) => &mut it.metadata,
            Self::Proposal(it) => &mut it.metadata,
            Self::Policy(it) => &mut it.metadata,
            Self::PolicyDocument(PolicyDocument { document, .. }) | Self::Other(document) => {
                let is_namespaced = match PolicyKind::of_document(document) {
                    Some(kind) => kind.scope() == Scope::Namespace,
                    None => seems_namespaced(document["kind"].as_str().unwrap_or_default()),
                };
                if let Some(metadata) = document
                    .get_mut("metadata")
                    .and_then(Value::as_object_mut)
                    .filter(|_| is_namespaced)
                {
                    metadata.entry("namespace").or_insert_with(|| namespace.into());
                }
                return;
            }
            Self::Node(_) | Self::Namespace(_) | Self::Broken { .. } => return,
        };
        metadata.namespace.get_or_insert_with(|| namespace.to_owned());
    }

    /// Its namespace, if it is set, and its name.
    pub fn key(&self) -> (Option<&str>, &str) {
        let metadata = match self {
            Self::Pod(it) => &it.metadata,
            Self::ReplicaSet(it) => &it.metadata,
            Self::Deployment(it) => &it.metadata,
            Self::StatefulSet(it) => &it.metadata,
            Self::DaemonSet(it) => &it.metadata,
            Self::Job(it) => &it.metadata,
            Self::CronJob(it) => &it.metadata,
            Self::Service(it) => &it.metadata,
            Self::EndpointSlice(it) => &it.metadata,
            Self::Endpoints(it) => &it.metadata,
            Self::Node(it) => &it.metadata,
            Self::Namespace(it) => &it.metadata,
            Self::NetworkPolicy(it) => &it.metadata,
            Self::Proposal(it) => &it.metadata,
            Self::Policy(it) => &it.metadata,
            Self::PolicyDocument(policy) => return (policy.namespace(), policy.name()),
            Self::Other(document) => {
                let namespace = document.pointer("/metadata/namespace").and_then(Value::as_str);
                return (namespace, text(document, "/metadata/name"));
            }
            Self::Broken { name, .. } => return (None, name),
        };
        (metadata.namespace.as_deref(), metadata.name.as_deref().unwrap_or_default())
    }
}

fn text<'a>(document: &'a Value, path: &str) -> &'a str {
    document.pointer(path).and_then(Value::as_str).unwrap_or_default()
}

/// Whether the name of a kind that we do not know suggests that its objects have a namespace.
fn seems_namespaced(kind: &str) -> bool {
    let is_global =
        kind != "Cluster" && (kind.starts_with("Cluster") || kind.starts_with("Global"));
    !is_global && !["Class", "Definition", "Policy"].iter().any(|end| kind.ends_with(end))
}
