//! Peers and ports of policy rules as text.

use netenf_policy::{
    Entity, Namespaces, Operator, Peer, Port, PortMatch, PortRange, Rule, Selector,
};

/// The label with the name of a namespace.
const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

const UNKNOWN: &str = "unsupported";

/// The peers of a rule.
pub(crate) fn peers(rule: &Rule) -> Vec<String> {
    rule.peers.iter().map(peer).collect()
}

/// The ports of a rule.
pub(crate) fn ports(rule: &Rule) -> Vec<String> {
    let text = |port: &Port| match port {
        Port::Protocol(port) => self::port(port),
        Port::Named(name) => format!("port {name}"),
        Port::Unknown => UNKNOWN.to_owned(),
    };
    match &rule.ports {
        None => vec!["every port".to_owned()],
        Some(ports) => ports.iter().map(text).collect(),
    }
}

fn peer(peer: &Peer) -> String {
    match peer {
        Peer::Pods(set) => format!("{} in {}", pods(&set.pods), namespaces(&set.namespaces)),
        Peer::Nodes(selector) if selector.is_empty() => "all nodes".to_owned(),
        Peer::Nodes(selector) => format!("nodes {}", self::selector(selector)),
        Peer::Networks { blocks, except } if except.is_empty() => join(blocks),
        Peer::Networks { blocks, except } => format!("{} except {}", join(blocks), join(except)),
        Peer::Domains(patterns) => join(patterns),
        Peer::Principal(principal) => principal.0.to_string(),
        Peer::Entity(Entity::All) => "everyone".to_owned(),
        Peer::Entity(Entity::Cluster) => "all pods and nodes".to_owned(),
        Peer::Entity(Entity::World) => "everyone outside the cluster".to_owned(),
        Peer::Unknown => UNKNOWN.to_owned(),
    }
}

fn pods(selector: &Selector) -> String {
    if selector.is_empty() {
        "all pods".to_owned()
    } else {
        format!("pods {}", self::selector(selector))
    }
}

fn namespaces(namespaces: &Namespaces) -> String {
    let selector = match namespaces {
        Namespaces::Named(name) => return name.to_string(),
        Namespaces::Labels(selector) => selector,
    };
    if selector.is_empty() {
        return "all namespaces".to_owned();
    }
    let mut labels = selector.labels.iter();
    match (labels.next(), labels.next(), selector.requirements.is_empty()) {
        (Some((NAMESPACE_NAME, name)), None, true) => name.to_owned(),
        _ => format!("namespaces {}", self::selector(selector)),
    }
}

/// A selector in the syntax of `kubectl -l`.
fn selector(selector: &Selector) -> String {
    let labels = selector.labels.iter().map(|(key, value)| format!("{key}={value}"));
    let requirements = selector.requirements.iter().map(|one| match &one.operator {
        Operator::In(values) => format!("{} in ({})", one.key, values.join(",")),
        Operator::NotIn(values) => format!("{} notin ({})", one.key, values.join(",")),
        Operator::Exists => one.key.to_string(),
        Operator::DoesNotExist => format!("!{}", one.key),
    });
    labels.chain(requirements).collect::<Vec<_>>().join(",")
}

fn port(port: &PortMatch) -> String {
    let protocol = port.protocol.name();
    match &port.range {
        PortRange::Any => format!("every port/{protocol}"),
        PortRange::Numbers(first, last) if first == last => format!("{first}/{protocol}"),
        PortRange::Numbers(first, last) => format!("{first}-{last}/{protocol}"),
        PortRange::Named(name) => format!("{name}/{protocol}"),
    }
}

fn join(all: &[impl ToString]) -> String {
    all.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
