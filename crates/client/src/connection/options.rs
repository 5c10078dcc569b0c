//! What a user can set about a connection.

use std::path::PathBuf;
use std::time::Duration;

use kube::config::{AuthInfo, Cluster};

/// The time limit of a request, unless the user sets one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// Credentials are renewed this long before they expire, as by kubectl.
pub(super) const EXPIRY_MARGIN: Duration = Duration::from_secs(10);

/// Stands for no limit where a deadline is needed.
const UNLIMITED: Duration = Duration::from_hours(24 * 365);

/// What overrides the kubeconfig: the global flags of kubectl.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// The only kubeconfig to read.
    pub kubeconfig: Option<PathBuf>,
    /// The context to use.
    pub context: Option<String>,
    /// The kubeconfig's cluster to use.
    pub cluster: Option<String>,
    /// The kubeconfig's user to use.
    pub user: Option<String>,
    /// The server and TLS settings that replace those of the cluster.
    pub cluster_overrides: Cluster,
    /// The credentials and the impersonation that replace those of the user.
    pub user_overrides: AuthInfo,
    /// The time limit of a request; zero for none.
    pub timeout: Option<Duration>,
    /// Keeps the terminal from a login plugin, as during completion.
    pub is_unattended: bool,
    /// The agent's namespace, if it is not to be searched.
    pub agent_namespace: Option<String>,
    /// Receives what happens on the connection.
    pub listener: Option<fn(Notice<'_>)>,
}

/// Something that happened on a connection. It contains no credentials.
#[derive(Debug, Clone, Copy)]
pub enum Notice<'a> {
    /// The kubeconfig is read.
    Connecting {
        /// The name of the context.
        context: &'a str,
        /// The API server and its proxy.
        route: &'a str,
    },
    /// A request ended: its method, path, status and duration.
    Request(&'a str),
    /// The API server sent a warning.
    Warning(&'a str),
}

// === impl Options ===

impl Options {
    pub(crate) fn request_timeout(&self) -> Duration {
        match self.timeout {
            None => DEFAULT_TIMEOUT,
            Some(Duration::ZERO) => UNLIMITED,
            Some(timeout) => timeout.min(UNLIMITED),
        }
    }

    pub(super) fn notify(&self, notice: Notice<'_>) {
        if let Some(listener) = self.listener {
            listener(notice);
        }
    }
}
