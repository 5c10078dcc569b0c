//! Refuses a flag for a cluster if the command would work on a folder instead.
//!
//! Otherwise `demote --suspend --context prod` would change local files while `NETENF_DIR` is set.

use clap::parser::ValueSource;

use super::Cli;
use crate::commands::Command;
use crate::error::CommandError;

impl Cli {
    /// Fails if the command has a folder, and would ignore a flag that names a cluster.
    pub(super) fn refuse_cluster_beside_folder(&self) -> Result<(), CommandError> {
        let Some(folder) = self.global.folder() else { return Ok(()) };
        let Some(flag) = self.global.kube.first_cluster_flag() else { return Ok(()) };
        if !self.folder_replaces_cluster() {
            return Ok(());
        }

        let (origin, step) = if self.typed.value_source("dir") == Some(ValueSource::EnvVariable) {
            ("NETENF_DIR", "run unset NETENF_DIR")
        } else {
            ("--dir", "leave out --dir")
        };
        let error = CommandError::usage(format!(
            "{flag} is for a cluster, but {origin} selects the folder {}",
            folder.display()
        ));
        Err(error.with_hint(format!("for the cluster, {step}; for the folder, leave out {flag}")))
    }

    /// Whether a folder keeps the command from using a cluster.
    fn folder_replaces_cluster(&self) -> bool {
        let has = |switch| self.typed(switch) == Some("true");
        match &self.command {
            Command::Learn(_) | Command::Audit(_) | Command::Check(_) => !has("from_cluster"),
            Command::Derive(args) => !args.may_use_cluster(),
            Command::Flows(_) => self.global.kube.direct.is_none(),
            // These never use a folder.
            Command::Apply(_)
            | Command::Version(_)
            | Command::Options(_)
            | Command::Completion(_)
            | Command::Complete(_)
            | Command::Reference(_)
            | Command::Man(_) => false,
            Command::Ack(_)
            | Command::Allow(_)
            | Command::Confirm(_)
            | Command::Demote(_)
            | Command::Diff(_)
            | Command::Explain(_)
            | Command::Export(_)
            | Command::Get(_)
            | Command::History(_)
            | Command::Ignore(_)
            | Command::Install(_)
            | Command::Map(_)
            | Command::Promote(_)
            | Command::Prune(_)
            | Command::Relearn(_)
            | Command::Review(_)
            | Command::Rollback(_)
            | Command::Status(_)
            | Command::Uninstall(_)
            | Command::Violations(_) => true,
        }
    }
}
