//! `netenf-agent` runs in the cluster. `netenf-agent controller` watches the cluster's objects,
//! learns from flows, and manages proposals and policies. Its replicas elect a leader, which alone
//! learns and writes.
//!
//! `wiring.rs` starts and connects the parts.
//!
//! Exit codes: 0 after SIGTERM or SIGINT, 2 for invalid arguments, 3 if the agent cannot start or
//! fails.

use std::process::ExitCode;

use anyhow::Context as _;
use clap::Parser as _;
use tokio::runtime::Runtime;

mod arguments;
mod clock;
mod compressed;
mod controller;
mod duration;
mod enforcement;
mod export;
mod flow_buffer;
mod grpc_server;
mod http_server;
mod learning;
mod listen_address;
mod log;
mod metrics;
mod metrics_server;
mod micro_time;
mod object_cache;
mod object_key;
mod pending_changes;
#[cfg(test)]
mod rbac_tests;
mod readiness;
mod reconciler;
mod resume;
mod saved_counts;
mod source;
mod source_report;
mod status;
#[cfg(test)]
mod test_flow;
mod unconfirmed_writes;
mod unreadable_objects;
mod violations;
mod wiring;

use arguments::{Arguments, Command, ControllerArguments};

/// Each flush allocates thousands of proposals on one thread and frees them on others. The system's
/// allocator would keep that memory (docs/performance.md).
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let Arguments { command: Command::Controller(arguments) } = Arguments::parse();
    log::start(&arguments.log_level);
    match run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!(error = format!("{error:#}"), "the agent failed");
            ExitCode::from(3)
        }
    }
}

fn run(arguments: &ControllerArguments) -> anyhow::Result<()> {
    // All TLS connections of the process use this provider.
    rustls::crypto::ring::default_provider()
        .install_default()
        .map_err(|_| anyhow::anyhow!("a cryptography provider is already installed"))?;
    let runtime = Runtime::new().context("cannot start threads")?;
    let result = runtime.block_on(wiring::run(arguments));
    // Does not wait for a thread that reads from a pipe, since it may never end.
    runtime.shutdown_background();
    result
}
