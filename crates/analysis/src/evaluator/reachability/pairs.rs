//! Evaluates pairs of workloads.
//!
//! Policies decide by the rules whose peers match. So one evaluation serves all peers that the same
//! rules match, and most pairs need none.

use std::sync::Arc;

use foldhash::{HashMap, HashMapExt as _};
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{
    Direction, Endpoint, MatchingRules, NamedPort, PodEndpoint, TransportSet, class_numbers,
};

use super::equivalence::EquivalenceClass;
use super::matrix::Matrix;
use super::open_ports::allowed_by_rules;
use super::{AllowedTransports, ClassifiedWorkload, Reachability};
use crate::route::port_group::ClientKind;
use crate::route::port_route::PortRoute;

/// The number of a set of transports in [`Transports`].
type SetNumber = usize;

/// What is allowed between workloads.
pub(super) struct Pairs<'e> {
    reach: &'e Reachability,
    index: &'e Index,
    workloads: &'e [ClassifiedWorkload<'e>],
    /// Whether a workload can always reach some pods: a node its own pods, and a pod itself, which
    /// can be in several workloads.
    has_own_pods: Vec<bool>,
    routes: RouteTable,
    transports: Transports,
    egress: Decisions<'e>,
    ingress: Decisions<'e>,
    /// Reused for each pair.
    matching: MatchingRules,
}

/// The routes between all classes of pods. Few of them differ.
struct RouteTable {
    distinct: Vec<Arc<[PortRoute]>>,
    /// Whether each of them has only hops from the client itself to the server itself.
    is_direct: Vec<bool>,
    /// For each workload and class, the number of its kind as a client.
    kinds: Vec<Vec<usize>>,
    /// For each workload and class, the position in `distinct` of the routes from each kind.
    positions: Vec<Vec<Vec<usize>>>,
}

/// What matching rules allow, for each list of named ports of the destination and each position of
/// routes.
type Decisions<'e> = HashMap<MatchingRules, HashMap<(&'e [NamedPort], usize), ByVersion>>;

/// The numbers of the sets for recent versions of Linkerd, and for older ones.
type ByVersion = [SetNumber; 2];

/// The transports that are allowed for any pair, and those for every pair.
type Allowed = (SetNumber, SetNumber);

/// Different sets of transports, so that they are compared by number.
struct Transports {
    sets: Vec<TransportSet>,
    numbers: HashMap<TransportSet, SetNumber>,
    intersections: HashMap<(SetNumber, SetNumber), SetNumber>,
}

/// The number of the empty set.
const NOTHING: SetNumber = 0;

