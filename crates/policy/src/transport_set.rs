//! Sets of ports and protocols.

use std::ops::RangeInclusive;

use rangemap::RangeInclusiveSet;

use crate::packet::Transport;
use crate::port::Protocol;

/// All valid ports; 0 is not one.
const ALL: RangeInclusive<u16> = 1..=u16::MAX;

/// A set of ports of each protocol, and of the protocols without ports. Fragments, whose port is
/// unknown, are in no set.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TransportSet {
    tcp: RangeInclusiveSet<u16>,
    udp: RangeInclusiveSet<u16>,
    sctp: RangeInclusiveSet<u16>,
    /// ICMP and other protocols that rules cannot name.
    other: bool,
}

impl TransportSet {
    /// These TCP ports.
    pub fn tcp(ports: impl IntoIterator<Item = u16>) -> Self {
        let mut set = Self::default();
        for port in ports {
            set.insert(Protocol::Tcp, port..=port);
        }
        set
    }

    /// All ports and protocols.
    pub fn all() -> Self {
        let mut all = Self { other: true, ..Self::default() };
        for protocol in Protocol::ALL {
            all.insert(protocol, ALL);
        }
        all
    }

    /// Adds ports of a protocol; port 0 is ignored.
    pub fn insert(&mut self, protocol: Protocol, ports: RangeInclusive<u16>) {
        let ports = (*ports.start()).max(*ALL.start())..=*ports.end();
        if !ports.is_empty() {
            self.ports_mut(protocol).insert(ports);
        }
    }

    /// Adds the protocols without ports.
    pub(crate) fn insert_other_protocols(&mut self) {
        self.other = true;
    }

    /// The ports of a protocol, as sorted ranges that do not touch.
    pub fn ports(&self, protocol: Protocol) -> impl Iterator<Item = &RangeInclusive<u16>> {
        self.of(protocol).iter()
    }

    /// Whether every port of a protocol is in the set.
    pub fn has_all_ports(&self, protocol: Protocol) -> bool {
        self.ports(protocol).eq([&ALL])
    }

    /// Whether ICMP and other protocols that rules cannot name are in the set.
    pub fn has_other_protocols(&self) -> bool {
        self.other
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        !self.other && Protocol::ALL.into_iter().all(|protocol| self.of(protocol).is_empty())
    }

    /// Whether the set contains all ports and protocols.
    pub fn is_all(&self) -> bool {
        self.other && Protocol::ALL.into_iter().all(|protocol| self.has_all_ports(protocol))
    }

    /// Whether `transport` is in the set.
    pub fn contains(&self, transport: Transport) -> bool {
        match transport {
            Transport::Port(protocol, port) => self.of(protocol).contains(&port),
            Transport::UnknownPort(_) => false,
            Transport::Other => self.other,
        }
    }

    /// The transports that are in both sets.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        Self {
            tcp: &self.tcp & &other.tcp,
            udp: &self.udp & &other.udp,
            sctp: &self.sctp & &other.sctp,
            other: self.other && other.other,
        }
    }

    /// The transports that are in at least one of the sets.
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        Self {
            tcp: &self.tcp | &other.tcp,
            udp: &self.udp | &other.udp,
            sctp: &self.sctp | &other.sctp,
            other: self.other || other.other,
        }
    }

    /// The transports that are in this set and not in `other`.
    #[must_use]
    pub fn difference(&self, other: &Self) -> Self {
        let mut left = self.clone();
        for protocol in Protocol::ALL {
            for range in other.ports(protocol) {
                left.ports_mut(protocol).remove(range.clone());
            }
        }
        left.other &= !other.other;
        left
    }

    /// Removes `other` from the set, and returns the transports that were removed.
    pub(crate) fn take(&mut self, other: &Self) -> Self {
        let removed = self.intersection(other);
        *self = self.difference(other);
        removed
    }

    fn of(&self, protocol: Protocol) -> &RangeInclusiveSet<u16> {
        match protocol {
            Protocol::Tcp => &self.tcp,
            Protocol::Udp => &self.udp,
            Protocol::Sctp => &self.sctp,
        }
    }

    fn ports_mut(&mut self, protocol: Protocol) -> &mut RangeInclusiveSet<u16> {
        match protocol {
            Protocol::Tcp => &mut self.tcp,
            Protocol::Udp => &mut self.udp,
            Protocol::Sctp => &mut self.sctp,
        }
    }
}

#[cfg(test)]
mod tests;
