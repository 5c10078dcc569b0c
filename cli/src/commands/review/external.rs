//! Hands text to other programs: the clipboard, a pager or an editor.

use std::io::{self, Write as _};
use std::process::Command;

use crossterm::clipboard::CopyToClipboard;
use netenf_tui::{Line, Tone, Viewer};

use super::files;

/// Terminals drop a sequence of more than about 100,000 bytes of Base64.
const MAX_COPIED_BYTES: usize = 74_000;

/// Copies by OSC 52. Terminals never answer it, so the text goes to a file where it is known to fail.
pub(super) fn copy(text: &str) -> Line {
    let is_supported = text.len() <= MAX_COPIED_BYTES
        && !matches!(variable("TERM").as_deref(), Some("linux" | "dumb"))
        && variable("TERM_PROGRAM").as_deref() != Some("Apple_Terminal");
    if is_supported
        && crossterm::execute!(io::stdout(), CopyToClipboard::to_clipboard_from(text)).is_ok()
    {
        return Tone::Good.line("copied to the clipboard (OSC 52)");
    }
    match files::state("copied.txt")
        .and_then(|path| files::write(&path, text.as_bytes()).map(|()| path))
    {
        Ok(path) => {
            Tone::Warning.line(format!("cannot use the clipboard; wrote {}", path.display()))
        }
        Err(error) => Tone::Bad.line(format!("cannot copy: {error}")),
    }
}

/// Shows a copy of `yaml`, and waits until the program ends. Returns a message for the user.
pub(super) fn show(viewer: Viewer, yaml: &str) -> Option<Line> {
    let (name, default) = match viewer {
        Viewer::Pager => ("PAGER", if cfg!(windows) { "more.com" } else { "less" }),
        Viewer::Editor => ("EDITOR", if cfg!(windows) { "notepad" } else { "vi" }),
    };
    let program = variable(name).unwrap_or_else(|| default.to_owned());
    match run_on_copy(&program, yaml) {
        Ok(text) if text == yaml => None,
        Ok(_) => {
            Some(Tone::Warning.line("changes to the copy are ignored; edit the object itself"))
        }
        Err(error) => Some(Tone::Bad.line(format!("cannot run {program}: {error}; set {name}"))),
    }
}

/// Returns the text of the copy after the program has ended.
fn run_on_copy(program: &str, text: &str) -> io::Result<String> {
    let mut file = tempfile::Builder::new().prefix("read-only-").suffix(".yaml").tempfile()?;
    file.write_all(text.as_bytes())?;
    let path = file.into_temp_path();
    let status = command(program).arg(&path).status()?;
    if !status.success() {
        return Err(io::Error::other(status.to_string()));
    }
    std::fs::read_to_string(&path)
}

/// As for Git, the variable may have arguments and the quotes of a shell.
fn command(program: &str) -> Command {
    let mut command = Command::new(if cfg!(windows) { "cmd" } else { "sh" });
    if cfg!(windows) {
        command.arg("/C").args(program.split_whitespace());
    } else {
        command.args(["-c", &format!("{program} \"$1\""), "sh"]);
    }
    command
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
