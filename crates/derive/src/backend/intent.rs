//! Intents for a person to complete, with what the manifests leave unknown.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::{GROUP, VERSION};
use netenf_objects::Language;

use crate::derivation::Derivation;
use crate::edge::Edge;
use crate::peer::{EdgeEnd, Unknown, WorkloadId};

const INSTRUCTIONS: &str = "\
# Remove the # before each line that applies, and add this file to the manifests.
# PEER is [NAMESPACE/]KIND/NAME, NAMESPACE/KEY=VALUE, namespace/NAME, all-pods, a CIDR, a domain name, world or apiserver.
# Under ignore belong the ports that need no client, the peers that need no further rule, and wrong guesses.
";

/// The entries of each list of an intent.
type Lists = BTreeMap<&'static str, BTreeSet<String>>;

/// A NetworkIntent for each workload with gaps, hints or domain names that its
/// enforcer cannot match, as YAML; empty if there is none. All
/// entries are comments, so that the text as it is changes nothing.
pub fn templates(derivation: &Derivation<'_>) -> String {
    let mut intents: BTreeMap<&WorkloadId, Lists> = BTreeMap::new();
    let hints = derivation.edges.iter().filter(|edge| !derivation.is_accepted(edge));
    let names = derivation.edges.iter().filter(|edge| {
        derivation.enforcer.language == Language::NetworkPolicy
            && derivation.is_accepted(edge)
            && derivation.lacks_addresses(edge)
    });
    for edge in derivation
        .questions()
        .chain(hints)
        .chain(names)
        .filter(|edge| !derivation.is_of_test(edge) && !derivation.needs_no_boundary_rule(edge))
        .filter(|edge| may_be_cut(derivation, edge))
    {
        let number = edge.port.map(|port| port.to_string());
        let port = number.as_ref().map_or_default(|port| format!(":{port}"));
        let (workload, entries) = match (&edge.source, &edge.destination) {
            (EdgeEnd::Unknown(Unknown::Clients), EdgeEnd::Workload(server)) => (
                server,
                vec![
                    ("from", quoted(&format!("PEER{port}"))),
                    ("ignore", quoted(&number.unwrap_or_default())),
                ],
            ),
            (EdgeEnd::Unknown(peer), EdgeEnd::Workload(server)) => {
                let name = quoted(peer.name());
                (
                    server,
                    vec![("from", format!("{}  # for {name}", quoted("PEER"))), ("ignore", name)],
                )
            }
            (EdgeEnd::Workload(client), EdgeEnd::DomainName(name))
                if derivation.is_accepted(edge) =>
            {
                let name = quoted(name);
                let entry = format!("{}  # for {name}", quoted(&format!("CIDR{port}")));
                (client, vec![("to", entry), ("ignore", name)])
            }
            (EdgeEnd::Workload(client), EdgeEnd::Unknown(peer)) => {
                let name = quoted(peer.name());
                let entry = format!("{}  # for {name}", quoted(&format!("PEER{port}")));
                (client, vec![("to", entry), ("ignore", name)])
            }
            (EdgeEnd::Workload(client), server) => (
                client,
                vec![("to", guess(server, &port)), ("ignore", quoted(&server.to_string()))],
            ),
            (client, EdgeEnd::Workload(server)) => (server, vec![("from", guess(client, &port))]),
            _ => continue,
        };
        for (list, entry) in entries {
            intents.entry(workload).or_default().entry(list).or_default().insert(entry);
        }
    }
    let documents: Vec<String> = intents.iter().map(|(id, lists)| document(id, lists)).collect();
    if documents.is_empty() {
        String::new()
    } else {
        INSTRUCTIONS.to_owned() + &documents.join("---\n")
    }
}

fn may_be_cut(derivation: &Derivation<'_>, edge: &Edge) -> bool {
    derivation.options.closes_egress()
        || matches!(edge.destination, EdgeEnd::Unknown(_))
        || derivation.workloads_of(&edge.destination).iter().any(|server| server.is_managed)
}

fn document(id: &WorkloadId, lists: &Lists) -> String {
    let kind = id.kind.to_lowercase();
    let mut lines = vec![
        format!("apiVersion: {GROUP}/{VERSION}"),
        "kind: NetworkIntent".to_owned(),
        format!(
            "metadata: {{name: {}, namespace: {}}}",
            quoted(&format!("{kind}-{}", id.name)),
            quoted(&id.namespace)
        ),
        "spec:".to_owned(),
        format!("  workload: {}", quoted(&format!("{kind}/{}", id.name))),
    ];
    for name in ["from", "to", "ignore"] {
        let Some(entries) = lists.get(name) else { continue };
        lines.push(format!("  {name}:"));
        lines.extend(entries.iter().map(|entry| format!("  # - {entry}")));
    }
    lines.join("\n") + "\n"
}

fn guess(peer: &EdgeEnd, port: &str) -> String {
    let entry = match peer {
        EdgeEnd::Block(block) if block.addr().is_ipv6() => format!("[{block}]{port}"),
        _ => format!("{peer}{port}"),
    };
    format!("{}  # a guess", quoted(&entry))
}

fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}
