//! `options`: lists the flags that select and reach a cluster.

use clap::Args as _;

use crate::args::KubeArgs;
use crate::error::{CommandError, Exit};
use crate::output::print;

/// List the connection flags that every command takes
///
/// These are the global flags of kubectl, such as --context and --as.
#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  # List the flags
  kubectl netenf options

  # Check that a flag is accepted
  kubectl netenf options --context staging

  # Check that a value is valid
  kubectl netenf options --request-timeout 1m30s")]
pub(crate) struct Args {}

/// Runs the command.
pub(crate) fn run(_: &Args) -> Result<Exit, CommandError> {
    let mut flags = KubeArgs::augment_args(clap::Command::new("options"))
        .disable_help_flag(true)
        .help_template("{options}")
        .mut_args(|flag| {
            let is_ignored = flag.get_help().is_none();
            let takes_values = flag.get_action().takes_values();
            flag.hide(is_ignored).hide_possible_values(takes_values).hide_env_values(true)
        });
    print(&format!(
        "These flags can be passed to any command:\n\n{}\n\
         The other flags of kubectl options are accepted and have no effect.\n",
        flags.render_help()
    ))?;
    Ok(Exit::Done)
}
