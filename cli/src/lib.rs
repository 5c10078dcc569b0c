//! `kubectl netenf`: learn, review and promote least-privilege network policies.

use std::process::ExitCode;

mod args;
mod clock;
mod command_line;
mod commands;
mod error;
mod output;
mod program_name;
mod typed_command;
mod wiring;

use command_line::{Cli, explain_error, normalize_arguments};
use error::Exit;
use output::connection_log;

pub use commands::check::verdict;

/// Runs the command in the arguments of the process.
pub fn run() -> ExitCode {
    let mut cli = match Cli::from_arguments(normalize_arguments(std::env::args_os())) {
        Ok(cli) => cli,
        Err(error) => return print_usage(&explain_error(error)).into(),
    };
    output::set_color(cli.global.color);
    cli.global.manifests = cli.command.manifests();
    output::set_place(cli.global.place());
    cli.global.kube.listener =
        Some(connection_log::listener(cli.global.kube.verbosity.unwrap_or(0)));
    let exit = cli.run().unwrap_or_else(|error| {
        output::report_error(&error);
        error.exit()
    });
    let is_strict = cli.global.kube.warnings_as_errors == Some(true);
    if exit == Exit::Done && is_strict && connection_log::has_warned() {
        return Exit::Negative.into();
    }
    exit.into()
}

/// Prints clap's message. Clap also returns the text of `--help` as an error.
fn print_usage(error: &clap::Error) -> Exit {
    let _ = error.print();
    if error.use_stderr() { Exit::Usage } else { Exit::Done }
}
