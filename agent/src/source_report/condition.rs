//! The conditions of the `FlowSource`.

use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::flow_source::{DROPS_VISIBLE, MAX_SILENCE, ON_NO_NODE};
use netenf_flows::live::{Failure, FailureKind, State};
use netenf_learn::Timestamp;
use netenf_learn::wording::list_some;
use netenf_objects::Plugin;
use netenf_objects::time::api_time;

use crate::status::printable;

/// Status, reason and message.
type Finding<'a> = (&'static str, &'static str, &'a str);

/// A condition that is not always present: its type, status, reason and message.
pub(super) type Extra = (&'static str, &'static str, &'static str, String);

/// `Ready`, `Receiving` and the `extra` ones. A condition whose status is as `before` keeps its time.
pub(super) fn conditions(
    state: &State,
    last_flow: Option<Timestamp>,
    extra: &[Extra],
    before: &[Condition],
    now: Timestamp,
) -> Vec<Condition> {
    let findings = [("Ready", ready(state)), ("Receiving", receiving(state, last_flow, now))];
    let extra =
        extra.iter().map(|(name, status, reason, message)| (*name, (*status, *reason, &**message)));
    let conditions = findings.into_iter().chain(extra).map(|(name, (status, reason, message))| {
        let unchanged = before.iter().find(|old| old.type_ == name && old.status == status);
        let time = unchanged.map(|old| old.last_transition_time.clone()).or_else(|| api_time(now));
        Condition {
            type_: name.to_owned(),
            status: status.to_owned(),
            reason: reason.to_owned(),
            message: message.to_owned(),
            last_transition_time: time.unwrap_or(Time(jiff::Timestamp::UNIX_EPOCH)),
            observed_generation: None,
        }
    });
    conditions.collect()
}

/// Whether blocked connections are reported, by what the agent of each of the `nodes` says.
pub(super) fn drops_visible(plugin: Option<Plugin>, nodes: &[(Arc<str>, bool)]) -> Extra {
    if let Some(Plugin { title, uses_netfilter: false, .. }) = plugin {
        let message = format!(
            "node agents do not see what {title} blocks, because it does not use netfilter"
        );
        return (DROPS_VISIBLE, "False", ON_NO_NODE, message);
    }
    if nodes.is_empty() {
        return (
            DROPS_VISIBLE,
            "Unknown",
            "NoAgents",
            "no node agent has connected yet".to_owned(),
        );
    }
    let blind: Vec<_> =
        nodes.iter().filter(|(_, sees)| !sees).map(|(node, _)| printable(node)).collect();
    if blind.is_empty() {
        return (
            DROPS_VISIBLE,
            "True",
            "OnAllNodes",
            "node agents report blocked connections".to_owned(),
        );
    }
    let reason = if blind.len() == nodes.len() { ON_NO_NODE } else { "OnSomeNodes" };
    let message = format!(
        "blocked connections are not seen on {}; set nodeAgent.reportDrops=true, or else see the node agent's log",
        list_some(blind, 3)
    );
    (DROPS_VISIBLE, "False", reason, message)
}

fn ready(state: &State) -> Finding<'_> {
    match state {
        State::Streaming => ("True", "Streaming", "the agent is ready to receive flows"),
        State::Connecting => ("False", "Connecting", "the agent is connecting to the source"),
        State::Idle | State::Ended => ("False", "Stopped", "the agent was stopped"),
        State::Failed(Failure { kind, message }) => match kind {
            FailureKind::Unreachable => ("False", "Unreachable", message),
            FailureKind::Certificate => ("False", "Certificate", message),
            FailureKind::Protocol => ("False", "Protocol", message),
        },
    }
}

fn receiving(state: &State, last_flow: Option<Timestamp>, now: Timestamp) -> Finding<'static> {
    if *state != State::Streaming {
        ("False", "NotReady", "no flows can arrive; see the condition Ready")
    } else if last_flow >= Some(now.minus(MAX_SILENCE)) {
        ("True", "RecentFlows", "flows of the last five minutes have arrived")
    } else {
        let message = "no flow of the last five minutes has arrived; check that there is traffic, \
                       and for Istio that the log shippers run and that ztunnel logs at the level info";
        ("False", "NoFlows", message)
    }
}

#[cfg(test)]
mod tests;
