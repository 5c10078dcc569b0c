//! Checks the declared calls whose client is not among the objects: those to webhooks, and those of
//! routes and monitors whose controller is unknown.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use netenf_learn::wording::setting_name;
use netenf_objects::Index;
use netenf_policy::{Action, Direction, Endpoint, Layer, Policy};
use netenf_proposals::text::Advice;
use serde_json::json;

use super::cluster::finding;
use super::{Certainty, Check, CheckName};
use crate::evaluator::connection::{Call, Route, Via};
use crate::evaluator::reachability::Reachability;
use crate::unchecked::{UncheckedConnection, UncheckedKind};

/// A client that only a rule for everyone allows (RFC 5737).
const STRANGER: Endpoint = Endpoint::Address(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 254)));

/// The calls of unknown clients that are not certain to be allowed, by the server's namespace.
#[derive(Debug, Default)]
pub(super) struct UnknownClients<'a>(BTreeMap<&'a str, Vec<DoubtfulCall<'a>>>);

#[derive(Debug)]
struct DoubtfulCall<'a> {
    connection: &'a UncheckedConnection,
    servers: Vec<Endpoint>,
    /// The layers in which a rule may be for its client.
    possible_layers: Vec<Layer>,
}

impl<'a> UnknownClients<'a> {
    /// Evaluates `unchecked` with `policies`, whose ingress rules are compiled in `ingress`.
    pub(super) fn new(
        index: &Index,
        policies: &[Arc<Policy>],
        ingress: &Reachability,
        unchecked: &'a [UncheckedConnection],
    ) -> Self {
        let mut found = Self::default();
        let wanted = unchecked.iter().filter(|connection| {
            connection.kind != UncheckedKind::Guess
                && connection.direction == Direction::Ingress
                && connection.certainty > Certainty::Possible
        });
        for connection in wanted {
            let servers = index.endpoints_of(&connection.workload).unwrap_or_default();
            let Some(server) = servers.first() else { continue };
            if is_allowed(index, ingress, connection, &servers) {
                continue;
            }
            let may_allow = policies.iter().filter(|policy| {
                let mut rules = policy.ingress.iter().flatten();
                !policy.is_staged
                    && policy.selects(server)
                    && rules.any(|rule| {
                        rule.action == Action::Accept && connection.may_match(rule, server)
                    })
            });
            let mut possible_layers: Vec<_> = may_allow.map(|policy| policy.tier.layer).collect();
            if connection.kind == UncheckedKind::Mesh {
                possible_layers.push(Layer::Mesh);
            }
            let call = DoubtfulCall { connection, servers, possible_layers };
            found.0.entry(&connection.workload.namespace).or_default().push(call);
        }
        found
    }

    /// A check for the calls that no rule can allow, and one for the others.
    pub(super) fn checks(&self, policy: &Policy) -> [Option<Check>; 2] {
        let calls = self.0.get(policy.object.key().0).into_iter().flatten();
        let own = calls.filter(|call| {
            policy.ingress.is_some() && call.servers.iter().any(|server| policy.selects(server))
        });
        let (possible, denied): (Vec<_>, Vec<_>) =
            own.partition(|call| call.possible_layers.contains(&policy.tier.layer));
        let details = |calls: &[&DoubtfulCall<'_>]| {
            calls
                .iter()
                .map(|call| {
                    format!(
                        "{}, declared in {}",
                        call.connection.text,
                        setting_name(&call.connection.place)
                    )
                })
                .collect()
        };
        let failure = finding(
            CheckName::Declared,
            "calls of unknown clients that would be denied",
            details(&denied),
        );
        let failure = failure.map(|check| check.with_hint(hint(policy.tier.layer, &denied)));
        let message = "calls of unknown clients, which work only if a rule is for them";
        let next_step = hint(policy.tier.layer, &possible);
        [failure, Check::listing(CheckName::Unknown, message, details(&possible), next_step)]
    }
}

fn is_allowed(
    index: &Index,
    ingress: &Reachability,
    connection: &UncheckedConnection,
    servers: &[Endpoint],
) -> bool {
    let Some(transport) = connection.transport() else { return true };
    let allows = |clients: &[Endpoint]| {
        let route =
            Route::new(index, None, Call { clients, servers, transport, via: &Via::Address });
        route.evaluate(ingress).is_some_and(|answer| answer.denied == 0)
    };
    allows(&[STRANGER])
        || allows(&connection.stand_ins)
        || (connection.is_from_api_server() && allows(&index.api_server_endpoints()))
}

fn hint(layer: Layer, calls: &[&DoubtfulCall<'_>]) -> Advice {
    let transports: BTreeSet<_> =
        calls.iter().filter_map(|call| call.connection.transport()).collect();
    let (field, rule) = match layer {
        Layer::Network => {
            let ports = transports
                .iter()
                .map(|(protocol, port)| json!({"port": port, "protocol": protocol.name()}));
            ("kubernetes.ingress", json!({"ports": ports.collect::<Vec<_>>()}))
        }
        Layer::Mesh => {
            let ports: Vec<_> = transports.iter().map(|(_, port)| port.to_string()).collect();
            ("istio.rules", json!({"to": [{"operation": {"ports": ports}}]}))
        }
    };
    Advice::from(format!("to allow every client, add to spec.{field} of the policy: {rule}"))
}
