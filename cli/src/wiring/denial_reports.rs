//! Whether the cluster's source of flows reports the connections that protect mode blocks.

use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_workflow::Level;

use super::agent_status::nodes_enforce;
use super::live_flows;
use crate::args::GlobalArgs;

/// Whether blocked connections are reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DenialReports {
    /// Nothing speaks against it.
    Expected,
    /// The flows come from node agents, and another program enforces the policies.
    Never,
    /// The flows come from node agents, and it is not known who enforces the policies.
    Unknown,
}

impl DenialReports {
    /// Asks the cluster, and warns if reports may be missing. No violations would otherwise look like
    /// no harm.
    pub(crate) fn check(global: &GlobalArgs) -> Self {
        let source = global.cluster.as_ref().and_then(|cluster| cluster.flow_source(None));
        // A user who may not forward a port cannot ask the agent.
        let ask_agent = || Some(nodes_enforce(&live_flows::agent(global).ok()?.status().ok()?));
        let reports = Self::of(source.as_ref().map(|source| &*source.provider), ask_agent);
        if let Some(text) = reports.warning() {
            global.reporter.send([Level::Warning.message(text).with_hint(advice![
                "test your application; to open a connection, run ",
                Subcommand::Allow.with(["--from", "CLIENT", "--to", "SERVER:PORT"])
            ])]);
        }
        reports
    }

    fn of(provider: Option<&str>, nodes_enforce: impl FnOnce() -> Option<bool>) -> Self {
        if provider != Some("node") {
            return Self::Expected;
        }
        match nodes_enforce() {
            Some(true) => Self::Expected,
            Some(false) => Self::Never,
            None => Self::Unknown,
        }
    }

    fn warning(self) -> Option<&'static str> {
        match self {
            Self::Expected => None,
            Self::Never => Some(
                "on this cluster, node agents report violations in monitor mode, but do not see what protect mode blocks",
            ),
            Self::Unknown => Some(
                "node agents do not see what protect mode blocks, unless they enforce the policies",
            ),
        }
    }
}

#[cfg(test)]
mod tests;
