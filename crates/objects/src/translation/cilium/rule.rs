//! The rules of Cilium's policies.

use netenf_policy::{Action, Condition, Direction, Peer, Rule};

use super::Translator;
use super::peer::Peers;
use super::port::PortGroup;
use crate::translation::condition;
use crate::translation::field::{Field, Problem};
use crate::translation::output::{for_requests, for_subject, rule};

/// The kinds of peers, without `from` or `to`. The last two are only for egress.
const PEER_KINDS: [&str; 8] =
    ["Endpoints", "Entities", "Nodes", "CIDR", "CIDRSet", "Groups", "Services", "FQDNs"];

impl Translator<'_> {
    /// Translates a list of rules. One of them becomes several if some of its ports have HTTP rules,
    /// or if its names depend on the DNS rules of other policies.
    pub(super) fn rules(
        &mut self,
        direction: Direction,
        action: Action,
        fields: &[Field<'_>],
    ) -> Result<Vec<Rule>, Problem> {
        let mut rules = Vec::new();
        for (index, field) in fields.iter().enumerate() {
            let (groups, of_ports) = self.ports(direction, action, field)?;
            let (alternatives, of_rule) = self.rule_peers(
                direction,
                action,
                field,
                groups.iter().any(|group| group.ports.is_some()),
            )?;
            let doubt = Condition::all([of_rule, of_ports]);
            for Peers { subject, peers } in alternatives {
                for PortGroup { ports, is_for_requests } in &groups {
                    let plain = rule((index, field.path()), action, peers.clone(), ports.clone());
                    let plain =
                        for_subject(plain, Condition::all([subject.clone(), doubt.clone()]));
                    rules.push(if *is_for_requests { for_requests(plain) } else { plain });
                }
            }
        }
        Ok(rules)
    }

    /// The peers of a rule, and the condition that stands for its unknown members.
    fn rule_peers(
        &mut self,
        direction: Direction,
        action: Action,
        field: &Field<'_>,
        has_ports: bool,
    ) -> Result<(Vec<Peers>, Condition), Problem> {
        let (prefix, kinds) = match (direction, action) {
            (Direction::Ingress, _) => ("from", &PEER_KINDS[..6]),
            (Direction::Egress, Action::Accept) => ("to", &PEER_KINDS[..]),
            (Direction::Egress, Action::Deny | Action::Pass) => ("to", &PEER_KINDS[..7]),
        };
        let requires = format!("{prefix}Requires");
        if let Some(removed) = field.list(&requires)?.first() {
            return Err(removed.problem("was removed in Cilium 1.19"));
        }
        let names: Vec<String> = kinds.iter().map(|kind| format!("{prefix}{kind}")).collect();
        let known: Vec<&str> = names
            .iter()
            .map(String::as_str)
            .chain(["toPorts", "icmps", "authentication", &requires])
            .collect();
        let unknown = self.findings.unknown_members(field, &known)?;
        let (mut listed, mut has_empty_list) = (Vec::new(), false);
        for (kind, name) in kinds.iter().zip(&names) {
            let items = field.list(name)?;
            has_empty_list |=
                items.is_empty() && field.member(name).is_some() && PEER_KINDS[..5].contains(kind);
            if !items.is_empty() {
                listed.push((*kind, name, items));
            }
        }
        let peers = match &listed[..] {
            [] => None,
            [(kind, _, items)] => self.peers(kind, items, action)?,
            [(_, first, _), (_, second, _), ..] => {
                return Err(field.problem(format!("combines {first} and {second}")));
            }
        };
        // Without peers, ports are open to everyone. An unknown member may be a new kind of peer.
        let is_open = has_ports || unknown != Condition::ALWAYS;
        let everyone: Vec<Peer> = condition::peers(Condition::constant(is_open));
        let mut peers = peers.unwrap_or_else(|| vec![Peers::for_all_pods(everyone)]);
        peers.retain(|alternative| !has_empty_list && !alternative.peers.is_empty());
        Ok((peers, Condition::all([unknown, self.authentication(field)?])))
    }

    /// Mutual authentication succeeds between pods that Cilium manages.
    fn authentication(&mut self, rule: &Field<'_>) -> Result<Condition, Problem> {
        let Some(settings) = rule.member("authentication") else { return Ok(Condition::ALWAYS) };
        Ok(match settings.text_of("mode")? {
            "required" | "disabled" => Condition::ALWAYS,
            mode => self.findings.unknown(settings.problem(format!("has the mode {mode:?}"))),
        })
    }
}
