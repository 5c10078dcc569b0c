//! Decides whether a call works on the network of the cluster.
//!
//! ```text
//! Call ─ Route::new (reads objects) ─► hops ─ Route::evaluate (reads policies) ─► Answer
//! ```
//!
//! Callers choose calls and show answers. Which pods and ports policies see is decided here.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::Arc;

use netenf_learn::mesh::AMBIENT_PROBES;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Protocol, Waypoint};

use crate::hop::{Detour, Ports, Proxy, doubt_about};
use crate::monitor::EdgeVerdict;
use crate::reachability::{Answer, Reachability};

pub mod bypass;
pub mod dns;
pub mod lookup;
mod needed_rule;
mod node_firewall;
pub mod recorded;
mod route;
mod service_hop;
pub(crate) mod sidecar;
mod unknown_address;

pub use needed_rule::{HopEnd, NeededRule};

/// The namespace and name of the API server's Service.
pub(crate) const API_SERVICE: (&str, &str) = ("default", "kubernetes");

/// A port that no rule names.
pub const UNUSUAL_PORT: (Protocol, u16) = (Protocol::Tcp, 4);

/// Whether a connection is allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// It is allowed for all pairs of endpoints.
    Allowed,
    /// It is denied for some pairs.
    Denied,
    /// It depends on something that is not known, such as an address.
    Unknown,
}

/// Connections from each of some clients to each of some servers.
#[derive(Debug, Clone, Copy)]
pub struct Call<'a> {
    /// The clients.
    pub clients: &'a [Endpoint],
    /// The endpoints that accept the connections.
    pub servers: &'a [Endpoint],
    /// The protocol, and the port of the servers.
    pub transport: (Protocol, u16),
    /// How the clients address the servers.
    pub via: &'a Via,
}

/// How a client addresses a server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Via {
    /// By the server's own address.
    Address,
    /// By the address of a Service in the server's namespace.
    Service {
        /// The name of the Service.
        name: Arc<str>,
        /// The port of the Service.
        port: u16,
    },
    /// As it was recorded: the network sees these very endpoints and this port.
    Recording,
    /// As a mesh recorded it: these very endpoints, with the port inside the tunnel.
    MeshRecording,
}

/// The hops of a call.
#[derive(Debug, Default)]
pub struct Route<'a> {
    /// For each group of clients and servers that take the same way, its hops.
    paths: Vec<Vec<Hop<'a>>>,
    /// The waypoint that some clients pass.
    pub(crate) waypoint: Option<Waypoint>,
    firewalls: Option<node_firewall::NodeFirewalls<'a>>,
}

/// Connections that policies decide about.
#[derive(Debug)]
struct Hop<'a> {
    clients: Cow<'a, [Endpoint]>,
    servers: Cow<'a, [Endpoint]>,
    ports: Ports,
    /// What policies may see instead, and why the objects cannot tell.
    alternative: Option<(Ports, &'static str)>,
    /// Set if one end is a domain name.
    name: Option<unknown_address::Name<'a>>,
    /// Set if the server is a Service that is not translated yet.
    service: Option<Box<service_hop::CalledService>>,
    client_end: HopEnd,
    server_end: HopEnd,
}

impl Via {
    /// The Service of the API server, if the network plugin checks its address instead of the server's.
    pub fn to_api_server(index: &Index) -> Option<Self> {
        Some(Self::Service {
            name: API_SERVICE.1.into(),
            port: index.checked_api_service()?.port(),
        })
    }

