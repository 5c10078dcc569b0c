//! Names that the cluster's DNS answers (Kubernetes DNS-Based Service Discovery).

use std::net::IpAddr;

use netenf_objects::Index;

/// A name of something in the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ClusterName {
    /// `NAME.NAMESPACE.svc`.
    Service { namespace: String, name: String },
    /// `HOSTNAME.SERVICE.NAMESPACE.svc`: one endpoint of a Service.
    Endpoint { namespace: String, service: String, hostname: String },
    /// `10-1-2-3.NAMESPACE.pod`.
    PodAddress(IpAddr),
}

impl ClusterName {
    /// Parses a name, with or without the cluster's domain. Returns `None` for a name of something
    /// outside the cluster.
    pub(super) fn parse(text: &str, index: &Index) -> Option<Self> {
        let text = text.trim_end_matches('.').to_ascii_lowercase();
        let labels: Vec<&str> = text.split('.').collect();
        let service = |name: &str, namespace: &str| Self::Service {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        };
        let endpoint = |hostname: &str, name: &str, namespace: &str| Self::Endpoint {
            namespace: namespace.to_owned(),
            service: name.to_owned(),
            hostname: hostname.to_owned(),
        };
        // A cluster may have another domain, and a public name may contain `svc` too.
        let is_inside =
            |domain: &[&str], namespace: &str, name: &str| match index.given_cluster_domain() {
                Some(given) => domain.is_empty() || domain.join(".") == given,
                None => {
                    matches!(domain, [] | ["cluster"] | ["cluster", "local"])
                        || index.has_service(namespace, name)
                }
            };
        match labels[..] {
            [name, namespace, "svc", ref domain @ ..] if is_inside(domain, namespace, name) => {
                Some(service(name, namespace))
            }
            [hostname, name, namespace, "svc", ref domain @ ..]
                if is_inside(domain, namespace, name) =>
            {
                Some(endpoint(hostname, name, namespace))
            }
            [address, _, "pod", ..] => parse_dashed(address).map(Self::PodAddress),
            // Pods search the domains `svc.cluster.local` and `cluster.local` too.
            [name, namespace] if index.has_service(namespace, name) => {
                Some(service(name, namespace))
            }
            [hostname, name, namespace]
                if !index.endpoints_by_hostname((namespace, name), hostname).is_empty() =>
            {
                Some(endpoint(hostname, name, namespace))
            }
            _ => None,
        }
    }
}

/// Parses an address that is written with dashes, such as `10-1-2-3` or `fd00--7`.
fn parse_dashed(text: &str) -> Option<IpAddr> {
    let with = |separator: &str| text.replace('-', separator).parse().ok();
    with(".").or_else(|| with(":"))
}
