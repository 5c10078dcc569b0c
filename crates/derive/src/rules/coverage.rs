//! Reports where the policies select too much or too little.

use std::collections::BTreeSet;

use netenf_objects::{Language, Plugin};
use netenf_policy::Protocol;

use crate::compiler::Compiler;
use crate::edge::{Confidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::options::{DefaultDeny, Scope};
use crate::peer::{EdgeEnd, Symbol, describe};
use crate::workload::{Origin, Workload};

pub(super) fn report(compiler: &mut Compiler<'_, '_>, enforcer: Plugin) {
    let inventory = compiler.inventory;
    for workload in inventory.workloads.values().filter(|it| !it.is_host_network) {
        let finding = match (compiler.options.scope, workload.origin) {
            (Scope::Application, Origin::Cluster) => check_neighbor(compiler, workload),
            (Scope::Application | Scope::Workload, _) => {
                check_workload(inventory, workload, compiler.options.default_deny)
            }
        };
        if let Some((kind, message)) = finding {
            let finding = Finding::new(kind, describe(&workload.id), message);
            // A boundary around the whole namespace needs no label for the inside.
            let is_covered =
                kind == FindingKind::NoSelector && !has_outside_client(compiler, workload);
            compiler.findings.insert(if is_covered {
                finding.with_risk(Risk::UnknownServer)
            } else {
                finding
            });
        }
    }
    for document in inventory.of_kind("ServiceEntry") {
        let message =
            "no rule is derived from a ServiceEntry; declare the clients of its hosts in an intent";
        compiler.report_risk(Risk::Egress, FindingKind::Unsupported, document.describe(), message);
    }
    if !enforcer.blocks_match_nodes
        && enforcer.language == Language::NetworkPolicy
        && compiler.options.bindings.get(&Symbol::Nodes).is_some_and(|it| !it.is_empty())
    {
        let message = format!(
            "{} does not match nodes by their addresses, so these rules may have no effect",
            enforcer.name
        );
        compiler.report(FindingKind::Unsupported, Symbol::Nodes.flag(), message);
    }
    let findings = check_edges(compiler, enforcer);
    compiler.findings.extend(findings);
    remove_answered(compiler);
}

fn remove_answered(compiler: &mut Compiler<'_, '_>) {
    let Compiler { findings, edges, ignored, .. } = compiler;
    findings.retain(|finding| {
        let Some((id, symbol)) = &finding.answer else { return true };
        let workload = EdgeEnd::Workload(id.clone());
        let peer = EdgeEnd::Symbol(*symbol);
        let ends = if *symbol == Symbol::Nodes { (&peer, &workload) } else { (&workload, &peer) };
        let mut intended = edges.iter().filter(|((client, server, _), _)| (client, server) == ends);
        !ignored.contains(&(id.clone(), symbol.name().to_owned()))
            && !intended
                .any(|(_, evidence)| evidence.iter().any(|place| place.rule == Rule::Intent))
    });
}

fn has_outside_client(compiler: &Compiler<'_, '_>, workload: &Workload<'_>) -> bool {
    compiler.edges.keys().any(|(client, server, _)| {
        matches!(server, EdgeEnd::Workload(id) if *id == workload.id)
            && !matches!(client, EdgeEnd::Workload(id) if id.namespace == workload.id.namespace)
    })
}

/// What a pod of `helm test` lacks blocks no traffic of the application.
pub(super) fn lower_findings_of_tests(compiler: &mut Compiler<'_, '_>) {
    let tests =
        compiler.inventory.declared_workloads().filter(|workload| workload.document.is_test());
    let tests: BTreeSet<String> = tests.map(|test| describe(&test.id)).collect();
    let grave = compiler
        .findings
        .extract_if(.., |finding| finding.kind.is_grave() && tests.contains(&finding.subject));
    let lowered: Vec<_> = grave
        .map(|finding| Finding { kind: FindingKind::Foreign, risk: Risk::None, ..finding })
        .collect();
    compiler.findings.extend(lowered);
}

/// Reports a running workload that an application takes in.
fn check_neighbor(
    compiler: &Compiler<'_, '_>,
    workload: &Workload<'_>,
) -> Option<(FindingKind, String)> {
    let application =
        compiler.applications.iter().find(|application| application.selects(workload))?;
    let (kind, _) = check_workload(compiler.inventory, workload, DefaultDeny::Both)?;
    let name = &application.name;
    Some((
        kind,
        format!(
            "it runs in the cluster and is not in the manifests, so it becomes a part of {name} and cannot cross that boundary; add its manifest, or add --running"
        ),
    ))
}

fn check_workload(
    inventory: &Inventory<'_>,
    workload: &Workload<'_>,
    default_deny: DefaultDeny,
) -> Option<(FindingKind, String)> {
    let is_in_managed_namespace = inventory.managed.contains(&workload.id.namespace);
    let others =
        || inventory.workloads_in(&workload.id.namespace).filter(|other| other.id != workload.id);
    if workload.is_managed {
        let also = others().filter(|other| {
            other.origin != Origin::Service
                && !other.document.is_test()
                && workload.selector.matches(&other.labels)
        });
        let also: Vec<String> = also.map(|other| describe(&other.id)).collect();
        let message =
            format!("its selector also matches {}, which its rules then apply to", also.join(", "));
        return (!also.is_empty()).then_some((FindingKind::Broad, message));
    }
    let (kind, message) = match workload.origin {
        Origin::Manifest | Origin::Operand if !is_in_managed_namespace => (
            FindingKind::Foreign,
            "it gets no policies, since its namespace is not managed; name it in --namespaces",
        ),
        Origin::Manifest | Origin::Operand => (
            FindingKind::NoSelector,
            "its pods have no lasting label, so it gets no rules; add one to the template",
        ),
        Origin::Cluster
            if is_in_managed_namespace
                && workload.is_running
                && default_deny != DefaultDeny::None
                && !others().any(|it| it.is_managed && it.selector.matches(&workload.labels)) =>
        {
            (
                FindingKind::Isolated,
                "it runs in the cluster and is not in the manifests, so default-deny blocks it unless other policies allow its traffic; add its manifest",
            )
        }
        Origin::Cluster | Origin::Service => return None,
    };
    Some((kind, message.to_owned()))
}

fn check_edges(compiler: &Compiler<'_, '_>, enforcer: Plugin) -> BTreeSet<Finding> {
    let mut findings = BTreeSet::new();
    let workload = |peer: &EdgeEnd| {
        if let EdgeEnd::Workload(id) = peer { compiler.inventory.workloads.get(id) } else { None }
    };
    let is_foreign =
        |peer| workload(peer).is_some_and(|it| it.origin == Origin::Cluster && !it.is_host_network);
    let is_managed = |peer| workload(peer).is_some_and(|it| it.is_managed);
    for ((source, server, port), evidence) in &compiler.edges {
        if evidence.iter().all(|it| it.confidence == Confidence::Hint) {
            continue;
        }
        let mut report = |kind, subject: &EdgeEnd, message| {
            findings.insert(Finding::new(kind, subject, message))
        };
        if is_managed(source) && is_foreign(server) {
            report(
                FindingKind::Foreign,
                server,
                format!("if it has policies, ask its owner to admit {source}"),
            );
        } else if is_foreign(source) && is_managed(server) {
            report(
                FindingKind::Foreign,
                source,
                format!("if it has policies, ask its owner to allow egress to {server}"),
            );
        }
        let is_anywhere = *source == EdgeEnd::Symbol(Symbol::WebhookClients)
            && !compiler.bindings.contains_key(&Symbol::WebhookClients);
        if let Some(port) = port.filter(|_| is_anywhere && is_managed(server)) {
            report(
                FindingKind::Broad,
                server,
                format!(
                    "{port} is open to every source, for the API server; narrow it with --webhook-clients"
                ),
            );
        }
        let missing = match port {
            Some(port) if port.protocol == Protocol::Sctp && !enforcer.has_sctp => "SCTP",
            Some(port) if port.end().is_some() && !enforcer.has_port_ranges => "port ranges",
            _ => continue,
        };
        let risk = match workload(source).zip(workload(server)) {
            _ if !is_managed(server) => Risk::Egress,
            Some((client, server)) if client.id.namespace == server.id.namespace => Risk::Inside,
            Some(_) | None => Risk::Any,
        };
        let message = format!(
            "{} does not enforce {missing} by default, which the rule for {server} has",
            enforcer.name
        );
        findings.insert(Finding::new(FindingKind::Unsupported, source, message).with_risk(risk));
    }
    findings
}
