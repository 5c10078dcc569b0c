//! The platforms of a release, and what their programs look like.

use anyhow::{Context as _, Result, bail, ensure};
use object::read::elf::ProgramHeader as _;
use object::{Architecture, BinaryFormat, Object as _};

/// The version as krew and Git tags write it.
pub(super) const VERSION: &str = concat!("v", env!("CARGO_PKG_VERSION"));

pub(super) const PLATFORMS: [Platform; 5] = [
    Platform { os: "linux", arch: "amd64", target: "x86_64-unknown-linux-musl" },
    Platform { os: "linux", arch: "arm64", target: "aarch64-unknown-linux-musl" },
    Platform { os: "darwin", arch: "amd64", target: "x86_64-apple-darwin" },
    Platform { os: "darwin", arch: "arm64", target: "aarch64-apple-darwin" },
    Platform { os: "windows", arch: "amd64", target: "x86_64-pc-windows-gnu" },
];

/// A platform by its names in krew and in Rust.
#[derive(Debug, Clone, Copy)]
pub(super) struct Platform {
    pub(super) os: &'static str,
    pub(super) arch: &'static str,
    pub(super) target: &'static str,
}

// === impl Platform ===

impl Platform {
    pub(super) fn of_target(target: &str) -> Result<Self> {
        PLATFORMS.into_iter().find(|one| one.target == target).with_context(|| {
            format!("{target} is none of {}", PLATFORMS.map(|one| one.target).join(", "))
        })
    }

    pub(super) fn archive(&self) -> String {
        format!("kubectl-netenf_{VERSION}_{}_{}.tar.gz", self.os, self.arch)
    }

    pub(super) fn program(&self) -> &'static str {
        if self.os == "windows" { "kubectl-netenf.exe" } else { "kubectl-netenf" }
    }

    pub(super) fn completer(&self) -> &'static str {
        if self.os == "windows" { "kubectl_complete-netenf.cmd" } else { "kubectl_complete-netenf" }
    }

    /// Whether this machine can run the program.
    pub(super) fn is_host(&self) -> bool {
        self.os == std::env::consts::OS && self.target.starts_with(std::env::consts::ARCH)
    }

    /// Checks the format and the architecture, and for Linux that the program is static.
    pub(super) fn check_program(&self, program: &[u8]) -> Result<()> {
        let file = object::File::parse(program).context("the program is not an executable")?;
        let os = match file.format() {
            BinaryFormat::Elf => "linux",
            BinaryFormat::MachO => "darwin",
            BinaryFormat::Pe => "windows",
            other => bail!("the program has the format {other:?}"),
        };
        let arch = match file.architecture() {
            Architecture::X86_64 => "amd64",
            Architecture::Aarch64 => "arm64",
            other => bail!("the program is for {other:?}"),
        };
        ensure!((os, arch) == (self.os, self.arch), "the program is for {os}/{arch}");
        if let object::File::Elf64(elf) = &file {
            let mut segments = elf.elf_program_headers().iter();
            let has_loader = segments.any(|one| one.p_type(elf.endian()) == object::elf::PT_INTERP);
            ensure!(!has_loader, "the program is linked dynamically");
        }
        Ok(())
    }
}
