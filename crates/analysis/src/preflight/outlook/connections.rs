//! Collects the connections that a promotion must not break.

use std::collections::HashSet;

use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::connection::{ConnectionKey, End};
use netenf_proposals::lifecycle::peer::{address_blocks, is_added_for_name, subject};
use netenf_proposals::lifecycle::{Resource, Stored};

use super::KnownConnections;
use crate::evaluator::connection::sidecar::{ControlPlane, ControlPlanes};
use crate::preflight::expected::{self, Cause, ExpectedConnection, Party};

/// All expected connections. Of several with the same key, the first has the most certain cause.
pub(super) fn expected_connections(
    stored: &[Stored],
    index: &Index,
    known: KnownConnections<'_>,
    outside: &[Endpoint],
) -> Vec<ExpectedConnection> {
    let rules = || {
        stored
            .iter()
            .map(|stored| &stored.object)
            .flat_map(|object| object.evidence().iter().map(move |rule| (object, rule)))
    };
    let mut all: Vec<ExpectedConnection> =
        known.recorded.iter().filter_map(|edge| expected::seen(index, edge)).collect();
    all.extend(
        rules()
            .filter_map(|(object, rule)| expected::through_services(index, object, rule))
            .flatten(),
    );
    let control_planes = ControlPlanes::new(index);
    for client in index.top_workloads().filter_map(|workload| Party::of_workload(index, workload)) {
        all.extend(control_planes.needed_by_any(&client.endpoints).into_iter().filter_map(
            |ControlPlane { name, endpoints, port }| {
                let (client, server) =
                    (client.clone(), Party::new(End::Other(name.to_owned()), endpoints)?);
                let transport = (Protocol::Tcp, port);
                Some(ExpectedConnection {
                    client,
                    server,
                    transport,
                    cause: Cause::Sidecar,
                    recorded: None,
                })
            },
        ));
    }
    all.extend(rules().filter_map(|(object, rule)| expected::derived(index, object, rule)));
    // A recording has a name with its addresses, so it shows more than the declaration: a rule for
    // these addresses allows the recorded call, and would leave the declared one unknown.
    let recorded_names: HashSet<_> = known.recorded.iter().flat_map(keys_by_host).collect();
    let declared =
        known.declared.iter().filter_map(|declared| expected::declared(index, declared, outside));
    all.extend(declared.filter(|connection| !recorded_names.contains(&connection.key())));
    all
}

/// The keys under which a recorded call to a domain name may be declared: one for each name and address.
fn keys_by_host(edge: &ObservedEdge) -> Vec<ConnectionKey> {
    let server = &edge.destination.peer;
    if server.names.is_empty() {
        return Vec::new();
    }
    let addresses = server.address.iter().chain(&server.addresses).map(ToString::to_string);
    let hosts = server.names.iter().map(ToString::to_string).chain(addresses);
    let key = ConnectionKey::of_edge(edge);
    hosts.map(|host| ConnectionKey { server: End::Outside(host), ..key.clone() }).collect()
}

/// Whether a person has said at which addresses a declared name is. No object shows them.
pub(super) fn is_answered_by_addresses(
    connection: &ExpectedConnection,
    policies: &[&Resource],
) -> bool {
    let ConnectionKey { client, server: End::Outside(name), port, protocol } = connection.key()
    else {
        return false;
    };
    policies.iter().any(|policy| {
        let rules = policy.evidence().iter().filter(|rule| {
            (rule.port, rule.protocol) == (port, protocol) && is_added_for_name(rule, &name)
        });
        // Somebody may have removed the rule by hand.
        let is_written = |block| {
            policy.translate().is_some_and(|(model, _)| model.blocks().any(|own| own == block))
        };
        rules.flat_map(|rule| address_blocks(&rule.peer)).any(is_written)
            && End::client(&subject(policy)) == client
    })
}
