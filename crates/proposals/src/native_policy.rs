//! Native policies: the objects that a cluster enforces for our policies.
//!
//! A policy in protect mode has a `NetworkPolicy` for the kubernetes backend, and an
//! `AuthorizationPolicy` for the istio backend. The object has the name and namespace of its policy,
//! and the form in which the API server stores it, so that a comparison with the stored object shows
//! what was changed.
//!
//! In monitor mode there is no object: violations are found in the observed connections. Only if
//! Istio honours dry runs in the whole cluster, there is an `AuthorizationPolicy` that is marked as
//! one, so that ztunnel logs the denials too. Other versions would enforce it.
//!
//! Extended rules are added to it afterwards, in the form of the cluster's enforcer: see
//! [`NativePolicy::add_extended_rules`].
//!
//! A new kind needs an entry in [`NativePolicyKind`], and a module in `backend` for its rules.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta, OwnerReference};
use netenf_api::istio::IstioAction;
use netenf_api::{
    AuthorizationPolicySpec, Backend, GROUP, IstioPolicySpec, Mode, VERSION, WorkloadNetworkPolicy,
    metadata,
};
use netenf_objects::istio::DryRunSupport;
use serde::ser::SerializeStruct as _;
use serde::{Deserialize as _, Serialize, Serializer};
use serde_json::Value;

use crate::backend::authorization_policy::is_eased;
use crate::lifecycle::{Refusal, RefusalReason, Resource, ResourceKind, check_fields};

mod companion;
pub mod dns_proxy;
mod extended;

pub use extended::{ExtendedEnforcer, companion_refusal, unenforceable_targets};

/// The kind of a native policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum NativePolicyKind {
    /// `NetworkPolicy` of `networking.k8s.io/v1`.
    NetworkPolicy,
    /// `AuthorizationPolicy` of `security.istio.io/v1`.
    AuthorizationPolicy,
    /// `CiliumNetworkPolicy` of `cilium.io/v2`, with the extended rules beside a `NetworkPolicy`.
    CiliumNetworkPolicy,
    /// `FQDNNetworkPolicy` of GKE, with the domain names beside a `NetworkPolicy`.
    FqdnNetworkPolicy,
    /// `ApplicationNetworkPolicy` of EKS, with the domain names beside a `NetworkPolicy`.
    ApplicationNetworkPolicy,
}

/// A native policy, as it should be or as it is stored. Its spec is a document and not a struct, so
/// that an added field of a newer API version also counts as a change.
#[derive(Debug, Clone, PartialEq)]
pub struct NativePolicy {
    /// Kind of the object.
    pub kind: NativePolicyKind,
    /// Metadata of the object.
    pub metadata: ObjectMeta,
    /// Spec of the object.
    pub spec: Value,
}

/// Renders the object that enforces `policy`, or in monitor mode its dry run. Returns `None` if
/// nothing may be written in monitor mode, since the cluster could enforce it. A policy that the
/// object cannot express, or that the API server would refuse, is refused.
pub fn native_policy(
    policy: &WorkloadNetworkPolicy,
    dry_run: DryRunSupport,
) -> Result<Option<NativePolicy>, Refusal> {
    let resource = Resource::from(policy.clone());
    render(policy, &resource, dry_run)
        .map_err(|reason| Refusal::new("render", resource.key(), reason))
}

fn render(
    policy: &WorkloadNetworkPolicy,
    resource: &Resource,
    dry_run: DryRunSupport,
) -> Result<Option<NativePolicy>, RefusalReason> {
    check_fields(resource)?;
    let spec = &policy.spec;
    let body = resource.body().ok_or(RefusalReason::NoBody { backend: spec.backend })?;
    let body = body.native_spec().ok_or(RefusalReason::MatchExpressions)?;
    let kind = NativePolicyKind::of(spec.backend);
    let native = NativePolicy { kind, metadata: metadata(policy), spec: kind.normalize_spec(body) };
    Ok(match (policy.mode_in_force(), kind, dry_run) {
        (Mode::Protect, _, _) => Some(native),
        (Mode::Monitor, NativePolicyKind::AuthorizationPolicy, DryRunSupport::Honoured) => {
            Some(native.dry_run())
        }
        (Mode::Monitor, ..) => None,
    })
}

fn document(body: &impl Serialize) -> Value {
    serde_json::to_value(body).unwrap_or_default()
}

/// Name, namespace and labels of the policy, without our own labels. Annotations are left out: the
/// tools that wrote them would treat the object as theirs.
fn metadata(policy: &WorkloadNetworkPolicy) -> ObjectMeta {
    let labels: BTreeMap<String, String> = policy
        .metadata
        .labels
        .iter()
        .flatten()
        .filter(|(label, _)| !label.starts_with(GROUP))
        .map(|(label, value)| (label.clone(), value.clone()))
        .collect();
    ObjectMeta {
        name: policy.metadata.name.clone(),
        namespace: policy.metadata.namespace.clone(),
        labels: (!labels.is_empty()).then_some(labels),
        ..ObjectMeta::default()
    }
}

// === impl NativePolicyKind ===

impl NativePolicyKind {
    /// The kind that enforces the policies of `backend`.
    pub const fn of(backend: Backend) -> Self {
        match backend {
            Backend::Kubernetes => Self::NetworkPolicy,
            Backend::Istio => Self::AuthorizationPolicy,
        }
    }

