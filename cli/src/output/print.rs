//! Writes data to standard output.

use std::io::{IsTerminal as _, Write as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use super::template::Template;
use crate::error::CommandError;

/// Whether standard output is coloured.
static COLOR: AtomicBool = AtomicBool::new(false);

/// The template of `--output`, if there is one.
static TEMPLATE: OnceLock<Mutex<Template>> = OnceLock::new();

/// Values of `--color`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ColorChoice {
    #[value(help = "On a terminal, unless NO_COLOR is set")]
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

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

/// Whether standard output is coloured.
pub(crate) fn is_colored() -> bool {
    COLOR.load(Ordering::Relaxed)
}

/// `text` in the ANSI colour `code`, or as it is if output is not coloured.
pub(crate) fn colored(code: u8, text: &str) -> String {
    if is_colored() { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_owned() }
}

/// Prints data. Ends the program without an error if the reader closed the pipe, as `head` does.
pub(crate) fn print(text: &str) -> Result<(), CommandError> {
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
