//! Checks whether the workloads will still work, which the recording alone does not show.
//!
//! The [expected connections](super::expected) are evaluated as `check --assume-protect` evaluates
//! them. Each check is only listed if it finds something.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use netenf_api::Mode;
use netenf_api::metadata::{is_of_boundary, is_of_workload};
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_policy::{Direction, Doubt, Endpoint, Layer, Policy, PolicyObject};
use netenf_proposals::advice;
use netenf_proposals::boundary::{self, fit_to_neighbors};
use netenf_proposals::connection::{ConnectionKey, KeptBlocked};
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::render;
use netenf_proposals::text::Subcommand;

use super::cluster::finding;
use super::expected::{self, Cause, DeclaredConnection, ExpectedConnection, Host};
use super::missing_rule::RuleHint;
use super::open::OtherPolicies;
use super::unknown_client::UnknownClients;
use super::unknown_server::{UnknownApiServer, UnreadAddresses};
use super::unseen::RecordedEnds;
use super::{Check, CheckName, dns, find_missed_pods, missing_rule, stale};
use crate::evaluator::connection::{Call, Route};
use crate::evaluator::hop::{Detour, Ports};
use crate::evaluator::monitor::DeniedTraffic;
use crate::evaluator::reachability::{Answer, Reachability};
use crate::query::QueryContext;
use crate::unchecked::{UncheckedConnection, UnreadAddress};

mod connections;

use connections::{expected_connections, is_answered_by_addresses};

/// The most connections for which one hint has rules.
const MAX_ADVISED: usize = 10;

/// What policies that are promoted together do to the connections that are expected.
#[derive(Debug)]
pub struct Outlook<'a> {
    index: &'a Index,
    /// The policies that are promoted, by namespace.
    promoted: BTreeMap<String, Vec<Arc<Policy>>>,
    /// The policies that decide beside them.
    others: OtherPolicies<'a>,
    egress: Reachability,
    ingress: Reachability,
    recorded: RecordedEnds<'a>,
    unknown_clients: UnknownClients<'a>,
    unknown_api_server: UnknownApiServer,
    unread_addresses: UnreadAddresses,
    /// What each promoted policy has to do with denied connections, by its namespace and name.
    findings: BTreeMap<(String, String), Vec<Finding>>,
    /// The checks for lookups that the policies of the DNS pods deny.
    closed_dns: BTreeMap<PolicyObject, Check>,
    /// They stand for all addresses outside the cluster.
    outside: Vec<Endpoint>,
}

/// What is known about the connections of a cluster.
#[derive(Debug, Clone, Copy, Default)]
pub struct KnownConnections<'a> {
    /// Those that were recorded.
    pub recorded: &'a [ObservedEdge],
    /// Those that the objects declare.
    pub declared: &'a [DeclaredConnection],
    /// The declared ones of which too little is known for a verdict.
    pub unchecked: &'a [UncheckedConnection],
    /// The settings that may declare more, and that were not read.
    pub unread_addresses: &'a [UnreadAddress],
}

/// A declared connection that a promoted policy would deny.
#[derive(Debug, Clone, Copy)]
pub struct DeniedDeclaration<'a> {
    /// The connection.
    pub declaration: &'a DeclaredConnection,
    /// The namespace and the name of the policy.
    pub policy: &'a (String, String),
}

/// An expected connection of a policy's pods that is denied.
#[derive(Debug)]
struct Finding {
    connection: ExpectedConnection,
    /// The direction in which the policy denies it; `None` if only other policies do.
    direction: Option<Direction>,
    /// Why it may be allowed after all.
    doubt: Option<Doubt>,
    /// The ports of the hop that is denied.
    ports: Ports,
}

/// All policies in force after the promotion, for one direction only.
struct Side<'a> {
    direction: Direction,
    context: QueryContext<'a>,
    reach: Reachability,
}

