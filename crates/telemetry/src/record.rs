//! Log records with the attributes that docs/reference/telemetry.md lists. Unknown values have no
//! attribute.

use std::fmt::Write as _;
use std::time::{SystemTime, UNIX_EPOCH};

use jiff::Timestamp;
use netenf_api::{AcknowledgedViolation, Backend, Mode, PeerRef, Violation};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::common::v1::{AnyValue, InstrumentationScope, KeyValue};
use opentelemetry_proto::tonic::logs::v1::{LogRecord, SeverityNumber};
use opentelemetry_proto::tonic::resource::v1::Resource;

use crate::config::Config;
use crate::metrics::Event;

/// The maximum length of a text, in bytes. A reason of [`netenf_api::violation::MAX_REASON_LENGTH`]
/// characters fits. Names in the cluster may be longer, and the queue must not fill the memory.
const MAX_TEXT_LENGTH: usize = 4096;

/// The version of the attributes. It changes when one is removed or gets another meaning.
const SCHEMA_VERSION: &str = "1";

/// The attributes of a record, in the order in which they were added.
#[derive(Default)]
struct Attributes(Vec<KeyValue>);

/// Builds the attributes of this service.
pub(crate) fn resource(config: &Config) -> Resource {
    let mut attributes = Attributes::default();
    attributes.text("service.name", crate::SERVICE_NAME);
    attributes.text("service.version", &config.service_version);
    attributes.text("netenf.schema.version", SCHEMA_VERSION);
    attributes.optional_text("service.instance.id", config.service_instance.as_deref());
    Resource { attributes: attributes.0, ..Resource::default() }
}

/// Builds the instrumentation scope of the records.
pub(crate) fn scope(version: String) -> InstrumentationScope {
    InstrumentationScope { name: crate::SERVICE_NAME.to_owned(), version, ..Default::default() }
}

/// Builds the record of a violation; its time is when the violation was last seen.
pub(crate) fn violation_observed(
    violation: &Violation,
    policy: (&str, &str),
    backend: Backend,
) -> LogRecord {
    let verb = match violation.action {
        Mode::Monitor => "does not allow",
        Mode::Protect => "denied",
    };
    let body = format!("policy {}/{} {verb} {}", policy.0, policy.1, connection(violation));
    let attributes = common_attributes(violation, policy, backend);
    let time = violation.last_seen.0.as_nanosecond();
    record(Event::Observed, SeverityNumber::Warn, time, &body, attributes)
}

/// Builds the record of an acknowledgement; its time is that of the acknowledgement.
pub(crate) fn violation_acknowledged(
    acknowledged: &AcknowledgedViolation,
    policy: (&str, &str),
    backend: Backend,
) -> LogRecord {
    let AcknowledgedViolation { violation, reason, acknowledged_at, acknowledged_by, .. } =
        acknowledged;
    let by = acknowledged_by.as_deref();
    let body = format!(
        "{} acknowledged that policy {}/{} does not allow {}",
        by.unwrap_or("a person"),
        policy.0,
        policy.1,
        connection(violation)
    );
    let mut attributes = common_attributes(violation, policy, backend);
    attributes.text("acknowledgement.reason", reason);
    attributes.optional_text("acknowledgement.by", by);
    attributes.time("acknowledgement.time", acknowledged_at.0);
    let time = acknowledged_at.0.as_nanosecond();
    record(Event::Acknowledged, SeverityNumber::Info, time, &body, attributes)
}

fn record(
    event: Event,
    severity: SeverityNumber,
    nanoseconds: i128,
    body: &str,
    attributes: Attributes,
) -> LogRecord {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let (_, severity_text) = severity.as_str_name().split_at("SEVERITY_NUMBER_".len());
    LogRecord {
        event_name: event.name().to_owned(),
        time_unix_nano: u64::try_from(nanoseconds).unwrap_or_default(),
        observed_time_unix_nano: u64::try_from(now.as_nanos()).unwrap_or_default(),
        severity_number: severity.into(),
        severity_text: severity_text.to_owned(),
        body: Some(value(Value::StringValue(printable(body)))),
        attributes: attributes.0,
        ..LogRecord::default()
    }
}

