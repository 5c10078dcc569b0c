//! A workload connects to its own node: to the kubelet, or to an agent with a host port.

use super::Reader;
use crate::address::Address;
use crate::compiler::Compiler;
use crate::edge::Evidence;
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Symbol, Unknown};
use crate::port::Port;
use crate::setting::{NODE_HOST, Setting};

pub(super) fn add(
    compiler: &mut Compiler<'_, '_>,
    reader: Reader<'_, '_>,
    setting: &Setting<'_>,
    address: &Address,
    evidence: Evidence,
) {
    let (own, key) = (EdgeEnd::Workload(reader.workload.id.clone()), Key::new(&address.key));
    if reader.workload.is_host_network || key.is_doubtful() {
        return;
    }
    let matched = evidence.matched.replace(NODE_HOST, "NODE");
    let evidence = evidence.matching(matched);
    if let Some(number) = address.port.or(address.sibling_port).or(address.default_port()) {
        for (server, port) in servers(compiler, Port::new(address.protocol(), number)) {
            compiler.add(&own, &server, Some(port), &evidence);
        }
        return;
    }
    // `AGENT_HOST` is connected to, while `HOST_IP` and `NODE_ADDRESS` only say where the pod runs.
    let names_server = key.words().len() > 1 && !key.has_word("node") && key.words()[0] != "host";
    if names_server && key.is_certainly_address() && !reader.inserted.contains(&setting.key) {
        let message = format!(
            "{} is the address of its node and has no port ({})",
            address.key,
            evidence.place()
        );
        let finding = Finding::new(FindingKind::Undeclared, &own, message)
            .about(&address.key, "declare nodes or the agent there in an intent");
        compiler.add_gap(&own, Unknown::Host(address.key.clone()), None, &evidence, finding);
    }
}

/// The pods that have this host port, with their own port; or else the nodes.
fn servers(compiler: &Compiler<'_, '_>, port: Port) -> Vec<(EdgeEnd, Port)> {
    let mut found = Vec::new();
    for workload in
        compiler.inventory.workloads.values().filter(|workload| !workload.is_host_network)
    {
        let containers = workload.template().items("spec.containers").iter();
        let entries = containers.flat_map(|container| container.items("ports"));
        for entry in entries.filter(|entry| entry.port("hostPort") == Some(port.first)) {
            let server = EdgeEnd::Workload(workload.id.clone());
            found.extend(Port::of_entry(entry, "containerPort").map(|port| (server, port)));
        }
    }
    if found.is_empty() { vec![(EdgeEnd::Symbol(Symbol::Nodes), port)] } else { found }
}
