//! Allowed ports and protocols as text and as JSON.

use netenf_analysis::reachability::AllowedTransports;
use netenf_policy::{Protocol, TransportSet};
use netenf_proposals::text::transports_text as text;
use serde_json::{Value, json};

/// The allowed ports as text; those between only some pods are last: `80/TCP,443/TCP (some pods)`.
pub(crate) fn ports_text(allowed: &AllowedTransports) -> String {
    let partial = format!("{} (some pods)", text(&partial(allowed)));
    match (allowed.is_partial(), allowed.every_pair.is_empty()) {
        (false, _) => text(&allowed.every_pair),
        (true, true) => partial,
        (true, false) => format!("{},{partial}", text(&allowed.every_pair)),
    }
}

/// What is allowed between some pods only, in whole ranges: a range is not split at the ports that
/// all pods may use.
fn partial(allowed: &AllowedTransports) -> TransportSet {
    let mut partial = allowed.any_pair.difference(&allowed.every_pair);
    for protocol in Protocol::ALL {
        for range in allowed.any_pair.ports(protocol) {
            if partial.ports(protocol).filter(|part| range.contains(part.start())).count() > 1 {
                partial.insert(protocol, range.clone());
            }
        }
    }
    partial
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

#[cfg(test)]
mod tests;
