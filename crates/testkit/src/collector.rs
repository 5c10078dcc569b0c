//! Starts a real OpenTelemetry Collector on loopback, with `tests/peers/otelcol/collector.yaml`.
//!
//! The collector ends with the process that started it, like a control plane.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde_json::{Map, Value, json};

use crate::binary::peer_program;
use crate::control_plane::certificate::{Authority, Subject};
use crate::control_plane::process_guard::ProcessGuard;
use crate::control_plane::program::Program;
use crate::control_plane::{PORT_IN_USE, START_ATTEMPTS, free_ports};

/// The text that the collector logs when it is ready.
pub(crate) const READY: &str = "Everything is ready";

const CONFIGURATION: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/peers/otelcol/collector.yaml");

/// How a collector and its clients authenticate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Security {
    /// Without TLS.
    None,
    /// The collector has a certificate.
    Server,
    /// The collector and its clients have certificates.
    Mutual,
}

/// A running collector. It ends when this value is dropped.
pub struct Collector {
    // Dropped in this order: the program ends before its folder is removed.
    program: Program,
    ports: Ports,
    security: Security,
    guard: ProcessGuard,
}

#[derive(Clone, Copy)]
struct Ports {
    grpc: u16,
    http: u16,
    prometheus: u16,
    health: u16,
}

// === impl Collector ===

impl Collector {
    /// Starts a collector, and returns when it is ready.
    ///
    /// # Errors
    /// If it does not start; the error holds the end of its log.
    ///
    /// # Panics
    /// If it cannot be built.
    pub fn start(security: Security) -> anyhow::Result<Self> {
        for _ in 1..START_ATTEMPTS {
            match Self::start_on(free_ports()?, security) {
                Err(error) if error.to_string().contains(PORT_IN_USE) => {}
                result => return result,
            }
        }
        Self::start_on(free_ports()?, security)
    }

    fn start_on(
        [grpc, http, prometheus, health]: [u16; 4],
        security: Security,
    ) -> anyhow::Result<Self> {
        let ports = Ports { grpc, http, prometheus, health };
        let guard = ProcessGuard::start()?;
        create_certificates(guard.folder())?;
        let arguments = arguments(ports, security, guard.folder());
        let program =
            Program::start(&peer_program("otelcol"), &arguments, guard.folder(), guard.group())?;
        let mut collector = Self { program, ports, security, guard };
        collector.await_ready(1)?;
        Ok(collector)
    }

    /// Waits until the log has [`READY`] this number of times: a restarted program appends to its
    /// log.
    fn await_ready(&mut self, times: usize) -> anyhow::Result<()> {
        self.program.await_ready(|program| program.log().matches(READY).count() >= times)
    }

    /// The URL for OTLP/gRPC.
    pub fn grpc(&self) -> String {
        self.address(self.ports.grpc)
    }

    /// The URL for OTLP/HTTP.
    pub fn http(&self) -> String {
        self.address(self.ports.http)
    }

    fn address(&self, port: u16) -> String {
        let scheme = if self.security == Security::None { "http" } else { "https" };
        format!("{scheme}://localhost:{port}")
    }

    /// The certificate file of the authority that signed the certificates of collector and clients.
    pub fn authority(&self) -> PathBuf {
        self.guard.folder().join("authority.crt")
    }

    /// The certificate file of another authority.
    pub fn untrusted_authority(&self) -> PathBuf {
        self.guard.folder().join("untrusted-authority.crt")
    }

    /// The certificate file and the key file of a client.
    pub fn client(&self) -> (PathBuf, PathBuf) {
        let file = |name| self.guard.folder().join(name);
        (file("client.crt"), file("client.key"))
    }

    /// Stops the collector. [`Self::resume`] starts it again with the same addresses.
    ///
    /// # Errors
    /// If it is not running.
    pub fn stop(&mut self) -> anyhow::Result<()> {
        self.program.kill()
    }

    /// Starts the collector again after [`Self::stop`], and returns when it is ready.
    ///
    /// # Errors
    /// If it does not start, for instance because another process took one of its ports.
    pub fn resume(&mut self) -> anyhow::Result<()> {
        let times = self.program.log().matches(READY).count() + 1;
        self.program.restart()?;
        self.await_ready(times)
    }

