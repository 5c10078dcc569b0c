//! The settings of a cluster that depend on the version of Kubernetes.

use crate::binary::kubernetes_minor_version;

/// Whether the API server has version `v1beta1` of `MutatingAdmissionPolicy`.
pub(super) fn has_mutating_admission_policies() -> bool {
    kubernetes_minor_version() >= 34
}

pub(super) fn api_server_flags() -> &'static [&'static str] {
    if !has_mutating_admission_policies() {
        return &[];
    }
    &[
        "--feature-gates=MutatingAdmissionPolicy=true",
        "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
    ]
}

/// Lines of the kubelet's configuration.
pub(super) fn kubelet_settings() -> &'static str {
    if kubernetes_minor_version() < 32 {
        return "";
    }
    "failCgroupV1: false\n\
     featureGates: {KubeletCrashLoopBackOffMax: true}\n\
     crashLoopBackOff: {maxContainerRestartPeriod: 5s}\n"
}

/// Lines of kube-proxy's configuration.
pub(super) fn kube_proxy_settings() -> &'static str {
    if kubernetes_minor_version() < 31 { "featureGates: {NFTablesProxyMode: true}\n" } else { "" }
}
