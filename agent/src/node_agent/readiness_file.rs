//! Gives the answer of `/readyz` to a probe that runs in the pod.
//!
//! In an upgrade, a probe over HTTP would ask the wrong agent: both are on the node's network, and the
//! old one has the port.

use std::fs;
use std::path::Path;

use anyhow::Context as _;
use tokio::sync::watch;

const READY: &str = "ok";

/// Fails with the reason why the agent is not ready.
pub(crate) fn check(path: &Path) -> anyhow::Result<()> {
    let text = fs::read_to_string(path).context("the agent has not started")?;
    anyhow::ensure!(text == READY, "not ready: {text}");
    Ok(())
}

/// Keeps the file up to date until the sender of `fault` is dropped.
pub(super) async fn follow(
    path: Option<&Path>,
    mut fault: watch::Receiver<Option<String>>,
) -> anyhow::Result<()> {
    let Some(path) = path else { return Ok(()) };
    fault.mark_changed();
    while fault.changed().await.is_ok() {
        fs::write(path, fault.borrow().as_deref().unwrap_or(READY))
            .context("cannot write --readiness-file")?;
    }
    Ok(())
}
