//! The direction of a connection.

/// The direction of a connection, as seen from one workload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Direction {
    /// Into the workload.
    Ingress,
    /// Out of the workload.
    Egress,
}

impl Direction {
    /// Both directions, in the order in which a connection passes them.
    pub const BOTH: [Self; 2] = [Self::Egress, Self::Ingress];

    /// The side whose policies decide in this direction, and its peer.
    pub fn subject_and_peer<T>(self, source: T, destination: T) -> (T, T) {
        match self {
            Self::Egress => (source, destination),
            Self::Ingress => (destination, source),
        }
    }

    /// Its name in lower case, as in the fields of a policy.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ingress => "ingress",
            Self::Egress => "egress",
        }
    }
}
