//! New connections from the Deployment `web` to the Deployment `db`, as each source reports them.

use std::sync::atomic::{AtomicU16, Ordering};

use k8s_openapi::jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

/// Builds flows of one namespace, each with another client port.
pub(super) struct Flows {
    namespace: String,
    client_port: AtomicU16,
}

/// The pod of a Deployment.
pub(super) fn pod(name: &str) -> String {
    format!("{name}-7d9f8b6c5-abcde")
}

/// The time that is `seconds` from now.
pub(super) fn time(seconds: i64) -> String {
    format!("{:.6}", Timestamp::now() + SignedDuration::from_secs(seconds))
}

/// The value with a JSON merge patch (RFC 7386) applied.
pub(super) fn with(mut value: Value, patch: &Value) -> Value {
    let (Some(fields), Some(changes)) = (value.as_object_mut(), patch.as_object()) else {
        return patch.clone();
    };
    for (name, change) in changes {
        let old = fields.remove(name).unwrap_or_default();
        if !change.is_null() {
            fields.insert(name.clone(), with(old, change));
        }
    }
    value
}

/// A flow of Goldmane with other fields in its key.
pub(super) fn with_key(flow: Value, key: &Value) -> Value {
    with(flow, &json!({"flow": {"Key": key}}))
}

// === impl Flows ===

impl Flows {
    pub(super) fn new(namespace: &str) -> Self {
        Self { namespace: namespace.to_owned(), client_port: AtomicU16::new(20_000) }
    }

    /// The first packet at `db`. The node sets the time.
    pub(super) fn hubble(&self, port: u16) -> Value {
        let endpoint = |name: &str, identity: u32| {
            let namespace = format!("k8s:io.kubernetes.pod.namespace={}", self.namespace);
            json!({
                "identity": identity, "namespace": self.namespace, "pod_name": pod(name),
                "labels": [format!("k8s:app={name}"), namespace],
            })
        };
        json!({
            "verdict": "FORWARDED", "IP": {"source": "10.1.0.6", "destination": "10.1.0.7", "ipVersion": "IPv4"},
            "l4": {"TCP": {"source_port": self.client_port(), "destination_port": port, "flags": {"SYN": true}}},
            "source": endpoint("web", 12_001), "destination": endpoint("db", 12_002),
            "Type": "L3_L4", "event_type": {"type": 4}, "is_reply": false, "trace_reason": "NEW",
            "traffic_direction": "INGRESS", "trace_observation_point": "TO_ENDPOINT",
        })
    }

    /// The verdict of a policy of `db` that has no rule for the packet.
    pub(super) fn hubble_denied(&self, port: u16) -> Value {
        let denied = json!({
            "verdict": "DROPPED", "drop_reason_desc": "POLICY_DENIED", "event_type": {"type": 5},
            "is_reply": null, "trace_reason": null, "trace_observation_point": null,
        });
        with(self.hubble(port), &denied)
    }

    /// The report of the node of `db`.
    pub(super) fn goldmane(&self, port: u16) -> Value {
        let profile = format!("kns.{}", self.namespace);
        let hits = json!([{"kind": "Profile", "name": profile, "action": "Allow"}]);
        let key = json!({
            "source_name": "web-7d9f8b6c5-*", "source_namespace": self.namespace, "source_type": "WorkloadEndpoint",
            "dest_name": "db-7d9f8b6c5-*", "dest_namespace": self.namespace, "dest_type": "WorkloadEndpoint",
            "dest_service_name": "-", "dest_service_namespace": "-", "dest_service_port_name": "-",
            "dest_port": port, "proto": "tcp", "reporter": "Dst", "action": "Allow",
            "policies": {"enforced_policies": hits, "pending_policies": hits},
        });
        json!({"flow": {
            "Key": key, "source_labels": ["app=web"], "dest_labels": ["app=db"],
            "packets_in": 5, "packets_out": 6, "bytes_in": 500, "bytes_out": 700, "num_connections_started": 1,
        }})
    }

    /// A connection for which the `NetworkPolicy` of `db` has no rule.
    pub(super) fn goldmane_denied(&self, port: u16) -> Value {
        let hits = [self.end_of_tier("NetworkPolicy", "deployment-db-ingress")];
        let policies = json!({"enforced_policies": hits, "pending_policies": hits});
        with_key(self.goldmane(port), &json!({"action": "Deny", "policies": policies}))
    }

    /// Calico's default deny, caused by a policy.
    pub(super) fn end_of_tier(&self, kind: &str, name: &str) -> Value {
        json!({
            "kind": "EndOfTier", "tier": "default", "action": "Deny", "rule_index": -1,
            "trigger": {"kind": kind, "namespace": self.namespace, "name": name, "tier": "default"},
        })
    }

    /// The access line of the ztunnel of `db`.
    pub(super) fn ztunnel(&self, port: u16) -> Value {
        json!({
            "level": "info", "time": time(0), "scope": "access", "message": "connection complete",
            "src.addr": format!("10.1.0.6:{}", self.client_port()), "src.workload": pod("web"),
            "src.namespace": self.namespace, "src.identity": format!("spiffe://{}", self.principal("web")),
            "dst.addr": "10.1.0.7:15008", "dst.hbone_addr": format!("10.1.0.7:{port}"), "dst.workload": pod("db"),
            "dst.namespace": self.namespace, "dst.identity": format!("spiffe://{}", self.principal("db")),
            "direction": "inbound", "bytes_sent": 16, "bytes_recv": 16, "duration": "0ms",
        })
    }

    /// The policy line and the access line of a connection that no rule allows.
    pub(super) fn ztunnel_denied(&self, port: u16) -> [Value; 2] {
        let rejected = json!({
            "level": "error", "bytes_sent": 0, "bytes_recv": 0,
            "error": "connection closed due to policy rejection: allow policies exist, but none allowed",
        });
        let access = with(self.ztunnel(port), &rejected);
        [self.policy_line("no allow policies matched", &access), access]
    }

    /// The line with the decision about the connection of an access line.
    pub(super) fn policy_line(&self, message: &str, access: &Value) -> Value {
        json!({
            "level": "info", "time": access["time"], "scope": "ztunnel::state", "message": message,
            "proxy": {"wl": format!("{}/{}", self.namespace, pod("db"))},
            "inbound": {"id": "0123456789abcdef0123456789abcdef", "peer": access["src.addr"]},
        })
    }

    pub(super) fn principal(&self, account: &str) -> String {
        format!("cluster.local/ns/{}/sa/{account}", self.namespace)
    }

    fn client_port(&self) -> u16 {
        self.client_port.fetch_add(1, Ordering::Relaxed)
    }
}
