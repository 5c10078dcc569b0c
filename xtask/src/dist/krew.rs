//! The manifest for krew, kubectl's plugin manager, and checks by krew's own programs.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::platform::{Platform, VERSION};

const DESCRIPTION: &str = "\
Learns which workloads talk to each other and proposes least-privilege
network policies. You review them, watch what they would deny, and then
enforce them.
";

const CAVEATS: &str = "\
Learning in a cluster needs the agent: kubectl netenf install
For completion, run: kubectl netenf completion install
";

/// The manifest for the archives below `url` that have these SHA-256 digests.
pub(super) fn manifest(url: &str, digests: &[(Platform, String)]) -> Value {
    let platforms = digests.iter().map(|(platform, digest)| {
        json!({
            "selector": {"matchLabels": {"os": platform.os, "arch": platform.arch}},
            "uri": format!("{url}/{}", platform.archive()),
            "sha256": digest,
            "bin": platform.program(),
        })
    });
    // A release on GitHub or Gitea is below the page of its project.
    let homepage = url.split_once("/releases/").map_or(url, |(project, _)| project);
    json!({
        "apiVersion": "krew.googlecontainertools.github.com/v1alpha2",
        "kind": "Plugin",
        "metadata": {"name": "netenf"},
        "spec": {
            "version": VERSION,
            "homepage": homepage,
            "shortDescription": "Learn and enforce network policies",
            "description": DESCRIPTION,
            "caveats": CAVEATS,
            "platforms": platforms.collect::<Vec<_>>(),
        },
    })
}

/// Runs the validator beside `krew`, which checks the name, the version and the platforms.
pub(super) fn validate(krew: &Path, manifest: &Path) -> Result<()> {
    let mut validator = Command::new(krew.with_file_name("validate-krew-manifest"));
    run(validator.args(["-skip-install", "-manifest"]).arg(manifest)).map(drop)
}

/// Installs the archive beside the manifest in a temporary folder, without network access. Runs
/// the plugin if this machine can.
pub(super) fn install(krew: &Path, manifest: &Path, platform: &Platform) -> Result<()> {
    let root = tempfile::tempdir()?;
    let mut krew = Command::new(krew);
    krew.env("KREW_ROOT", root.path()).env("KREW_NO_UPGRADE_CHECK", "1");
    krew.env("KREW_OS", platform.os).env("KREW_ARCH", platform.arch);
    krew.args(["install", "--manifest"]).arg(manifest);
    run(krew.arg("--archive").arg(manifest.with_file_name(platform.archive())))?;
    let plugin = root.path().join("bin").join(platform.program());
    ensure!(plugin.is_file(), "krew installed no program from {}", platform.archive());
    if platform.is_host() {
        let version =
            run(Command::new(plugin).arg("--version").env_clear().env("HOME", root.path()))?;
        ensure!(version.contains(&VERSION[1..]), "the program is not {VERSION}: {version}");
    }
    Ok(())
}

fn run(command: &mut Command) -> Result<String> {
    let output = command.output().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(
        output.status.success(),
        "{command:?} failed: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8(output.stdout)?)
}
