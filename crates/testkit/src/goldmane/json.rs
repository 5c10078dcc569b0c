//! Reads Goldmane's flows from protobuf JSON, independently of the reader of recordings.

use anyhow::Context as _;
use netenf_proto::goldmane::{
    Action, EndpointType, Flow, FlowKey, PolicyHit, PolicyKind, PolicyTrace, Reporter,
};
use serde_json::Value;

pub(super) fn flow(flow: &Value) -> anyhow::Result<Flow> {
    if flow.get("startTime").is_some() {
        return self::flow(&with_field_names(flow));
    }
    Ok(Flow {
        key: flow.get("Key").map(key).transpose()?,
        start_time: number(&flow["start_time"])?,
        end_time: number(&flow["end_time"])?,
        source_labels: elements(&flow["source_labels"]).map(text).collect(),
        dest_labels: elements(&flow["dest_labels"]).map(text).collect(),
        packets_in: number(&flow["packets_in"])?,
        packets_out: number(&flow["packets_out"])?,
        bytes_in: number(&flow["bytes_in"])?,
        bytes_out: number(&flow["bytes_out"])?,
        num_connections_started: number(&flow["num_connections_started"])?,
        num_connections_completed: number(&flow["num_connections_completed"])?,
        num_connections_live: number(&flow["num_connections_live"])?,
    })
}

/// Protobuf JSON also has the names of fields in lowerCamelCase.
fn with_field_names(value: &Value) -> Value {
    let field = |name: &str| -> String {
        let letter = |(position, letter): (usize, char)| {
            if position > 0 && letter.is_ascii_uppercase() {
                format!("_{}", letter.to_ascii_lowercase())
            } else {
                letter.to_string()
            }
        };
        name.char_indices().map(letter).collect()
    };
    match value {
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (field(name), with_field_names(value))).collect()
        }
        Value::Array(items) => items.iter().map(with_field_names).collect(),
        _ => value.clone(),
    }
}

fn key(key: &Value) -> anyhow::Result<FlowKey> {
    let hits = |name| elements(&key["policies"][name]).map(hit).collect::<Result<_, _>>();
    Ok(FlowKey {
        source_name: text(&key["source_name"]),
        source_namespace: text(&key["source_namespace"]),
        source_type: variant(&key["source_type"], EndpointType::from_str_name)?,
        dest_name: text(&key["dest_name"]),
        dest_namespace: text(&key["dest_namespace"]),
        dest_type: variant(&key["dest_type"], EndpointType::from_str_name)?,
        dest_port: number(&key["dest_port"])?,
        dest_service_name: text(&key["dest_service_name"]),
        dest_service_namespace: text(&key["dest_service_namespace"]),
        dest_service_port_name: text(&key["dest_service_port_name"]),
        dest_service_port: number(&key["dest_service_port"])?,
        proto: text(&key["proto"]),
        reporter: variant(&key["reporter"], Reporter::from_str_name)?,
        action: variant(&key["action"], Action::from_str_name)?,
        policies: Some(PolicyTrace {
            enforced_policies: hits("enforced_policies")?,
            pending_policies: hits("pending_policies")?,
        }),
    })
}

fn hit(policy: &Value) -> anyhow::Result<PolicyHit> {
    // Calico 3.32 removed two kinds from the protocol.
    let kind = |name: &str| match name {
        "AdminNetworkPolicy" => Some(7),
        "BaselineAdminNetworkPolicy" => Some(8),
        _ => PolicyKind::from_str_name(name).map(i32::from),
    };
    Ok(PolicyHit {
        kind: variant(&policy["kind"], kind)?,
        namespace: text(&policy["namespace"]),
        name: text(&policy["name"]),
        tier: text(&policy["tier"]),
        action: variant(&policy["action"], Action::from_str_name)?,
        policy_index: number(&policy["policy_index"])?,
        rule_index: number(&policy["rule_index"])?,
        trigger: policy.get("trigger").map(hit).transpose()?.map(Box::new),
    })
}

fn variant<T: Into<i32>>(value: &Value, parse: fn(&str) -> Option<T>) -> anyhow::Result<i32> {
    match value.as_str() {
        Some(name) => parse(name).map(T::into).with_context(|| format!("unknown value {name}")),
        None => Ok(number(value)?.try_into()?),
    }
}

fn number(value: &Value) -> anyhow::Result<i64> {
    Ok(value.as_str().map(str::parse).transpose()?.or(value.as_i64()).unwrap_or_default())
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}
