//! Calls etcd through its JSON gateway; see "gRPC gateway" in etcd's documentation.

use std::collections::BTreeMap;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use anyhow::{Context as _, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

/// The default of etcd's flag `--max-txn-ops`.
const MAX_OPERATIONS: usize = 128;

/// A client of etcd on loopback.
pub(super) struct Etcd {
    pub(super) port: u16,
}

impl Etcd {
    /// The keys of all Kubernetes objects, each with the revision of its last change.
    pub(super) fn keys(&self) -> anyhow::Result<BTreeMap<String, String>> {
        let [start, end] = ["/registry/", "/registry0"].map(|key| BASE64_STANDARD.encode(key));
        let range = json!({"key": start, "range_end": end, "keys_only": true});
        let answer = self.call("/v3/kv/range", &range)?;
        let entries = answer["kvs"].as_array().context("etcd has no objects")?;
        let decode = |entry: &Value| {
            let key = BASE64_STANDARD.decode(entry["key"].as_str().unwrap_or_default())?;
            Ok((String::from_utf8(key)?, entry["mod_revision"].to_string()))
        };
        entries.iter().map(decode).collect()
    }

    pub(super) fn delete<'a>(&self, keys: impl Iterator<Item = &'a String>) -> anyhow::Result<()> {
        let deletion = |key| json!({"request_delete_range": {"key": BASE64_STANDARD.encode(key)}});
        self.run(&keys.map(deletion).collect::<Vec<_>>())
    }

    pub(super) fn put(&self, entries: impl Iterator<Item = [String; 2]>) -> anyhow::Result<()> {
        let put = |entry: [String; 2]| {
            let [key, value] = entry.map(|text| BASE64_STANDARD.encode(text));
            json!({"request_put": {"key": key, "value": value}})
        };
        self.run(&entries.map(put).collect::<Vec<_>>())
    }

    fn run(&self, operations: &[Value]) -> anyhow::Result<()> {
        for operations in operations.chunks(MAX_OPERATIONS) {
            self.call("/v3/kv/txn", &json!({"success": operations}))?;
        }
        Ok(())
    }

    /// Deletes all old versions of all keys.
    pub(super) fn compact(&self) -> anyhow::Result<()> {
        let status = self.call("/v3/maintenance/status", &json!({}))?;
        let compaction = json!({"revision": status["header"]["revision"], "physical": true});
        self.call("/v3/kv/compaction", &compaction).map(drop)
    }

    /// Raises or clears the alarm that etcd raises at its quota.
    pub(super) fn set_full(&self, is_full: bool) -> anyhow::Result<()> {
        let status = self.call("/v3/maintenance/status", &json!({}))?;
        let action = if is_full { "ACTIVATE" } else { "DEACTIVATE" };
        let member = &status["header"]["member_id"];
        let alarm = json!({"action": action, "memberID": member, "alarm": "NOSPACE"});
        self.call("/v3/maintenance/alarm", &alarm).map(drop)
    }

    /// The number of all writes so far, and the bytes of their keys and values.
    pub(super) fn written(&self) -> anyhow::Result<[f64; 2]> {
        let metrics = self.request("GET /metrics", "")?;
        let value = |name: &str| {
            let text = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
            anyhow::Ok(text.with_context(|| format!("etcd has no metric {name}"))?.parse()?)
        };
        Ok([value("etcd_mvcc_put_total")?, value("etcd_debugging_mvcc_total_put_size_in_bytes")?])
    }

    fn call(&self, path: &str, request: &Value) -> anyhow::Result<Value> {
        Ok(serde_json::from_str(&self.request(&format!("POST {path}"), &request.to_string())?)?)
    }

    fn request(&self, path: &str, body: &str) -> anyhow::Result<String> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port))?;
        // With HTTP/1.0, the answer is not split into chunks.
        let request = format!("{path} HTTP/1.0\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        stream.write_all(request.as_bytes())?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_default();
        ensure!(head.starts_with("HTTP/1.0 200"), "etcd refuses {path}: {answer}");
        Ok(body.to_owned())
    }
}
