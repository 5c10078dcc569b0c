//! What the agent knows about blocking: whether it sees it, and whether it happens at all.

use netenf_analysis::preflight::{Check, CheckName};
use netenf_api::FlowSourceStatus;
use netenf_api::flow_source::{DROPS_VISIBLE, NOT_ENFORCED, ON_NO_NODE};
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use crate::workspace::Workspace;

/// The status of the cluster's source of flows. It is empty for a folder.
pub struct DenialReports(FlowSourceStatus);

impl DenialReports {
    /// Reads the `FlowSource`. One that cannot be read reports nothing.
    pub fn read(workspace: &Workspace) -> Self {
        let source = workspace.connection().and_then(|cluster| cluster.flow_source(None));
        Self(source.unwrap_or_default())
    }

    /// Whether no blocked connection can be reported.
    pub(crate) fn are_missing(&self) -> bool {
        self.0.condition(DROPS_VISIBLE).is_some_and(|visible| visible.reason == ON_NO_NODE)
    }

    /// Names a connection that succeeded, although a policy denies it.
    pub fn unenforced(&self) -> Option<String> {
        Some(format!(
            "the cluster does not enforce its policies: {}",
            self.0.condition(NOT_ENFORCED)?.message
        ))
    }

    /// The failed checks, if a trial without violations would prove nothing.
    pub(crate) fn checks(&self) -> Vec<Check> {
        let unseen = self.0.condition(DROPS_VISIBLE).filter(|visible| visible.status == "False");
        let unseen = unseen.map(|visible| {
            let hint = "make the source report blocked connections, or a trial cannot show them";
            Check::failed(CheckName::Source, visible.message.clone(), hint)
        });
        let unenforced = self.unenforced().map(|text| {
            let install = Subcommand::Install.with(["--enforce"]);
            let hint =
                advice!["turn on policies in the network plugin; if it has none, run ", install];
            Check::failed(CheckName::Enforcer, text, hint)
        });
        unseen.into_iter().chain(unenforced).collect()
    }
}
