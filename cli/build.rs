//! Finds the commit that is built, and builds the program again when the embedded chart gets a new
//! file.

use std::path::Path;
use std::process::Command;

fn main() {
    println!("cargo::rerun-if-changed=../charts/network-enforcer");
    // A source archive has no commit, also if it is unpacked inside of another repository.
    if !Path::new("../.git").exists() {
        return;
    }
    let Some(commit) = rev_parse(&["--short=8", "HEAD"]) else { return };
    println!("cargo::rustc-env=NETENF_COMMIT={commit}");
    let branch = rev_parse(&["--symbolic-full-name", "HEAD"]).unwrap_or_default();
    for name in ["HEAD", "logs/HEAD", &branch] {
        // Cargo would build every time for a file that is missing.
        let path = rev_parse(&["--git-path", name]).filter(|path| Path::new(path).is_file());
        if let Some(path) = path {
            println!("cargo::rerun-if-changed={path}");
        }
    }
}

fn rev_parse(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("rev-parse").args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}
