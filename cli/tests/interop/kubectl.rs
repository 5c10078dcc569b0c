//! The real kubectl runs the plugin, completes its arguments and reads its exported files.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;

use tempfile::TempDir;

use crate::{candidates, demo, root};

static PROGRAM: LazyLock<PathBuf> =
    LazyLock::new(|| netenf_testkit::binary::peer_program("kubectl"));

/// A folder with the demo learned into `policies`.
fn demo_folder() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let recording = demo();
    let mut arguments = vec!["netenf", "learn", "--dir", "policies"];
    arguments.extend(recording.iter().map(String::as_str));
    run_ok(folder.path(), &arguments);
    folder
}

/// A folder with our program and its completion, as a user installs them.
fn install_plugin() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    for program in [
        PathBuf::from(env!("CARGO_BIN_EXE_kubectl-netenf")),
        root().join("completions/kubectl_complete-netenf"),
    ] {
        symlink(&program, folder.path().join(program.file_name().unwrap())).unwrap();
    }
    folder
}

/// Runs kubectl in a folder, with our program and its completion on PATH.
fn kubectl(folder: &Path, arguments: &[&str]) -> Output {
    let programs = install_plugin();
    let mut command = Command::new(&*PROGRAM);
    command.args(arguments).current_dir(folder).env_clear().env("HOME", folder);
    command.env("PATH", format!("{}:/usr/bin:/bin", programs.path().display()));
    command.output().unwrap()
}

#[track_caller]
fn run_ok(folder: &Path, arguments: &[&str]) -> String {
    let output = kubectl(folder, arguments);
    assert!(output.status.success(), "{arguments:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn kubectl_runs_the_plugin() {
    let folder = tempfile::tempdir().unwrap();
    assert!(run_ok(folder.path(), &["netenf", "version"]).starts_with("kubectl-netenf "));
    let listed = String::from_utf8(kubectl(folder.path(), &["plugin", "list"]).stdout).unwrap();
    assert!(listed.lines().any(|line| line.ends_with("/kubectl-netenf")), "{listed}");
    let output = kubectl(folder.path(), &["netenf", "get", "--dir", "nothere"]);
    assert_eq!(output.status.code(), Some(3), "{output:?}");
}

#[test]
fn kubectl_completes_the_plugin() {
    let folder = demo_folder();
    let complete = |words: &[&str]| {
        let arguments = [&["__complete", "netenf"], words].concat();
        run_ok(folder.path(), &arguments)
    };
    candidates::assert_candidates(complete);
}

#[test]
fn kubectl_builds_the_exported_kustomization() {
    let folder = demo_folder();
    let export = ["netenf", "export", "--dir", "policies", "--output-dir", "deploy"];
    let built = |more: &[&str]| {
        run_ok(folder.path(), &[&export, more].concat());
        run_ok(folder.path(), &["kustomize", "deploy"]).matches("kind: NetworkPolicy").count()
    };
    assert_eq!(built(&["--assume-protect"]), 6);
    let promote = ["netenf", "promote", "statefulset/db", "-n", "shop", "--dir", "policies"];
    let accept = ["--protect", "--accept", "window,new-rules", "--deny-uncovered", "all"];
    run_ok(folder.path(), &[&promote[..], &accept[..]].concat());
    assert_eq!(built(&[]), 1, "kustomize builds only the current files");
    run_ok(folder.path(), &["netenf", "demote", "--all", "--dir", "policies"]);
    assert_eq!(built(&[]), 0, "kustomize accepts the folder without policies");
}

#[test]
fn the_audit_sees_the_patches_of_a_kustomization() {
    let mut audit = Command::new(env!("CARGO_BIN_EXE_kubectl-netenf"));
    audit.env_clear().env("PATH", PROGRAM.parent().unwrap());
    audit
        .args(["audit", "--fail-on=high", "-k"])
        .arg(netenf_testkit::testdata("agreement/overlay"));
    let output = audit.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert!(!String::from_utf8_lossy(&output.stdout).contains("1 protected"), "{output:?}");
}
