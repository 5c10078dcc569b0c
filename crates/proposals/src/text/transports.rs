//! Sets of protocols and ports as text.

use std::ops::RangeInclusive;

use netenf_policy::{Protocol, TransportSet};

/// The transports as one word: `80/TCP,8000-8080/TCP`, `all-UDP`, `everything` or `nothing`.
pub fn transports_text(transports: &TransportSet) -> String {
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

fn port_range(range: &RangeInclusive<u16>) -> String {
    if range.start() == range.end() {
        range.start().to_string()
    } else {
        format!("{}-{}", range.start(), range.end())
    }
}
