//! A person who knows which calls are needed, and who runs only the printed advice.

use std::collections::BTreeSet;
use std::net::IpAddr;

use netenf_analysis::query::qualified_name;
use netenf_loader::StateArgs;
use netenf_workflow::{AcknowledgeRequest, AllowBy, Connection, ConnectionRef, Plan};
use netenf_workspace::step::{self, Allowance, Connections};
use netenf_workspace::{CommandError, Session};

use crate::world::{Call, DECLARED_NAME, Host, WEB_TO_OUTSIDE, account, workload};

#[derive(Default)]
pub(crate) struct Person {
    /// The calls that were made or declared.
    pub(crate) known: BTreeSet<Call>,
    pub(crate) asked: Vec<Connection>,
    pub(crate) blocked: Vec<Connection>,
    /// Each call that has its answer, with the ID of the question.
    pub(crate) answered: BTreeSet<(Call, String)>,
    /// The unwanted calls that the person has allowed, since their question also showed a needed one.
    pub(crate) tolerated: BTreeSet<Call>,
    /// Whether the person has accepted the unknown kind of a release.
    pub(crate) has_accepted_kind: bool,
}

impl Person {
    /// Allows the connection if a needed call lacks its answer, and otherwise keeps it blocked.
    pub(crate) fn answer(
        &mut self,
        session: &Session,
        objects: &StateArgs,
        connection: &Connection,
    ) -> Plan {
        let id = connection.id().to_owned();
        let mut calls: Vec<_> =
            self.known.iter().copied().filter(|call| stands_for(connection, *call)).collect();
        self.asked.push(connection.clone());
        calls.retain(|call| !self.answered.contains(&(*call, id.clone())));
        assert!(!calls.is_empty(), "asked once: {connection} has its answer already");
        let is_needed = calls.iter().any(|call| call.is_needed);
        if is_needed && !connection.calls().is_empty() {
            self.tolerated.extend(calls.iter().filter(|call| !call.is_needed));
        }
        calls.retain(|call| call.is_needed == is_needed);
        self.answered.extend(calls.iter().map(|call| (*call, id.clone())));

        let plan = if is_needed {
            let chosen = [ConnectionRef::Id(id)];
            let networks: Vec<_> =
                calls.iter().map(|call| IpAddr::from(call.server.address()).into()).collect();
            let by = match connection.opening().flags() {
                Some([]) => AllowBy::Narrowest,
                Some(["--any"]) => AllowBy::Any(&[]),
                Some(["--cidr", _]) => AllowBy::Networks(&networks),
                _ => panic!("advice ends: no command allows {connection}"),
            };
            let connections = Connections::Ids(&chosen);
            step::allow(
                session,
                &Allowance { connections, by, namespace: None, reason: None, objects },
            )
        } else {
            self.blocked.push(connection.clone());
            acknowledge(session, objects, connection)
        };
        plan.unwrap_or_else(|error| panic!("advice ends: {connection}: {}", error.text()))
    }

    /// The call of a row whose advice is to make it again. A network that is slow to load the rules of
    /// another scope causes such a row. One that is slow to load the person's answer must not, except
    /// for `undated`, whose rule has no time.
    pub(crate) fn call_to_repeat(
        &self,
        connection: &Connection,
        undated: Option<Call>,
    ) -> Option<Call> {
        if !is_unexpected(connection) {
            return None;
        }

        let mut calls = self.known.iter().copied();
        calls.find(|call| {
            stands_for(connection, *call) && (!self.has_answered(*call) || Some(*call) == undated)
        })
    }

    pub(crate) fn has_answered(&self, call: Call) -> bool {
        self.answered.iter().any(|(known, _)| *known == call)
    }
}

/// Whether the row says that the enforcer has denied what a rule allows.
pub(crate) fn is_unexpected(connection: &Connection) -> bool {
    connection.opening().scope().contains("a call that works")
}

/// Runs `ack` for the row.
pub(crate) fn acknowledge(
    session: &Session,
    objects: &StateArgs,
    connection: &Connection,
) -> Result<Plan, CommandError> {
    let chosen = [ConnectionRef::Id(connection.id().to_owned())];
    let request = AcknowledgeRequest {
        connections: Some(&chosen),
        reason: Some("unwanted"),
        ..AcknowledgeRequest::default()
    };
    step::acknowledge(session, &request, objects)
}

/// Whether a reader recognizes `call` in the row. A row about two namespaces stands only for the
/// calls that it shows.
pub(crate) fn stands_for(connection: &Connection, call: Call) -> bool {
    let is_named = |host: Host, text: &str| match host {
        Host::Pod(name) => {
            let workload = workload(name);
            text == qualified_name(&workload)
                || text == format!("{}/serviceaccount/{}", workload.namespace, account(name))
        }
        Host::Outside(address) => {
            let network = if address.is_private() { "network/pvt" } else { "network/pub" };
            ["world", network, &format!("external/{address}")].contains(&text)
                || (call == WEB_TO_OUTSIDE && text.ends_with(DECLARED_NAME))
        }
    };
    let has_ends =
        |(client, server)| is_named(call.client, client) && is_named(call.server, server);

    let calls = connection.calls();
    let mut shown = calls.iter().filter_map(|ends| ends.split_once(" -> "));
    connection.ports() == format!("{}/TCP", call.port)
        && (has_ends((connection.client(), connection.server())) || shown.any(has_ends))
}
