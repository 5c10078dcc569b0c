//! Writes the log files of a run.

use std::fs::File;
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use netenf_testkit::cluster::Cluster;
use netenf_testkit::command::run;

/// Runs a suite with its output in a file. Ignores the exit code, since tests may fail.
pub(crate) fn record(command: &mut Command, path: &Path) -> anyhow::Result<()> {
    let file = File::create(path).with_context(|| format!("cannot create {}", path.display()))?;
    let status = command.stdout(file.try_clone()?).stderr(file).status();
    status.map(drop).with_context(|| format!("cannot start {}", command.get_program().display()))
}

/// Copies the logs of a cluster, which are otherwise deleted with it.
pub(crate) fn copy_cluster_logs(cluster: &Cluster, logs: &Path) -> anyhow::Result<()> {
    let folders = [cluster.folder().join("log"), logs.join("cluster")];
    run(Command::new("cp").arg("-rT").args(folders)).map(drop)
}
