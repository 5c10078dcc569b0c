//! Lists the ports that are open between two groups of endpoints, by evaluating their routes.

use std::sync::{Arc, Mutex, PoisonError};

use netenf_objects::Index;
use netenf_policy::{Direction, NamedPort, PairRules, Protocol, Transport, TransportSet};

use super::equivalence::{EndpointPair, EquivalenceClass, representative_pairs};
use super::{AllowedTransports, Reachability, Undecided, trust_domain};
use crate::route::Role;
use crate::route::port_group::ClientKind;
use crate::route::port_route::{Mesh, PortHop, PortRoute, SeenPort, SeenPorts};

/// What a class of endpoints shares with all of its peers. It holds for one index.
#[derive(Debug, Default)]
pub(super) struct RouteCache {
    /// The routes that lead to it.
    routes: Cache<ClientKind, PortRoute>,
    /// What policies see in its place.
    roles: Cache<Role, EquivalenceClass>,
}

/// Few entries, so they are searched one by one.
#[derive(Debug)]
struct Cache<Key, Item>(Mutex<Vec<(Key, Arc<[Item]>)>>);

/// The ports that are allowed with recent versions of Linkerd, and those with older ones.
pub(super) type ByVersion = [TransportSet; 2];

/// One class of clients and one of servers.
#[derive(Clone, Copy)]
struct ClassPair<'a> {
    index: &'a Index,
    /// The directions whose policies count.
    directions: &'a [Direction],
    client: &'a EquivalenceClass,
    server: &'a EquivalenceClass,
}

/// What the policies of one direction allow on a hop.
pub(super) fn allowed_by_rules(
    hop: &PortHop,
    direction: Direction,
    rules: PairRules<'_>,
    named_ports: &[NamedPort],
) -> ByVersion {
    let allowed = |seen: &SeenPorts| {
        let mut with_called_port = Vec::new();
        for (layer, port) in seen.layers(direction) {
            let SeenPort::Tunnel(port) = port else {
                with_called_port.push(layer);
                continue;
            };
            let tunnel = Transport::Port(Protocol::Tcp, port);
            if !rules.decide(layer, tunnel, named_ports).is_allowed() {
                return TransportSet::default();
            }
        }
        rules.allowed_by(&with_called_port, named_ports)
    };
    let recent = allowed(&hop.seen);
    let older = hop.alternative.as_ref().map_or_else(|| recent.clone(), allowed);
    [recent, older]
}

impl Reachability {
    /// The protocols and ports that the policies of some `directions` allow between the endpoints.
    pub(super) fn allowed_between(
        &self,
        index: &Index,
        directions: &[Direction],
        [clients, servers]: [&[EquivalenceClass]; 2],
    ) -> AllowedTransports {
        let pairs = clients.iter().flat_map(|client| {
            servers.iter().map(move |server| ClassPair { index, directions, client, server })
        });
        let allowed = pairs.filter_map(|pair| self.allowed_on_any_route(pair));
        allowed.reduce(AllowedTransports::with_other_pairs).unwrap_or_default()
    }

    /// The routes of all ports between two classes.
    pub(super) fn routes(
        &self,
        index: &Index,
        client: &EquivalenceClass,
        server: &EquivalenceClass,
    ) -> Arc<[PortRoute]> {
        let client = &client.endpoints()[0];
        server.cache.routes.get_or_insert(&ClientKind::of(client), || {
            let trust_domain = self.trust_domain.get_or_init(|| {
                trust_domain(index, self.engine.cluster().policies.values()).map(Arc::from)
            });
            let mesh = Mesh {
                trust_domain: trust_domain.as_deref(),
                has_waypoint_policies: self.has_waypoint_policies,
            };
            PortRoute::between(index, mesh, client, server.endpoints())
        })
    }