    /// The ways in which `clients` that use these host `names` reach a port of `servers`: through
    /// the Services that they name, or else through all that lead there. Never empty.
    pub fn declared(
        index: &Index,
        [clients, servers]: [&[Endpoint]; 2],
        transport: (Protocol, u16),
        names: &[String],
    ) -> Vec<Self> {
        if let Some(via) =
            Self::to_api_server(index).filter(|_| is_api_server(index, servers, transport))
        {
            return vec![via];
        }
        // Replicas call each other by their own addresses.
        let are_replicas = names.is_empty() && clients == servers;
        let Some(pod) = servers.iter().find_map(Endpoint::as_pod).filter(|_| !are_replicas) else {
            return vec![Self::Address];
        };
        // The name of one pod of a headless Service has the Service as its second label. Other
        // names have the namespace there.
        let is_named_at = |service: &str, position| {
            names.iter().any(|name| name.split('.').nth(position) == Some(service))
        };
        let mut services = index.services_to(pod, transport);
        let mut selecting = index.services_of(&pod.namespace, &pod.labels);
        if selecting.any(|service| {
            is_named_at(service, 0) || (*service != *pod.namespace && is_named_at(service, 1))
        }) {
            services.retain(|(service, _)| is_named_at(service, 0));
        }
        if services.is_empty() {
            return vec![Self::Address];
        }
        services.into_iter().map(|(name, port)| Self::Service { name: name.into(), port }).collect()
    }

    /// Those of `ways` that use one of the `called` ports of a Service; all if none does.
    pub(crate) fn on_ports(mut ways: Vec<Self>, called: &[u16]) -> Vec<Self> {
        let is_called =
            |via: &Self| matches!(via, Self::Service { port, .. } if called.contains(port));
        if ways.iter().any(is_called) {
            ways.retain(is_called);
        }
        ways
    }
}

impl Route<'_> {
    /// Whether policies see other pods or ports than those of the call.
    pub fn has_detour(&self) -> bool {
        self.hops().any(|hop| hop.ports.detour.is_some())
    }

    /// The answer of the policies in force; `None` if no pair has addresses of the same family.
    pub fn evaluate(&self, reach: &Reachability) -> Option<Answer> {
        let of_path = |hops: &Vec<Hop<'_>>| {
            hops.iter().filter_map(|hop| hop.evaluate(reach)).reduce(Answer::then)
        };
        let answer = self.paths.iter().filter_map(of_path).reduce(Answer::plus)?;
        let Some((direction, mut denial)) = self.denial_by_nodes(reach) else {
            return Some(answer);
        };
        match direction {
            Direction::Egress => denial.explanation.ingress.clone_from(&answer.explanation.ingress),
            Direction::Ingress => denial.explanation.egress.clone_from(&answer.explanation.egress),
        }
        Some(answer.stricter(denial))
    }

    /// The answer if it denies a pair, or may. A call that works is not explained, which is faster.
    pub fn denial(&self, reach: &Reachability) -> Option<Answer> {
        if self.hops().all(|hop| hop.is_allowed(reach)) && self.denial_by_nodes(reach).is_none() {
            return None;
        }
        self.evaluate(reach).filter(|answer| answer.denied > 0)
    }

    /// The strictest verdict of all hops, including those of staged policies, with the ports of its
    /// hop. Its matching rules are those of all hops.
    pub fn verdict<'r>(&self, reach: &'r Reachability) -> Option<(EdgeVerdict<'r>, Ports)> {
        let verdicts = self.hops().flat_map(|hop| {
            hop.possible_ports().filter_map(move |ports| {
                let (servers, ports) = hop.as_evaluated(reach, ports);
                let mut verdict = reach.verdict([&hop.clients, &servers], &ports)?;
                if verdict.is_denied() {
                    verdict.doubt = hop.evaluate(reach).and_then(|answer| answer.doubt);
                }
                Some((verdict, ports))
            })
        });
        let by_nodes =
            self.denial_by_nodes(reach).map(|(_, denial)| node_firewall::to_verdict(denial));
        EdgeVerdict::strictest(verdicts.chain(by_nodes))
    }

    /// The verdict on a connection that took one of `routes`. It is unknown if they differ.
    pub fn verdict_of_any(
        routes: impl Iterator<Item = Self>,
        reach: &Reachability,
    ) -> Option<EdgeVerdict<'_>> {
        let verdicts: Vec<_> = routes.filter_map(|route| route.verdict(reach)).collect();
        let may_work = verdicts.iter().any(|(verdict, _)| !verdict.is_denied());
        let (mut verdict, _) = EdgeVerdict::strictest(verdicts.into_iter())?;
        let doubt = verdict.denials().filter(|(_, side)| may_work && !side.is_staged).find_map(
            |(_, side)| {
                doubt_about(
                    &side.decision,
                    "only some of the workloads with this identity are allowed",
                )
            },
        );
        verdict.doubt = verdict.doubt.or(doubt);
        Some(verdict)
    }

    fn denial_by_nodes(&self, reach: &Reachability) -> Option<(Direction, Answer)> {
        self.firewalls.as_ref()?.denial(&reach.node_firewalls)
    }

    fn hops(&self) -> impl Iterator<Item = &Hop<'_>> {
        self.paths.iter().flatten()
    }
}

