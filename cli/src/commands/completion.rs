//! `completion`: prints completion scripts for shells, and installs the one for kubectl.

use clap_complete::Shell;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use crate::error::{CommandError, Exit};
use crate::output::print;
use crate::program_name::ProgramName;

mod install;

/// Set up completion for kubectl, or print a script for a shell
///
/// Run "completion install" once, and kubectl completes "kubectl netenf". The script for a shell
/// completes verbs and flags when you call this program directly.
#[derive(Debug, clap::Args)]
#[command(subcommand_negates_reqs = true, disable_help_subcommand = true)]
#[command(after_help = "Examples:
  # Set up completion for kubectl, in a folder on your PATH
  kubectl netenf completion install --bin-dir ~/.local/bin

  # Print the script for bash
  kubectl netenf completion bash

  # Print the script for zsh
  kubectl netenf completion zsh

  # Print the script for fish
  kubectl netenf completion fish")]
pub(crate) struct Args {
    /// Name of the shell
    #[arg(value_enum, required = true)]
    shell: Option<Shell>,
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    Install(install::Args),
}

/// Runs the command.
pub(crate) fn run(program: fn() -> clap::Command, args: &Args) -> Result<Exit, CommandError> {
    match (&args.action, args.shell) {
        (Some(Action::Install(args)), None) => install::run(args),
        (None, Some(shell)) => print_script(program(), shell),
        (Some(_), Some(_)) | (None, None) => {
            Err(CommandError::usage("give either a shell or install").with_hint(advice![
                Subcommand::Completion.with(["install"]),
                " works for all shells"
            ]))
        }
    }
}

fn print_script(mut program: clap::Command, shell: Shell) -> Result<Exit, CommandError> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut program, ProgramName::current().file(), &mut script);
    print(&String::from_utf8_lossy(&script))?;
    Ok(Exit::Done)
}
