//! The ways to allow a connection.

use ipnet::IpNet;

/// How a connection can be allowed, from the narrowest way to none.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Opening {
    /// By the labels, identity or addresses of the peer.
    Narrowest,
    /// By the addresses that node agents or manifests show, since the source hides them.
    Addresses(Vec<IpNet>),
    /// By the domain name of the server.
    Name,
    /// For all nodes, since no rule names a single one.
    Nodes,
    /// At every address, since any node may answer on a node port.
    AnyAddress,
    /// For every client, since a node port hides them.
    Port,
    /// For all public addresses.
    Any,
    /// For every caller, since Istio cannot name one outside the mesh.
    AnyCaller,
    /// By a network that the user has to name.
    Network,
    /// No rule works. The text says what would help, and leads to the command that keeps it blocked.
    Impossible(String),
}

impl Opening {
    /// What its rule opens, as the words after "allow"; or what would help if no rule works.
    pub fn scope(&self) -> &str {
        match self {
            Self::Narrowest => "it",
            Self::Addresses(_) => "it by the known addresses",
            Self::Name => "it by its name",
            Self::Nodes => "it for all nodes",
            Self::AnyAddress => "the port at every address",
            Self::Port | Self::AnyCaller => "the port for everyone",
            Self::Any => "it with all public addresses",
            Self::Network => "the network that it is in",
            Self::Impossible(advice) => advice,
        }
    }

    /// The flags that `allow` needs for it; `None` if no rule works.
    pub fn flags(&self) -> Option<&'static [&'static str]> {
        match self {
            Self::Narrowest
            | Self::Addresses(_)
            | Self::Name
            | Self::Nodes
            | Self::AnyAddress
            | Self::Port => Some(&[]),
            Self::Any | Self::AnyCaller => Some(&["--any"]),
            Self::Network => Some(&["--cidr", "NETWORK"]),
            Self::Impossible(_) => None,
        }
    }
}