impl<'a> Outlook<'a> {
    /// Evaluates `promoted` together with the policies in force, for the `known` connections.
    pub fn new(
        stored: &[Stored],
        promoted: &[&Resource],
        index: &'a Index,
        known: KnownConnections<'a>,
    ) -> Self {
        let neighbors = models_by_namespace(stored, promoted);
        let model = |object: &Resource| {
            let mut model = Arc::new(object.translate()?.0);
            let neighbors = neighbors.get(model.object.key().0).into_iter().flatten();
            fit_to_neighbors(&mut model, neighbors);
            // It is promoted, even if it is an exception whose boundary is not.
            Arc::make_mut(&mut model).is_staged = false;
            Some(model)
        };
        let new: Vec<Arc<Policy>> = promoted.iter().copied().filter_map(model).collect();
        let objects = stored.iter().map(|stored| &stored.object);
        let protecting = objects.filter(|object| object.mode_in_force() == Some(Mode::Protect));
        let is_new: HashSet<_> = new.iter().map(|policy| &policy.object).collect();
        // Policies in monitor mode deny nothing. One that protects and is checked again counts
        // once, in its new version.
        let ours: Vec<Arc<Policy>> = protecting
            .filter_map(model)
            .filter(|policy| !is_new.contains(&policy.object))
            .chain(new.clone())
            .collect();
        let all = index.policies_with(&ours);

        let others = all.iter().filter(|policy| !is_new.contains(&policy.object));
        let context = QueryContext::new(index, &all);
        // Each direction is evaluated alone, so that a denial belongs to the policy of its own end.
        let sides = Direction::BOTH.map(|direction| Side::new(direction, context, &all));
        let [egress, ingress] = &sides;
        let mut outlook = Self {
            index,
            promoted: BTreeMap::new(),
            others: OtherPolicies::new(index, others),
            egress: egress.reach.clone(),
            ingress: ingress.reach.clone(),
            recorded: RecordedEnds::new(index, known.recorded),
            unknown_clients: UnknownClients::new(index, &all, &ingress.reach, known.unchecked),
            unknown_api_server: UnknownApiServer::new(index, known.declared),
            unread_addresses: UnreadAddresses::new(index, known.unread_addresses),
            findings: BTreeMap::new(),
            closed_dns: dns::closed_servers(index, &ingress.reach, &new),
            outside: sides.iter().flat_map(|side| side.reach.external_endpoints(index)).collect(),
        };
        for policy in &new {
            let namespace = policy.object.key().0.to_owned();
            outlook.promoted.entry(namespace).or_default().push(Arc::clone(policy));
        }
        let checks_services =
            index.network_plugin().is_some_and(|plugin| plugin.compat.service_ports);
        let mut evaluated = HashSet::new();
        let forwarded = new.iter().flat_map(|policy| expected::forwarded(index, policy));
        let connections = expected_connections(stored, index, known, &outlook.outside);
        for mut connection in connections.into_iter().chain(forwarded) {
            // If the plugin checks the port of a Service, a call through it may be denied although
            // the recorded one between the same pods is allowed. So it is no duplicate of that one.
            let untranslated = match &connection.cause {
                Cause::Service { name, port, .. } if checks_services => Some((name.clone(), *port)),
                _ => None,
            };
            if evaluated.insert((connection.key(), untranslated))
                && !is_answered_by_addresses(&connection, promoted)
            {
                let clients = &mut connection.client.endpoints;
                *clients = context.with_identities(std::mem::take(clients));
                outlook.evaluate(&connection, &sides);
            }
        }
        outlook
    }

    /// The egress rules of all policies in force after the promotion.
    pub fn egress(&self) -> &Reachability {
        &self.egress
    }

    /// The same for either direction.
    pub(super) fn rules(&self, direction: Direction) -> &Reachability {
        match direction {
            Direction::Egress => &self.egress,
            Direction::Ingress => &self.ingress,
        }
    }

