//! Lists what policies allow between the workloads of a set.

use std::collections::BTreeSet;
use std::fmt;

use netenf_derive::{Derivation, EdgeEnd, Origin, Port, WorkloadId, verdicts};
use netenf_policy::connectivity::allowed_transports;
use netenf_policy::{
    self as model, Direction, Endpoint, Policies, Policy, PortRange, Transport, TransportSet,
};

/// A client, a server and a port.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Link {
    pub(super) client: WorkloadId,
    pub(super) server: WorkloadId,
    port: Port,
}

/// A server and a port that any pod or any address may connect to.
pub(super) type Open = (WorkloadId, Port);

pub(super) struct Judge {
    workloads: Vec<Pods>,
    strangers: Vec<Endpoint>,
}

struct Pods {
    id: WorkloadId,
    endpoint: Endpoint,
    /// What its clients' rules see: a node, for pods on the host's network.
    address: Endpoint,
    /// The ports that its containers declare, or that rules for it name.
    ports: BTreeSet<Port>,
}

impl Judge {
    /// `sets` are the policies whose ports count.
    pub(super) fn new(derivation: &Derivation<'_>, sets: [&[Policy]; 2]) -> Self {
        let first = |peer: &EdgeEnd| verdicts::endpoints(derivation, peer).unwrap().remove(0);
        let workloads =
            derivation.workloads.values().filter(|it| it.origin != Origin::Service).map(
                |workload| {
                    let selecting = sets.iter().copied().flatten().filter(|policy| {
                        policy.object.key().0 == &*workload.id.namespace
                            && !policy.subject.pods.is_empty()
                            && policy.subject.pods.matches(&workload.labels)
                    });
                    let named = selecting
                        .flat_map(|policy| policy.ingress.iter().flatten())
                        .flat_map(|rule| rule.ports.iter().flatten());
                    let named = named.filter_map(|port| {
                        if let model::Port::Protocol(port) = port
                            && let PortRange::Numbers(first, _) = port.range
                        {
                            Some(Port::new(port.protocol, first))
                        } else {
                            None
                        }
                    });
                    Pods {
                        id: workload.id.clone(),
                        endpoint: verdicts::pod(derivation, workload),
                        address: first(&EdgeEnd::Workload(workload.id.clone())),
                        ports: workload.ports.iter().map(|(_, port)| *port).chain(named).collect(),
                    }
                },
            );
        Self {
            workloads: workloads.collect(),
            strangers: [EdgeEnd::World, EdgeEnd::AllPods].iter().map(first).collect(),
        }
    }

    /// All that is allowed at both ends.
    pub(super) fn allowed(&self, policies: &[Policy]) -> BTreeSet<Link> {
        let all = Policies::new(policies);
        let mut links = BTreeSet::new();
        for server in &self.workloads {
            let own = all.selecting(&server.endpoint);
            for client in &self.workloads {
                let ingress = allowed(&own, Direction::Ingress, &client.endpoint, &server.endpoint);
                // Only the client's end has an effect for a server on the host's network.
                let is_on_host = server.address != server.endpoint;
                let is_admitted = |port: &&Port| {
                    has(&ingress, **port) || (is_on_host && is_isolated_by_all(&own))
                };
                for port in server.ports.iter().filter(is_admitted) {
                    if has(
                        &allowed(&all, Direction::Egress, &client.endpoint, &server.address),
                        *port,
                    ) {
                        links.insert(Link {
                            client: client.id.clone(),
                            server: server.id.clone(),
                            port: *port,
                        });
                    }
                }
            }
        }
        links
    }

    /// What is allowed by ingress rules that name specific pods.
    pub(super) fn specific(&self, policies: &[Policy]) -> BTreeSet<Link> {
        let mut narrowed = policies.to_vec();
        for rule in narrowed.iter_mut().flat_map(|policy| policy.ingress.iter_mut().flatten()) {
            let is_specific =
                |peer: &model::Peer| matches!(peer, model::Peer::Pods(set) if !set.pods.is_empty());
            rule.peers.retain(is_specific);
        }
        let isolated = self.isolated(policies);
        self.allowed(&narrowed).into_iter().filter(|link| isolated.contains(&link.server)).collect()
    }

    /// The workloads whose ingress some policy limits.
    pub(super) fn isolated(&self, policies: &[Policy]) -> BTreeSet<WorkloadId> {
        let all = Policies::new(policies);
        let is_isolated =
            |pods: &&Pods| all.selecting(&pods.endpoint).iter().any(|it| it.ingress.is_some());
        self.workloads.iter().filter(is_isolated).map(|pods| pods.id.clone()).collect()
    }

    /// The open ports of isolated workloads.
    pub(super) fn opens(&self, policies: &[Policy]) -> Vec<Open> {
        let (all, isolated) = (Policies::new(policies), self.isolated(policies));
        let servers = self.workloads.iter().filter(|server| isolated.contains(&server.id));
        let ports = servers.flat_map(|server| server.ports.iter().map(move |port| (server, *port)));
        let open = ports.filter(|(server, port)| {
            self.strangers.iter().any(|stranger| {
                has(&allowed(&all, Direction::Ingress, stranger, &server.endpoint), *port)
            })
        });
        open.map(|(server, port)| (server.id.clone(), port)).collect()
    }
}

impl fmt::Display for Link {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{} > {} {}",
            self.client.name,
            self.server.name,
            self.port.to_string().replace("/TCP", "")
        )
    }
}

/// Whether only policies for the whole namespace select the pods.
fn is_isolated_by_all(selecting: &Policies<'_>) -> bool {
    selecting.iter().all(|policy| policy.subject.pods.is_empty())
}

fn allowed(
    policies: &Policies<'_>,
    direction: Direction,
    client: &Endpoint,
    server: &Endpoint,
) -> TransportSet {
    allowed_transports(&policies.transport_decisions(direction, client, server))
}

fn has(set: &TransportSet, port: Port) -> bool {
    set.contains(Transport::Port(port.protocol, port.first))
}
