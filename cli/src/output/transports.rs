//! Allowed ports and protocols as text and as JSON.

use std::ops::RangeInclusive;

use netenf_analysis::reachability::AllowedTransports;
use netenf_policy::{Protocol, TransportSet};
use serde_json::{Value, json};

/// The allowed ports as text; those between only some pods are last: `80/TCP,443/TCP (some pods)`.
pub(crate) fn ports_text(allowed: &AllowedTransports) -> String {
    let partial =
        format!("{} (some pods)", text(&allowed.any_pair.difference(&allowed.every_pair)));
    match (allowed.is_partial(), allowed.every_pair.is_empty()) {
        (false, _) => text(&allowed.every_pair),
        (true, true) => partial,
        (true, false) => format!("{},{partial}", text(&allowed.every_pair)),
    }
}

/// The allowed ports as JSON, one entry per range; `allPods` is false if only some pods may
/// connect.
pub(crate) fn ports_json(allowed: &AllowedTransports) -> Vec<Value> {
    let mut entries = json(&allowed.every_pair);
    let partial = json(&allowed.any_pair.difference(&allowed.every_pair)).into_iter();
    entries.extend(partial.map(|mut entry| {
        entry["allPods"] = json!(false);
        entry
    }));
    entries
}

/// The transports as one word: `80/TCP,8000-8080/TCP`, `all-UDP`, `everything` or `nothing`.
fn text(transports: &TransportSet) -> String {
    if transports.is_all() {
        return "everything".to_owned();
    }
    let mut words = Vec::new();
    for protocol in Protocol::ALL {
        let name = protocol.name();
        if transports.has_all_ports(protocol) {
            words.push(format!("all-{name}"));
            continue;
        }
        words.extend(
            transports.ports(protocol).map(|range| format!("{}/{name}", port_range(range))),
        );
    }
    if transports.has_other_protocols() {
        words.push("other-protocols".to_owned());
    }
    if words.is_empty() { "nothing".to_owned() } else { words.join(",") }
}

/// The transports as JSON, one entry per range of ports; an entry without ports is a whole
/// protocol.
fn json(transports: &TransportSet) -> Vec<Value> {
    let mut entries = Vec::new();
    for protocol in Protocol::ALL {
        let name = protocol.name();
        if transports.has_all_ports(protocol) {
            entries.push(json!({"protocol": name}));
            continue;
        }
        entries.extend(transports.ports(protocol).map(|range| {
            if range.start() == range.end() {
                json!({"protocol": name, "port": range.start()})
            } else {
                json!({"protocol": name, "port": range.start(), "endPort": range.end()})
            }
        }));
    }
    if transports.has_other_protocols() {
        entries.push(json!({"protocol": "Other"}));
    }
    entries
}

fn port_range(range: &RangeInclusive<u16>) -> String {
    if range.start() == range.end() {
        range.start().to_string()
    } else {
        format!("{}-{}", range.start(), range.end())
    }
}

#[cfg(test)]
mod tests;
