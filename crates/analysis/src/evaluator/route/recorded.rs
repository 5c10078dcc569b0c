//! The routes of recorded connections, which the monitor caches.

use netenf_objects::Index;

use super::{Call, Role, Route};
use crate::hop::Detour;
use crate::hop::unproxied::Target;

/// What a recording does not show of a connection's route.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RecordedRoute {
    /// Whether the client makes the call without its proxy.
    pub(crate) skips_proxy: bool,
    /// The TCP port that the network sees instead of the recorded one.
    pub(crate) tunnel_port: Option<u16>,
    /// The address family, if all that the client may have called has the same one.
    pub(crate) is_ipv4: Option<bool>,
}

impl RecordedRoute {
    pub(crate) fn new(index: &Index, call: Call<'_>) -> Self {
        let route = Route::new(index, None, call);
        let mut recorded = Self {
            skips_proxy: !route.paths.is_empty(),
            tunnel_port: None,
            is_ipv4: Target::is_ipv4(&Target::leading_to(index, call.servers, call.transport)),
        };
        for hop in route.hops() {
            recorded.skips_proxy &= hop.client_role == Role::WithoutProxy;
            if let Some(Detour::Tunnel(tunnel)) = hop.ports.detour {
                recorded.tunnel_port = Some(tunnel.port());
            }
        }
        recorded
    }
}
