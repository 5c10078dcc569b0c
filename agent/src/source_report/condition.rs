//! The conditions of the `FlowSource`.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use netenf_api::flow_source::MAX_SILENCE;
use netenf_flows::live::{Failure, FailureKind, State};
use netenf_learn::Timestamp;
use netenf_objects::time::api_time;

/// Status, reason and message.
type Finding<'a> = (&'static str, &'static str, &'a str);

/// `Ready` and `Receiving`. A condition whose status is as `before` keeps its time.
pub(super) fn conditions(
    state: &State,
    last_flow: Option<Timestamp>,
    before: &[Condition],
    now: Timestamp,
) -> Vec<Condition> {
    let findings = [("Ready", ready(state)), ("Receiving", receiving(state, last_flow, now))];
    let conditions = findings.map(|(name, (status, reason, message))| {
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
    conditions.into()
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
