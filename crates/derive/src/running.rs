//! The objects of a cluster that stand in for the manifests of a namespace.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::document::Document;
use crate::json::Fields as _;

/// Resources with the API versions that may serve them, the preferred one first.
pub type Resources = &'static [(&'static str, &'static [&'static str])];

const RBAC: &[&str] = &["rbac.authorization.k8s.io/v1"];
const ROUTES: &[&str] = &["gateway.networking.k8s.io/v1", "gateway.networking.k8s.io/v1beta1"];
const EARLY_ROUTES: &[&str] = &["gateway.networking.k8s.io/v1alpha2"];

/// What runs pods. Without any of these, default-deny would block pods that get no rules.
pub const WORKLOADS: Resources = &[
    ("cronjobs", &["batch/v1"]),
    ("daemonsets", &["apps/v1"]),
    ("deployments", &["apps/v1"]),
    ("jobs", &["batch/v1"]),
    ("pods", &["v1"]),
    ("replicasets", &["apps/v1"]),
    ("statefulsets", &["apps/v1"]),
];

/// The other resources of a namespace that rules read, without Secrets.
pub const NAMESPACED: Resources = &[
    ("configmaps", &["v1"]),
    ("deploymentconfigs", &["apps.openshift.io/v1"]),
    ("grpcroutes", ROUTES),
    ("httpproxies", &["projectcontour.io/v1"]),
    ("httproutes", ROUTES),
    ("ingresses", &["networking.k8s.io/v1"]),
    ("ingressroutes", &["traefik.io/v1alpha1"]),
    ("podmonitors", &["monitoring.coreos.com/v1"]),
    ("replicationcontrollers", &["v1"]),
    ("rolebindings", RBAC),
    ("roles", RBAC),
    ("rollouts", &["argoproj.io/v1alpha1"]),
    ("routes", &["route.openshift.io/v1"]),
    ("serviceaccounts", &["v1"]),
    ("servicemonitors", &["monitoring.coreos.com/v1"]),
    ("services", &["v1"]),
    ("tcproutes", EARLY_ROUTES),
    ("tlsroutes", EARLY_ROUTES),
    ("udproutes", EARLY_ROUTES),
    ("virtualservices", &["networking.istio.io/v1", "networking.istio.io/v1beta1"]),
];

/// Secrets, which are read only on request.
pub const SECRETS: Resources = &[("secrets", &["v1"])];

/// The resources without a namespace that rules read.
pub const CLUSTER_WIDE: Resources = &[
    ("apiservices", &["apiregistration.k8s.io/v1"]),
    ("clusterrolebindings", RBAC),
    ("clusterroles", RBAC),
    ("customresourcedefinitions", &["apiextensions.k8s.io/v1"]),
    ("mutatingwebhookconfigurations", &["admissionregistration.k8s.io/v1"]),
    ("validatingwebhookconfigurations", &["admissionregistration.k8s.io/v1"]),
];

/// Keeps those of the [`CLUSTER_WIDE`] objects that name one of `namespaces`, and the roles that
/// these or `others` bind. That drops the bindings for all accounts, which each cluster has.
pub fn retain_related(objects: &mut Vec<Document>, others: &[Document], namespaces: &[String]) {
    objects.retain(|object| object.kind() == "ClusterRole" || names_any(&object.value, namespaces));
    let bindings = objects.iter().chain(others);
    let bound: BTreeSet<String> = bindings
        .filter_map(|binding| binding.value.text("roleRef.name"))
        .map(str::to_owned)
        .collect();
    objects.retain(|object| object.kind() != "ClusterRole" || bound.contains(object.name()));
}

fn names_any(value: &Value, namespaces: &[String]) -> bool {
    match value {
        Value::Object(fields) => fields.iter().any(|(key, value)| match value.as_str() {
            Some(text) => {
                let account = text
                    .strip_prefix("system:serviceaccount")
                    .and_then(|rest| rest.split(':').nth(1));
                let named = if key == "namespace" { Some(text) } else { account };
                namespaces.iter().any(|namespace| named == Some(namespace))
            }
            None => names_any(value, namespaces),
        }),
        Value::Array(items) => items.iter().any(|item| names_any(item, namespaces)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}
