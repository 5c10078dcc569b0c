//! Lists the ports of clients that skip their proxy for some ports or addresses.
//!
//! Such a client may have its identity toward a Service and lack it toward the pods, or the reverse.

use std::collections::{BTreeMap, BTreeSet};

use netenf_objects::Index;
use netenf_policy::{Direction, Endpoint, Protocol, Transport, TransportSet};

use super::{AllowedTransports, ClassifiedWorkload, EquivalenceClass, Reachability};
use crate::hop::unproxied::{Target, may_skip_proxy, outbound_ports, with_outbound_ports};

/// What clients call to reach the pods of a workload.
#[derive(Default)]
pub(super) struct Targets {
    /// The TCP ports of its Services, each with the port of the pods.
    services: Vec<(Target, u16)>,
    /// Those kinds of clients for which the pods' port alone does not decide, by their numbers.
    pub(super) exceptions: Vec<(usize, Skipped)>,
}

/// What skips the proxy of a client: ports for each class of pods, and ports of Services.
pub(super) type Skipped = (Vec<BTreeSet<TransportSet>>, Vec<(u16, bool)>);

impl Targets {
    /// The targets of each workload.
    pub(super) fn of_workloads(index: &Index, workloads: &[ClassifiedWorkload<'_>]) -> Vec<Self> {
        let classes = workloads.iter().flat_map(|(_, classes)| classes);
        let clients = classes
            .map(|class| (&class.endpoints()[0], class.is_ipv6()))
            .filter(|(pod, _)| may_skip_proxy(pod));
        let kinds: BTreeMap<_, _> =
            clients.map(|(pod, is_ipv6)| ((pod.proxy_settings(), is_ipv6), pod)).collect();
        let of_servers = |servers: &[EquivalenceClass]| {
            let pods = servers.first().filter(|_| !kinds.is_empty())?.endpoints();
            let ports = index.service_ports(pods[0].as_pod()?, Protocol::Tcp);
            let services = ports.map(|(name, called, port)| {
                (Target::service(index, pods, name, (Protocol::Tcp, called)), port)
            });
            let targets = Self { services: services.collect(), exceptions: Vec::new() };
            let exceptions = kinds
                .values()
                .enumerate()
                .filter_map(|(number, client)| Some((number, targets.skipped(client, servers)?)));
            Some(Self { exceptions: exceptions.collect(), ..targets })
        };
        workloads.iter().map(|(_, servers)| of_servers(servers).unwrap_or_default()).collect()
    }

    /// Whether the pods' port alone does not decide if a client skips its proxy.
    pub(super) fn matter_to(&self, [clients, servers]: [&[EquivalenceClass]; 2]) -> bool {
        !self.exceptions.is_empty()
            && clients.iter().any(|class| self.skipped(&class.endpoints()[0], servers).is_some())
    }

    /// `None` if the pods' port alone decides.
    fn skipped(&self, client: &Endpoint, servers: &[EquivalenceClass]) -> Option<Skipped> {
        let by_port = &client.proxy_settings()?.outbound;
        let to_pods: Vec<_> = servers.iter().map(|class| ports_toward(client, class)).collect();
        let to_services: Vec<_> = self
            .services
            .iter()
            .map(|(target, port)| (*port, target.skips_proxy_of(client)))
            .collect();
        let differs = to_pods.iter().flatten().any(|ports| ports != by_port)
            || to_services.iter().any(|&(port, skips)| {
                skips != client.skips_proxy(Direction::Egress, Transport::Port(Protocol::Tcp, port))
            });
        differs.then_some((to_pods, to_services))
    }
}

impl Reachability {
    /// Adds what is allowed through the Services of the servers.
    pub(super) fn with_services(
        &self,
        direct: AllowedTransports,
        [clients, servers]: [&[EquivalenceClass]; 2],
        targets: &Targets,
    ) -> AllowedTransports {
        targets.services.iter().fold(direct, |allowed, (target, port)| {
            let callers = clients.iter().flat_map(EquivalenceClass::endpoints).map(|client| {
                let skipping = if target.skips_proxy_of(client) {
                    TransportSet::tcp([*port])
                } else {
                    TransportSet::default()
                };
                with_outbound_ports(client.clone(), skipping)
            });
            let through = self
                .allowed_between(&self.equivalence_classes(&callers.collect::<Vec<_>>()), servers);
            allowed.combine(
                &through.combine(&TransportSet::tcp([*port]).into(), TransportSet::intersection),
                TransportSet::union,
            )
        })
    }

    /// Each client once for each set of ports that skip its proxy toward one of the `servers`; `None` if
    /// their addresses change nothing.
    pub(super) fn clients_by_address(
        &self,
        clients: &[EquivalenceClass],
        servers: &EquivalenceClass,
    ) -> Option<Vec<EquivalenceClass>> {
        let is_changed = |client: &Endpoint| {
            let proxy = client.proxy_settings().filter(|_| client.has_unproxied_addresses());
            proxy.is_some_and(|proxy| {
                ports_toward(client, servers).iter().any(|ports| *ports != proxy.outbound)
            })
        };
        if servers.endpoints()[0].as_pod().is_none()
            || !clients.iter().any(|class| is_changed(&class.endpoints()[0]))
        {
            return None;
        }
        let variants = clients.iter().flat_map(|class| {
            ports_toward(&class.endpoints()[0], servers).into_iter().flat_map(|ports| {
                class
                    .endpoints()
                    .iter()
                    .map(move |client| with_outbound_ports(client.clone(), ports.clone()))
            })
        });
        Some(self.equivalence_classes(&variants.collect::<Vec<_>>()))
    }
}

fn ports_toward(client: &Endpoint, servers: &EquivalenceClass) -> BTreeSet<TransportSet> {
    outbound_ports(client, servers.endpoints().iter().flat_map(Endpoint::addresses))
}