    /// Its name in the Kubernetes API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NetworkPolicy => "NetworkPolicy",
            Self::AuthorizationPolicy => "AuthorizationPolicy",
            Self::CiliumNetworkPolicy => "CiliumNetworkPolicy",
            Self::FqdnNetworkPolicy => "FQDNNetworkPolicy",
            Self::ApplicationNetworkPolicy => "ApplicationNetworkPolicy",
        }
    }

    /// Its API group and version.
    pub const fn api_version(self) -> &'static str {
        match self {
            Self::NetworkPolicy => "networking.k8s.io/v1",
            Self::AuthorizationPolicy => "security.istio.io/v1",
            Self::CiliumNetworkPolicy => "cilium.io/v2",
            Self::FqdnNetworkPolicy => "networking.gke.io/v1alpha1",
            Self::ApplicationNetworkPolicy => "networking.k8s.aws/v1alpha1",
        }
    }

    /// The spec as the API server stores it: without empty fields, and with the API's defaults.
    pub fn normalize_spec(self, mut spec: Value) -> Value {
        remove_empty(&mut spec);
        if let (Self::NetworkPolicy, Value::Object(fields)) = (self, &mut spec) {
            crate::backend::network_policy::add_defaults(fields);
        }
        spec
    }
}

/// Removes what the API server does not store: null, empty lists and empty maps of labels. Other
/// empty objects have a meaning: a selector for everything, or a rule for everything.
fn remove_empty(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.values_mut().for_each(remove_empty);
            fields.retain(|name, value| match value {
                Value::Null => false,
                Value::Array(items) => !items.is_empty(),
                Value::Object(labels) => name != "matchLabels" || !labels.is_empty(),
                Value::Bool(_) | Value::Number(_) | Value::String(_) => true,
            });
        }
        Value::Array(items) => items.iter_mut().for_each(remove_empty),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

// === impl NativePolicy ===

impl NativePolicy {
    /// Makes `policy` the controller of the object, so that the object is deleted with it. A policy
    /// without a UID, which no API server has stored, owns nothing.
    #[must_use]
    pub fn owned_by(mut self, policy: &WorkloadNetworkPolicy) -> Self {
        let owner = policy.metadata.uid.as_ref().map(|uid| OwnerReference {
            api_version: format!("{GROUP}/{VERSION}"),
            kind: ResourceKind::Policy.as_str().to_owned(),
            name: policy.metadata.name.clone().unwrap_or_default(),
            uid: uid.clone(),
            controller: Some(true),
            block_owner_deletion: Some(true),
        });
        if owner.is_some() {
            self.metadata
                .labels
                .get_or_insert_default()
                .insert(metadata::MANAGED_LABEL.to_owned(), "true".to_owned());
        }
        self.metadata.owner_references = owner.map(|owner| vec![owner]);
        self
    }

    /// Marks the object as written by an export, so that it is recognized in the cluster's objects.
    #[must_use]
    pub fn exported(mut self) -> Self {
        let labels = self.metadata.labels.get_or_insert_default();
        labels.insert(metadata::EXPORTED_LABEL.to_owned(), "true".to_owned());
        self
    }

    /// Marks the object as a dry run, which Istio reports instead of enforcing it if it supports
    /// that.
    #[must_use]
    fn dry_run(mut self) -> Self {
        let annotations = self.metadata.annotations.get_or_insert_default();
        annotations.insert(metadata::ISTIO_DRY_RUN_ANNOTATION.to_owned(), "true".to_owned());
        self
    }

    /// Whether `new` denies nothing that this object does not deny. Always false for
    /// NetworkPolicies, and for fields that we do not write.
    pub fn is_eased_by(&self, new: &Self) -> bool {
        let spec = |native: &Self| native.enforced_authorization_policy();
        spec(self).zip(spec(new)).is_some_and(|(old, new)| is_eased(&old, &new))
    }

    /// The connections that an enforced `AuthorizationPolicy` allows; `None` if it has fields that we
    /// do not write.
    pub fn istio_body(&self) -> Option<IstioPolicySpec> {
        let spec = self.enforced_authorization_policy()?;
        let match_labels = spec.selector.map(|selector| selector.match_labels);
        let selector = LabelSelector { match_labels, ..LabelSelector::default() };
        (spec.action == IstioAction::Allow)
            .then_some(IstioPolicySpec { selector, rules: spec.rules })
    }

    /// The spec, if it has only fields that we write.
    fn enforced_authorization_policy(&self) -> Option<AuthorizationPolicySpec> {
        let is_enforced = self.kind == NativePolicyKind::AuthorizationPolicy && !self.is_dry_run();
        let spec = AuthorizationPolicySpec::deserialize(&self.spec).ok().filter(|_| is_enforced)?;
        let normalized = self.kind.normalize_spec(self.spec.clone());
        (self.kind.normalize_spec(document(&spec)) == normalized).then_some(spec)
    }

    /// Whether the object is marked as a dry run. Istio reads the annotation as a boolean.
    pub fn is_dry_run(&self) -> bool {
        let annotations = self.metadata.annotations.as_ref();
        annotations
            .and_then(|all| all.get(metadata::ISTIO_DRY_RUN_ANNOTATION))
            .is_some_and(|dry| dry == "true")
    }
}

impl Serialize for NativePolicy {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut document = serializer.serialize_struct("Native", 4)?;
        document.serialize_field("apiVersion", self.kind.api_version())?;
        document.serialize_field("kind", self.kind.as_str())?;
        document.serialize_field("metadata", &self.metadata)?;
        document.serialize_field("spec", &self.spec)?;
        document.end()
    }
}

#[cfg(test)]
mod tests;
