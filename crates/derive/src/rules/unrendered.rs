//! Finds the objects from which a controller creates workloads that the manifests do not show.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::name::is_namespace_name;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::options::{DefaultDeny, Scope};
use crate::peer::{EdgeEnd, Unknown};
use crate::resource_kind::{is_known_to_have_pods, only_configures};
use crate::workload::{Origin, Workload};

/// A kind that installs workloads.
struct Installer {
    group: &'static str,
    kind: &'static str,
    /// The field with the namespace of the workloads.
    target: &'static str,
    /// Whether they are in the object's namespace without that field, and not in any.
    is_local: bool,
}

const INSTALLERS: [Installer; 7] = [
    Installer::new("argoproj.io", "Application", "spec.destination.namespace"),
    Installer::new("argoproj.io", "ApplicationSet", "spec.template.spec.destination.namespace"),
    Installer::new("kustomize.toolkit.fluxcd.io", "Kustomization", "spec.targetNamespace"),
    Installer::local("helm.cattle.io", "HelmChart"),
    Installer::local("helm.toolkit.fluxcd.io", "HelmRelease"),
    Installer::local("operators.coreos.com", "ClusterServiceVersion"),
    Installer::local("operators.coreos.com", "Subscription"),
];

/// The labels of a workload that name the release or the object that installed it.
const RELEASE_LABELS: [&str; 5] = [
    "app.kubernetes.io/instance",
    "helm.toolkit.fluxcd.io/name",
    "kustomize.toolkit.fluxcd.io/name",
    "olm.owner",
    "release",
];

/// The fields by which a custom resource is known to describe pods.
const POD_FIELDS: [&str; 11] = [
    "image",
    "instances",
    "members",
    "nodeSets",
    "podSpec",
    "podTemplate",
    "replicas",
    "resources.requests",
    "size",
    "storage",
    "template.spec.containers",
];

/// The namespace into which an object installs workloads; `None` for other kinds, or if it may be any.
pub(crate) fn target_namespace(document: &Document) -> Option<&str> {
    let installer =
        INSTALLERS.iter().find(|installer| document.is(installer.group, installer.kind))?;
    installer.target(document)
}

/// Reports these objects, and returns the namespaces that must not get default-deny.
pub(super) fn report(compiler: &mut Compiler<'_, '_>) -> BTreeSet<Arc<str>> {
    let inventory = compiler.inventory;
    let mut namespaces = BTreeSet::new();
    for installer in &INSTALLERS {
        let objects = inventory.of_kind(installer.kind);
        for document in objects.filter(|document| document.is(installer.group, installer.kind)) {
            let target = installer.target(document);
            if is_rendered(inventory, document, target) {
                continue;
            }
            let result = match target {
                _ if compiler.options.scope == Scope::Application => {
                    "a boundary may block them".to_owned()
                }
                Some(name) => format!("{name} gets no default-deny"),
                None => "no namespace gets default-deny".to_owned(),
            };
            let message = format!("its workloads are not rendered and get no rules, so {result}");
            let finding = Finding::new(FindingKind::Unrendered, document.describe(), message);
            let finding = finding.about(
                target.unwrap_or("any namespace"),
                "add their manifests, or derive from the cluster with --running",
            );
            add_clients(compiler, document, (installer.target, target), &finding);
            compiler.findings.insert(finding);
            let managed = inventory.managed.iter().cloned();
            namespaces.extend(managed.filter(|name| target.is_none_or(|target| **name == *target)));
        }
    }
    if compiler.options.default_deny != DefaultDeny::None {
        report_unknown_pods(compiler, &inventory.managed.difference(&namespaces).collect());
    }
    namespaces
}

/// The workloads of `document` may call each server in their namespace, which `field` names.
fn add_clients(
    compiler: &mut Compiler<'_, '_>,
    document: &Document,
    (field, namespace): (&str, Option<&str>),
    finding: &Finding,
) {
    let services = compiler.inventory.all_services();
    let services =
        services.filter(|service| namespace.is_none_or(|own| own == &*service.namespace));
    let evidence = Evidence::new(Rule::UnknownClients, document, field);
    for server in services.flat_map(|service| &service.backends).collect::<BTreeSet<_>>() {
        let clients = Unknown::Unrendered(document.describe());
        let server = EdgeEnd::Workload(server.clone());
        compiler.add_gap(&server, clients, None, &evidence, finding.clone());
    }
}

// === impl Installer ===

impl Installer {
    const fn new(group: &'static str, kind: &'static str, target: &'static str) -> Self {
        Self { group, kind, target, is_local: false }
    }

    const fn local(group: &'static str, kind: &'static str) -> Self {
        Self { group, kind, target: "spec.targetNamespace", is_local: true }
    }

