//! Declared connections of which too little is known for a verdict.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::{AMBIENT_TUNNEL_PORT, Workload};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Labels, Peer, Protocol, Rule, Transport, TransportSet};

use crate::reachability::unseen::PossibleEnd;

/// How certain it is that a declared connection is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Certainty {
    /// A name or a convention suggests it. Only a preflight asks about it.
    Guessed,
    /// Several workloads read the address, or it is only an offer, as an annotation for scraping is.
    Possible,
    /// A bare name, a role or a monitor suggests it.
    Likely,
    /// The client's own settings have the address, or an API demands it.
    Certain,
}

/// Why a connection has no verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UncheckedKind {
    /// Its port or one of its ends is not known.
    Incomplete,
    /// It may not exist: a hint, or an address in a Secret or `ConfigMap` that was not read.
    Guess,
    /// A mesh's proxy makes it, so only network policies apply.
    Mesh,
}

/// A declared connection that has no verdict.
#[derive(Debug, Clone)]
pub struct UncheckedConnection {
    /// Why it has none.
    pub kind: UncheckedKind,
    /// Its known end.
    pub workload: Workload,
    /// Its direction at that end.
    pub direction: Direction,
    /// The ports that it may use.
    pub ports: TransportSet,
    /// Endpoints that stand for the other end, if there are any.
    pub stand_ins: Vec<Endpoint>,
    /// The names that the known end looks up, unless that has a verdict of its own.
    pub names: Vec<String>,
    /// Its ends and its port, as `derive` prints them.
    pub text: String,
    /// The object and the field that declare it.
    pub place: String,
    /// How certain it is that it is made.
    pub certainty: Certainty,
    /// What a person can do if it may be denied.
    pub fix: &'static str,
}

/// A Secret or `ConfigMap` that was not read, and from which a workload may take an address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnreadAddress {
    /// The workload.
    pub workload: Workload,
    /// `Secret` or `ConfigMap`.
    pub kind: &'static str,
    /// The name of that object.
    pub name: String,
    /// The variable, if the workload reads one key and not the whole object.
    pub variable: Option<String>,
    /// The field of the workload that refers to the object.
    pub path: String,
}

/// What the objects declare about pods that they do not show.
#[derive(Debug, Default)]
pub struct Unseen {
    /// The connections of which an end is known only in part.
    pub connections: Vec<PartialConnection>,
    /// The namespaces with a release whose values turn on policies of its own.
    pub with_chart_policies: BTreeSet<Arc<str>>,
}

/// A declared connection of which an end is known only in part.
#[derive(Debug)]
pub struct PartialConnection {
    /// The client and the server.
    pub ends: [PartialEnd; 2],
    /// Their names in messages.
    pub names: [String; 2],
    /// The port of the server's pods, if it is known.
    pub transport: Option<(Protocol, u16)>,
    /// The object and the field that declare it.
    pub place: String,
    /// How certain it is that it is made.
    pub certainty: Certainty,
}

/// An end of a [`PartialConnection`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PartialEnd {
    /// A workload among the objects.
    Workload(Workload),
    /// The pods of a release, or of a Service that is not among the objects.
    Named(Workload),
    /// The pods that a Service selects in its namespace.
    Selected(Arc<str>, Labels),
    /// A client that is not described as a pod.
    Other(PossibleEnd),
}

/// A declared call to a Service that lacks the port, or pods.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct UnroutableCall {
    /// The caller.
    pub client: Workload,
    /// The Service.
    pub service: Workload,
    /// The protocol, and the port of the Service.
    pub transport: (Protocol, u16),
}

impl UncheckedConnection {
    /// The first of its ports.
    pub fn transport(&self) -> Option<(Protocol, u16)> {
        Protocol::ALL
            .into_iter()
            .find_map(|protocol| Some((protocol, *self.ports.ports(protocol).next()?.start())))
    }

    /// Whether the API server makes it, to a webhook or an aggregated API.
    pub fn is_from_api_server(&self) -> bool {
        self.direction == Direction::Ingress && self.stand_ins == [Endpoint::api_server()]
    }

    /// Whether an ingress rule of `server` has its port, and a peer that may be the unknown client.
    pub fn may_match(&self, rule: &Rule, server: &Endpoint) -> bool {
        let allowed = rule.transports(server.named_ports());
        let has_port = !allowed.intersection(&self.ports).is_empty()
            || allowed.contains(Transport::Port(Protocol::Tcp, AMBIENT_TUNNEL_PORT));
        // The API server calls from an address, or through pods of the platform.
        let is_application = |peer: &Peer| {
            let Peer::Pods(pods) = peer else { return false };
            pods.only_namespace()
                .is_some_and(|name| name != "kube-system" && !name.starts_with("openshift-"))
        };
        has_port && !(self.is_from_api_server() && rule.peers.iter().all(is_application))
    }
}

impl UnroutableCall {
    /// Whether the cluster's pods and endpoints give it no route either.
    pub fn is_confirmed_by(&self, index: &Index) -> bool {
        let service = (&*self.service.namespace, &*self.service.name);
        matches!(index.route_to_service(service, self.transport), Some(Err(_)))
    }
}