    /// The checks of one of the promoted policies. `denied` is the recorded traffic that it denies,
    /// which another check reports.
    pub fn checks(
        &self,
        object: &Resource,
        denied: &[DeniedTraffic],
        kept_blocked: &KeptBlocked,
    ) -> Vec<Check> {
        let key = object.key();
        let mut policies = self.promoted.get(&key.namespace).into_iter().flatten();
        let Some(policy) = policies.find(|policy| *policy.object.name == *key.name) else {
            return Vec::new();
        };
        let reported: HashSet<ConnectionKey> =
            denied.iter().map(|denied| ConnectionKey::of_edge(&denied.edge)).collect();
        let mut groups: BTreeMap<CheckName, Vec<&Finding>> = BTreeMap::new();
        let mut unknown = Vec::new();
        for finding in self.findings.get(&(key.namespace, key.name)).into_iter().flatten() {
            let Finding { connection, direction, doubt, .. } = finding;
            if kept_blocked.contains_denied_by(object, &connection.stored_key(self.index)) {
                continue;
            }
            if let Some(doubt) = doubt {
                unknown.push(format!("{}: {doubt}", connection.key()));
            }
            let is_reported =
                reported.contains(&connection.recorded.clone().unwrap_or_else(|| connection.key()));
            // Only other policies may deny it, as with a rule for addresses and a client without a
            // known one. It is listed as unknown, and not as blocked.
            let is_guess = direction.is_none() && doubt.is_some();
            if !is_reported && !is_guess {
                groups.entry(finding.check_name()).or_default().push(finding);
            }
        }
        // The check of the selectors names the same pods.
        if groups.contains_key(&CheckName::Selectors)
            && !find_missed_pods(self.index, object).is_empty()
        {
            groups.remove(&CheckName::Selectors);
        }
        let denials =
            groups.into_iter().map(|(name, findings)| self.check(policy, name, &findings));
        let message = "connections whose verdict is unknown, and that count as denied";
        let hint = advice![Subcommand::Check, " says what is missing for a verdict"];
        let [unseen_jobs, idle_workloads] = self.recorded.unseen(policy);
        let others = [
            Check::listing(CheckName::Unknown, message, unknown, hint),
            self.closed_dns.get(&policy.object).cloned(),
            unseen_jobs,
            idle_workloads,
            self.recorded.unattributed(policy),
            self.unread_addresses.check(policy),
            stale::check(self.index, object, policy),
            self.others.check(policy),
        ];
        denials
            .chain(self.unknown_clients.checks(policy))
            .chain([self.unknown_api_server.check(policy)])
            .chain(others)
            .flatten()
            .collect()
    }

