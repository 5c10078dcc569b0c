//! Assembles edges into one policy for each workload and direction.
//!
//! Each edge gives its client an egress rule and its server an ingress rule, for the same port.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;
use netenf_analysis::boundary::Admission;
use netenf_api::{Direction, TargetRef, UncoveredReason};
use netenf_learn::{self as learn, cluster_dns};
use netenf_objects::Language;
use netenf_policy::{DomainPattern, ExtendedTarget, Selector};
use netenf_proposals::backend::{Target, TargetRule};
use netenf_proposals::render::learned_direction;

use crate::cilium;
use crate::derivation::Derivation;
use crate::edge::{Edge, Rule};
use crate::options::{DefaultDeny, Scope};
use crate::peer::{EdgeEnd, Symbol};
use crate::port::Port;
use crate::workload::{Origin, Workload};

/// The connections of one workload in one direction.
#[derive(Debug, Clone)]
pub struct Policy<'a> {
    /// The workload.
    pub workload: &'a Workload<'a>,
    /// The direction.
    pub direction: Direction,
    /// The connections that get no rule.
    pub uncovered: Vec<Uncovered<'a>>,
    pub(crate) allowed: Vec<Allowed<'a>>,
}

/// A declared connection that gets no rule.
#[derive(Debug, Clone)]
pub struct Uncovered<'a> {
    /// The connection.
    pub edge: &'a Edge,
    /// Its other end.
    pub peer: &'a EdgeEnd,
    /// Why it has no rule.
    pub reason: UncoveredReason,
}

#[derive(Debug, Clone)]
pub(crate) struct Allowed<'a> {
    pub(crate) edge: &'a Edge,
    pub(crate) peer: &'a EdgeEnd,
    pub(crate) target: Target,
    pub(crate) reach: Reach,
}

/// The pods and ports that a rule is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    /// All ports of all pods behind a boundary.
    AllPorts,
    /// The port of its edge, at all pods behind a boundary.
    Boundary,
    /// The port of its edge, at its workload.
    Workload,
}

/// What the policies are written as.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    Native(Language),
    /// Proposals hold the rules of a NetworkPolicy, and can list an unknown DNS for review.
    Proposal,
    /// The agent's policies, which hold extended rules too.
    Agent,
}

static NODES: EdgeEnd = EdgeEnd::Symbol(Symbol::Nodes);

const NODE_ENTITIES: [Target; 2] = [Target::Entity("host"), Target::Entity("remote-node")];

// === impl Derivation ===