    /// `None` if the classes have addresses of different families.
    fn allowed_on_any_route(&self, pair: ClassPair<'_>) -> Option<AllowedTransports> {
        let on_route = |route: &PortRoute| {
            let paths = route.paths.iter().filter_map(|hops| self.allowed_on_path(pair, hops));
            let allowed = paths.reduce(AllowedTransports::with_other_pairs)?;
            if route.ports.is_all() {
                return Some(allowed);
            }
            Some(allowed.combine(&route.ports.clone().into(), TransportSet::intersection))
        };
        let routes = self.routes(pair.index, pair.client, pair.server);
        let allowed = routes.iter().filter_map(on_route);
        allowed.reduce(|all, more| all.combine(&more, TransportSet::union))
    }

    fn allowed_on_path(&self, pair: ClassPair<'_>, hops: &[PortHop]) -> Option<AllowedTransports> {
        let (first, others) = hops.split_first()?;
        let mut allowed = self.allowed_on_hop(pair, first)?;
        for hop in others {
            allowed = allowed.combine(&self.allowed_on_hop(pair, hop)?, TransportSet::intersection);
        }
        Some(allowed)
    }

    fn allowed_on_hop(&self, pair: ClassPair<'_>, hop: &PortHop) -> Option<AllowedTransports> {
        // A waypoint is the server's, also where it is the client of a hop.
        let caller =
            if matches!(hop.client, Role::Waypoint(_)) { pair.server } else { pair.client };
        let clients = self.in_role(pair.index, caller, &hop.client);
        let servers = self.in_role(pair.index, pair.server, &hop.server);
        let pairs = representative_pairs(
            clients.as_deref().unwrap_or(std::slice::from_ref(pair.client)),
            servers.as_deref().unwrap_or(std::slice::from_ref(pair.server)),
        );
        let allowed = pairs.map(|ends| self.allowed_for_pair(&ends, pair.directions, hop));
        allowed.reduce(AllowedTransports::with_other_pairs)
    }

    fn allowed_for_pair(
        &self,
        pair: &EndpointPair<'_>,
        directions: &[Direction],
        hop: &PortHop,
    ) -> AllowedTransports {
        let sides = pair.rules(&self.engine).filter(|(side, _)| directions.contains(side));
        let by_rules = sides.map(|(side, rules)| {
            allowed_by_rules(hop, side, rules, pair.destination.named_ports())
        });
        let firewalls = directions.iter().filter_map(|side| self.allowed_by_firewall(pair, *side));
        let all = by_rules.chain(firewalls.map(|ports| [ports.clone(), ports]));
        let allowed = all.reduce(|[recent, older], [next_recent, next_older]| {
            [recent.intersection(&next_recent), older.intersection(&next_older)]
        });
        match allowed {
            Some(ports) => self.undecided.merge_versions(ports),
            None => TransportSet::all().into(),
        }
    }

    /// What policies see in place of `class`; `None` if they see the class itself.
    fn in_role(
        &self,
        index: &Index,
        class: &EquivalenceClass,
        role: &Role,
    ) -> Option<Arc<[EquivalenceClass]>> {
        if *role == Role::Own {
            return None;
        }
        let classify = || self.equivalence_classes(&role.apply(index, class.endpoints()));
        Some(class.cache.roles.get_or_insert(role, classify))
    }
}

impl Undecided {
    /// Joins the results for both versions of Linkerd.
    pub(super) fn merge_versions(self, [recent, older]: ByVersion) -> AllowedTransports {
        match self {
            _ if recent == older => AllowedTransports { any_pair: recent, every_pair: older },
            Self::Partial => AllowedTransports {
                any_pair: recent.union(&older),
                every_pair: recent.intersection(&older),
            },
            Self::Denied => recent.intersection(&older).into(),
            Self::Allowed => recent.union(&older).into(),
        }
    }
}

impl<Key: Clone + PartialEq, Item> Cache<Key, Item> {
    fn get_or_insert(&self, key: &Key, find: impl FnOnce() -> Vec<Item>) -> Arc<[Item]> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, items)) = entries.iter().find(|(own, _)| own == key) {
            return Arc::clone(items);
        }
        let items: Arc<[Item]> = find().into();
        entries.push((key.clone(), Arc::clone(&items)));
        items
    }
}

impl<Key, Item> Default for Cache<Key, Item> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}
