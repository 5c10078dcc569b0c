//! Stands in for Fluent Bit. It follows the installed configuration: it finds log files by its
//! pattern, runs its filter in `LuaJIT` as Fluent Bit does, and sends the records as its output says.

use std::collections::BTreeMap;
use std::process::Command;

use mlua::{Function, Lua};
use opentelemetry_proto::tonic::collector::logs::v1::ExportLogsServiceRequest;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_client::LogsServiceClient;
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue, any_value};
use opentelemetry_proto::tonic::logs::v1::{LogRecord, ResourceLogs, ScopeLogs};
use rstest::rstest;
use serde_json::Value;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint, Identity};

use crate::cluster::Cluster;
use crate::pod::Pod;
use crate::{network, read, run, text, write};

pub(crate) type Record = BTreeMap<String, String>;

/// A function of a Lua script, called as by Fluent Bit's filter `lua`.
pub(crate) struct Filter {
    function: Function,
    _lua: Lua,
}

pub(crate) struct FluentBit {
    pod: Pod,
    pipeline: Value,
}

// === impl Filter ===

impl Filter {
    pub(crate) fn load(script: &str, call: &str, environment: BTreeMap<&str, &str>) -> Self {
        let lua = Lua::new();
        let getenv = "local all = ...; os.getenv = function(name) return all[name] end";
        lua.load(getenv).call::<()>(environment).unwrap();
        lua.load(script).exec().unwrap();
        Self { function: lua.globals().get(call).unwrap(), _lua: lua }
    }

    /// Returns `None` if the record is dropped.
    pub(crate) fn apply(&self, record: &[(&str, &str)]) -> Option<Record> {
        let record: BTreeMap<_, _> = record.iter().copied().collect();
        match self.function.call::<(i32, f64, Record)>(("ztunnel", 1.5, record)).unwrap() {
            (-1, ..) => None,
            (2, _, record) => Some(record),
            result => panic!("unexpected result: {result:?}"),
        }
    }
}

// === impl FluentBit ===

impl FluentBit {
    pub(crate) fn create(cluster: &Cluster) -> Self {
        let pod = Pod::create(cluster, "daemonset/network-enforcer-istio-fluent-bit");
        let path = text(&pod.container()["args"][0]).strip_prefix("--config=").unwrap();
        let mut configuration: Value = serde_saphyr::from_str(&read(pod.file(path))).unwrap();
        expand_variables(&mut configuration, &pod.environment());
        Self { pod, pipeline: configuration["pipeline"].take() }
    }

    /// Replaces the log of a pod named like ztunnel in `namespace`.
    pub(crate) fn write_log(&self, namespace: &str, lines: &[String]) {
        let path =
            format!("/var/log/containers/ztunnel-x7k2p_{namespace}_istio-proxy-{:064}.log", 1);
        write(&self.pod.file(&path), &lines.join("\n"));
    }

    /// Sends all logs, and returns the number of records.
    pub(crate) fn flush(&self) -> anyhow::Result<usize> {
        self.send(self.records())
    }

    /// Sends the record of the input `dummy`.
    pub(crate) fn send_heartbeat(&self) -> anyhow::Result<usize> {
        self.send(vec![serde_json::from_str(text(&self.pipeline["inputs"][1]["dummy"]))?])
    }

    #[tokio::main(flavor = "current_thread")]
    async fn send(&self, records: Vec<Record>) -> anyhow::Result<usize> {
        let output = &self.pipeline["outputs"][0];
        assert_eq!(output["match"], "*");
        assert_eq!([&output["grpc"], &output["logs_body_key_attributes"]], ["on"; 2]);
        let body_key = text(&output["logs_body_key"]).strip_prefix('$').unwrap();
        let log_records: Vec<_> =
            records.into_iter().map(|record| to_otlp(record, body_key)).collect();
        let count = log_records.len();
        let scope_logs = vec![ScopeLogs { log_records, ..ScopeLogs::default() }];
        let resource_logs = vec![ResourceLogs { scope_logs, ..ResourceLogs::default() }];
        let mut client = LogsServiceClient::new(self.endpoint(output)?.connect().await?);
        client.export(ExportLogsServiceRequest { resource_logs }).await?;
        Ok(count)
    }

