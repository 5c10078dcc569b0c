//! How the cluster's DNS is recognized, in the cluster's objects and in flows.

use std::net::IpAddr;

use netenf_policy::{Labels, Selector};

/// The usual namespace of the cluster's DNS.
pub const NAMESPACE: &str = "kube-system";

/// The standard port of DNS.
pub const PORT: u16 = 53;

/// The port on which pods serve DNS that may not bind the standard one.
pub const UNPRIVILEGED_PORT: u16 = 5353;

/// The namespaces in which distributions install the cluster's DNS. Helm charts use others too.
const NAMESPACES: [&str; 2] = [NAMESPACE, "openshift-dns"];

/// Labels of the DNS pods of Kubernetes' distributions, the most usual one first.
const LABELS: [(&str, &str); 4] = [
    // kubeadm and everything that follows it, whichever DNS server runs.
    ("k8s-app", "kube-dns"),
    ("dns.operator.openshift.io/daemonset-dns", "default"),
    // The CoreDNS Helm chart.
    ("k8s-app", "coredns"),
    ("app.kubernetes.io/name", "coredns"),
];

/// Names of the DNS Service and of its workload.
const NAMES: [&str; 3] = ["kube-dns", "coredns", "dns-default"];

/// A label that DNS pods usually have.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UsualLabel {
    /// How usual the label is; the lowest number is the most usual.
    pub rank: usize,
    /// Selects the pods with the label.
    pub selector: Selector,
}

/// The first usual label of the cluster's DNS among `labels`.
pub fn usual_label(labels: &Labels) -> Option<UsualLabel> {
    let has_label = |(key, value): &(&str, &str)| labels.value(key) == Some(value);
    let rank = LABELS.iter().position(has_label)?;
    Some(UsualLabel { rank, selector: Selector::of_labels([LABELS[rank]].into_iter().collect()) })
}

/// The most usual selector of the cluster's DNS pods, which are in `kube-system`.
pub fn most_usual_selector() -> Selector {
    Selector::of_labels([LABELS[0]].into_iter().collect())
}

/// Whether a distribution installs the cluster's DNS in this namespace. Elsewhere, pods with its
/// labels may be a DNS server of somebody else.
pub fn is_usual_namespace(namespace: &str) -> bool {
    NAMESPACES.contains(&namespace)
}

/// Whether a Service or workload of the cluster's DNS usually has this name. Helm puts the name of
/// the release in front.
pub fn is_usual_name(name: &str) -> bool {
    NAMES.contains(&name) || name.ends_with("-coredns") || name.ends_with("-kube-dns")
}

/// Whether installers give this address to the DNS Service and to the kubelet as `clusterDNS`: the
/// tenth of the Services' range.
pub fn is_usual_address(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(v4) => v4.octets()[3] == 10,
        IpAddr::V6(v6) => v6.segments()[7] == 10,
    }
}

/// Whether it is Cloud DNS on GKE, or `LocalDNS` on AKS. No object shows that pods ask these.
pub fn is_platform_resolver(address: IpAddr) -> bool {
    address == IpAddr::from([169, 254, 169, 254]) || is_local_dns(address)
}

/// Whether it is an address of `LocalDNS` on AKS, which is a service of each node.
pub fn is_local_dns(address: IpAddr) -> bool {
    [[169, 254, 10, 10], [169, 254, 10, 11]].map(IpAddr::from).contains(&address)
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    #[rstest]
    #[case::kubeadm("k8s-app=kube-dns", Some("k8s-app=kube-dns"))]
    #[case::rke2("app.kubernetes.io/name=rke2-coredns,k8s-app=kube-dns", Some("k8s-app=kube-dns"))]
    #[case::openshift(
        "dns.operator.openshift.io/daemonset-dns=default",
        Some("dns.operator.openshift.io/daemonset-dns=default")
    )]
    #[case::helm_chart("app.kubernetes.io/name=coredns,k8s-app=coredns", Some("k8s-app=coredns"))]
    #[case::renamed_app(
        "app.kubernetes.io/name=coredns,k8s-app=dns",
        Some("app.kubernetes.io/name=coredns")
    )]
    #[case::cache_on_the_nodes("k8s-app=node-local-dns", None)]
    #[case::another("app=dns", None)]
    fn recognizes_dns_pods_by_their_labels(#[case] labels: &str, #[case] expected: Option<&str>) {
        let parse = |text: &str| -> Labels {
            text.split(',').filter_map(|pair| pair.split_once('=')).collect()
        };
        let found = usual_label(&parse(labels)).map(|label| label.selector);
        assert_eq!(found, expected.map(|label| Selector::of_labels(parse(label))));
    }

    #[rstest]
    #[case("kube-dns", true)]
    #[case("dns-default", true)]
    #[case("coredns", true)]
    #[case("rke2-coredns-rke2-coredns", true)]
    #[case("external-dns", false)]
    #[case("coredns-metrics", false)]
    fn recognizes_the_service_by_its_name(#[case] name: &str, #[case] expected: bool) {
        assert_eq!(is_usual_name(name), expected);
    }

    #[rstest]
    #[case("10.96.0.10", true)]
    #[case("172.30.0.10", true)]
    #[case("fd00:10:96::a", true)]
    #[case("10.96.0.1", false)]
    #[case("10.0.10.4", false)]
    fn recognizes_the_address_of_the_service(#[case] address: &str, #[case] expected: bool) {
        assert_eq!(is_usual_address(address.parse().unwrap()), expected);
    }
}
