//! Proto JSON allows several spellings of a message. All are decoded to the same record.

use netenf_flows::{Format, Record, goldmane, hubble, ztunnel};
use rstest::rstest;
use serde_json::{Map, Number, Value};

use crate::recording::lines;

/// The names and numbers of enum values, by field.
const ENUMS: &[(&str, &[(&str, u64)])] = &[
    (
        "verdict",
        &[
            ("FORWARDED", 1),
            ("DROPPED", 2),
            ("ERROR", 3),
            ("AUDIT", 4),
            ("REDIRECTED", 5),
            ("TRACED", 6),
            ("TRANSLATED", 7),
        ],
    ),
    ("Type", &[("L3_L4", 1), ("L7", 2), ("SOCK", 3)]),
    ("type", &[("REQUEST", 1), ("RESPONSE", 2)]),
    ("traffic_direction", &[("INGRESS", 1), ("EGRESS", 2)]),
    (
        "drop_reason_desc",
        &[
            ("INVALID_SOURCE_IP", 132),
            ("POLICY_DENIED", 133),
            ("POLICY_DENY", 181),
            ("AUTH_REQUIRED", 189),
        ],
    ),
    ("source", &[("PERF_EVENT_RING_BUFFER", 1)]),
    ("state_change", &[("NODE_UNAVAILABLE", 2), ("NODE_ERROR", 4)]),
    ("source_type", ENDPOINTS),
    ("dest_type", ENDPOINTS),
    ("action", &[("Allow", 1), ("Deny", 2), ("Pass", 3)]),
    ("reporter", &[("Src", 1), ("Dst", 2)]),
    (
        "kind",
        &[
            ("CalicoNetworkPolicy", 1),
            ("GlobalNetworkPolicy", 2),
            ("StagedNetworkPolicy", 3),
            ("StagedGlobalNetworkPolicy", 4),
            ("StagedKubernetesNetworkPolicy", 5),
            ("NetworkPolicy", 6),
            ("AdminNetworkPolicy", 7),
            ("BaselineAdminNetworkPolicy", 8),
            ("Profile", 9),
            ("EndOfTier", 10),
        ],
    ),
];

const ENDPOINTS: &[(&str, u64)] =
    &[("WorkloadEndpoint", 1), ("HostEndpoint", 2), ("NetworkSet", 3), ("Network", 4)];

/// Changes every field of a document.
fn rewrite(value: Value, change: &impl Fn(&str, Value) -> (String, Value)) -> Value {
    match value {
        Value::Object(map) => {
            let entries = map.into_iter().map(|(key, value)| change(&key, rewrite(value, change)));
            Value::Object(entries.collect::<Map<_, _>>())
        }
        Value::Array(values) => values.into_iter().map(|value| rewrite(value, change)).collect(),
        value => value,
    }
}

fn camel_case(key: &str, value: Value) -> (String, Value) {
    let mut words = key.split('_');
    let mut camel = words.next().unwrap_or_default().to_owned();
    for word in words {
        camel.push_str(&word[..1].to_uppercase());
        camel.push_str(&word[1..]);
    }
    (camel, value)
}

fn numbers_as_strings(key: &str, value: Value) -> (String, Value) {
    let value = match value {
        Value::Number(number) => Value::String(number.to_string()),
        value => value,
    };
    (key.to_owned(), value)
}

/// Whole numbers as pandas and spreadsheets write them.
fn numbers_with_point(key: &str, value: Value) -> (String, Value) {
    let number = value.as_f64().and_then(Number::from_f64);
    (key.to_owned(), number.map_or(value, Value::Number))
}

fn numbers_with_point_as_strings(key: &str, value: Value) -> (String, Value) {
    numbers_as_strings(key, numbers_with_point(key, value).1)
}

/// Strings with numbers as numbers, except `proto`, which is always a string.
fn strings_as_numbers(key: &str, value: Value) -> (String, Value) {
    let number = match &value {
        Value::String(text) if key != "proto" => text.parse::<i64>().ok(),
        _ => None,
    };
    (key.to_owned(), number.map_or(value, |number| Value::Number(Number::from(number))))
}

fn enums_as_numbers(key: &str, value: Value) -> (String, Value) {
    let members = ENUMS.iter().find(|(name, _)| *name == key).map(|(_, members)| *members);
    let number = members.and_then(|members| {
        let name = value.as_str()?;
        members.iter().find(|(member, _)| *member == name).map(|(_, number)| *number)
    });
    (key.to_owned(), number.map_or(value, |number| Value::Number(number.into())))
}

fn strings_with_point(key: &str, value: Value) -> (String, Value) {
    numbers_with_point(key, strings_as_numbers(key, value).1)
}

fn enums_with_point(key: &str, value: Value) -> (String, Value) {
    numbers_with_point(key, enums_as_numbers(key, value).1)
}

