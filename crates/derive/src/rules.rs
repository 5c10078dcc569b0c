//! The rules that turn objects into edges, in three phases.

use std::collections::{BTreeMap, BTreeSet};

use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;

use crate::compiler::{Compiler, Edges};
use crate::derivation::Derivation;
use crate::document::{Document, Documents};
use crate::edge::Edge;
use crate::enforcer::{NoEnforcer, find_plugin};
use crate::inventory::Inventory;
use crate::options::{Options, Scope};
use crate::{application, cilium, hops};

mod closed_pods;
mod connection;
mod coverage;
mod dns;
mod dynamic;
mod existing_caller;
mod exposure;
mod hint;
pub(crate) mod ingress_controller;
mod intent;
mod operand;
pub(crate) mod release;
mod replicas;
mod role_binding;
mod route;
mod scrape;
mod shipped_policy;
mod sidecar;
mod unknown_clients;
pub(crate) mod unrendered;
mod webhook;

/// The kinds that rules read, besides workloads and the custom resources of the operand table.
const USED_KINDS: [&str; 22] = [
    "APIService",
    "ClusterRole",
    "ClusterRoleBinding",
    "ConfigMap",
    "CustomResourceDefinition",
    "EndpointSlice",
    "Endpoints",
    "Gateway",
    "GatewayClass",
    "IngressClass",
    "MutatingWebhookConfiguration",
    "Namespace",
    "NetworkIntent",
    "NetworkPolicy",
    "OperandTable",
    "ReferenceGrant",
    "Role",
    "RoleBinding",
    "Secret",
    "Service",
    "ServiceAccount",
    "ValidatingWebhookConfiguration",
];

/// Derives the connections of `manifests`. The objects of `cluster` get no policies; they show the
/// Services, DNS and network plugin that exist already.
pub fn derive<'a>(
    manifests: &'a Documents,
    cluster: &'a [Document],
    options: &Options,
) -> Result<Derivation<'a>, NoEnforcer> {
    let (mut derivation, mut index) = find_connections(manifests, cluster, options)?;
    index.assume(Some(derivation.enforcer), Some(&options.cluster_domain));
    hops::add(&mut derivation, &index);
    closed_pods::leave_out(&mut derivation, index, cluster.iter().chain(&manifests.objects));
    Ok(derivation)
}

/// The connections without their hops, and the objects that show these.
pub(crate) fn find_connections<'a>(
    manifests: &'a Documents,
    cluster: &'a [Document],
    options: &Options,
) -> Result<(Derivation<'a>, Index), NoEnforcer> {
    let mut inventory = Inventory::new(&manifests.objects, cluster, options);
    inventory.index.set_node_resolvers(options.node_resolvers.clone());
    let enforcer = options.enforcer.map_or_else(|| find_plugin(&inventory.index), Ok)?;
    if cilium::is_base_of(enforcer) {
        inventory.remove_ignored_labels();
    }
    let mut compiler = Compiler::new(&inventory, options, enforcer);
    compiler.public_hosts = route::public_hosts(&inventory);
    workload_phase(&mut compiler);
    instance_phase(&mut compiler);
    cluster_phase(&mut compiler);
    if options.reads_releases {
        release::add(&mut compiler);
    }
    if options.scope == Scope::Application {
        let of_operators =
            unrendered::unknown_resources(&inventory).map(|document| document.namespace.clone());
        let growing = compiler.namespaces_with_created_pods().chain(of_operators).collect();
        compiler.applications = application::find(&inventory, (options, enforcer), &growing);
        route::report_own_hosts(&mut compiler);
    }
    coverage::report(&mut compiler, enforcer);
    let unrendered = unrendered::report(&mut compiler);
    let (gaps, inner_gaps) = compiler.take_gaps();
    coverage::lower_findings_of_tests(&mut compiler);

    let unseen_calls = to_list(std::mem::take(&mut compiler.unseen_calls));
    let Compiler {
        edges,
        bindings,
        mut findings,
        ignored,
        applications,
        unroutable,
        unread_addresses,
        ..
    } = compiler;
    let skipped = skipped_kinds(&inventory);
    findings.extend(inventory.findings.into_iter().chain(manifests.findings.iter().cloned()));
    let derivation = Derivation {
        enforcer,
        extended_support: inventory
            .index
            .support_for_names()
            .unwrap_or(enforcer.extended_support()),
        options: options.clone(),
        workloads: inventory.workloads,
        managed_namespaces: inventory.managed,
        namespace_labels: inventory.namespaces,
        edges: to_list(edges),
        gaps: to_list(gaps),
        unseen_calls,
        unroutable,
        unread_addresses: Vec::from_iter(unread_addresses),
        unrendered,
        ignored,
        bindings,
        findings: findings.into_iter().collect(),
        skipped,
        applications,
        hops: Vec::new(),
        host_namespace: inventory.index.platform().host_namespace,
        inner_gaps: to_list(inner_gaps),
        internet: BTreeSet::new(),
    };
    Ok((derivation.with_internet(), inventory.index))
}

fn to_list(edges: Edges) -> Vec<Edge> {
    let edges = edges.into_iter().map(|((source, destination, port), evidence)| Edge {
        source,
        destination,
        port,
        evidence: evidence.into_iter().collect(),
    });
    edges.collect()
}

/// What one workload declares in its pod template.
fn workload_phase(compiler: &mut Compiler<'_, '_>) {
    for workload in compiler.inventory.declared_workloads() {
        connection::add(compiler, workload);
        dns::add(compiler, workload);
        replicas::add(compiler, workload);
        intent::add_annotations(compiler, workload);
        sidecar::add(compiler, workload);
    }
}

/// What the other objects of an application declare about its workloads.
fn instance_phase(compiler: &mut Compiler<'_, '_>) {
    role_binding::add(compiler);
    exposure::add(compiler);
    route::add(compiler);
    webhook::add(compiler);
    operand::add(compiler);
}

/// What needs all applications together.
fn cluster_phase(compiler: &mut Compiler<'_, '_>) {
    scrape::add(compiler);
    existing_caller::add(compiler);
    intent::add_documents(compiler);
    dns::admit_clients(compiler);
    shipped_policy::add(compiler);
    intent::dismiss_hints(compiler);
    dynamic::add(compiler);
    unknown_clients::add(compiler);
    connection::mark_shared(compiler);
    connection::report_unread(compiler);
    connection::missing::report_objects(compiler);
}

/// Whether a rule reads the object.
fn is_used(inventory: &Inventory<'_>, document: &Document) -> bool {
    USED_KINDS.contains(&document.kind())
        || route::is_route(document)
        || scrape::is_monitor(document)
        || inventory.operands.find(document).is_some()
        || inventory.workloads_in(&document.namespace).any(|it| std::ptr::eq(it.document, document))
}

fn skipped_kinds(inventory: &Inventory<'_>) -> BTreeMap<String, usize> {
    let mut skipped = BTreeMap::new();
    for document in inventory.manifests().filter(|document| !is_used(inventory, document)) {
        *skipped.entry(document.kind().to_owned()).or_default() += 1;
    }
    skipped
}
