//! Refuses to write for an agent that is older than this program.
//!
//! Such an agent may misread what is written: it could enforce the exceptions of a boundary alone, or a
//! policy without its extended rules. Both cut traffic.

use netenf_client::Connection;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use super::Session;
use crate::error::CommandError;

/// Fails if the agent or its CRDs are older than this program. It needs rights only in `namespace`.
pub fn require_current_agent(cluster: &Connection, namespace: &str) -> Result<(), CommandError> {
    let Some(part) = cluster.find_older_part(namespace)? else { return Ok(()) };

    Err(CommandError::failed(format!("nothing was changed: {part}"))
        .with_hint(advice![
            "an administrator upgrades the agent and its CRDs with ",
            Subcommand::Install
        ])
        .with_hint("if the agent's image was chosen with --image, name the new one too"))
}

impl Session {
    /// [`require_current_agent`], before the first change for a cluster that is no dry run.
    pub fn require_current_agent(&self, namespace: &str) -> Result<(), CommandError> {
        let Some(cluster) = self.connection() else { return Ok(()) };
        if self.dry_run.is_some() || self.accepts_agent.get() {
            return Ok(());
        }

        require_current_agent(cluster, namespace)?;
        self.accepts_agent.set(true);
        Ok(())
    }

    /// Lets this session write for an agent of any version. Every agent understands the way back, and
    /// an outage must not wait for an upgrade.
    pub(crate) fn accept_older_agent(&self) {
        self.accepts_agent.set(true);
    }
}
