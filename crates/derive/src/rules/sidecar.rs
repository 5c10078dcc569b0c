//! The proxies that a mesh injects connect to its control plane.

use netenf_learn::mesh::{ISTIO_INJECT, gets_istio_sidecar};
use netenf_policy::Labels;

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::finding::FindingKind;
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::workload::Workload;

/// The port on which istiod serves configuration and certificates.
const ISTIOD_PORT: u16 = 15012;

pub(super) fn add(compiler: &mut Compiler<'_, '_>, workload: &Workload<'_>) {
    if !workload.is_managed || workload.template_path.is_none() {
        return;
    }
    let (inventory, source) = (compiler.inventory, EdgeEnd::Workload(workload.id.clone()));
    let namespace = &inventory.namespaces[&workload.id.namespace];
    let annotations = workload.template().labels("metadata.annotations");
    if has_istio_sidecar(compiler, workload) {
        let evidence = Evidence::new(Rule::Sidecar, workload.document, workload.path("metadata"))
            .matching("istio");
        let known =
            inventory.workloads.values().filter(|it| it.labels.value("app") == Some("istiod"));
        let mut servers: Vec<EdgeEnd> = known.map(|it| EdgeEnd::Workload(it.id.clone())).collect();
        if servers.is_empty() {
            servers
                .push(EdgeEnd::Pods("istio-system".into(), Labels::from_iter([("app", "istiod")])));
        }
        for server in servers.iter().filter(|server| **server != source) {
            compiler.add(&source, server, Some(Port::tcp(ISTIOD_PORT)), &evidence);
        }
    }
    let is_ambient =
        [&workload.labels, namespace].iter().find_map(|it| it.value("istio.io/dataplane-mode"));
    let tunnel = match (is_ambient, annotations.value("linkerd.io/inject")) {
        (Some("ambient"), _) => "Istio's ambient mode sends its traffic to port 15008",
        (_, Some("enabled" | "ingress")) => "Linkerd sends its traffic to port 4143",
        _ => return,
    };
    let message = format!("{tunnel}, which gets no rule; declare it in an intent");
    compiler.report(FindingKind::Unsupported, source, message);
}

pub(super) fn has_istio_sidecar(compiler: &Compiler<'_, '_>, workload: &Workload<'_>) -> bool {
    gets_istio_sidecar(
        &workload.labels,
        &compiler.inventory.namespaces[&workload.id.namespace],
        || workload.template().labels("metadata.annotations").value(ISTIO_INJECT) == Some("false"),
    )
}
