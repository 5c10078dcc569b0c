//! The program `kubectl-netenf`.

use std::process::ExitCode;

/// A quarter of a preflight's time would go to the allocator of the C library.
#[cfg(target_os = "linux")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    kubectl_netenf::run()
}
