//! `man`: writes a manual page for the program and for each verb.
//!
//! The command is hidden, as only `make dist` and packagers use it.

use std::path::{Path, PathBuf};
use std::{fs, io};

use clap::Command;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, roman};

use crate::error::{CommandError, Exit};
use crate::program_name::ProgramName;

/// Write the manual pages
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Folder for the pages, such as /usr/local/share/man/man1
    folder: PathBuf,
}

/// Runs the command.
pub(crate) fn run(program: fn() -> Command, args: &Args) -> Result<Exit, CommandError> {
    let mut root =
        program().display_name(ProgramName::current().file()).disable_help_subcommand(true);
    root.build();
    // Only the main page lists the connection flags, which the help hides.
    let root = root.mut_args(|flag| {
        let is_ignored = flag.get_help().is_none();
        flag.hide(is_ignored)
    });
    write_pages(&root, &args.folder).map_err(|error| {
        CommandError::failed(format!("cannot write manual pages to {}", args.folder.display()))
            .with_cause(error)
            .with_hint("name a folder that you may write to")
    })?;
    Ok(Exit::Done)
}

fn write_pages(command: &Command, folder: &Path) -> io::Result<()> {
    let page = Man::new(command.clone().after_help(None::<&str>))
        .source(concat!("netenf ", env!("CARGO_PKG_VERSION")));
    let mut text = Vec::new();
    page.render(&mut text)?;
    if let Some(help) = command.get_after_help() {
        text.extend(examples(&help.to_string()).bytes());
    }
    fs::create_dir_all(folder)?;
    fs::write(folder.join(page.get_filename()), text)?;
    let mut shown = command.get_subcommands().filter(|verb| !verb.is_hide_set());
    shown.try_for_each(|verb| write_pages(verb, folder))
}

/// The examples of a help text as a section whose lines are not filled.
fn examples(help: &str) -> String {
    let mut section = Roff::new();
    section.control("SH", ["EXAMPLES"]).control("nf", []);
    for line in help.lines().skip(1) {
        section.text([roman(line.trim_start())]);
    }
    section.control("fi", []).render()
}
