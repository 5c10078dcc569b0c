//! How an end of a hop follows from the client or the server of the call.

use std::net::IpAddr;
use std::sync::Arc;

use netenf_objects::Index;
use netenf_policy::{Endpoint, PodEndpoint, Waypoint};

use super::waypoint;
use crate::hop::unproxied::as_client;

/// What policies see in place of a client or a server.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum Role {
    /// The endpoint itself.
    Own,
    /// A client that skips its proxy for other calls, but not for this one.
    WithProxy,
    /// A client that skips its proxy for this call.
    WithoutProxy,
    /// A node, with the addresses from which it calls pods.
    NodeClient,
    /// A client as the pods behind a waypoint see it: with this identity of the waypoint.
    BehindWaypoint(Arc<str>),
    /// A server as its waypoint sees it.
    AtWaypoint(Waypoint),
    /// The pods of the server's waypoint.
    Waypoint(Waypoint),
    /// The address of a Service.
    Address(IpAddr),
}

impl Role {
    /// The endpoints that policies see for these clients or servers.
    pub(crate) fn apply(&self, index: &Index, endpoints: &[Endpoint]) -> Vec<Endpoint> {
        let each = endpoints.iter().cloned();
        match self {
            Self::Own => each.collect(),
            Self::WithProxy => each.map(|client| as_client(client, false)).collect(),
            Self::WithoutProxy => each.map(|client| as_client(client, true)).collect(),
            Self::NodeClient => each.flat_map(|node| index.as_client_of_pods(&node)).collect(),
            Self::BehindWaypoint(identity) => {
                each.map(|client| with_identity(client, identity)).collect()
            }
            Self::AtWaypoint(passed) => each.map(|server| waypoint::at(passed, &server)).collect(),
            Self::Waypoint(passed) => waypoint::pods_of(index, passed),
            Self::Address(address) => vec![Endpoint::Address(*address)],
        }
    }

    /// Whether it belongs to a way through a waypoint.
    pub(crate) fn has_waypoint(&self) -> bool {
        matches!(self, Self::BehindWaypoint(_) | Self::AtWaypoint(_) | Self::Waypoint(_))
    }
}

fn with_identity(client: Endpoint, identity: &Arc<str>) -> Endpoint {
    let Endpoint::Pod(pod) = client else { return client };
    Endpoint::Pod(PodEndpoint { identity: Some(Arc::clone(identity)), ..pod })
}
