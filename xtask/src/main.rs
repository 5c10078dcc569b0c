//! The command line of the development tasks.
//!
//! - `cargo run -p xtask -- codegen` writes all generated files.
//! - `cargo run -p xtask -- bench` measures `kubectl-netenf` and `hubble`.
//! - `cargo run -p xtask -- bench engine` measures the policy engine.
//! - `cargo run -p xtask -- bench objects` measures how fast large clusters are read.
//! - `cargo run -p xtask -- bench folder` measures `learn` and `check` with a large folder.
//! - `cargo run -p xtask -- bench verdicts` measures `violations` and the preflight.
//! - `cargo run -p xtask -- bench derive` measures `derive` and np-guard.
//! - `cargo run -p xtask -- dist BUILD OUT KREW URL TARGET...` packs and checks for `make dist`.

use anyhow::{Context, bail};

fn main() -> anyhow::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        ["codegen"] => write(),
        ["bench"] => xtask::bench::run(),
        ["bench", "engine"] => xtask::bench::engine::run(),
        ["bench", "objects"] => xtask::bench::objects::run(),
        ["bench", "verdicts"] => xtask::bench::verdicts::run(),
        ["bench", "folder"] => xtask::bench::folder::run(),
        ["bench", "derive"] => xtask::bench::derive::run(),
        ["dist", build, out, krew, url, ref targets @ ..] => {
            let release = xtask::dist::Release::new(out.as_ref(), url, targets)?;
            release.pack(build.as_ref())?;
            release.check()?;
            release.check_with_krew(krew.as_ref())
        }
        _ => {
            bail!(
                "usage: cargo run -p xtask -- codegen|bench [engine|objects|folder|verdicts|derive]|dist"
            )
        }
    }
}

fn write() -> anyhow::Result<()> {
    for file in xtask::generate()? {
        let path = xtask::root().join(&file.path);
        let folder = path.parent().context("a generated file has a folder")?;
        std::fs::create_dir_all(folder)?;
        std::fs::write(&path, file.content)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    Ok(())
}
