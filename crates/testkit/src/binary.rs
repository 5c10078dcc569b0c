//! Finds the programs that tests run: the test peers of `tests/peers`, and programs of this
//! workspace.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{LazyLock, Mutex, PoisonError};

use crate::benchmark::PROGRAMS_VARIABLE;
use crate::command::run;

/// Variables that save a quarter of the CPU time of a call of kubectl or Helm.
pub const SHORT_LIVED_GO_PROGRAM: [(&str, &str); 2] = [("GOGC", "off"), ("GOMAXPROCS", "1")];

/// The settings of the Go runtime in this process's environment, for servers. `tests/run.sh` sets
/// some of them.
pub(crate) fn go_settings() -> impl Iterator<Item = (String, String)> {
    std::env::vars().filter(|(name, _)| ["GOGC", "GOMAXPROCS", "GOMEMLIMIT"].contains(&&**name))
}

/// The path of the test peer `NAME`, which is installed or built on its first use.
///
/// A build takes minutes, and prints its progress to standard error.
///
/// # Panics
/// If that fails, for instance without Go.
#[must_use]
pub fn peer_program(name: &str) -> PathBuf {
    static FOUND: Mutex<BTreeMap<String, PathBuf>> = Mutex::new(BTreeMap::new());
    crate::assert_may_use(name);
    let found = || FOUND.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(path) = found().get(name) {
        return path.clone();
    }
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/peers/build.sh");
    let build = Command::new(&script).arg(name).stderr(Stdio::inherit()).output();
    let build = build.expect("tests/peers/build.sh runs");
    assert!(
        build.status.success(),
        "cannot get the test peer {name} ({}); see the error above",
        build.status
    );
    let path = PathBuf::from(String::from_utf8_lossy(&build.stdout).trim_end());
    found().insert(name.to_owned(), path.clone());
    path
}

/// The minor version of the Kubernetes that tests run, such as 34.
///
/// # Panics
/// If the API server does not print its version.
pub fn kubernetes_minor_version() -> u32 {
    static MINOR: LazyLock<Option<u32>> = LazyLock::new(|| {
        let api_server = peer_program("control-plane").join("kube-apiserver");
        run(Command::new(api_server).arg("--version")).ok()?.split('.').nth(1)?.parse().ok()
    });
    MINOR.expect("kube-apiserver prints its version")
}

/// The path of a program of this workspace, which must be built before. In a benchmark, it is in
/// the folder of the measured programs.
///
/// # Panics
/// If the program is missing.
#[must_use]
pub fn workspace_program(name: &str) -> PathBuf {
    if let Some(folder) = std::env::var_os(PROGRAMS_VARIABLE) {
        return Path::new(&folder).join(name);
    }
    let test = std::env::current_exe().expect("a running program has a path");
    let built = find_above(&test, name);
    assert!(
        built.is_some(),
        "{name} not found above {}; run `cargo build -p {name}`",
        test.display()
    );
    built.unwrap_or_default()
}

/// The nearest file `path` in the folders above `test`. Cargo does not promise how deep below the
/// programs it puts a test.
fn find_above(test: &Path, path: &str) -> Option<PathBuf> {
    test.ancestors().skip(1).map(|folder| folder.join(path)).find(|file| file.is_file())
}

#[cfg(test)]
mod tests;