impl<'e> Pairs<'e> {
    pub(super) fn new(
        reach: &'e Reachability,
        index: &'e Index,
        workloads: &'e [ClassifiedWorkload<'e>],
    ) -> Self {
        Self {
            reach,
            index,
            workloads,
            has_own_pods: find_own_pods(workloads),
            routes: RouteTable::new(reach, index, workloads),
            transports: Transports::new(),
            egress: Decisions::new(),
            ingress: Decisions::new(),
            matching: MatchingRules::default(),
        }
    }

    /// Which pairs get the same result from [`Self::allowed`].
    pub(super) fn matrix(&self) -> Matrix {
        let count = self.workloads.len();
        let owned = self
            .workloads
            .iter()
            .zip(0..)
            .flat_map(|((_, classes), owner)| classes.iter().map(move |class| (owner, class)));
        let variants = owned.flat_map(|(owner, class)| {
            let both = [&class.compiled].into_iter().chain(class.compiled.without_proxy());
            both.map(move |compiled| (owner, class, compiled))
        });
        let (owners, classes, compiled): (Vec<usize>, Vec<_>, Vec<_>) = variants.collect();
        let [egress, ingress] = [Direction::Egress, Direction::Ingress]
            .map(|direction| self.reach.engine.likeness(direction, &compiled));
        let (mut sources, mut destinations) = (vec![Vec::new(); count], vec![Vec::new(); count]);
        // Nodes, and the ways through waypoints, do not follow from the rules of two pods.
        let mut exceptions: Vec<Vec<usize>> =
            vec![(0..count).filter(|source| self.has_own_pods[*source]).collect(); count];
        let mut is_irregular: Vec<bool> =
            (0..count).map(|server| self.routes.has_waypoint_to(server)).collect();
        for (pod, (&owner, class)) in owners.iter().zip(classes).enumerate() {
            let endpoint = &class.endpoints()[0];
            let transport = (ClientKind::of(endpoint), class.is_ipv6());
            sources[owner].push((egress.subjects[pod], ingress.peers[pod], transport.clone()));
            destinations[owner].push((
                ingress.subjects[pod],
                egress.peers[pod],
                transport,
                endpoint.named_ports(),
                &self.routes.positions[owner],
            ));
            is_irregular[owner] |= endpoint.as_pod().is_none();
            exceptions[owner].extend(ingress.exceptions[pod].iter().map(|peer| owners[*peer]));
            for peer in &egress.exceptions[pod] {
                exceptions[owners[*peer]].push(owner);
            }
        }
        Matrix {
            sources: class_numbers(sources),
            destinations: class_numbers(destinations),
            exceptions,
            is_irregular,
        }
    }

    /// The workload with this number.
    pub(super) fn workload(&self, number: usize) -> &'e Workload {
        self.workloads[number].0
    }

    /// The numbers of the transports that are allowed for any pair and for every pair of their pods;
    /// `None` if there are none. For one workload this is about two of its pods.
    pub(super) fn allowed(&mut self, source: usize, destination: usize) -> Option<Allowed> {
        let (sources, destinations) = (&self.workloads[source].1, &self.workloads[destination].1);
        let is_to_pods = destinations.iter().all(|class| class.endpoints()[0].as_pod().is_some());
        let has_firewall = !is_to_pods && !self.reach.node_policies.is_empty();
        if self.has_own_pods[source] || has_firewall || !self.routes.is_direct(source, destination)
        {
            let allowed =
                self.reach.allowed_between(self.index, &Direction::BOTH, [sources, destinations]);
            let any = self.transports.number(allowed.any_pair);
            return (any != NOTHING).then(|| (any, self.transports.number(allowed.every_pair)));
        }
        let mut result: Option<Allowed> = None;
        for (client, from) in sources.iter().enumerate() {
            for (server, to) in destinations.iter().enumerate() {
                if from.is_ipv6().zip(to.is_ipv6()).is_some_and(|(from, to)| from != to) {
                    continue;
                }
                let kind = self.routes.kinds[source][client];
                let passing =
                    self.evaluate(from, to, self.routes.positions[destination][server][kind]);
                result = Some(match result {
                    None => passing,
                    Some((any, every)) => (
                        self.transports.union(any, passing.0),
                        self.transports.intersection(every, passing.1),
                    ),
                });
            }
        }
        result.filter(|(any, _)| *any != NOTHING)
    }

    /// The transports with these numbers.
    pub(super) fn transports(&self, (any, every): Allowed) -> AllowedTransports {
        AllowedTransports {
            any_pair: self.transports.sets[any].clone(),
            every_pair: self.transports.sets[every].clone(),
        }
    }

    fn evaluate(
        &mut self,
        source: &EquivalenceClass,
        destination: &'e EquivalenceClass,
        routes: usize,
    ) -> Allowed {
        // Ingress first: more pods have ingress policies, which deny most sources.
        let ingress = self.decide(Direction::Ingress, source, destination, routes);
        if ingress == [NOTHING; 2] {
            return (NOTHING, NOTHING);
        }
        let egress = self.decide(Direction::Egress, source, destination, routes);
        let both =
            [0, 1].map(|version| self.transports.intersection(ingress[version], egress[version]));
        if both[0] == both[1] {
            return (both[0], both[0]);
        }
        let allowed = self
            .reach
            .undecided
            .merge_versions(both.map(|number| self.transports.sets[number].clone()));
        (self.transports.number(allowed.any_pair), self.transports.number(allowed.every_pair))
    }

    /// What the policies of one side allow on the direct routes at this position.
    fn decide(
        &mut self,
        direction: Direction,
        source: &EquivalenceClass,
        destination: &'e EquivalenceClass,
        routes: usize,
    ) -> ByVersion {
        let rules = self.reach.engine.between(direction, &source.compiled, &destination.compiled);
        rules.find_matching(&mut self.matching);
        let server = &destination.endpoints()[0];
        let key = (server.named_ports(), routes);
        let decisions = match direction {
            Direction::Egress => &mut self.egress,
            Direction::Ingress => &mut self.ingress,
        };
        let is_regular =
            server.proxy_settings().is_none() && source.endpoints()[0].proxy_settings().is_none();
        if is_regular
            && let Some(numbers) = decisions.get(&self.matching).and_then(|known| known.get(&key))
        {
            return *numbers;
        }
        let mut allowed = [TransportSet::default(), TransportSet::default()];
        for route in &*self.routes.distinct[routes] {
            let Some(hop) = route.direct_hop() else { continue };
            let on_hop = allowed_by_rules(hop, direction, rules, server.named_ports());
            for (all, more) in allowed.iter_mut().zip(on_hop) {
                *all = all.union(&more.intersection(&route.ports));
            }
        }
        let numbers = allowed.map(|ports| self.transports.number(ports));
        if is_regular {
            decisions.entry(self.matching.clone()).or_default().insert(key, numbers);
        }
        numbers
    }
}

