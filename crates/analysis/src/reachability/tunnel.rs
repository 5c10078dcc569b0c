//! The ports of an application that are open through the tunnel of a mesh.

use netenf_learn::mesh::Tunnel;
use netenf_policy::{Endpoint, Layer, PairRules, Protocol, Transport, TransportSet};

use super::{AllowedTransports, Undecided};
use crate::hop::opaque_ports;

/// What one direction allows with recent versions of Linkerd, and with older ones.
pub(super) fn allowed(
    rules: PairRules<'_>,
    layers: &[Layer],
    tunnel: Option<Tunnel>,
    server: &Endpoint,
) -> [TransportSet; 2] {
    let named_ports = server.named_ports();
    let direct = rules.allowed_by(layers, named_ports);
    let (Some(tunnel), [Layer::Network, inner @ ..]) = (tunnel, layers) else {
        return [direct.clone(), direct];
    };
    let port = Transport::Port(Protocol::Tcp, tunnel.port());
    let inside = if rules.decide(Layer::Network, port, named_ports).is_allowed() {
        rules.allowed_by(inner, named_ports)
    } else {
        TransportSet::default()
    };
    let unproxied = rules.unproxied();
    let carrying = |ports: &TransportSet| {
        let carried = ports.difference(&unproxied);
        direct.difference(&carried).union(&inside.intersection(&carried))
    };
    let mut all = TransportSet::default();
    all.insert(Protocol::Tcp, 0..=u16::MAX);
    let of_proxy = TransportSet::tcp(tunnel.proxy_ports().iter().copied());
    let allowed = carrying(&all.difference(&of_proxy));
    match tunnel {
        Tunnel::Ambient => [allowed.clone(), allowed],
        Tunnel::Linkerd => [allowed, carrying(&opaque_ports(server).difference(&of_proxy))],
    }
}

impl Undecided {
    /// Joins the results of [`allowed`].
    pub(super) fn merge_versions(self, [recent, older]: [TransportSet; 2]) -> AllowedTransports {
        match self {
            _ if recent == older => AllowedTransports { any_pair: recent, every_pair: older },
            Self::Partial => AllowedTransports {
                any_pair: recent.union(&older),
                every_pair: recent.intersection(&older),
            },
            Self::Denied => recent.intersection(&older).into(),
            Self::Allowed => recent.union(&older).into(),
        }
    }
}
