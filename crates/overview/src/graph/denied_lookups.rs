//! The edges of DNS lookups that declared connections need, and that the policies in force deny.

use netenf_analysis::connection::dns::DnsVerdict;
use netenf_policy::{DecisionReason, Direction};

use super::{Edges, End, connection, other};
use crate::cluster::Cluster;
use crate::lookups::{declared_lookups, dns_rule, find_dns, uses_cluster_dns};
use crate::posture::explain_command;
use crate::report::{Connection, EdgeState};
use crate::traffic::edges_with_known_client;

pub(super) fn add(cluster: &Cluster<'_>, edges: &mut Edges) {
    let dns = find_dns(cluster);
    let server = cluster.select(&dns.pods).first().copied();
    let declared: Vec<_> = edges_with_known_client(cluster).collect();
    for lookup in declared_lookups(cluster, &dns, &declared) {
        let DnsVerdict::Denied(direction, decision) = lookup.verdict else { continue };
        let client = &cluster.members[lookup.client];
        if !uses_cluster_dns(cluster, client) {
            continue;
        }
        let lacks_rule = direction == Direction::Egress
            && matches!(decision.reason, DecisionReason::Isolated(_));
        let (egress, ingress) =
            direction.subject_and_peer(Some(connection::decision(&decision, direction)), None);
        let denied = Connection {
            declared_by: Some(cluster.input.declared[lookup.declared].place.clone()),
            egress,
            ingress,
            proposal: lacks_rule.then(|| dns_rule(cluster, &dns, Some(&client.id.namespace))),
            commands: vec![explain_command(cluster, client)],
            ..connection::unseen(format!("{}/UDP", dns.port), EdgeState::WouldDeny)
        };
        let to = server
            .map_or_else(|| other(&lookup.edge.destination.peer, Direction::Egress), End::Member);
        let connections = edges.entry((End::Member(lookup.client), to, false)).or_default();
        connection::merge(connections, denied);
    }
}
