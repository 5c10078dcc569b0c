//! `completion install`: writes the script that kubectl runs to complete the plugin.
//!
//! The script finds the plugin on PATH, so it keeps working after an upgrade.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::error::{CommandError, Exit};
use crate::output::{escaped, print, report};

const NAME: &str =
    if cfg!(windows) { "kubectl_complete-netenf.cmd" } else { "kubectl_complete-netenf" };

const SCRIPT: &[u8] = if cfg!(windows) {
    include_bytes!("../../../../completions/kubectl_complete-netenf.cmd")
} else {
    include_bytes!("../../../../completions/kubectl_complete-netenf")
};

/// Install the script with which kubectl completes the plugin
///
/// The completion of kubectl itself has to be set up in your shell. An existing file is never
/// overwritten.
#[derive(Debug, clap::Args)]
pub(super) struct Args {
    /// Folder for the script; by default the one on PATH that holds kubectl-netenf
    #[arg(long, value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    bin_dir: Option<PathBuf>,
}

/// Runs the command.
pub(super) fn run(args: &Args) -> Result<Exit, CommandError> {
    let plugin = format!("kubectl-netenf{}", env::consts::EXE_SUFFIX);
    let folder = args.bin_dir.clone().or_else(|| folder_on_path(&plugin)).ok_or_else(|| {
        CommandError::failed(format!("{plugin} is not on PATH, so kubectl cannot find it"))
            .with_hint(format!("copy or link this program as {plugin} to a folder on PATH"))
    })?;
    let path = folder.join(NAME);
    let outcome = if is_installed(&path) {
        "unchanged"
    } else if path.symlink_metadata().is_ok() {
        return Err(CommandError::failed(format!("{} exists and is another file", path.display()))
            .with_hint("remove it, or choose another folder with --bin-dir"));
    } else {
        create(&folder).map_err(|error| {
            CommandError::failed(format!("cannot write {}", path.display()))
                .with_cause(error)
                .with_hint("choose another folder on PATH with --bin-dir")
        })?;
        "created"
    };
    print(&escaped(&format!("{} {outcome}\n", path.display())))?;
    for name in [NAME, &plugin].into_iter().filter(|name| folder_on_path(name).is_none()) {
        report(&format!("hint: add the folder of {name} to PATH, so that kubectl finds it"));
    }
    Ok(Exit::Done)
}

fn folder_on_path(file: &str) -> Option<PathBuf> {
    env::split_paths(&env::var_os("PATH")?).find(|folder| folder.join(file).is_file())
}

/// Whether `path` is the script, or a link to this program.
fn is_installed(path: &Path) -> bool {
    let Ok(path) = path.canonicalize() else { return false };
    env::current_exe().and_then(fs::canonicalize).is_ok_and(|program| program == path)
        || (path.is_file() && fs::read(path).is_ok_and(|content| content == SCRIPT))
}

fn create(folder: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let mut options = fs::File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o755);
    options.write(true).create_new(true).open(folder.join(NAME))?.write_all(SCRIPT)
}
