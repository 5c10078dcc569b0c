//! Allowed ports and protocols as text and as JSON.

use netenf_analysis::reachability::{AllowedTransports, LinkEndpoint};
use netenf_policy::{Protocol, TransportSet};
use netenf_proposals::text::transports_text as text;
use serde::Serialize;

/// A port, a range of ports, or a whole protocol.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PortsJson {
    protocol: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    port: Option<u16>,
    #[serde(skip_serializing_if = "Option::is_none")]
    end_port: Option<u16>,
    /// False or absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    all_pods: Option<bool>,
}

/// The allowed ports as text; those between only some pods are last:
/// `80/TCP,443/TCP (only for some pods)`.
pub(crate) fn ports_text(allowed: &AllowedTransports) -> String {
    with_remark(allowed, "only for some pods")
}

/// The same for the ports that `source` may use. A node may always reach its own pods.
pub(crate) fn ports_from(source: &LinkEndpoint, allowed: &AllowedTransports) -> String {
    if matches!(source, LinkEndpoint::Nodes(_)) && allowed.any_pair == TransportSet::all() {
        with_remark(allowed, "some pods, such as those on the same node")
    } else {
        ports_text(allowed)
    }
}

fn with_remark(allowed: &AllowedTransports, remark: &str) -> String {
    let partial = format!("{} ({remark})", text(&partial(allowed)));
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
pub(crate) fn ports_json(allowed: &AllowedTransports) -> Vec<PortsJson> {
    let mut entries = json(&allowed.every_pair);
    let partial = json(&allowed.any_pair.difference(&allowed.every_pair)).into_iter();
    entries.extend(partial.map(|entry| PortsJson { all_pods: Some(false), ..entry }));
    entries
}

/// The transports as JSON, one entry per range of ports; an entry without ports is a whole
/// protocol.
fn json(transports: &TransportSet) -> Vec<PortsJson> {
    let whole = |protocol| PortsJson { protocol, port: None, end_port: None, all_pods: None };
    let mut entries = Vec::new();
    for protocol in Protocol::ALL {
        let name = protocol.name();
        if transports.has_all_ports(protocol) {
            entries.push(whole(name));
            continue;
        }
        entries.extend(transports.ports(protocol).map(|range| {
            let (first, last) = (*range.start(), *range.end());
            let end_port = if first == last { None } else { Some(last) };
            PortsJson { port: Some(first), end_port, ..whole(name) }
        }));
    }
    if transports.has_other_protocols() {
        entries.push(whole("Other"));
    }
    entries
}

#[cfg(test)]
mod tests;