    /// Those of the `declared` connections that a promoted policy would deny, once for each policy.
    pub fn denied_declarations<'d>(
        &'d self,
        declared: &'d [DeclaredConnection],
    ) -> Vec<DeniedDeclaration<'d>> {
        let mut denying: HashMap<ConnectionKey, Vec<_>> = HashMap::new();
        for (policy, findings) in &self.findings {
            for finding in findings {
                if finding.direction.is_some() {
                    denying.entry(finding.connection.key()).or_default().push(policy);
                }
            }
        }
        let mut denied = Vec::new();
        for declaration in declared {
            let connection = expected::declared(self.index, declaration, &self.outside);
            let policies = connection.and_then(|connection| denying.get(&connection.key()));
            for &policy in policies.into_iter().flatten() {
                denied.push(DeniedDeclaration { declaration, policy });
            }
        }
        denied
    }

    /// Adds a finding to each promoted policy that denies the connection. If only others deny it,
    /// the promoted policies of its ends get one.
    fn evaluate(&mut self, connection: &ExpectedConnection, sides: &[Side<'_>; 2]) {
        let mut selecting = Vec::new();
        let mut findings = Vec::new();
        for side in sides {
            let (subject, _) =
                side.direction.subject_and_peer(&connection.client, &connection.server);
            let pods = subject.endpoints.iter().filter_map(Endpoint::as_pod);
            let namespaces: BTreeSet<&str> = pods.map(|pod| &*pod.namespace).collect();
            let policies = namespaces.into_iter().filter_map(|name| self.promoted.get(name));
            for policy in policies.flatten().filter(|policy| policy.rules(side.direction).is_some())
            {
                let own = subject.endpoints.iter().filter(|endpoint| policy.selects(endpoint));
                let own: Vec<Endpoint> = own.cloned().collect();
                if own.is_empty() {
                    continue;
                }
                selecting.push(policy);
                // Both must deny. Policies add up, so another one may allow what this one lacks.
                // And if this one has the rule, the cause is elsewhere, such as in an admin policy.
                if let Some(answer) = side.denial(connection, &own)
                    && side.with_only(policy).denial(connection, &own).is_some()
                {
                    findings.push((policy, Finding::new(connection, Some(side.direction), answer)));
                }
            }
        }
        if findings.is_empty() && !selecting.is_empty() {
            let denials = sides.iter().filter_map(|side| {
                let (subject, _) =
                    side.direction.subject_and_peer(&connection.client, &connection.server);
                side.denial(connection, &subject.endpoints)
            });
            let Some(by_others) = denials.reduce(Answer::stricter) else { return };
            for policy in selecting {
                findings.push((policy, Finding::new(connection, None, by_others.clone())));
            }
        }
        for (policy, finding) in findings {
            let key = self.key_for_findings(policy);
            self.findings.entry(key).or_default().push(finding);
        }
    }

    /// A promoted boundary has the findings of its exceptions, as it has their violations.
    fn key_for_findings(&self, policy: &Policy) -> (String, String) {
        let (namespace, name) = policy.object.key();
        let side = if policy.ingress.is_some() { Direction::Ingress } else { Direction::Egress };
        let boundary = boundary::name(render::direction(side));

        let mut promoted = self.promoted.get(namespace).into_iter().flatten();
        let is_moved =
            is_of_boundary(name) && promoted.any(|other| *other.object.name == *boundary);
        (namespace.to_owned(), if is_moved { boundary } else { name }.to_owned())
    }

    fn check(&self, policy: &Policy, name: CheckName, findings: &[&Finding]) -> Option<Check> {
        let message = match name {
            CheckName::Blocked => "connections of its pods that other policies deny",
            CheckName::Clients => {
                "calls that nodes forward with their own addresses, and that would be denied"
            }
            CheckName::Declared => "declared connections that would be denied",
            CheckName::Endpoints => "current endpoints that would be denied",
            CheckName::Sidecar => "connections of sidecars that would be denied",
            _ => "connections that would be denied to the current pods",
        };
        let details = findings.iter().map(|finding| finding.describe(policy.tier.layer));
        let check = finding(name, message, details.collect())?;
        let mut opens_port = false;
        let mut rules: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
        for Finding { connection, direction, ports, .. } in findings.iter().take(MAX_ADVISED) {
            let Some(direction) = *direction else { continue };
            for RuleHint { field, rule } in
                missing_rule::write(self.index, connection, policy.tier.layer, direction, ports)
            {
                opens_port |= policy.tier.layer == Layer::Mesh && rule.get("from").is_none();
                rules.entry(field).or_default().insert(rule.to_string());
            }
        }
        let steps = rules.into_iter().map(|(field, rules)| {
            let warning = if opens_port {
                "a client outside the mesh needs a rule for every client: "
            } else {
                ""
            };
            format!(
                "{warning}add to spec.{field} of the policy: {}",
                Vec::from_iter(rules).join(", ")
            )
        });
        let steps = steps.collect::<Vec<_>>().join("; ");
        let next = match name {
            CheckName::Blocked => advice![Subcommand::Check, " names these policies"],
            _ if steps.is_empty() => "add rules for them to the policy".into(),
            _ => steps.into(),
        };
        // The promotion changes nothing about what other policies deny. Only a call that a manifest
        // certainly needs shows that one of them is wrong.
        let is_needed = |finding: &&Finding| {
            matches!(finding.connection.cause, Cause::Declared(..)) && !finding.is_doubtful()
        };
        if name == CheckName::Blocked && !findings.iter().any(is_needed) {
            return Some(check.into_note());
        }
        Some(check.with_hint(next))
    }
}