    fn records(&self) -> Vec<Record> {
        let (input, filter) = (&self.pipeline["inputs"][0], &self.pipeline["filters"][0]);
        assert_eq!(filter["match"], input["tag"]);
        let script = read(self.pod.file(text(&filter["script"])));
        let filter = Filter::load(&script, text(&filter["call"]), self.pod.environment());
        let list = format!("ls .{}", text(&input["path"]));
        let paths = run(Command::new("sh").args(["-c", &list]).current_dir(self.pod.file("/")));
        let mut records = Vec::new();
        for path in paths.unwrap().lines().map(|path| &path[1..]) {
            for line in read(self.pod.file(path)).lines() {
                records.extend(filter.apply(&[("log", line), (text(&input["path_key"]), path)]));
            }
        }
        records
    }

    fn endpoint(&self, output: &Value) -> anyhow::Result<Endpoint> {
        let (host, port) = (text(&output["host"]), &output["port"]);
        assert!(network::resolves(host), "no Service has the name {host}");
        if output["tls"] != "on" {
            return Ok(Endpoint::from_shared(format!("http://127.0.0.1:{port}"))?);
        }
        let file = |key: &str| output[key].as_str().map(|path| read(self.pod.file(path)));
        let mut tls = ClientTlsConfig::new()
            .domain_name(output["tls.vhost"].as_str().unwrap_or(host))
            .ca_certificate(Certificate::from_pem(file("tls.ca_file").unwrap()));
        if let Some((certificate, key)) = file("tls.crt_file").zip(file("tls.key_file")) {
            tls = tls.identity(Identity::from_pem(certificate, key));
        }
        Ok(Endpoint::from_shared(format!("https://127.0.0.1:{port}"))?.tls_config(tls)?)
    }
}

/// Replaces `${NAME}` in each text of a configuration.
fn expand_variables(configuration: &mut Value, environment: &BTreeMap<&str, &str>) {
    match configuration {
        Value::String(text) => *text = expand(text, environment),
        Value::Array(list) => list.iter_mut().for_each(|item| expand_variables(item, environment)),
        Value::Object(map) => map.values_mut().for_each(|item| expand_variables(item, environment)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Fluent Bit takes the first `}` for the end of the next variable, and stops if that comes before
/// the variable. An unknown variable becomes empty.
fn expand(mut text: &str, environment: &BTreeMap<&str, &str>) -> String {
    let mut expanded = String::new();
    while let Some((head, rest)) = text.split_once('}')
        && let Some((before, name)) = head.split_once("${")
    {
        expanded += before;
        expanded += environment.get(name).unwrap_or(&"");
        text = rest;
    }
    expanded + text
}

fn to_otlp(mut record: Record, body_key: &str) -> LogRecord {
    let string = |text| AnyValue { value: Some(any_value::Value::StringValue(text)) };
    let attribute =
        |(key, text)| KeyValue { key, value: Some(string(text)), ..KeyValue::default() };
    let body = record.remove(body_key).map(string);
    LogRecord {
        body,
        attributes: record.into_iter().map(attribute).collect(),
        ..LogRecord::default()
    }
}

#[rstest]
#[case::known("a ${NODE} b ${NODE}}", "a n1 b n1}")]
#[case::unknown("a${OTHER}b", "ab")]
#[case::after_a_brace("{a} ${NODE}", "{a} ${NODE}")]
fn variables_are_expanded_as_by_fluent_bit(#[case] text: &str, #[case] expected: &str) {
    assert_eq!(expand(text, &[("NODE", "n1")].into()), expected);
}