impl Hop<'_> {
    fn ends(&self) -> [&[Endpoint]; 2] {
        [&self.clients, &self.servers]
    }

    fn possible_ports(&self) -> impl Iterator<Item = &Ports> {
        [&self.ports].into_iter().chain(self.alternative.iter().map(|(ports, _)| ports))
    }

    /// The servers and the ports that the engine is asked about.
    fn as_evaluated(&self, reach: &Reachability, ports: &Ports) -> (Cow<'_, [Endpoint]>, Ports) {
        let Some(service) = &self.service else {
            return (Cow::Borrowed(&self.servers), ports.clone());
        };
        let on = |port| Ports { egress: Some(port), ..ports.clone() };
        let (servers, port) = service.as_evaluated(reach, &self.clients, |servers, port| {
            reach.allows([&self.clients, servers], &on(port))
        });
        if servers.first().and_then(Endpoint::as_pod) == Some(&service.pod) {
            return (servers.into(), on(port));
        }
        (servers.into(), Ports { detour: Some(Detour::ServiceAddress(port)), ..on(port) })
    }

    fn is_allowed(&self, reach: &Reachability) -> bool {
        self.name.is_none()
            && self.possible_ports().all(|ports| {
                let (servers, ports) = self.as_evaluated(reach, ports);
                reach.allows([&self.clients, &servers], &ports)
            })
    }

    /// A denial is certain only if the alternative is denied too.
    fn evaluate(&self, reach: &Reachability) -> Option<Answer> {
        if let Some(name) = &self.name {
            return name.evaluate(reach, self.ends(), &self.ports);
        }
        let check = |ports: &Ports| {
            let (servers, ports) = self.as_evaluated(reach, ports);
            reach.check(&self.clients, &servers, ports)
        };
        let answer = check(&self.ports)?;
        let Some((ports, reason)) = &self.alternative else { return Some(answer) };
        let other = check(ports)?;
        if (answer.denied == 0) == (other.denied == 0) {
            return Some(if other.doubt.is_some() { other } else { answer });
        }
        let mut denial = answer.stricter(other);
        let sides = [&denial.explanation.egress, &denial.explanation.ingress];
        denial.doubt = sides.into_iter().find_map(|side| doubt_about(side, reason));
        Some(denial)
    }
}

/// The client and the port of each probe of a workload that policies apply to. In ambient mode, the
/// kubelet's probes do not have the address of the node.
pub fn restricted_probes(index: &Index, workload: &Workload) -> Vec<(Endpoint, u16)> {
    let ports = index.probe_ports(workload);
    let pods = ports.first().and_then(|_| index.endpoints_of(workload)).unwrap_or_default();
    let Some(pod) = pods.iter().find(|pod| Proxy::of(pod) == Proxy::Ztunnel) else {
        return Vec::new();
    };
    let [ipv4, ipv6] = AMBIENT_PROBES;
    let client = if pod.addresses().first().is_some_and(IpAddr::is_ipv6) { ipv6 } else { ipv4 };
    ports.into_iter().map(|port| (Endpoint::Address(client), port)).collect()
}

fn is_api_server(index: &Index, servers: &[Endpoint], transport: (Protocol, u16)) -> bool {
    index.api_server().is_some_and(|known| {
        let is_known = |server: &Endpoint| {
            server.addresses().iter().any(|address| known.addresses.contains(address))
        };
        transport == (Protocol::Tcp, known.port)
            && !servers.is_empty()
            && servers.iter().all(is_known)
    })
}
