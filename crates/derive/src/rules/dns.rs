//! Every workload resolves names.

use netenf_policy::Protocol;

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol, parse_block};
use crate::port::Port;
use crate::workload::{Origin, Workload};

pub(super) fn add(compiler: &mut Compiler<'_, '_>, workload: &Workload<'_>) {
    if !workload.is_managed || workload.origin == Origin::Service {
        return;
    }
    let (source, pod) = (EdgeEnd::Workload(workload.id.clone()), &workload.template()["spec"]);
    let evidence = |field| Evidence::new(Rule::Dns, workload.document, workload.path(field));
    let policy = pod.text("dnsPolicy").unwrap_or("ClusterFirst");
    let listed = pod
        .texts("dnsConfig.nameservers")
        .filter_map(parse_block)
        .filter(|it| !it.addr().is_loopback());
    let mut servers: Vec<_> =
        listed.map(|it| (EdgeEnd::Block(it), evidence("spec.dnsConfig.nameservers"))).collect();
    match policy {
        "None" => {}
        // The resolvers of the nodes can be anywhere.
        "Default" => {
            servers.push((EdgeEnd::World, evidence("spec.dnsPolicy").matching(policy).into_hint()));
        }
        _ => {
            let field = if workload.origin == Origin::Manifest { "spec.dnsPolicy" } else { "spec" };
            compiler.add(
                &source,
                &EdgeEnd::Symbol(Symbol::Dns),
                None,
                &evidence(field).matching(policy),
            );
        }
    }
    for (server, evidence) in servers {
        for protocol in [Protocol::Udp, Protocol::Tcp] {
            compiler.add(&source, &server, Some(Port::new(protocol, 53)), &evidence);
        }
    }
}

/// If the cluster's DNS gets policies itself, they admit every pod.
pub(super) fn admit_clients(compiler: &mut Compiler<'_, '_>) {
    for binding in compiler.bindings.get(&Symbol::Dns).cloned().unwrap_or_default() {
        let Some((namespace, selector)) = binding.peer.pods() else { continue };
        let servers = compiler.inventory.workloads_in(namespace);
        for server in servers.filter(|it| it.is_managed && selector.matches(&it.labels)) {
            let evidence =
                Evidence::new(Rule::Dns, server.document, server.path("metadata.labels"));
            for protocol in [Protocol::Udp, Protocol::Tcp] {
                let port = Port::new(protocol, binding.port.map_or(53, |port| port.first));
                compiler.add(
                    &EdgeEnd::AllPods,
                    &EdgeEnd::Workload(server.id.clone()),
                    Some(port),
                    &evidence,
                );
            }
        }
    }
}
