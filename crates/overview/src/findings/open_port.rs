//! Finds rules that look narrow because they have `ports`.

use std::collections::BTreeSet;

use netenf_analysis::unchecked::UncheckedKind;
use netenf_policy::{Direction, Entity, Peer, Port, PortMatch, PortRange, WrittenAs};

use super::Audit;
use crate::report::{Check, Severity};
use crate::rule::is_for_dns;

const OPEN_PORT: (Check, Severity) = (Check::OpenPort, Severity::Low);

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let from_unknown = cluster.input.unchecked.iter().filter(|connection| {
        connection.direction == Direction::Ingress && connection.kind != UncheckedKind::Guess
    });
    let exposed: BTreeSet<_> =
        from_unknown.filter_map(|connection| cluster.position(&connection.workload)).collect();
    for written in audit.rules().filter(|rule| rule.accepts()) {
        let Some(rule) = written.plain().filter(|rule| rule.ports.is_some()) else { continue };
        let lacks_number =
            |port: &Port| matches!(port, Port::Protocol(PortMatch { range: PortRange::Any, .. }));
        let (message, fix) = if written.policy.object.written_as() == WrittenAs::NetworkPolicy
            && rule.ports.iter().flatten().any(lacks_number)
        {
            (
                "an entry of ports has no port, so it allows all of its protocol".to_owned(),
                "set the port; a template may have left it empty",
            )
        } else if written.direction == Direction::Ingress
            && rule.peers == [Peer::Entity(Entity::All)]
            && !is_for_dns(rule)
        {
            let clients = audit.traffic.using(written).map(|link| {
                link.members[1].filter(|server| !exposed.contains(server)).and(link.members[0])
            });
            let Some(clients) =
                clients.collect::<Option<BTreeSet<_>>>().filter(|all| !all.is_empty())
            else {
                continue;
            };
            (
                format!(
                    "it opens its ports to every address, and the known clients are {}",
                    cluster.names(&Vec::from_iter(clients))
                ),
                "name the clients",
            )
        } else {
            continue;
        };
        if !audit.has_finding(written) {
            audit.add_for_rule(OPEN_PORT, written, (message, fix.to_owned()));
        }
    }
}