fn key_in_lower_case(key: &str, value: Value) -> (String, Value) {
    (if key == "Key" { "key" } else { key }.to_owned(), value)
}

#[rstest]
#[case::hubble_camel_case("hubble.jsonl", &hubble::FORMAT, camel_case)]
#[case::hubble_numbers_as_strings("hubble.jsonl", &hubble::FORMAT, numbers_as_strings)]
#[case::hubble_strings_as_numbers("hubble.jsonl", &hubble::FORMAT, strings_as_numbers)]
#[case::hubble_enums_as_numbers("hubble.jsonl", &hubble::FORMAT, enums_as_numbers)]
#[case::hubble_numbers_with_point("hubble.jsonl", &hubble::FORMAT, numbers_with_point)]
#[case::hubble_enums_with_point("hubble.jsonl", &hubble::FORMAT, enums_with_point)]
#[case::hubble_numbers_with_point_as_strings("hubble.jsonl", &hubble::FORMAT, numbers_with_point_as_strings)]
#[case::ztunnel_numbers_with_point("ztunnel.jsonl", &ztunnel::FORMAT, numbers_with_point)]
#[case::goldmane_camel_case("goldmane.jsonl", &goldmane::FORMAT, camel_case)]
#[case::goldmane_key_in_lower_case("goldmane.jsonl", &goldmane::FORMAT, key_in_lower_case)]
#[case::goldmane_strings_as_numbers("goldmane.jsonl", &goldmane::FORMAT, strings_as_numbers)]
#[case::goldmane_enums_as_numbers("goldmane.jsonl", &goldmane::FORMAT, enums_as_numbers)]
#[case::goldmane_enums_with_point("goldmane.jsonl", &goldmane::FORMAT, enums_with_point)]
#[case::goldmane_numbers_with_point("goldmane.jsonl", &goldmane::FORMAT, strings_with_point)]
fn every_spelling_gives_the_same_record(
    #[case] recording: &str,
    #[case] format: &'static Format,
    #[case] change: fn(&str, Value) -> (String, Value),
) {
    let (mut decoder, mut second) = (format.decoder(), format.decoder());
    let mut changed = 0;
    for line in lines(recording) {
        let original = decoder.decode(line.as_bytes()).unwrap();
        let document: Value = serde_json::from_str(&line).unwrap();
        let same = document.to_string();
        let other = rewrite(document, &change).to_string();
        assert_eq!(second.decode(other.as_bytes()).unwrap(), original, "{other}");
        changed += usize::from(other != same);
    }
    assert!(changed > 0);
}

#[rstest]
#[case::port(
    &hubble::FORMAT,
    r#"{"flow":{"l4":{"TCP":{"destination_port":5432.5}}}}"#,
    "destination_port: invalid value: floating point `5432.5`, expected a port from 0 to 65535 at column 47"
)]
#[case::port_as_text(
    &hubble::FORMAT,
    r#"{"flow":{"l4":{"UDP":{"source_port":"53.5"}}}}"#,
    "source_port: invalid value: string \"53.5\", expected a port from 0 to 65535 at column 42"
)]
#[case::enum_value(
    &hubble::FORMAT,
    r#"{"flow":{"verdict":1.5}}"#,
    "verdict: invalid value: floating point `1.5`, expected a name or number of an enum at column 22"
)]
#[case::port_of_goldmane(
    &goldmane::FORMAT,
    r#"{"flow":{"Key":{"dest_port":0.1}}}"#,
    "dest_port: invalid value: floating point `0.1`, expected a port from 0 to 65535 at column 31"
)]
#[case::bytes(
    &ztunnel::FORMAT,
    r#"{"scope":"access","message":"connection complete","bytes_sent":1.25}"#,
    "bytes_sent: invalid value: floating point `1.25`, expected an unsigned 64-bit integer at column 67"
)]
fn a_number_with_a_fraction_is_an_error(
    #[case] format: &'static Format,
    #[case] line: &str,
    #[case] expected: &str,
) {
    assert_eq!(format.decoder().decode(line.as_bytes()).unwrap_err().to_string(), expected);
}

#[test]
fn a_flow_without_its_response_gives_the_same_record() {
    let mut decoder = hubble::FORMAT.decoder();
    let mut flows = 0;
    for line in lines("hubble.jsonl") {
        let document: Value = serde_json::from_str(&line).unwrap();
        let Some(flow) = document.get("flow") else { continue };
        let wrapped = decoder.decode(line.as_bytes()).unwrap();
        assert_eq!(decoder.decode(flow.to_string().as_bytes()).unwrap(), wrapped);
        flows += usize::from(matches!(wrapped, Some(Record::Flow(_))));
    }
    assert_eq!(flows, 56);
}