impl RouteTable {
    fn new(reach: &Reachability, index: &Index, workloads: &[ClassifiedWorkload<'_>]) -> Self {
        let (mut clients, mut numbers) = (Vec::new(), HashMap::new());
        let mut kinds = Vec::new();
        for (_, classes) in workloads {
            let of_classes = classes.iter().map(|class| {
                *numbers.entry(ClientKind::of(&class.endpoints()[0])).or_insert_with(|| {
                    clients.push(class);
                    clients.len() - 1
                })
            });
            kinds.push(of_classes.collect());
        }
        let (mut distinct, mut known) = (Vec::new(), HashMap::new());
        let mut position = |routes: Arc<[PortRoute]>| {
            *known.entry(routes).or_insert_with_key(|routes| {
                distinct.push(Arc::clone(routes));
                distinct.len() - 1
            })
        };
        let mut positions = Vec::new();
        for (_, classes) in workloads {
            let of_classes = classes.iter().map(|server| {
                clients.iter().map(|client| position(reach.routes(index, client, server))).collect()
            });
            positions.push(of_classes.collect());
        }
        let is_direct =
            distinct.iter().map(|routes| routes.iter().all(|route| route.direct_hop().is_some()));
        Self { is_direct: is_direct.collect(), distinct, kinds, positions }
    }

    fn is_direct(&self, client: usize, server: usize) -> bool {
        self.positions[server]
            .iter()
            .all(|by_kind| self.kinds[client].iter().all(|kind| self.is_direct[by_kind[*kind]]))
    }

    fn has_waypoint_to(&self, server: usize) -> bool {
        let mut positions = self.positions[server].iter().flatten();
        positions.any(|position| self.distinct[*position].iter().any(PortRoute::has_waypoint))
    }
}

/// For each workload, whether it has an endpoint that can always reach a pod of another workload.
fn find_own_pods(workloads: &[ClassifiedWorkload<'_>]) -> Vec<bool> {
    let mut found = vec![false; workloads.len()];
    let mut owners: HashMap<(&str, &str), usize> = HashMap::new();
    for (number, (_, classes)) in workloads.iter().enumerate() {
        for endpoint in classes.iter().flat_map(EquivalenceClass::endpoints) {
            match endpoint {
                Endpoint::Node { .. } => found[number] = true,
                Endpoint::Pod(PodEndpoint { namespace, name: Some(name), .. }) => {
                    let first = *owners.entry((namespace, name)).or_insert(number);
                    if first != number {
                        (found[first], found[number]) = (true, true);
                    }
                }
                Endpoint::Pod(_)
                | Endpoint::Address(_)
                | Endpoint::DomainName(_)
                | Endpoint::Foreign(_)
                | Endpoint::Unknown => {}
            }
        }
    }
    found
}

impl Transports {
    fn new() -> Self {
        let nothing = TransportSet::default();
        Self {
            sets: vec![nothing.clone()],
            numbers: [(nothing, NOTHING)].into_iter().collect(),
            intersections: HashMap::new(),
        }
    }

    fn number(&mut self, set: TransportSet) -> SetNumber {
        if let Some(number) = self.numbers.get(&set) {
            return *number;
        }
        let number = self.sets.len();
        self.sets.push(set.clone());
        self.numbers.insert(set, number);
        number
    }

    fn intersection(&mut self, one: SetNumber, other: SetNumber) -> SetNumber {
        if one == other || one == NOTHING || other == NOTHING {
            return if one == other { one } else { NOTHING };
        }
        let key = (one.min(other), one.max(other));
        if let Some(number) = self.intersections.get(&key) {
            return *number;
        }
        let number = self.number(self.sets[one].intersection(&self.sets[other]));
        self.intersections.insert(key, number);
        number
    }

    fn union(&mut self, one: SetNumber, other: SetNumber) -> SetNumber {
        if one == other { one } else { self.number(self.sets[one].union(&self.sets[other])) }
    }
}
