//! Writes data to standard output, and messages to standard error.

use std::io::{IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use super::capture::{collect_data, collect_message, is_capturing};
use super::escaped;
use super::template::Template;
use crate::args::ColorChoice;
use crate::error::CommandError;
use crate::program_name::ProgramName;

/// Whether standard output is coloured.
static COLOR: AtomicBool = AtomicBool::new(false);

/// The template of `--output`, if there is one.
static TEMPLATE: OnceLock<Mutex<Template>> = OnceLock::new();

/// Applies `template` to all data of this run, which has to be printed as whole JSON documents.
pub(crate) fn set_template(template: Template) {
    TEMPLATE.get_or_init(|| Mutex::new(template));
}

/// Whether JSON is printed through a template.
pub(crate) fn has_template() -> bool {
    TEMPLATE.get().is_some()
}

/// Decides for the whole run whether standard output is coloured.
pub(crate) fn set_color(choice: ColorChoice) {
    let is_colored = match choice {
        ColorChoice::Always => true,
        ColorChoice::Never => false,
        ColorChoice::Auto => {
            let is_allowed = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
            let is_supported = std::env::var_os("TERM").is_none_or(|term| term != "dumb");
            is_allowed && is_supported && std::io::stdout().is_terminal()
        }
    };
    COLOR.store(is_colored, Ordering::Relaxed);
}

/// Whether the output of this thread is coloured.
pub(crate) fn is_colored() -> bool {
    COLOR.load(Ordering::Relaxed) && !is_capturing()
}

/// `text` in the ANSI colour `code`, or as it is if output is not coloured.
pub(crate) fn colored(code: u8, text: &str) -> String {
    if is_colored() { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
}

/// Prints data. Ends the program without an error if the reader closed the pipe, as `head` does.
pub(crate) fn print(text: &str) -> Result<(), CommandError> {
    if collect_data(text) {
        return Ok(());
    }
    let Some(template) = TEMPLATE.get() else { return write(text) };
    write(&template.lock().unwrap_or_else(PoisonError::into_inner).render(text)?)
}

fn write(text: &str) -> Result<(), CommandError> {
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => std::process::exit(0),
        other => Ok(other?),
    }
}

/// Prints text in blocks, so that a long output needs little memory.
#[derive(Debug, Default)]
pub(crate) struct BufferedPrinter(String);

// === impl BufferedPrinter ===

impl BufferedPrinter {
    /// The number of bytes that are collected before they are printed.
    const BLOCK: usize = 64 << 10;

    /// Adds `text`, and prints the buffer if it is full.
    pub(crate) fn add(&mut self, text: &str) -> Result<(), CommandError> {
        self.0.push_str(text);
        if self.0.len() < Self::BLOCK {
            return Ok(());
        }
        print(&std::mem::take(&mut self.0))
    }

    /// Prints the rest.
    pub(crate) fn finish(self) -> Result<(), CommandError> {
        print(&self.0)
    }
}

/// Prints a message on standard error.
pub(crate) fn report(text: &str) {
    if collect_message(text) {
        return;
    }
    let mut out = std::io::stderr().lock();
    // There is no other place to report that standard error is closed.
    let _ = writeln!(out, "{}", ProgramName::current().rewrite(text.trim_end()));
}

/// Prints an error, its causes and its hints on standard error.
pub(crate) fn report_error(error: &CommandError) {
    let mut text = format!("error: {}", escaped(error.message()));
    for cause in error.causes() {
        text.push_str(": ");
        text.push_str(&escaped(cause));
    }
    for hint in error.hints() {
        text.push_str("\nhint: ");
        text.push_str(&escaped(hint));
    }
    report(&text);
}
