//! Runs the command line on a temporary folder.

use std::path::Path;
use std::process::Command;

use tempfile::TempDir;

/// A folder of proposals and policies.
pub(crate) struct Folder(TempDir);

// === impl Folder ===

impl Folder {
    /// An empty folder.
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    /// Runs a command that must succeed, and returns its stdout.
    #[track_caller]
    pub(crate) fn run(&self, arguments: &[&str]) -> String {
        stdout(plugin(arguments).env("NETENF_DIR", self.0.path()))
    }

    /// The stored proposals as one stream of YAML documents.
    pub(crate) fn proposals(&self) -> String {
        stream(self.0.path(), ".proposal.yaml")
    }

    /// The stored policies as one stream of YAML documents.
    pub(crate) fn policies(&self) -> String {
        stream(self.0.path(), ".policy.yaml")
    }
}

/// Runs a command that must succeed without a folder, and returns its stdout.
#[track_caller]
pub(crate) fn run_without_folder(arguments: &[&str]) -> String {
    stdout(plugin(arguments).env_clear())
}

fn plugin(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kubectl-netenf"));
    command.args(arguments);
    command
}

#[track_caller]
fn stdout(command: &mut Command) -> String {
    let output = command.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{command:?}: {}\n{stderr}", output.status);
    String::from_utf8(output.stdout).unwrap()
}

/// Joins the files with this suffix in all namespace folders, sorted by path.
fn stream(folder: &Path, suffix: &str) -> String {
    let entries = |folder: &Path| {
        let mut found: Vec<_> =
            folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
        found.sort();
        found
    };
    let namespaces = entries(folder).into_iter().filter(|path| path.is_dir());
    let files = namespaces.flat_map(|namespace| entries(&namespace));
    files
        .filter(|path| path.to_string_lossy().ends_with(suffix))
        .map(|path| std::fs::read_to_string(path).unwrap())
        .collect::<Vec<_>>()
        .join("---\n")
}