    /// The namespace of the workloads; `None` if it may be any.
    fn target<'a>(&self, document: &'a Document) -> Option<&'a str> {
        match document.value.text(self.target) {
            Some(name) => Some(name).filter(|name| is_namespace_name(name)),
            None => self.is_local.then_some(&*document.namespace),
        }
    }
}

/// Labels that charts and Flux give to what they render.
const CHART_LABELS: [&str; 5] = [
    "helm.sh/chart",
    "chart",
    "heritage",
    "app.kubernetes.io/managed-by",
    "helm.toolkit.fluxcd.io/name",
];

/// Whether the manifests have workloads with the name of the object's release.
pub(super) fn is_rendered(
    inventory: &Inventory<'_>,
    document: &Document,
    target: Option<&str>,
) -> bool {
    let given =
        ["spec.releaseName", "spec.source.helm.releaseName"].map(|path| document.value.text(path));
    // Flux puts the target namespace before the name.
    let prefixed = target.map(|namespace| format!("{namespace}-{}", document.name()));
    let names = [Some(document.name()), prefixed.as_deref(), given[0], given[1]];
    let is_own = |workload: &Workload<'_>| {
        let labels = &workload.document.value["metadata"]["labels"];
        let mut values = RELEASE_LABELS.iter().filter_map(|key| labels[key].as_str());
        // People give the label of a release also to their own Jobs, such as a backup.
        let is_charted = CHART_LABELS.iter().any(|key| labels[key].is_string());
        workload.origin == Origin::Manifest
            && (is_charted || document.kind() != "HelmRelease")
            && target.is_none_or(|namespace| *workload.id.namespace == *namespace)
            && values.any(|value| names.contains(&Some(value)))
    };
    match target {
        Some(namespace) => inventory.workloads_in(&namespace.into()).any(is_own),
        None => inventory.workloads.values().any(is_own),
    }
}

/// Reports where default-deny would block pods that nothing describes.
fn report_unknown_pods(compiler: &mut Compiler<'_, '_>, denied: &BTreeSet<&Arc<str>>) {
    let inventory = compiler.inventory;
    let has_default_deny = compiler.options.scope == Scope::Workload;
    for namespace in denied
        .iter()
        .filter(|name| has_default_deny && inventory.workloads_in(name).next().is_none())
    {
        let message = "it has no workload in the manifests, so default-deny blocks each pod that it gets; \
                       add their manifests";
        compiler.report(FindingKind::Undeclared, format!("namespace/{namespace}"), message);
    }
    for document in
        unknown_resources(inventory).filter(|document| denied.contains(&document.namespace))
    {
        let has_pods = POD_FIELDS.iter().any(|field| !document.value["spec"].at(field).is_null());
        let kind = if has_pods { FindingKind::Isolated } else { FindingKind::Undeclared };
        let message = if compiler.is_one_application(&document.namespace) {
            "its operator may create pods, which get no rules for it or for the API server; describe them in an OperandTable"
        } else {
            "its operator may create pods, which get no rules; describe them in an OperandTable"
        };
        // An operator usually calls the pods that it creates.
        let risk = if has_pods { Risk::Any } else { Risk::Egress };
        compiler.report_risk(risk, kind, document.describe(), message);
    }
}

/// The custom resources that no rule reads, and for which an operator may create pods.
pub(super) fn unknown_resources<'a>(
    inventory: &Inventory<'a>,
) -> impl Iterator<Item = &'a Document> {
    inventory.manifests().filter(|document| document.group().contains('.')).filter(|document| {
        !only_configures(document)
            && !INSTALLERS.iter().any(|installer| document.is(installer.group, installer.kind))
            && !super::is_used(inventory, document)
    })
}

/// The objects for which pods that nothing describes may be created in `namespace`.
pub(crate) fn with_unknown_pods<'a>(
    inventory: &Inventory<'a>,
    namespace: &str,
) -> Vec<&'a Document> {
    // Rules read a Gateway for its routes, which says nothing about its pods.
    let read_in_part = inventory.manifests().filter(|document| {
        is_known_to_have_pods(document)
            && super::is_used(inventory, document)
            && inventory.operands.find(document).is_none()
    });
    let mut found: Vec<_> = unknown_resources(inventory).chain(read_in_part).collect();
    found.retain(|document| *document.namespace == *namespace);

    for installer in &INSTALLERS {
        found.extend(inventory.of_kind(installer.kind).filter(|document| {
            let target = installer.target(document);
            document.is(installer.group, installer.kind)
                && target.is_none_or(|target| target == namespace)
                && !is_rendered(inventory, document, target)
        }));
    }
    found
}