/// Our policies after the promotion, in the namespaces that have a default-deny or a boundary.
fn models_by_namespace(
    stored: &[Stored],
    promoted: &[&Resource],
) -> BTreeMap<String, Vec<Arc<Policy>>> {
    let policies = stored.iter().map(|stored| &stored.object);
    let policies = policies.filter(|object| object.as_policy().is_some());
    let with_staging =
        policies.map(|policy| (policy, policy.mode_in_force() == Some(Mode::Monitor)));

    // A promoted object replaces the stored one of its name.
    let mut by_name = BTreeMap::new();
    for (object, is_staged) in with_staging.chain(promoted.iter().map(|object| (*object, false))) {
        let key = object.key();
        by_name.insert((key.namespace, key.name), (object, is_staged));
    }

    let dependent = by_name.keys().filter(|(_, name)| !is_of_workload(name));
    let mut models: BTreeMap<_, _> =
        dependent.map(|(namespace, _)| (namespace.clone(), Vec::new())).collect();
    for ((namespace, _), (object, is_staged)) in by_name {
        if let Some(own) = models.get_mut(&namespace) {
            own.extend(
                object.translate().map(|(model, _)| Arc::new(Policy { is_staged, ..model })),
            );
        }
    }
    models
}

// === impl Finding ===

impl Finding {
    fn new(connection: &ExpectedConnection, direction: Option<Direction>, denial: Answer) -> Self {
        Self { connection: connection.clone(), direction, doubt: denial.doubt, ports: denial.ports }
    }

    fn describe(&self, layer: Layer) -> String {
        let text = self.connection.describe();
        let Some(detour) = &self.ports.detour else { return text };
        // A detour says what network policies see. It explains the denial by a policy of the mesh
        // only if the client skips its proxy, and so has no identity.
        if layer == Layer::Network || *detour == Detour::Unproxied || self.direction.is_none() {
            format!("{text}; {detour}")
        } else {
            text
        }
    }

    /// Whether it may be allowed, or never be made.
    fn is_doubtful(&self) -> bool {
        self.doubt.is_some()
            || self.is_between_replicas()
            || matches!(self.connection.cause, Cause::Guessed(_))
    }

    /// Replicas need not call each of their ports.
    fn is_between_replicas(&self) -> bool {
        let ExpectedConnection { client, server, cause, .. } = &self.connection;
        client.name == server.name && matches!(cause, Cause::Declared(_, Host::Unknown))
    }

    fn check_name(&self) -> CheckName {
        match (self.direction, &self.connection.cause) {
            (None, _) => CheckName::Blocked,
            (Some(_), Cause::Seen) => CheckName::Selectors,
            (Some(_), Cause::SeenAddress | Cause::Service { .. }) => CheckName::Endpoints,
            (Some(_), Cause::Forwarded(_)) => CheckName::Clients,
            (Some(_), Cause::Sidecar) => CheckName::Sidecar,
            (Some(_), Cause::Declared(..) | Cause::Guessed(_)) => CheckName::Declared,
        }
    }
}

// === impl Side ===

impl<'a> Side<'a> {
    fn new(direction: Direction, context: QueryContext<'a>, policies: &[Arc<Policy>]) -> Self {
        Self { direction, context, reach: Reachability::of_direction(policies, direction) }
    }

    fn with_only(&self, policy: &Arc<Policy>) -> Self {
        let reach = Reachability::of_direction(std::slice::from_ref(policy), self.direction);
        Self { reach: reach.without_node_firewalls(), ..*self }
    }

    /// The answer if this side denies the connection for `subjects`, which are endpoints of its own
    /// end.
    fn denial(&self, connection: &ExpectedConnection, subjects: &[Endpoint]) -> Option<Answer> {
        let ExpectedConnection { client, server, transport, .. } = connection;
        let (_, peer) = self.direction.subject_and_peer(client, server);
        let (clients, servers) = self.direction.subject_and_peer(subjects, &peer.endpoints);
        let QueryContext { index, trust_domain, .. } = self.context;
        let ways = connection.ways(index);
        let denials = ways.iter().filter_map(|via| {
            let call = Call { clients, servers, transport: *transport, via };
            Route::new(index, trust_domain, call).denial(&self.reach)
        });
        let denial = denials.reduce(Answer::stricter)?;
        // `world` stands for an unknown one of many addresses, so a rule for some of them is enough.
        if (client.is_any || server.is_any) && denial.denied != denial.pairs {
            return None;
        }
        Some(denial)
    }
}