impl<'a> Derivation<'a> {
    /// The policies as objects of `language` can express them. If the cluster's DNS is unknown,
    /// they allow its usual pods, since without DNS nothing works. For applications, they have
    /// only what crosses a boundary.
    pub fn policies(&'a self, language: Language) -> Vec<Policy<'a>> {
        self.assemble(Form::Native(language))
    }

    /// The policies as `WorkloadNetworkPolicies` can express them.
    pub fn agent_policies(&'a self) -> Vec<Policy<'a>> {
        self.assemble(Form::Agent)
    }

    /// The policies as proposals can express them.
    pub fn proposals(&'a self) -> Vec<Policy<'a>> {
        self.assemble(Form::Proposal)
    }

    fn assemble(&'a self, form: Form) -> Vec<Policy<'a>> {
        let is_narrow = form == Form::Proposal;
        // Proposals block nothing, and a later step may close the other direction.
        let directions = if is_narrow && self.options.scope == Scope::Application {
            DefaultDeny::Both.directions()
        } else {
            self.options.default_deny.directions()
        };
        let mut policies = BTreeMap::new();
        for workload in self.workloads.values().filter(|workload| workload.is_managed) {
            for &direction in directions {
                let policy =
                    Policy { workload, direction, uncovered: Vec::new(), allowed: Vec::new() };
                policies.insert((&workload.id, direction), policy);
            }
        }
        let edges =
            self.edges.iter().filter(|edge| is_narrow || !self.needs_no_boundary_rule(edge));
        for edge in edges.chain(&self.gaps).chain(self.inner_gaps.iter().filter(|_| is_narrow)) {
            let ends = [
                (Direction::Egress, &edge.source, &edge.destination),
                (Direction::Ingress, &edge.destination, &edge.source),
            ];
            for (direction, own, peer) in ends {
                for workload in self.workloads_at(edge, own) {
                    if let Some(policy) = policies.get_mut(&(&workload.id, direction)) {
                        self.add(policy, edge, peer, form);
                    }
                }
            }
        }
        for (direction, hop) in &self.hops {
            let (own, peer) =
                learned_direction(*direction).subject_and_peer(&hop.source, &hop.destination);
            if !is_narrow && self.needs_no_boundary_rule(hop) {
                continue;
            }
            for workload in self.workloads_at(hop, own) {
                if let Some(policy) = policies.get_mut(&(&workload.id, *direction)) {
                    self.add(policy, hop, peer, form);
                }
            }
        }
        // Pods that are known only through a Service are left alone until something connects to them.
        let is_needed = |policy: &Policy<'_>| {
            policy.workload.origin != Origin::Service
                || !policy.allowed.is_empty()
                || policy.uncovered.iter().any(|item| !matches!(item.peer, EdgeEnd::Unknown(_)))
        };
        for policy in policies.values_mut() {
            policy.uncovered.retain(|item| !self.is_of_test(item.edge));
        }
        policies.retain(|_, policy| is_narrow || self.admit(policy));
        policies.into_values().filter(is_needed).collect()
    }

    /// Turns the rules of a workload into those of its boundary. Returns whether it is behind one.
    fn admit(&self, policy: &mut Policy<'_>) -> bool {
        let Some(application) = self.application_of(policy.workload) else { return true };
        let direction = learned_direction(policy.direction);

        policy.allowed.retain_mut(|allowed| {
            if *allowed.peer == EdgeEnd::Symbol(Symbol::Dns) {
                allowed.reach = Reach::Boundary;
                return true;
            }
            let Target::Pods(namespace, pods) = allowed.target.clone() else { return true };
            let is_discovering = || {
                let has_rule = |rule| allowed.edge.has_rule(rule);
                !pods.is_empty() && (has_rule(Rule::Route) || has_rule(Rule::Scrape))
            };
            match Admission::of(&application.namespace, direction, Some(&namespace), is_discovering)
            {
                // In a shared namespace, the pods of other applications get exceptions.
                Admission::Inside => return !application.is_namespace(),
                Admission::Exception => {}
                Admission::AllPorts => allowed.reach = Reach::AllPorts,
                Admission::Namespace(name) => {
                    allowed.reach = Reach::Boundary;
                    allowed.target = Target::Pods(name.into(), Selector::default());
                }
            }
            true
        });
        !application.leaves_out(policy.workload, policy.direction)
    }

    fn add(&'a self, policy: &mut Policy<'a>, edge: &'a Edge, peer: &'a EdgeEnd, form: Form) {
        let keeps_symbol =
            matches!(peer, EdgeEnd::Symbol(Symbol::Dns | Symbol::ApiServer | Symbol::Nodes));
        for peer in if keeps_symbol { vec![peer] } else { self.bind(peer) } {
            let extended =
                self.extended_target(policy, peer, form).filter(|_| self.is_accepted(edge));
            let targets = if let Some(target) = extended {
                Ok(vec![Target::Extended(target)])
            } else if let Some(target) =
                self.host_target(policy, peer).filter(|_| self.is_accepted(edge))
            {
                Ok(vec![target])
            } else if self.is_accepted(edge) {
                let is_client = policy.direction == Direction::Ingress;
                self.targets(peer, form).map(|targets| {
                    if is_client {
                        self.with_identities(edge, peer, form, targets)
                    } else {
                        targets
                    }
                })
            } else {
                Err(UncoveredReason::Ambiguous)
            };
            match targets {
                Ok(targets) => policy.allowed.extend(targets.into_iter().map(|target| Allowed {
                    edge,
                    peer,
                    target,
                    reach: Reach::Workload,
                })),
                Err(UncoveredReason::External)
                    if matches!(edge.destination, EdgeEnd::DomainName(_))
                        && !self.lacks_addresses(edge) => {}
                Err(reason) => policy.uncovered.push(Uncovered { edge, peer, reason }),
            }
        }
        let is_listed = |item: &Uncovered<'_>| *item.peer == NODES && item.edge.port == edge.port;
        // In a NetworkPolicy, only a rule without peers would admit the nodes, and with them every other client.
        if edge.has_rule(Rule::Forwarding)
            && form != Form::Native(Language::Cilium)
            && policy.direction == Direction::Ingress
            && !matches!(peer, EdgeEnd::Symbol(symbol) if !self.is_bound(*symbol))
            && !self.bind(peer).contains(&&EdgeEnd::World)
            && !policy.uncovered.iter().any(is_listed)
        {
            let peer = &NODES;
            match self.extended_target(policy, peer, form).map(Target::Extended) {
                Some(target) => {
                    policy.allowed.push(Allowed { edge, peer, target, reach: Reach::Workload });
                }
                None => {
                    policy.uncovered.push(Uncovered { edge, peer, reason: UncoveredReason::Node });
                }
            }
        }
    }

    /// The namespace that stands for a client on the host's network, if the platform has one.
    fn host_target(&self, policy: &Policy<'_>, peer: &EdgeEnd) -> Option<Target> {
        let namespace =
            self.host_namespace.clone().filter(|_| policy.direction == Direction::Ingress)?;
        let clients = self.workloads_of(peer);
        let is_on_host = *peer == NODES
            || (!clients.is_empty() && clients.iter().all(|client| client.is_host_network));
        is_on_host.then(|| Target::Pods(namespace, Selector::default()))
    }

    /// The peer of an extended rule, if the policy can hold one, the enforcer enforces it, and no
    /// address would do.
    fn extended_target(
        &self,
        policy: &Policy<'_>,
        peer: &EdgeEnd,
        form: Form,
    ) -> Option<ExtendedTarget> {
        policy.target().filter(|_| !matches!(form, Form::Native(_)))?;
        let needs_entities = !self.enforcer.blocks_match_nodes;
        let target = match peer {
            EdgeEnd::DomainName(name) if policy.direction == Direction::Egress => {
                ExtendedTarget::Name(DomainPattern::parse(name)?)
            }
            EdgeEnd::Symbol(Symbol::ApiServer) if needs_entities => ExtendedTarget::ApiServer,
            EdgeEnd::Symbol(Symbol::Nodes) if needs_entities => ExtendedTarget::Nodes,
            EdgeEnd::Workload(id) if needs_entities && self.workloads[id].is_host_network => {
                ExtendedTarget::Nodes
            }
            EdgeEnd::Symbol(Symbol::CiliumIngress) => ExtendedTarget::IngressProxy,
            _ => return None,
        };
        self.extended_support.enforces(&target).then_some(target)
    }

    /// Adds the identities under which Cilium sees a client, since no address matches those.
    fn with_identities(
        &self,
        edge: &Edge,
        client: &EdgeEnd,
        form: Form,
        mut targets: Vec<Target>,
    ) -> Vec<Target> {
        let is_forwarded = edge.has_rule(Rule::Forwarding);
        if form != Form::Native(Language::Cilium) {
            // In a NetworkPolicy, only a rule without peers matches nodes.
            return if is_forwarded && *client == EdgeEnd::World {
                vec![Target::Anywhere]
            } else {
                targets
            };
        }
        if is_forwarded {
            targets.push(Target::Entity("remote-node"));
        }
        if edge.source == EdgeEnd::Symbol(Symbol::WebhookClients)
            && self.is_bound(Symbol::WebhookClients)
        {
            targets.push(Target::Entity("kube-apiserver"));
        }
        targets
    }

    fn targets(&self, peer: &EdgeEnd, form: Form) -> Result<Vec<Target>, UncoveredReason> {
        let is_cilium = form == Form::Native(Language::Cilium);
        Ok(match peer {
            EdgeEnd::Workload(id) => match &self.workloads[id] {
                workload if workload.is_host_network => {
                    return self
                        .symbol_targets(Symbol::Nodes, form)
                        .map_err(|_| UncoveredReason::HostNetwork);
                }
                workload if workload.selector.is_empty() => {
                    return Err(UncoveredReason::NoSelector);
                }
                workload => vec![Target::Pods(id.namespace.clone(), workload.selector.clone())],
            },
            EdgeEnd::Pods(_, labels)
                if cilium::is_base_of(self.enforcer)
                    && labels.iter().any(|(key, _)| cilium::ignores_label(key)) =>
            {
                return Err(UncoveredReason::NoSelector);
            }
            EdgeEnd::Pods(namespace, labels) => {
                vec![Target::Pods(namespace.clone(), Selector::of_labels(labels.clone()))]
            }
            EdgeEnd::AllPods => vec![Target::AllPods],
            EdgeEnd::World if is_cilium => vec![Target::Entity("world")],
            EdgeEnd::World => vec![
                Target::Block(IpNet::V4(ipnet::Ipv4Net::default())),
                Target::Block(IpNet::V6(ipnet::Ipv6Net::default())),
            ],
            EdgeEnd::Block(block) => vec![Target::Block(*block)],
            EdgeEnd::DomainName(name) if is_cilium => vec![Target::DomainName(name.clone())],
            EdgeEnd::DomainName(_) => return Err(UncoveredReason::External),
            EdgeEnd::Symbol(symbol) => return self.symbol_targets(*symbol, form),
            EdgeEnd::Unknown(_) => return Err(UncoveredReason::UnknownOwner),
        })
    }

    fn symbol_targets(&self, symbol: Symbol, form: Form) -> Result<Vec<Target>, UncoveredReason> {
        let is_cilium = form == Form::Native(Language::Cilium);
        let is_given = self.options.bindings.get(&symbol).is_some_and(|peers| !peers.is_empty());
        match (symbol, self.bindings.get(&symbol)) {
            (Symbol::ApiServer, _) if is_cilium => Ok(vec![Target::Entity("kube-apiserver")]),
            (Symbol::Nodes, _) if is_cilium => Ok(NODE_ENTITIES.to_vec()),
            (Symbol::CiliumIngress, _) if is_cilium => Ok(vec![Target::Entity("ingress")]),
            // The requests may come from any address of the control plane, or from a tunnel's pods.
            (Symbol::WebhookClients, None) => Ok(vec![Target::Anywhere]),
            (Symbol::Dns, None) if form != Form::Proposal => Ok(vec![Target::Pods(
                cluster_dns::NAMESPACE.into(),
                cluster_dns::most_usual_selector(),
            )]),
            (_, Some(bindings))
                if is_given || self.enforcer.blocks_match_nodes || !self.is_on_nodes(symbol) =>
            {
                let peers = bindings
                    .iter()
                    .map(|binding| &binding.peer)
                    .filter(|peer| !matches!(peer, EdgeEnd::Symbol(_)));
                let targets: Result<Vec<_>, _> =
                    peers.map(|peer| self.targets(peer, form)).collect();
                Some(targets?.concat()).filter(|targets| !targets.is_empty()).ok_or(reason(symbol))
            }
            (_, Some(_) | None) => Err(reason(symbol)),
        }
    }

    fn is_on_nodes(&self, symbol: Symbol) -> bool {
        let (own, nodes) = (EdgeEnd::Symbol(symbol), EdgeEnd::Symbol(Symbol::Nodes));
        self.bind(&own).iter().any(|peer| self.bind(&nodes).contains(peer))
    }
}

const fn reason(symbol: Symbol) -> UncoveredReason {
    match symbol {
        Symbol::Dns => UncoveredReason::Dns,
        Symbol::ApiServer | Symbol::WebhookClients => UncoveredReason::ApiServer,
        Symbol::Nodes => UncoveredReason::Node,
        Symbol::Monitoring => UncoveredReason::Monitoring,
        Symbol::IngressController | Symbol::CiliumIngress => UncoveredReason::UnknownOwner,
        Symbol::NodePortClients => UncoveredReason::NodePort,
        Symbol::InternalClients => UncoveredReason::External,
    }
}

// === impl Policy ===

impl Policy<'_> {
    /// Its workload; `None` if a proposal cannot name it, as for the pods of operators.
    pub fn target(&self) -> Option<TargetRef> {
        let id = &self.workload.id;
        let kind = id.kind.parse().ok().filter(|_| self.workload.origin == Origin::Manifest)?;
        Some(TargetRef { kind, owner_kind: None, name: id.name.to_string() })
    }

    /// The name of its object, which learning would give it too.
    pub fn name(&self) -> String {
        let direction = learned_direction(self.direction);
        learn::name::policy_name(&self.workload.id, direction)
    }

    /// The ports of each peer; none if all are allowed. A port within a range is left out.
    pub(crate) fn rules(&self) -> Vec<TargetRule<'_>> {
        let mut rules: BTreeMap<&Target, BTreeSet<Option<Port>>> = BTreeMap::new();
        for Allowed { edge, target, reach, .. } in &self.allowed {
            let ports = match (edge.port, &edge.destination) {
                _ if *reach == Reach::AllPorts => vec![None],
                (None, EdgeEnd::Symbol(Symbol::ApiServer)) => Port::API_SERVER.map(Some).to_vec(),
                (port, _) => vec![port],
            };
            rules.entry(target).or_default().extend(ports);
        }
        let widest = |ports: BTreeSet<Option<Port>>| -> Vec<_> {
            let is_within = |port: Port| {
                ports.iter().any(|other| other.is_none_or(|it| it != port && it.contains(port)))
            };
            ports
                .iter()
                .flatten()
                .copied()
                .filter(|port| !is_within(*port))
                .map(Port::to_api)
                .collect()
        };
        let dns: Vec<_> =
            self.allowed.iter().filter(|allowed| allowed.edge.has_rule(Rule::Dns)).collect();
        let rules = rules.into_iter().map(|(target, ports)| {
            let queries = dns.iter().filter(|allowed| allowed.target == *target);
            let dns_ports = queries.filter_map(|allowed| allowed.edge.port).map(Port::to_api);
            TargetRule { target, ports: widest(ports), dns_ports: dns_ports.collect() }
        });
        rules.collect()
    }
}

// === impl Uncovered ===

impl Uncovered<'_> {
    /// What a person can do to get a rule.
    pub fn next_step(&self) -> String {
        match (self.reason, self.peer) {
            (UncoveredReason::Ambiguous, _) => {
                "this is a guess; allow all guesses with --allow-hints, or declare it in an intent"
                    .to_owned()
            }
            (_, EdgeEnd::Unknown(_)) => "complete the intent that --form intent prints".to_owned(),
            (_, EdgeEnd::Symbol(Symbol::Nodes)) if self.edge.has_rule(Rule::Forwarding) => {
                "other nodes forward these requests, and Cilium matches no node by address; set externalTrafficPolicy: Local".to_owned()
            }
            (_, EdgeEnd::Symbol(Symbol::CiliumIngress)) => {
                "no NetworkPolicy can name Cilium's proxy; use --enforcer cilium".to_owned()
            }
            (_, EdgeEnd::Symbol(symbol @ Symbol::IngressController)) => {
                format!("add --from-cluster, or name this peer, for example with {} {}", symbol.flag(), symbol.example())
            }
            (_, EdgeEnd::Symbol(symbol)) => format!("name this peer, for example with {} {}", symbol.flag(), symbol.example()),
            (UncoveredReason::HostNetwork, _) => {
                format!("it uses the network of its nodes; name them with {}", Symbol::Nodes.flag())
            }
            (UncoveredReason::NoSelector, EdgeEnd::Pods(..)) => {
                "Cilium ignores one of these labels; name the pods by others".to_owned()
            }
            (UncoveredReason::NoSelector, _) => "add a label to its pods".to_owned(),
            _ => {
                "a NetworkPolicy cannot name a domain; annotate the workload with networkenforcer.kubewarden.io/intent-to: CIDR:PORT or world:PORT, or use --form protect if your enforcer supports domain names"
                    .to_owned()
            }
        }
    }
}
