//! The ports of an application that are open through the tunnel of a mesh.

use netenf_learn::mesh::Tunnel;
use netenf_policy::{Layer, NamedPort, PairRules, Protocol, Transport, TransportSet};

use super::AllowedTransports;
use crate::hop::LINKERD_OPAQUE_PORTS;

/// What one direction allows. A port that depends on Linkerd's version is open for some pairs only.
pub(super) fn allowed(
    rules: PairRules<'_>,
    layers: &[Layer],
    tunnel: Option<Tunnel>,
    named_ports: &[NamedPort],
) -> AllowedTransports {
    let direct = rules.allowed_by(layers, named_ports);
    let (Some(tunnel), [Layer::Network, inner @ ..]) = (tunnel, layers) else {
        return direct.into();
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
    let allowed = carrying(&all.difference(&tcp(tunnel.proxy_ports())));
    match tunnel {
        Tunnel::Ambient => allowed.into(),
        Tunnel::Linkerd => {
            let older = carrying(&tcp(&LINKERD_OPAQUE_PORTS));
            AllowedTransports {
                any_pair: allowed.union(&older),
                every_pair: allowed.intersection(&older),
            }
        }
    }
}

fn tcp(ports: &[u16]) -> TransportSet {
    let mut set = TransportSet::default();
    for &port in ports {
        set.insert(Protocol::Tcp, port..=port);
    }
    set
}
