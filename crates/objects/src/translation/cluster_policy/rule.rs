//! Rules, and the problems that close them.

use std::sync::Arc;

use netenf_policy::{Action, Direction, Peer, Port, Rule};

use super::{KeptRules, Schema, Translator, closed_rule, port};
use crate::translation::field::{Field, Problem};

/// The most characters of a rule's name.
const MAX_NAME_LENGTH: usize = 100;

impl Translator {
    pub(super) fn rules(&mut self, direction: Direction, spec: &Field<'_>) -> Vec<Rule> {
        let name = match direction {
            Direction::Ingress => "ingress",
            Direction::Egress => "egress",
        };
        let Some(rules) = spec.member(name) else { return Vec::new() };
        match rules.items() {
            Ok(items) => {
                self.check_limit(&rules, items.len(), self.schema.max_items());
                items.iter().map(|item| self.rule(direction, item)).collect()
            }
            Err(problem) => {
                self.diagnostics.report(&problem, "everything is denied in this direction");
                vec![closed_rule(Action::Deny)]
            }
        }
    }

    fn rule(&mut self, direction: Direction, field: &Field<'_>) -> Rule {
        let known = ["name", "action", peers_field(direction), self.schema.ports_field()];
        let mut problems = match field.unknown_members(&known) {
            Ok(unknown) => unknown,
            Err(problem) => {
                self.diagnostics.report(&problem, effect(Action::Deny));
                return closed_rule(Action::Deny);
            }
        };
        let action = action(self.schema, field).unwrap_or_else(|problem| {
            problems.push(problem);
            Action::Deny
        });
        match (self.kept_rules, action) {
            (KeptRules::Denials, Action::Accept | Action::Pass) => {
                return closed_rule(Action::Accept);
            }
            (KeptRules::All, _) | (KeptRules::Denials, Action::Deny) => {}
        }
        // An unknown member or action closes the rule like an unknown peer.
        let unknown = (!problems.is_empty()).then_some(Peer::Unknown);
        let mut peers = self.peers(direction, field, &mut problems);
        let ports = self.ports(field, &peers, &mut problems);
        peers.extend(unknown);
        for problem in problems {
            self.diagnostics.report(&problem, effect(action));
        }
        self.report_ignored_domains(direction, action, field, &peers);
        let items = field.member(peers_field(direction)).and_then(|list| list.items().ok());
        let written = items.iter().flatten().zip(&peers).enumerate();
        let pod_only = written.filter(|(_, (item, peer))| {
            item.member("pods").is_some() && matches!(peer, Peer::Pods(set) if set.pods.is_empty())
        });
        let pod_only_peers = pod_only.map(|(position, _)| position).collect();
        Rule { name: self.name(field), action, peers, ports, pod_only_peers, details: None }
    }

    fn name(&mut self, rule: &Field<'_>) -> Option<Arc<str>> {
        let field = rule.member("name")?;
        match field.text() {
            Ok(name) => {
                self.check_limit(&field, name.chars().count(), MAX_NAME_LENGTH);
                Some(name.into())
            }
            Err(problem) => {
                self.diagnostics.report(&problem, "explanations give the rule no name");
                None
            }
        }
    }

    /// The peers. The API requires at least one, so an empty list closes the rule.
    fn peers(
        &mut self,
        direction: Direction,
        rule: &Field<'_>,
        problems: &mut Vec<Problem>,
    ) -> Vec<Peer> {
        let list = rule.required(peers_field(direction));
        let (items, list) = match list.and_then(|list| Ok((list.items()?, list))) {
            Ok(found) => found,
            Err(problem) => {
                problems.push(problem);
                return vec![Peer::Unknown];
            }
        };
        if items.is_empty() {
            problems.push(list.problem("is empty"));
            return vec![Peer::Unknown];
        }
        self.check_limit(&list, items.len(), self.schema.max_items());
        let peer = |item| {
            self.peer(direction, item).unwrap_or_else(|problem| {
                problems.push(problem);
                Peer::Unknown
            })
        };
        items.iter().map(peer).collect()
    }

    /// The ports. An absent or empty list means every port of every protocol.
    fn ports(
        &mut self,
        rule: &Field<'_>,
        peers: &[Peer],
        problems: &mut Vec<Problem>,
    ) -> Option<Vec<Port>> {
        let list = rule.member(self.schema.ports_field())?;
        let items = match list.items() {
            Ok(items) => items,
            Err(problem) => {
                problems.push(problem);
                return Some(vec![Port::Unknown]);
            }
        };
        self.check_limit(&list, items.len(), self.schema.max_items());
        let port = |item: &Field<'_>| {
            let port = port::port(self.schema, item);
            let port = port.and_then(|port| check_port_name(port, peers, item));
            port.unwrap_or_else(|problem| {
                problems.push(problem);
                Port::Unknown
            })
        };
        (!items.is_empty()).then(|| items.iter().map(port).collect())
    }

    /// Reports domain names in a rule that does not accept, where they match nothing (NPEP-133).
    fn report_ignored_domains(
        &mut self,
        direction: Direction,
        action: Action,
        rule: &Field<'_>,
        peers: &[Peer],
    ) {
        let is_domains = |peer: &Peer| matches!(peer, Peer::Domains(_));
        if action != Action::Accept && peers.iter().any(is_domains) {
            let path = format!("{}.{}", rule.path(), peers_field(direction));
            let what = "has domain names in a rule that does not accept".to_owned();
            self.diagnostics.report(&Problem { path, what }, "these peers match nothing");
        }
    }

    /// Reports that a list or a text is longer than the API allows.
    pub(super) fn check_limit(&mut self, field: &Field<'_>, length: usize, limit: usize) {
        if length > limit {
            let what = format!("has a length of {length}, and the API allows {limit}");
            self.diagnostics.report(&field.problem(what), "all of it is used");
        }
    }
}

fn peers_field(direction: Direction) -> &'static str {
    match direction {
        Direction::Ingress => "from",
        Direction::Egress => "to",
    }
}

fn action(schema: Schema, rule: &Field<'_>) -> Result<Action, Problem> {
    let action = rule.required("action")?;
    match (schema, action.text()?) {
        (Schema::Cluster, "Accept") | (Schema::Admin | Schema::Baseline, "Allow") => {
            Ok(Action::Accept)
        }
        (_, "Deny") => Ok(Action::Deny),
        (Schema::Admin | Schema::Cluster, "Pass") => Ok(Action::Pass),
        (_, other) => Err(action.problem(format!("{other:?} is not known"))),
    }
}

/// The effect of a part of a rule that is not understood (see `Rule::effect`).
fn effect(action: Action) -> &'static str {
    match action {
        Action::Accept => "the rule accepts nothing",
        Action::Deny | Action::Pass => "the rule denies everything",
    }
}

/// Refuses a named port beside nodes, networks and domain names, as the API does.
fn check_port_name(port: Port, peers: &[Peer], field: &Field<'_>) -> Result<Port, Problem> {
    let has_no_port_names = |peer: &Peer| !matches!(peer, Peer::Pods(_) | Peer::Unknown);
    match port {
        Port::Named(_) if peers.iter().any(has_no_port_names) => {
            Err(field.problem("names a port, and a peer of the rule has no port names"))
        }
        Port::Named(_) | Port::Protocol(_) | Port::Other(_) | Port::Unknown => Ok(port),
    }
}
