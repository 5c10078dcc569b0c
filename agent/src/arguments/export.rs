//! Flags about the OpenTelemetry collector that receives violations.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use netenf_telemetry::config::Secret;

use crate::duration;

/// Where violations are sent.
#[derive(Debug, Args)]
pub(super) struct ExportArguments {
    /// URL of the OpenTelemetry collector that receives violations; empty for none
    #[arg(long, env = "OTEL_EXPORTER_OTLP_ENDPOINT")]
    otlp_log_endpoint: Option<String>,

    /// Protocol of the collector
    #[arg(long, env = "OTEL_EXPORTER_OTLP_PROTOCOL", default_value = "grpc")]
    otlp_log_protocol: ExportProtocol,

    /// File with the CA certificates that verify the collector [default: the system's]
    #[arg(long, env = "OTEL_EXPORTER_OTLP_CERTIFICATE")]
    otlp_log_ca_cert: Option<PathBuf>,

    /// File with the client certificate that is shown to the collector
    #[arg(long, env = "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE", requires = "otlp_log_client_key")]
    otlp_log_client_cert: Option<PathBuf>,

    /// File with the private key of the client certificate
    #[arg(long, env = "OTEL_EXPORTER_OTLP_CLIENT_KEY", requires = "otlp_log_client_cert")]
    otlp_log_client_key: Option<PathBuf>,

    /// Headers of each request, NAME=VALUE,…; set tokens with the environment variable
    #[arg(long, env = "OTEL_EXPORTER_OTLP_HEADERS", hide_env_values = true)]
    otlp_log_headers: Option<Secret>,

    /// Timeout of a request; a number without a unit is in milliseconds
    #[arg(long, env = "OTEL_EXPORTER_OTLP_TIMEOUT", default_value = "10s", value_parser = parse_timeout)]
    otlp_log_timeout: Duration,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum ExportProtocol {
    Grpc,
    #[value(name = "http/protobuf")]
    HttpProtobuf,
}

// === impl ExportArguments ===

impl ExportArguments {
    /// The configuration of the export by the replica in the pod `pod_name`.
    pub(super) fn config(&self, pod_name: Option<String>) -> netenf_telemetry::Config {
        let client_certificate = self.otlp_log_client_cert.clone();
        netenf_telemetry::Config {
            endpoint: self.otlp_log_endpoint.clone(),
            protocol: match self.otlp_log_protocol {
                ExportProtocol::Grpc => netenf_telemetry::Protocol::Grpc,
                ExportProtocol::HttpProtobuf => netenf_telemetry::Protocol::HttpProtobuf,
            },
            ca_file: self.otlp_log_ca_cert.clone(),
            client_certificate: client_certificate.zip(self.otlp_log_client_key.clone()),
            headers: self.otlp_log_headers.clone().unwrap_or_default(),
            timeout: self.otlp_log_timeout,
            service_version: env!("CARGO_PKG_VERSION").to_owned(),
            service_instance: pod_name,
        }
    }
}

/// Parses a duration. OpenTelemetry's environment variable holds milliseconds without a unit.
fn parse_timeout(text: &str) -> Result<Duration, &'static str> {
    let is_number = !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    if is_number { duration::parse(&format!("{text}ms")) } else { duration::parse(text) }
}
