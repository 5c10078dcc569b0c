//! Starts a real OpenTelemetry Collector that sends the log files of ztunnel pods to an agent, with
//! `docs/examples/ztunnel-collector.yaml`.
//!
//! It ends with the process that started it, like a control plane.

use std::fmt::Display;
use std::fs::{self, OpenOptions};
use std::io::Write as _;
use std::path::Path;

use serde_json::{Value, json};

use crate::binary::peer_program;
use crate::collector::READY;
use crate::control_plane::process_guard::ProcessGuard;
use crate::control_plane::program::Program;

const CONFIGURATION: &str = include_str!("../../../docs/examples/ztunnel-collector.yaml");

/// The name and UID of the pod whose log is sent.
const POD: &str = "ztunnel-x7k2p_3f2b8c1e-5d4a-4b6f-9c7e-1a2b3c4d5e6f";

/// A running collector. It ends when this value is dropped.
pub struct LogShipper {
    // Dropped in this order: the program ends before its folder is removed.
    program: Program,
    guard: ProcessGuard,
}

// === impl LogShipper ===

impl LogShipper {
    /// Starts a collector that sends to `HOST:PORT`. With a folder of [`crate::pki::Pki`] it uses
    /// TLS, and the client certificate if the folder has one.
    ///
    /// # Errors
    /// If it does not start; the error holds the end of its log.
    pub fn start(address: &str, certificates: Option<&Path>) -> anyhow::Result<Self> {
        let guard = ProcessGuard::start()?;
        let folder = guard.folder();
        let configuration = configuration(folder, address, certificates)?;
        fs::write(folder.join("collector.yaml"), configuration.to_string())?;
        let arguments = ["--config=file:collector.yaml".to_owned()];
        let mut program =
            Program::start(&peer_program("otelcol"), &arguments, folder, guard.group())?;
        program.await_ready(|program| program.has_logged(READY))?;
        Ok(Self { program, guard })
    }

    /// Appends lines to the log of a ztunnel pod in `istio-system`, as a container runtime does.
    pub fn write(&self, lines: &[impl Display]) -> anyhow::Result<()> {
        self.write_in("istio-system", lines)
    }

    /// Appends lines to the log of a pod with the same name in any namespace.
    pub fn write_in(&self, namespace: &str, lines: &[impl Display]) -> anyhow::Result<()> {
        let folder = format!("var/log/pods/{namespace}_{POD}/istio-proxy");
        let folder = self.guard.folder().join(folder);
        fs::create_dir_all(&folder)?;
        // The time of the runtime is fixed: only the time inside a line may be used.
        let entry = |line| format!("2026-01-01T00:00:00.000000000Z stdout F {line}\n");
        let text: String = lines.iter().map(entry).collect();
        let mut file = OpenOptions::new().create(true).append(true).open(folder.join("0.log"))?;
        Ok(file.write_all(text.as_bytes())?)
    }

    /// Kills the collector.
    pub fn kill(&mut self) -> anyhow::Result<()> {
        self.program.kill()
    }

    /// Kills the collector, and starts it again with the current certificates. It continues at the
    /// last position that it saved.
    pub fn restart(&mut self) -> anyhow::Result<()> {
        let before = self.log().matches(READY).count();
        self.program.restart()?;
        self.program.await_ready(|program| program.log().matches(READY).count() > before)
    }

    /// The collector's own log, which has the errors of its requests.
    pub fn log(&self) -> String {
        self.program.log()
    }
}

/// The example with its paths below `root`, for pods of all namespaces.
fn configuration(root: &Path, address: &str, certificates: Option<&Path>) -> anyhow::Result<Value> {
    let text = CONFIGURATION
        .replace("/var/", &format!("{}/var/", root.display()))
        .replace("/etc/netenf/tls", &certificates.unwrap_or(root).to_string_lossy())
        .replace("istio-system_", "*_");
    let mut configuration: Value = serde_saphyr::from_str(&text)?;
    // The collector's own metrics have a fixed port.
    configuration["service"]["telemetry"] = json!({"metrics": {"level": "none"}});
    let exporter = &mut configuration["exporters"]["otlp"];
    exporter["endpoint"] = json!(address);
    match certificates {
        Some(folder) if folder.join("tls.crt").exists() => {}
        Some(folder) => exporter["tls"] = json!({"ca_file": folder.join("ca.crt")}),
        None => exporter["tls"] = json!({"insecure": true}),
    }
    Ok(configuration)
}
