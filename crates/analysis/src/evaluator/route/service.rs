//! A Service that the network plugin checks before it is translated.

use netenf_policy::{PodEndpoint, Protocol};

/// A port of a Service that clients call.
#[derive(Debug, Clone)]
pub(crate) struct CalledService {
    /// A pod with the Service's selector as its labels, and the Service's addresses.
    pub(crate) pod: PodEndpoint,
    pub(crate) protocol: Protocol,
    pub(crate) port: u16,
    /// The port of the pods to which it leads.
    pub(crate) target: u16,
    /// All ports of the Service in this protocol, in their order, each with its target.
    pub(crate) ports: Vec<(u16, u16)>,
}

impl CalledService {
    /// Whether a rule for the pods and their port opens it.
    pub(crate) fn is_first_port(&self) -> bool {
        self.first_port_to(self.target) == Some(self.port)
    }

    /// The first port of the Service that leads to this port of the pods.
    pub(crate) fn first_port_to(&self, target: u16) -> Option<u16> {
        self.ports.iter().find(|(_, own)| *own == target).map(|(port, _)| *port)
    }
}
