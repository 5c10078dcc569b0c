//! Services whose clients no manifest declares: their addresses are defaults in a program, or the
//! clients are in another repository.

use std::collections::BTreeSet;

use netenf_policy::Labels;

use crate::compiler::Compiler;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::FindingKind;
use crate::options::{DefaultDeny, Hints, UnknownClients};
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::workload::Origin;

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let (inventory, options) = (compiler.inventory, compiler.options);
    let (used, scraped) =
        (servers(compiler, |rule| rule != Rule::Scrape), servers(compiler, |_| true));
    for service in inventory.all_services().filter(|service| service.origin != Origin::Cluster) {
        let backends =
            service.backends.iter().map(|id| &inventory.workloads[id]).filter(|it| it.is_managed);
        let ports: Vec<(EdgeEnd, Option<Port>, bool)> = backends
            .flat_map(|backend| {
                service.ports.iter().filter_map(move |port| {
                    let is_metrics =
                        port.name.contains("metrics") || service.name.contains("metrics");
                    Some((
                        EdgeEnd::Workload(backend.id.clone()),
                        Some(port.pod_port(backend)?),
                        is_metrics,
                    ))
                })
            })
            .collect();
        let has_client = ports.iter().any(|(peer, port, is_metrics)| {
            let known = if *is_metrics { &scraped } else { &used };
            known.contains(&(peer.clone(), *port)) || known.contains(&(peer.clone(), None))
        });
        if has_client || ports.is_empty() || service.origin == Origin::Operand {
            continue;
        }
        let (client, result) = match options.unknown_clients {
            UnknownClients::Closed if options.default_deny == DefaultDeny::Egress => continue,
            UnknownClients::Closed => (
                None,
                "it stays closed; declare its clients in an intent, learn them, or use --unknown-clients",
            ),
            UnknownClients::Namespace => (
                Some(EdgeEnd::Pods(service.namespace.clone(), Labels::default())),
                "it admits its whole namespace",
            ),
            UnknownClients::Cluster => (Some(EdgeEnd::AllPods), "it admits all pods"),
        };
        compiler.report(
            FindingKind::Undeclared,
            service.describe(),
            format!("no client found, so {result}"),
        );
        let evidence = Evidence::new(Rule::UnknownClients, service.document, "spec.ports");
        for (client, (server, port, _)) in
            client.iter().flat_map(|client| ports.iter().map(move |it| (client, it)))
        {
            compiler.add(client, server, *port, &evidence);
        }
    }
}

/// The servers and ports that have a client other than themselves.
fn servers(
    compiler: &Compiler<'_, '_>,
    counts: impl Fn(Rule) -> bool,
) -> BTreeSet<(EdgeEnd, Option<Port>)> {
    let has_rule = |evidence: &Evidence| {
        counts(evidence.rule)
            && (evidence.confidence != Confidence::Hint || compiler.options.hints == Hints::Accept)
    };
    let edges = compiler
        .edges
        .iter()
        .filter(|((source, server, _), all)| source != server && all.iter().any(has_rule));
    edges.map(|((_, server, port), _)| (server.clone(), *port)).collect()
}
