//! Writes the image of the agent; `make image` runs it.

use std::fs;

use anyhow::{Context as _, bail};
use netenf_image::agent;

#[expect(clippy::print_stdout, reason = "reports the result of a command")]
fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [program, certificates, path] = &arguments[..] else {
        bail!("usage: pack-agent PROGRAM CERTIFICATES ARCHIVE");
    };
    let read = |path: &str| fs::read(path).with_context(|| format!("cannot read {path}"));
    let archive = agent::pack(read(program)?, read(certificates)?)?;
    fs::write(path, archive.bytes).with_context(|| format!("cannot write {path}"))?;
    println!("{path}: {}@{}", agent::NAME, archive.digest);
    Ok(())
}
