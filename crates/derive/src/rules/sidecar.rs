//! The proxies that a mesh injects connect to its control plane.

use netenf_learn::mesh::{
    ISTIO_INJECT, LINKERD_COMPONENT_LABEL, LINKERD_CONTROL_PLANE, LINKERD_INJECT,
    gets_istio_sidecar,
};
use netenf_policy::Labels;

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::workload::{Origin, Workload};

/// The port on which istiod serves configuration and certificates.
const ISTIOD_PORT: u16 = 15012;

pub(super) fn add(compiler: &mut Compiler<'_, '_>, workload: &Workload<'_>) {
    if !workload.is_managed
        || (workload.template_path.is_none() && workload.origin != Origin::Operand)
    {
        return;
    }
    let inventory = compiler.inventory;
    let annotations = workload.template().labels("metadata.annotations");
    if has_istio_sidecar(compiler, workload) {
        add_control_plane(
            compiler,
            workload,
            ("istio", "istio-system"),
            ("app", "istiod"),
            ISTIOD_PORT,
        );
    }
    let of_namespace =
        || inventory.namespace_annotations.get(&workload.id.namespace)?.value(LINKERD_INJECT);
    let has_linkerd = matches!(
        annotations.value(LINKERD_INJECT).or_else(of_namespace),
        Some("enabled" | "ingress")
    );
    if has_linkerd {
        for (component, port) in LINKERD_CONTROL_PLANE {
            add_control_plane(
                compiler,
                workload,
                ("linkerd", "linkerd"),
                (LINKERD_COMPONENT_LABEL, component),
                port,
            );
        }
    }
}

pub(super) fn has_istio_sidecar(compiler: &Compiler<'_, '_>, workload: &Workload<'_>) -> bool {
    gets_istio_sidecar(
        &workload.labels,
        &compiler.inventory.namespaces[&workload.id.namespace],
        || workload.template().labels("metadata.annotations").value(ISTIO_INJECT) == Some("false"),
    )
}

/// Adds the calls to the workloads with `label`, or else to such pods in the mesh's usual namespace.
fn add_control_plane(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    (mesh, namespace): (&str, &str),
    label: (&str, &str),
    port: u16,
) {
    let source = EdgeEnd::Workload(workload.id.clone());
    let evidence =
        Evidence::new(Rule::Sidecar, workload.document, workload.path("metadata")).matching(mesh);
    let known = compiler
        .inventory
        .workloads
        .values()
        .filter(|server| server.labels.value(label.0) == Some(label.1));
    let mut servers: Vec<EdgeEnd> =
        known.map(|server| EdgeEnd::Workload(server.id.clone())).collect();
    if servers.is_empty() {
        servers.push(EdgeEnd::Pods(namespace.into(), Labels::from_iter([label])));
    }
    for server in servers.iter().filter(|server| **server != source) {
        compiler.add(&source, server, Some(Port::tcp(port)), &evidence);
    }
}
