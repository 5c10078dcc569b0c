//! Decides whether a call works on the network of the cluster.
//!
//! ```text
//! Call ─ Route::new (reads objects) ─► hops ─ Route::evaluate (reads policies) ─► Answer
//! ```
//!
//! Callers choose calls and show answers. Which pods and ports policies see is decided here.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::net::IpAddr;

use netenf_learn::mesh::AMBIENT_PROBES;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Direction, Doubt, Endpoint, Protocol, TransportSet};

use crate::hop::{Detour, Ports, Proxy, doubt_about};
use crate::monitor::EdgeVerdict;
use crate::reachability::{Answer, Reachability};
use crate::route::Hop;
use crate::route::port_group::{first_ports, typical_ports};
use node_firewall::NodeFirewalls;
use unknown_address::Name;

pub mod bypass;
pub(crate) mod denied_end;
pub mod dns;
pub mod lookup;
mod node_firewall;
pub mod recorded;
mod service_hop;
pub(crate) mod sidecar;
mod unknown_address;

pub use crate::route::{Call, CallEnds, HopEnd, NeededRule, Route, Via, waypoint};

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

impl Route<'_> {
    /// The answer of the policies in force; `None` if no pair has addresses of the same family.
    pub fn evaluate(&self, reach: &Reachability) -> Option<Answer> {
        let of_path = |hops: &Vec<Hop<'_>>| {
            hops.iter().filter_map(|hop| hop.evaluate(self.index, reach)).reduce(Answer::then)
        };
        let answer = self.paths.iter().filter_map(of_path).reduce(Answer::plus)?;
        let Some((direction, mut denial)) = self.denial_by_nodes(reach) else {
            return Some(answer);
        };
        // The firewall of a node decides one direction. The other keeps the explanation of the
        // pods.
        match direction {
            Direction::Egress => denial.explanation.ingress.clone_from(&answer.explanation.ingress),
            Direction::Ingress => denial.explanation.egress.clone_from(&answer.explanation.egress),
        }
        Some(answer.stricter(denial))
    }

    /// The answer if it denies a pair, or may. A call that works is not explained, which is faster.
    pub fn denial(&self, reach: &Reachability) -> Option<Answer> {
        if self.hops().all(|hop| hop.is_allowed(self.index, reach))
            && self.denial_by_nodes(reach).is_none()
        {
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
                    verdict.doubt = hop.evaluate(self.index, reach).and_then(|answer| answer.doubt);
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
        NodeFirewalls::of(self.index, self.call)?.denial(&reach.node_firewalls)
    }
}

impl Hop<'_> {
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

    fn is_allowed(&self, index: &Index, reach: &Reachability) -> bool {
        Name::among(index, self.ends()).is_none()
            && self.possible_ports().all(|ports| {
                let (servers, ports) = self.as_evaluated(reach, ports);
                reach.allows([&self.clients, &servers], &ports)
            })
    }

    /// A denial is certain only if the alternative is denied too.
    fn evaluate(&self, index: &Index, reach: &Reachability) -> Option<Answer> {
        if let Some(name) = Name::among(index, self.ends()) {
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
        // Only one of the two is denied, as under a rule for port 8080 that lacks the port of
        // Linkerd. The objects do not show which one applies, so the verdict is unknown.
        let mut denial = answer.stricter(other);
        let sides = [&denial.explanation.egress, &denial.explanation.ingress];
        denial.doubt = sides.into_iter().find_map(|side| doubt_about(side, reason));
        Some(denial)
    }
}

/// Whether each of `ports` works on all of its `ways`.
///
/// # Errors
/// If the verdict on a port depends on something that is not known.
pub(crate) fn allows_ports(
    index: &Index,
    reach: &Reachability,
    trust_domain: Option<&str>,
    CallEnds { clients, servers }: CallEnds<'_>,
    ports: &TransportSet,
    ways: impl Fn((Protocol, u16)) -> Vec<Via>,
) -> Result<bool, Doubt> {
    let listed = reach.allowed_transports(index, clients, servers).every_pair;
    let mut denied = ports.difference(&listed);
    // A list has what works on any way, so some ports are tried on the ways that the clients take.
    let mut tried: BTreeSet<_> = first_ports(&denied).collect();
    tried.extend(typical_ports(index, clients, servers, ports));
    for transport @ (protocol, number) in tried {
        let denials = ways(transport).into_iter().filter_map(|via| {
            let call = Call { clients, servers, transport, via: &via };
            Route::new(index, trust_domain, call).denial(reach)
        });
        let mut port = TransportSet::default();
        port.insert(protocol, number..=number);
        denied = match denials.reduce(Answer::stricter) {
            None => denied.difference(&port),
            Some(Answer { doubt: None, .. }) => denied.union(&port),
            Some(Answer { doubt: Some(doubt), .. }) => return Err(doubt),
        };
    }
    Ok(first_ports(&denied).next().is_none())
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
