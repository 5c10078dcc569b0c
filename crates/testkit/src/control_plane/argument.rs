//! Command-line arguments of the programs of a control plane.

use std::fs;
use std::path::Path;

use anyhow::Context as _;

use super::certificate::Pair;
use super::secrets::{FRONT_PROXY, Secrets};

/// The controllers that a cluster without nodes needs. Those for workloads, nodes and volumes would
/// double the start time.
const CONTROLLERS: [&str; 8] = [
    "clusterrole-aggregation-controller",
    "garbage-collector-controller",
    "namespace-controller",
    "resourcequota-controller",
    "root-ca-certificate-publisher-controller",
    "serviceaccount-controller",
    "serviceaccount-token-controller",
    "validatingadmissionpolicy-status-controller",
];

const SERVICES: &str = "--service-cluster-ip-range=10.96.0.0/16";

/// Arguments of etcd. Its data is temporary, so it does not sync to the disk.
pub(crate) fn etcd(folder: &Path, [clients, peers]: [u16; 2]) -> Vec<String> {
    vec![
        "--name=plane".into(),
        format!("--data-dir={}", folder.join("etcd").display()),
        "--unsafe-no-fsync".into(),
        format!("--listen-client-urls=http://127.0.0.1:{clients}"),
        format!("--advertise-client-urls=http://127.0.0.1:{clients}"),
        format!("--listen-peer-urls=http://127.0.0.1:{peers}"),
        format!("--initial-advertise-peer-urls=http://127.0.0.1:{peers}"),
        format!("--initial-cluster=plane=http://127.0.0.1:{peers}"),
    ]
}

/// Arguments of the API server. The Service `kubernetes` has no endpoints, because loopback
/// addresses are not allowed there.
pub(crate) fn api_server(secrets: &Secrets, etcd: u16, port: u16) -> Vec<String> {
    let Secrets { cluster, serving, front_proxy_authority, front_proxy, tokens } = secrets;
    let mut arguments: Vec<String> = vec![
        format!("--etcd-servers=http://127.0.0.1:{etcd}"),
        "--bind-address=127.0.0.1".into(),
        "--advertise-address=127.0.0.1".into(),
        format!("--secure-port={port}"),
        "--endpoint-reconciler-type=none".into(),
        SERVICES.into(),
        "--authorization-mode=Node,RBAC".into(),
        "--enable-admission-plugins=NodeRestriction".into(),
        "--allow-privileged=true".into(),
        "--enable-aggregator-routing=true".into(),
        "--service-account-issuer=https://kubernetes.default.svc".into(),
        format!("--requestheader-allowed-names={FRONT_PROXY}"),
        "--requestheader-extra-headers-prefix=X-Remote-Extra-".into(),
        "--requestheader-group-headers=X-Remote-Group".into(),
        "--requestheader-username-headers=X-Remote-User".into(),
    ];
    arguments.extend(file_flags(&[
        ("--client-ca-file", &cluster.certificate),
        ("--tls-cert-file", &serving.certificate),
        ("--tls-private-key-file", &serving.key),
        ("--service-account-key-file", &tokens.certificate),
        ("--service-account-signing-key-file", &tokens.key),
        ("--requestheader-client-ca-file", &front_proxy_authority.certificate),
        ("--proxy-client-cert-file", &front_proxy.certificate),
        ("--proxy-client-key-file", &front_proxy.key),
    ]));
    arguments
}

/// Sets the Pod Security level that is enforced by default.
pub(super) fn pod_security(folder: &Path, level: &str) -> std::io::Result<String> {
    let plugin = serde_json::json!({"name": "PodSecurity", "configuration": {
        "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": level},
    }});
    let configuration = serde_json::json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": [plugin],
    });
    let path = folder.join("admission.json");
    std::fs::write(&path, configuration.to_string())?;
    Ok(format!("--admission-control-config-file={}", path.display()))
}

/// Enables an admission plugin besides those of [`api_server`]. The flag may be repeated.
pub(super) fn admission(plugin: &str) -> String {
    format!("--enable-admission-plugins={plugin}")
}

/// The audit log in the folder of the control plane.
pub(super) const AUDIT_LOG: &str = "audit.log";

/// Records requests of service accounts with their results, but without bodies, which may contain
/// secrets.
const AUDIT_POLICY: &str = "apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Metadata, userGroups: ['system:serviceaccounts']}
- {level: None}
";

/// Arguments that enable the audit log. A request is logged before it is answered, and a watch when
/// it begins.
pub(super) fn audit(folder: &Path) -> anyhow::Result<[String; 2]> {
    let (policy, log) = (folder.join("audit.yaml"), folder.join(AUDIT_LOG));
    fs::write(&policy, AUDIT_POLICY).context("cannot write the audit policy")?;
    Ok([
        format!("--audit-policy-file={}", policy.display()),
        format!("--audit-log-path={}", log.display()),
    ])
}

/// Arguments of the controller manager. It needs no port.
pub(crate) fn controller_manager(secrets: &Secrets, kubeconfig: &Path) -> Vec<String> {
    let Secrets { cluster, tokens: Pair { key, .. }, .. } = secrets;
    let mut arguments: Vec<String> = vec![
        "--secure-port=0".into(),
        "--leader-elect=false".into(),
        "--use-service-account-credentials=true".into(),
        format!("--controllers={}", CONTROLLERS.join(",")),
    ];
    arguments.extend(file_flags(&[
        ("--kubeconfig", kubeconfig),
        ("--service-account-private-key-file", key),
        ("--root-ca-file", &cluster.certificate),
    ]));
    arguments
}

pub(crate) fn file_flags(files: &[(&str, &Path)]) -> Vec<String> {
    files.iter().map(|(flag, path)| format!("{flag}={}", path.display())).collect()
}