    /// Replaces all certificates by those of a new authority. The collector reads them when it is
    /// resumed.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn rotate_certificates(&self) -> anyhow::Result<()> {
        create_certificates(self.guard.folder())
    }

    /// All log records that the collector has received, in order, each as an object:
    /// `{"event", "severity", "time", "body", "attributes", "resource", "scope"}`.
    ///
    /// # Errors
    /// If the output of the collector's file exporter cannot be read.
    pub fn records(&self) -> anyhow::Result<Vec<Value>> {
        let text = fs::read_to_string(self.guard.folder().join("records.jsonl"))?;
        // The last line may be incomplete.
        let complete = text.rfind('\n').map_or("", |end| &text[..end]);
        let mut records = Vec::new();
        for line in complete.lines() {
            let line: Value = serde_json::from_str(line).context("a line is not JSON")?;
            for (resource, scope, record) in log_records(&line) {
                records.push(simplify(resource, scope, record));
            }
        }
        Ok(records)
    }

    /// The metrics that the collector exports to Prometheus, one sample per element.
    ///
    /// # Errors
    /// If it does not answer.
    pub fn samples(&self) -> anyhow::Result<Vec<String>> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.ports.prometheus))?;
        write!(stream, "GET /metrics HTTP/1.0\r\nHost: collector\r\n\r\n")?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        let (_, body) = answer.split_once("\r\n\r\n").context("the answer is not HTTP")?;
        Ok(body.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect())
    }
}

/// Creates two authorities, and certificates of one of them for the collector and a client.
fn create_certificates(folder: &Path) -> anyhow::Result<()> {
    Authority::create(folder, "untrusted-authority")?;
    let authority = Authority::create(folder, "authority")?;
    authority.server("server", &["localhost", "127.0.0.1"])?;
    authority.client("client", &Subject { user: "network-enforcer", group: None })?;
    Ok(())
}

fn arguments(ports: Ports, security: Security, folder: &Path) -> Vec<String> {
    let Ports { grpc, http, prometheus, health } = ports;
    let mut arguments = vec![
        format!("--config=file:{CONFIGURATION}"),
        format!("--set=exporters.prometheus.endpoint=127.0.0.1:{prometheus}"),
        format!("--set=extensions.health_check.endpoint=127.0.0.1:{health}"),
        format!("--set=exporters.file.path={}", folder.join("records.jsonl").display()),
        "--set=exporters.file.append=true".to_owned(),
    ];
    for (protocol, port) in [("grpc", grpc), ("http", http)] {
        let set = |key: &str, value: &str| {
            format!("--set=receivers.otlp.protocols.{protocol}.{key}={value}")
        };
        let file = |name: &str| folder.join(name).display().to_string();
        arguments.push(set("endpoint", &format!("127.0.0.1:{port}")));
        if security != Security::None {
            arguments.push(set("tls.cert_file", &file("server.crt")));
            arguments.push(set("tls.key_file", &file("server.key")));
        }
        if security == Security::Mutual {
            arguments.push(set("tls.client_ca_file", &file("authority.crt")));
        }
    }
    arguments
}

/// The resource, scope and record of each log record in a request (OTLP/JSON).
fn log_records<'a>(request: &'a Value) -> Vec<(&'a Value, &'a Value, &'a Value)> {
    let each = |value: &'a Value, key: &str| value[key].as_array().into_iter().flatten();
    let mut all = Vec::new();
    for resource in each(request, "resourceLogs") {
        for scope in each(resource, "scopeLogs") {
            let records = each(scope, "logRecords");
            all.extend(records.map(|record| (&resource["resource"], &scope["scope"], record)));
        }
    }
    all
}

fn simplify(resource: &Value, scope: &Value, record: &Value) -> Value {
    json!({
        "event": record["eventName"],
        "severity": record["severityText"],
        "time": record["timeUnixNano"],
        "body": scalar(&record["body"]),
        "attributes": attributes(&record["attributes"]),
        "resource": attributes(&resource["attributes"]),
        "scope": scope["name"],
    })
}

/// Converts a list of attributes to an object. The value of a repeated key is an array.
fn attributes(list: &Value) -> Value {
    let mut object = Map::new();
    for attribute in list.as_array().into_iter().flatten() {
        let key = attribute["key"].as_str().unwrap_or_default().to_owned();
        let value = scalar(&attribute["value"]);
        let value = match object.remove(&key) {
            Some(other) => json!([other, value]),
            None => value,
        };
        object.insert(key, value);
    }
    Value::Object(object)
}

/// The value of an attribute. OTLP/JSON has integers as strings.
fn scalar(value: &Value) -> Value {
    let integer = value["intValue"].as_str().and_then(|text| text.parse::<i64>().ok());
    integer.map_or_else(|| value["stringValue"].clone(), Value::from)
}