/// Builds the attributes that both events have.
fn common_attributes(violation: &Violation, policy: (&str, &str), backend: Backend) -> Attributes {
    let mut attributes = Attributes::default();
    attributes.text("enforcement.provider", backend.as_str());
    attributes.text("action", violation.action.as_str());
    attributes.peer("source", &violation.source);
    attributes.peer("destination", &violation.dest);
    attributes.text("network.transport", violation.protocol.as_str());
    attributes.number("destination.port", violation.dst_port.map(i64::from));
    attributes.text("policy.ref.namespace", policy.0);
    attributes.text("policy.ref.name", policy.1);
    attributes.text("violation.id", &violation.id);
    attributes.text("violation.direction", violation.direction.as_str());
    attributes.text("violation.reason", violation.reason.as_str());
    attributes.number("violation.count", Some(violation.count));
    attributes.time("violation.first_seen", violation.first_seen.0);
    attributes.time("violation.last_seen", violation.last_seen.0);
    if let Some(decision) = &violation.decided_by {
        attributes.text("violation.decided_by.tier", decision.tier.as_str());
        attributes.optional_text("violation.decided_by.kind", decision.kind.as_deref());
        attributes.optional_text("violation.decided_by.namespace", decision.namespace.as_deref());
        attributes.optional_text("violation.decided_by.name", decision.name.as_deref());
        attributes.number("violation.decided_by.rule", decision.rule.map(i64::from));
    }
    attributes
}

/// Describes the connection in words.
fn connection(violation: &Violation) -> String {
    let Violation { source, dest, protocol, dst_port, .. } = violation;
    let mut text = format!("{protocol} from {} to {}", endpoint(source), endpoint(dest));
    if let Some(port) = dst_port {
        // Writing to a string cannot fail.
        let _ = write!(text, " port {port}");
    }
    text
}

/// Describes one side of the connection: its kind, and its name, domain name or address.
fn endpoint(peer: &PeerRef) -> String {
    let kind = peer.kind.as_deref();
    let name = match (&peer.namespace, &peer.name) {
        (Some(namespace), Some(name)) => Some(format!("{namespace}/{name}")),
        (None, Some(name)) => Some(name.clone()),
        (_, None) => {
            peer.names.first().or(peer.address.as_ref()).or(peer.identity.as_ref()).cloned()
        }
    };
    match (kind, name) {
        (Some(kind), Some(name)) => format!("{kind} {name}"),
        (Some(kind), None) => kind.to_owned(),
        (None, Some(name)) => name,
        (None, None) => "an unknown peer".to_owned(),
    }
}

// === impl Attributes ===

impl Attributes {
    /// Adds a text, unless it is empty.
    fn text(&mut self, key: &str, text: &str) {
        if !text.is_empty() {
            self.add(key, Value::StringValue(truncate(text).to_owned()));
        }
    }

    fn optional_text(&mut self, key: &str, text: Option<&str>) {
        self.text(key, text.unwrap_or_default());
    }

    fn number(&mut self, key: &str, number: Option<i64>) {
        if let Some(number) = number {
            self.add(key, Value::IntValue(number));
        }
    }

    /// Adds a time, unless it is 1970, which stands for an unknown time.
    fn time(&mut self, key: &str, time: Timestamp) {
        if time != Timestamp::UNIX_EPOCH {
            self.text(key, &time.to_string());
        }
    }

    fn peer(&mut self, prefix: &str, peer: &PeerRef) {
        self.optional_text(&format!("{prefix}.workload.name"), peer.name.as_deref());
        self.optional_text(&format!("{prefix}.workload.namespace"), peer.namespace.as_deref());
        self.optional_text(&format!("{prefix}.workload.kind"), peer.kind.as_deref());
        self.optional_text(&format!("{prefix}.workload.identity"), peer.identity.as_deref());
        self.optional_text(&format!("{prefix}.address"), peer.address.as_deref());
    }

    fn add(&mut self, key: &str, content: Value) {
        let value = Some(value(content));
        self.0.push(KeyValue { key: key.to_owned(), value, ..KeyValue::default() });
    }
}

fn value(content: Value) -> AnyValue {
    AnyValue { value: Some(content) }
}

fn truncate(text: &str) -> &str {
    &text[..text.floor_char_boundary(MAX_TEXT_LENGTH)]
}

/// Escapes control characters, because collectors print the body.
fn printable(text: &str) -> String {
    let escaped = |character: char| {
        if character.is_control() {
            character.escape_default().to_string()
        } else {
            character.to_string()
        }
    };
    truncate(text).chars().map(escaped).collect()
}

#[cfg(test)]
mod tests;
