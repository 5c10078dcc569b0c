//! Policies of other APIs, which decide about connections too and are not translated.

use std::fmt;

use serde_json::Value;

/// The kinds of each API group that decide about connections. Other kinds of these groups do not.
const KINDS: [(&str, &[&str]); 18] = [
    ("cilium.io", &["CiliumNetworkPolicy", "CiliumClusterwideNetworkPolicy"]),
    ("consul.hashicorp.com", &["ServiceIntentions"]),
    // The groups of Antrea's controllers, which copy policies of other groups.
    ("controlplane.antrea.io", &[]),
    ("crd.antrea.io", &["ClusterNetworkPolicy", "NetworkPolicy"]),
    ("crd.nsx.vmware.com", &["SecurityPolicy"]),
    ("crd.projectcalico.org", &["GlobalNetworkPolicy", "NetworkPolicy", "Tier"]),
    ("k8s.ovn.org", &["EgressFirewall"]),
    ("kubeovn.io", &["SecurityGroup"]),
    ("kuma.io", &["MeshTrafficPermission", "TrafficPermission"]),
    ("network.openshift.io", &["EgressNetworkPolicy"]),
    ("networking.k8s.aws", &["ApplicationNetworkPolicy", "ClusterNetworkPolicy"]),
    ("nsx.vmware.com", &["SecurityPolicy"]),
    (
        "policy.linkerd.io",
        &["AuthorizationPolicy", "EgressNetwork", "Server", "ServerAuthorization"],
    ),
    ("projectcalico.org", &["GlobalNetworkPolicy", "NetworkPolicy", "Tier"]),
    ("security.antrea.tanzu.vmware.com", &["ClusterNetworkPolicy", "NetworkPolicy"]),
    ("security.istio.io", &["AuthorizationPolicy", "PeerAuthentication"]),
    ("stats.antrea.io", &[]),
    ("vpcresources.k8s.aws", &["SecurityGroupPolicy"]),
];

/// Tiers that exist in every Calico cluster. A tier without policies has no effect.
const CALICO_TIERS: [&str; 5] =
    ["adminnetworkpolicy", "baselineadminnetworkpolicy", "default", "kube-admin", "kube-baseline"];

/// A policy that decides about connections and is not evaluated.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnsupportedPolicy {
    /// API group and version; empty if the document has none.
    pub api_version: String,
    /// Kind.
    pub kind: String,
    /// Namespace; `None` for a cluster-wide policy.
    pub namespace: Option<String>,
    /// Name.
    pub name: String,
}

impl UnsupportedPolicy {
    /// Reads a document; `None` if it does not decide about connections.
    pub fn read(document: &Value) -> Option<Self> {
        let text = |path: &str| document.pointer(path).and_then(Value::as_str);
        let (api_version, kind) = (text("/apiVersion").unwrap_or_default(), text("/kind")?);
        let name = text("/metadata/name").unwrap_or("?");
        let group = api_version.split_once('/').map_or("", |(group, _)| group);
        let decides = match KINDS.iter().find(|(known, _)| *known == group) {
            Some((_, kinds)) => kinds.contains(&kind) && has_effect(kind, name, document),
            // Other plugins and meshes use these names too, as do versions of NetworkPolicy that
            // clusters no longer serve.
            None => kind.ends_with("NetworkPolicy") || kind == "AuthorizationPolicy",
        };
        decides.then(|| Self {
            api_version: api_version.to_owned(),
            kind: kind.to_owned(),
            namespace: text("/metadata/namespace").map(str::to_owned),
            name: name.to_owned(),
        })
    }
}

impl fmt::Display for UnsupportedPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{} {namespace}/{}", self.kind, self.name),
            None => write!(f, "{} {}", self.kind, self.name),
        }
    }
}

/// Whether an object of a kind that decides about connections does so.
fn has_effect(kind: &str, name: &str, document: &Value) -> bool {
    match kind {
        "Tier" => !CALICO_TIERS.contains(&name),
        // Only this mode refuses connections: those without mutual TLS.
        "PeerAuthentication" => {
            let mode =
                |settings: &Value| settings.get("mode").and_then(Value::as_str) == Some("STRICT");
            let ports = document.pointer("/spec/portLevelMtls").and_then(Value::as_object);
            document.pointer("/spec/mtls").is_some_and(mode)
                || ports.is_some_and(|ports| ports.values().any(mode))
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests;
