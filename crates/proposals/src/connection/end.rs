//! The ends of connections, and their names. IDs are hashes of these names, so they must not change.

use std::fmt;

use netenf_api::{PeerRef, Protocol};
use netenf_learn::{PeerType, Workload};

use crate::lifecycle::boundary::whole_namespace;

/// A client or a server, without what only some of its reports show.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum End {
    /// The API server, at any of its addresses.
    ApiServer,
    /// A domain name outside the cluster, or an address without one.
    Outside(String),
    /// A network in which the source hides the addresses: Calico's `pub` or `pvt`.
    Hidden(String),
    /// A workload, or another object that stands for pods, such as a service account.
    Namespaced {
        /// Its namespace.
        namespace: String,
        /// Its kind, in lower case.
        kind: String,
        /// Its name.
        name: String,
    },
    /// Anything else by its full name, such as a node.
    Other(String),
    /// All clients outside the cluster.
    World,
}

/// A peer as one word, such as `shop/deployment/web` or `external/10.0.0.7`.
pub fn peer_name(peer: &PeerRef) -> String {
    if let Some(namespace) = whole_namespace(peer) {
        return format!("namespace/{namespace}");
    }

    let kind = peer.kind.as_deref().unwrap_or_default().to_ascii_lowercase();
    let name =
        peer.name.as_deref().or(peer.names.first().map(String::as_str)).or(peer.address.as_deref());
    match (&peer.namespace, name) {
        (Some(namespace), Some(name)) => format!("{namespace}/{kind}/{name}"),
        (None, Some(name)) => format!("{kind}/{name}"),
        (Some(namespace), None) => format!("{namespace}/{kind}"),
        (None, None) => match &peer.service {
            Some(service) => format!("{kind}/{service}"),
            None => kind,
        },
    }
}

/// The namespace in a [`peer_name`], if it has one.
pub fn namespace_in_name(name: &str) -> Option<&str> {
    match name.split_once('/')? {
        ("namespace", namespace) if !namespace.contains('/') => Some(namespace),
        (namespace, rest) => rest.contains('/').then_some(namespace),
    }
}

/// A port or a range with its protocol, such as `80/TCP`; the protocol alone without a port.
pub fn port_name(first: Option<u16>, last: Option<u16>, protocol: Protocol) -> String {
    match (first, last) {
        (Some(first), Some(last)) => format!("{first}-{last}/{protocol}"),
        (Some(port), None) => format!("{port}/{protocol}"),
        (None, _) => protocol.to_string(),
    }
}

impl End {
    /// The end that `peer` is as a client.
    pub fn client(peer: &PeerRef) -> Self {
        // A node port hides its clients.
        if PeerType::from(&peer.kind) == PeerType::NodePort {
            Self::World
        } else {
            Self::server(peer)
        }
    }

    /// The end that `peer` is as a server.
    pub fn server(peer: &PeerRef) -> Self {
        let name = peer.name.as_ref().or(peer.names.first()).or(peer.address.as_ref()).cloned();
        match (PeerType::from(&peer.kind), peer.namespace.clone(), name) {
            (PeerType::ApiServer, ..) => Self::ApiServer,
            (_, Some(namespace), Some(name)) => {
                let kind = peer.kind.as_deref().unwrap_or_default().to_ascii_lowercase();
                Self::Namespaced { namespace, kind, name }
            }
            (PeerType::External, None, Some(host)) => Self::Outside(host),
            (PeerType::Network, None, Some(name)) => Self::Hidden(name),
            _ => Self::Other(peer_name(peer)),
        }
    }
}

impl From<&Workload> for End {
    fn from(Workload { namespace, kind, name }: &Workload) -> Self {
        Self::Namespaced {
            namespace: namespace.to_string(),
            kind: kind.to_ascii_lowercase(),
            name: name.to_string(),
        }
    }
}

impl fmt::Display for End {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ApiServer => formatter.write_str("apiserver"),
            Self::Outside(host) => write!(formatter, "external/{host}"),
            Self::Hidden(name) => write!(formatter, "network/{name}"),
            Self::Namespaced { namespace, kind, name } => {
                write!(formatter, "{namespace}/{kind}/{name}")
            }
            Self::Other(name) => formatter.write_str(name),
            Self::World => formatter.write_str("world"),
        }
    }
}
