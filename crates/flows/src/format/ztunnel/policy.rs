//! Lines of the scope `ztunnel::state`: the decision of a policy on a connection to a pod.

use std::hash::{BuildHasher, Hash, Hasher};

use foldhash::quality::FixedState;
use netenf_learn::{
    Direction, DropReason, Event, FlowEndpoint, Observation, Provider, Reporter, TcpFlags,
    Transport, Verdict,
};

use super::access::socket_address;
use super::wire::Line;
use super::{Decoder, namespaced};
use crate::proto_json::Text;
use crate::{DecodeError, error};

impl Decoder {
    /// Decodes a policy line. `None` is a line that holds no decision.
    pub(super) fn policy(
        &mut self,
        message: &str,
        text: &str,
    ) -> Result<Option<Observation>, DecodeError> {
        let Some(verdict) = verdict(message) else { return Ok(None) };
        let decision = self.decision(message, verdict, &error::parse(text)?);
        self.dry_runs.remember(&decision);
        Ok(Some(decision))
    }

    fn decision(&mut self, message: &str, verdict: Verdict, line: &Line<'_>) -> Observation {
        let denies = matches!(verdict, Verdict::Audit | Verdict::Dropped);
        let from = socket_address(line.inbound.peer.as_ref());
        let source = FlowEndpoint {
            identity: self.identity(None, None, None),
            address: from.address,
            names: Vec::new(),
        };
        let (namespace, pod) = Text::non_empty(line.proxy.wl.as_ref()).and_then(namespaced).unzip();
        let identity = self.identity(namespace, pod, None);
        let destination = FlowEndpoint { identity, address: None, names: Vec::new() };
        let policy = Text::non_empty(line.policy.as_ref()).filter(|_| denies);
        Observation {
            time: line.time.map(|time| time.0),
            transport: Transport::Tcp(TcpFlags::NONE),
            source_port: from.port,
            verdict,
            drop_reason: denies.then_some(DropReason::Policy),
            direction: Some(Direction::Ingress),
            reporter: Some(Reporter::Destination),
            denied_by: policy.and_then(|policy| self.policy_ref(policy)),
            connection_key: Some(decision_key(message, line)),
            ..Observation::new(Provider::Ztunnel, Event::PolicyLog, source, destination)
        }
    }
}

/// The verdict that a message of ztunnel's policy check means; `None` for other messages.
///
/// Up to Istio 1.29 the messages of dry runs have no colon.
fn verdict(message: &str) -> Option<Verdict> {
    let (message, dry_run) = match message.strip_prefix("dry-run") {
        Some(rest) => (rest.trim_start_matches([':', ' ']), true),
        None => (message, false),
    };
    match message {
        "allow policy match" | "no allow policies, allow" => Some(Verdict::Forwarded),
        "deny policy match" | "no allow policies match" | "no allow policies matched" => {
            Some(if dry_run { Verdict::Audit } else { Verdict::Dropped })
        }
        _ => None,
    }
}

/// A hash that identifies a decision. Connections from outside the mesh have neither peer nor id.
fn decision_key(message: &str, line: &Line<'_>) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    for part in [&line.proxy.wl, &line.inbound.id, &line.inbound.peer, &line.policy] {
        Text::non_empty(part.as_ref()).hash(&mut hasher);
    }
    (message, line.time.map(|time| time.0)).hash(&mut hasher);
    hasher.finish()
}
