//! The words for enums and flags. They are part of the format, and must not change.

use netenf_learn::{
    DenialKind, Direction, Entities, Event, LogKind, Provider, Reporter, TcpFlags, Verdict,
};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A type whose values have names.
pub(super) trait Named: Copy + PartialEq + 'static {
    const NAMES: &[(Self, &str)];
}

/// A value that is written as its name.
#[derive(Clone, Copy)]
pub(super) struct Word<T>(pub(super) T);

/// The flags for which `is_set` is true.
pub(super) fn flags<T: Named>(is_set: impl Fn(T) -> bool) -> Vec<Word<T>> {
    T::NAMES.iter().map(|(flag, _)| *flag).filter(|flag| is_set(*flag)).map(Word).collect()
}

impl<T: Named> Serialize for Word<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        T::NAMES
            .iter()
            .find(|(value, _)| *value == self.0)
            .map(|(_, name)| name)
            .serialize(serializer)
    }
}

impl<'de, T: Named> Deserialize<'de> for Word<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let found = T::NAMES.iter().find(|(_, name)| *name == text).map(|(value, _)| Self(*value));
        found.ok_or_else(|| D::Error::custom(format!("unknown value {text:?}")))
    }
}

impl Named for Provider {
    const NAMES: &[(Self, &str)] = &[
        (Self::Hubble, "Hubble"),
        (Self::Goldmane, "Goldmane"),
        (Self::Ztunnel, "Ztunnel"),
        (Self::Node, "Node"),
        (Self::Log(LogKind::Gke), "Gke"),
        (Self::Log(LogKind::Aws), "Aws"),
        (Self::Log(LogKind::Envoy), "Envoy"),
        (Self::Log(LogKind::Plain), "Plain"),
        (Self::Log(LogKind::Sampled), "Sampled"),
    ];
}

impl Named for DenialKind {
    const NAMES: &[(Self, &str)] = &[(Self::Rule, "Rule"), (Self::Isolation, "Isolation")];
}

impl Named for Event {
    const NAMES: &[(Self, &str)] = &[
        (Self::Packet, "Packet"),
        (Self::PolicyVerdict, "PolicyVerdict"),
        (Self::Drop, "Drop"),
        (Self::Request, "Request"),
        (Self::Response, "Response"),
        (Self::Socket, "Socket"),
        (Self::Connection, "Connection"),
        (Self::Opened, "Opened"),
        (Self::PolicyLog, "PolicyLog"),
    ];
}

impl Named for Verdict {
    const NAMES: &[(Self, &str)] = &[
        (Self::Forwarded, "Forwarded"),
        (Self::Redirected, "Redirected"),
        (Self::Audit, "Audit"),
        (Self::Dropped, "Dropped"),
        (Self::Failed, "Failed"),
        (Self::Socket, "Socket"),
        (Self::Unknown, "Unknown"),
    ];
}

impl Named for Direction {
    const NAMES: &[(Self, &str)] = &[(Self::Ingress, "Ingress"), (Self::Egress, "Egress")];
}

impl Named for Reporter {
    const NAMES: &[(Self, &str)] = &[(Self::Source, "Source"), (Self::Destination, "Destination")];
}

impl Named for TcpFlags {
    const NAMES: &[(Self, &str)] = &[
        (Self::SYN, "SYN"),
        (Self::ACK, "ACK"),
        (Self::FIN, "FIN"),
        (Self::RST, "RST"),
        (Self::PSH, "PSH"),
    ];
}

impl Named for Entities {
    const NAMES: &[(Self, &str)] = &[
        (Self::HOST, "host"),
        (Self::WORLD, "world"),
        (Self::UNMANAGED, "unmanaged"),
        (Self::HEALTH, "health"),
        (Self::INIT, "init"),
        (Self::REMOTE_NODE, "remote-node"),
        (Self::KUBE_APISERVER, "kube-apiserver"),
        (Self::INGRESS, "ingress"),
    ];
}
