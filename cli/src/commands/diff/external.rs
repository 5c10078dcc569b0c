//! Compares objects with the program in `KUBECTL_EXTERNAL_DIFF`, as `kubectl diff` does.

use std::fs;
use std::process::Command;

use netenf_store::Resource;
use tempfile::TempDir;

use super::pair::Pair;
use crate::error::CommandError;
use crate::output;

const VARIABLE: &str = "KUBECTL_EXTERNAL_DIFF";

/// Runs the program on two folders, and returns whether it found differences; `None` if the
/// variable names no program.
pub(super) fn compare(pairs: &[Pair<'_>]) -> Result<Option<bool>, CommandError> {
    let line = std::env::var(VARIABLE).unwrap_or_default();
    let mut words = line.split_whitespace();
    let Some(program) = words.next() else { return Ok(None) };
    let old = write_folder("LIVE-", pairs, |pair| pair.old)?;
    let new = write_folder("MERGED-", pairs, |pair| pair.new)?;
    let failed = |message: String| {
        CommandError::failed(message).with_hint(format!("correct or unset {VARIABLE}"))
    };
    let status = Command::new(program).args([old.path(), new.path()]).args(words).status();
    let status =
        status.map_err(|error| failed(format!("cannot run {program}")).with_cause(error))?;
    match status.code() {
        Some(code @ (0 | 1)) => Ok(Some(code == 1)),
        _ => Err(failed(format!("{program} failed with {status}"))),
    }
}

/// Writes one side of each pair. The file of a missing object is empty.
fn write_folder<'a>(
    prefix: &str,
    pairs: &[Pair<'a>],
    side: fn(&Pair<'a>) -> Option<&'a Resource>,
) -> Result<TempDir, CommandError> {
    let failed = |error: std::io::Error| {
        CommandError::failed(format!("cannot write temporary files for {VARIABLE}"))
            .with_cause(error)
            .with_hint("set TMPDIR to a folder that you may write to")
    };
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    let folder = builder.prefix(prefix).tempdir().map_err(failed)?;
    for pair in pairs {
        let name = format!("{}.{}.yaml", pair.key.namespace, pair.key.name)
            .replace(|c: char| !c.is_ascii_alphanumeric() && !".-".contains(c), "_");
        let text = side(pair).map(output::yaml).transpose()?.unwrap_or_default();
        fs::write(folder.path().join(name), text).map_err(failed)?;
    }
    Ok(folder)
}
