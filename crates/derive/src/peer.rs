//! The ends of edges, and how flags and intents write them.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_learn::name::{is_label, is_namespace_name, is_object_name};
use netenf_policy::{Labels, Selector};
use netenf_proposals::merge::declared::UNKNOWN_CLIENTS;

use crate::port::Port;

pub use netenf_learn::Workload as WorkloadId;

/// One end of an edge.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum EdgeEnd {
    /// A workload.
    Workload(WorkloadId),
    /// The pods of a namespace that have these labels.
    Pods(Arc<str>, Labels),
    /// Every pod of the cluster.
    AllPods,
    /// Every address.
    World,
    /// A network or an address.
    Block(IpNet),
    /// A name outside the cluster.
    DomainName(String),
    /// A part of the cluster that manifests do not describe.
    Symbol(Symbol),
    /// What the manifests do not show. Only [gaps](crate::Derivation::gaps) have such an end.
    Unknown(Unknown),
}

/// A peer that exists or may exist, and that no rule can name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unknown {
    /// The clients of a port.
    Clients,
    /// The workloads that this object installs, as clients.
    Unrendered(String),
    /// The backends of an ingress controller.
    Backends,
    /// The pods that a workload may create.
    CreatedPods,
    /// The other pods of a StatefulSet that declares no port.
    Replicas,
    /// The pods that a scraper discovers.
    ScrapeTargets,
    /// A host, or the key whose value is one.
    Host(String),
}

/// A peer whose pods or addresses differ from cluster to cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Symbol {
    /// The cluster's DNS.
    Dns,
    /// The kube-apiserver as a server.
    ApiServer,
    /// The kube-apiserver as the client of webhooks and aggregated APIs.
    WebhookClients,
    /// The nodes, and pods on their networks.
    Nodes,
    /// What scrapes metrics.
    Monitoring,
    /// What serves Ingresses and routes.
    IngressController,
    /// Cilium's own proxy for Ingresses and routes, which is no pod.
    CiliumIngress,
    /// The clients of node ports, host ports and external IPs.
    NodePortClients,
    /// The clients of internal load balancers.
    InternalClients,
}

/// A peer with an optional port, written as `PEER[:PORT]`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Binding {
    /// The peer.
    pub peer: EdgeEnd,
    /// Its port.
    pub port: Option<Port>,
}

/// A text that is not a peer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a peer; write NAMESPACE/KEY=VALUE, namespace/NAME, an address, a CIDR, a domain name, \
     world, all-pods, nodes, apiserver, dns, monitoring or ingress, and optionally :PORT[/PROTOCOL]"
)]
pub struct InvalidPeer(String);

// === impl EdgeEnd ===

impl EdgeEnd {
    /// The selector of [`Self::Pods`], with its namespace.
    pub(crate) fn pods(&self) -> Option<(&Arc<str>, Selector)> {
        let Self::Pods(namespace, labels) = self else { return None };
        Some((namespace, Selector::of_labels(labels.clone())))
    }

    /// Whether it is a whole namespace or all pods.
    pub(crate) fn is_group(&self) -> bool {
        *self == Self::AllPods || matches!(self, Self::Pods(_, labels) if labels.is_empty())
    }

    fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "world" => Self::World,
            "all-pods" => Self::AllPods,
            "apiserver" | "kube-apiserver" => Self::Symbol(Symbol::ApiServer),
            "dns" => Self::Symbol(Symbol::Dns),
            "nodes" | "host" | "kubelet" => Self::Symbol(Symbol::Nodes),
            "monitoring" => Self::Symbol(Symbol::Monitoring),
            "ingress" => Self::Symbol(Symbol::IngressController),
            "cilium-ingress" => Self::Symbol(Symbol::CiliumIngress),
            _ => return parse_block(text).map(Self::Block).or_else(|| parse_name(text)),
        })
    }
}

impl fmt::Display for EdgeEnd {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Workload(id) => formatter.write_str(&describe(id)),
            Self::Pods(namespace, labels) if labels.is_empty() => {
                write!(formatter, "namespace/{namespace}")
            }
            Self::Pods(namespace, labels) => {
                write!(formatter, "{namespace}/{}", describe_labels(labels))
            }
            Self::AllPods => formatter.write_str("all-pods"),
            Self::World => formatter.write_str("world"),
            Self::Block(block) => block.fmt(formatter),
            Self::DomainName(name) => formatter.write_str(name),
            Self::Symbol(symbol) => formatter.write_str(symbol.name()),
            Self::Unknown(unknown) => formatter.write_str(unknown.name()),
        }
    }
}

// === impl Unknown ===

