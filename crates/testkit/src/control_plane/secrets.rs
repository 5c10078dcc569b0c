//! The certificates and keys of a control plane.

use std::path::Path;

use super::certificate::{Authority, Pair, Subject, signing_pair};

/// The user name with which the API server authenticates to extension API servers.
pub(super) const FRONT_PROXY: &str = "front-proxy-client";

/// The certificates and keys of the API server and its clients.
pub(crate) struct Secrets {
    /// Signs the certificates of the API server and its clients.
    pub(crate) cluster: Authority,
    pub(super) serving: Pair,
    /// Signs the certificate that the API server uses for extension API servers. No other client
    /// may have one, since its owner can send requests in the name of any user.
    pub(super) front_proxy_authority: Authority,
    pub(super) front_proxy: Pair,
    pub(super) tokens: Pair,
}

// === impl Secrets ===

impl Secrets {
    /// Creates them for an API server with these host names or addresses.
    pub(crate) fn create(folder: &Path, names: &[&str]) -> anyhow::Result<Self> {
        let cluster = Authority::create(folder, "cluster-authority")?;
        let front_proxy_authority = Authority::create(folder, "front-proxy-authority")?;
        let subject = Subject { user: FRONT_PROXY, group: None };
        Ok(Self {
            serving: cluster.server("api-server", names)?,
            front_proxy: front_proxy_authority.client("front-proxy", &subject)?,
            tokens: signing_pair(folder)?,
            cluster,
            front_proxy_authority,
        })
    }
}
