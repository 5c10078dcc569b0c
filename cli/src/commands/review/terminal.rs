//! Takes over the terminal, and restores it on exit, on errors, on signals and on a panic.

use std::backtrace::Backtrace;
use std::io::{self, BufWriter, Stdout, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crossterm::{cursor, event, execute, terminal};
use netenf_tui::{Config, Model, view};
use ratatui::Terminal;
use ratatui::backend::CrosstermBackend;
use signal_hook::consts::{SIGINT, SIGTERM};

use super::files;
use crate::output::escaped;

/// Holds a whole frame, so that the terminal gets it at once.
const FRAME_BYTES: usize = 64 << 10;

/// The exit code of a Rust program that panics.
const PANIC_EXIT_CODE: i32 = 101;

/// The terminal in raw mode, on its alternate screen.
pub(super) struct Screen {
    terminal: Terminal<CrosstermBackend<BufWriter<Stdout>>>,
    _restore: Restore,
}

/// The signals that end the review.
#[derive(Default)]
pub(super) struct Signals {
    interrupt: Arc<AtomicBool>,
    terminate: Arc<AtomicBool>,
}

struct Restore;

/// Makes a panic on any thread restore the terminal, print its message and end the program.
pub(super) fn install_panic_hook() {
    std::panic::set_hook(Box::new(|panic| {
        // The lock keeps the main thread from drawing another frame.
        let _stdout = io::stdout().lock();
        drop(Restore);
        let mut message = format!("error: the review {panic}\n");
        let details = format!("{panic}\n{}", Backtrace::force_capture());
        if let Ok(path) = files::state("review-panic.log")
            && files::write(&path, details.as_bytes()).is_ok()
        {
            message += &format!("hint: please report this bug with {}\n", path.display());
        }
        let _ = io::stderr().write_all(escaped(&message).as_bytes());
        std::process::exit(PANIC_EXIT_CODE);
    }));
}

/// Stops the program until the shell continues it.
#[cfg(unix)]
pub(super) fn suspend() -> io::Result<()> {
    signal_hook::low_level::raise(signal_hook::consts::SIGTSTP)
}

#[cfg(not(unix))]
pub(super) fn suspend() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

// === impl Screen ===

impl Screen {
    pub(super) fn enter(config: &Config) -> io::Result<Self> {
        terminal::enable_raw_mode()?;
        let restore = Restore;
        let mut out = BufWriter::with_capacity(FRAME_BYTES, io::stdout());
        execute!(out, terminal::EnterAlternateScreen, terminal::Clear(terminal::ClearType::All))?;
        // Pasted text must not act as keys. Old Windows consoles cannot mark it.
        let _ = execute!(out, event::EnableBracketedPaste);
        if config.mouse {
            execute!(out, event::EnableMouseCapture, event::EnableFocusChange)?;
        }
        Ok(Self { terminal: Terminal::new(CrosstermBackend::new(out))?, _restore: restore })
    }

    pub(super) fn draw(&mut self, model: &Model) -> io::Result<()> {
        self.terminal.draw(|frame| view(model, frame.buffer_mut())).map(drop)
    }
}

// === impl Signals ===

impl Signals {
    pub(super) fn catch() -> io::Result<Self> {
        let signals = Self::default();
        signal_hook::flag::register(SIGINT, Arc::clone(&signals.interrupt))?;
        signal_hook::flag::register(SIGTERM, Arc::clone(&signals.terminate))?;
        Ok(signals)
    }

    /// Whether one of them arrived since the last call.
    pub(super) fn take(&self) -> bool {
        self.take_interrupt() || self.terminate.swap(false, Ordering::Relaxed)
    }

    pub(super) fn take_interrupt(&self) -> bool {
        self.interrupt.swap(false, Ordering::Relaxed)
    }
}

// === impl Restore ===

impl Drop for Restore {
    /// Tries each step, even if the one before failed.
    fn drop(&mut self) {
        let mut out = io::stdout();
        let _ = execute!(out, event::DisableMouseCapture, event::DisableFocusChange);
        let _ = execute!(out, event::DisableBracketedPaste);
        let _ = terminal::disable_raw_mode();
        let _ = execute!(out, terminal::LeaveAlternateScreen, cursor::Show);
    }
}

#[cfg(test)]
mod tests;