impl Unknown {
    /// The name in output, and in `ignore` of an intent.
    pub fn name(&self) -> &str {
        match self {
            Self::Clients => UNKNOWN_CLIENTS,
            Self::Backends => "backends",
            Self::CreatedPods => "created-pods",
            Self::Replicas => "replicas",
            Self::ScrapeTargets => "scrape-targets",
            Self::Host(name) | Self::Unrendered(name) => name,
        }
    }

    /// Whether it opens the connections.
    pub(crate) const fn is_client(&self) -> bool {
        matches!(self, Self::Clients | Self::Unrendered(_))
    }
}

// === impl Symbol ===

impl Symbol {
    /// The name in output.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Dns => "dns",
            Self::ApiServer | Self::WebhookClients => "apiserver",
            Self::Nodes => "nodes",
            Self::Monitoring => "monitoring",
            Self::IngressController => "ingress",
            Self::CiliumIngress => "cilium-ingress",
            Self::NodePortClients => "node-port-clients",
            Self::InternalClients => "internal-clients",
        }
    }

    /// The flag that says who it is.
    pub const fn flag(self) -> &'static str {
        match self {
            Self::Dns => "--dns",
            Self::ApiServer => "--api-server",
            Self::WebhookClients => "--webhook-clients",
            Self::Nodes => "--nodes",
            Self::Monitoring => "--monitoring",
            Self::IngressController | Self::CiliumIngress => "--ingress-controller",
            Self::NodePortClients => "--node-port-clients",
            Self::InternalClients => "--internal-clients",
        }
    }

    /// A typical value of that flag.
    pub(crate) const fn example(self) -> &'static str {
        match self {
            Self::Dns => "kube-system/k8s-app=kube-dns:53",
            Self::ApiServer => "10.0.0.1:6443",
            Self::Monitoring => "namespace/monitoring",
            Self::IngressController | Self::CiliumIngress => "namespace/ingress-nginx",
            Self::NodePortClients => "world",
            Self::WebhookClients | Self::Nodes | Self::InternalClients => "10.0.0.0/16",
        }
    }
}

// === impl Binding ===

impl FromStr for Binding {
    type Err = InvalidPeer;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (peer, port) = split_port(text);
        let peer = EdgeEnd::parse(peer).ok_or_else(|| InvalidPeer(text.to_owned()))?;
        Ok(Self { peer, port })
    }
}

/// Splits `PEER[:PORT]`. An IPv6 address with a port stands in brackets.
pub(crate) fn split_port(text: &str) -> (&str, Option<Port>) {
    let split =
        text.rsplit_once(':').filter(|(peer, _)| peer.ends_with(']') || !peer.contains(':'));
    match split.and_then(|(peer, port)| Some((peer, Port::parse(port)?))) {
        Some((peer, port)) => (peer, Some(port)),
        None => (text, None),
    }
}

/// A workload as `NAMESPACE/KIND/NAME`.
pub(crate) fn describe(id: &WorkloadId) -> String {
    format!("{}/{}/{}", id.namespace, id.kind.to_lowercase(), id.name)
}

/// Labels as `KEY=VALUE,KEY=VALUE`.
pub(crate) fn describe_labels(labels: &Labels) -> String {
    labels.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(",")
}

/// Parses a network, or an address as the network of its own.
pub(crate) fn parse_block(text: &str) -> Option<IpNet> {
    let text = text.trim_start_matches('[').trim_end_matches(']');
    let address = text.parse::<IpAddr>().map(IpNet::from);
    address.or_else(|_| text.parse::<IpNet>().map(|block| block.trunc())).ok()
}

/// Whether a text is a name with a dot whose last part has only letters. It may begin with `*.`.
pub(crate) fn is_domain_name(text: &str) -> bool {
    let name = text.trim_prefix("*.");
    let top = name.rsplit_once('.').map_or("", |(_, top)| top);
    is_object_name(name)
        && !name.contains("..")
        && top.len() > 1
        && top.bytes().all(|byte| byte.is_ascii_lowercase())
}

fn parse_name(text: &str) -> Option<EdgeEnd> {
    let Some((first, rest)) = text.split_once('/') else {
        let name = text.trim_end_matches('.').to_ascii_lowercase();
        return is_domain_name(&name).then_some(EdgeEnd::DomainName(name));
    };
    if matches!(first, "namespace" | "ns") && is_namespace_name(rest) {
        return Some(EdgeEnd::Pods(rest.into(), Labels::default()));
    }
    let labels = rest
        .split(',')
        .map(|pair| pair.split_once('=').filter(|(key, value)| is_label(key, value)));
    is_namespace_name(first).then_some(EdgeEnd::Pods(first.into(), labels.collect::<Option<_>>()?))
}
