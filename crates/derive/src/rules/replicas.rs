//! The replicas of a StatefulSet connect to each other.

use std::collections::BTreeSet;

use crate::compiler::Compiler;
use crate::edge::{Evidence, Rule};
use crate::json::Fields as _;
use crate::peer::EdgeEnd;
use crate::port::Port;
use crate::service::Service;
use crate::workload::{Origin, Workload};

pub(super) fn add<'a>(compiler: &mut Compiler<'a, '_>, workload: &Workload<'a>) {
    if workload.origin != Origin::Manifest {
        return;
    }
    let (inventory, spec) = (compiler.inventory, &workload.document.value["spec"]);
    let (own, namespace) = (EdgeEnd::Workload(workload.id.clone()), &workload.id.namespace);
    if &*workload.id.kind != "StatefulSet" {
        // Other workloads find their replicas through such a Service, if they need them.
        let services = inventory.services.get(namespace).into_iter().flat_map(|it| it.values());
        for service in
            services.filter(|it| is_for_discovery(it) && it.backends.contains(&workload.id))
        {
            let evidence =
                Evidence::new(Rule::Replicas, service.document, "spec.publishNotReadyAddresses")
                    .into_hint();
            for port in service.ports.iter().filter_map(|port| port.pod_port(workload)) {
                compiler.add(&own, &own, Some(port), &evidence);
            }
        }
        return;
    }
    let service = spec.text("serviceName").and_then(|name| inventory.service(namespace, name));
    let note =
        if spec["replicas"].as_u64().unwrap_or(1) > 1 { "" } else { "(in case it is scaled up)" };
    let evidence = Evidence::new(Rule::Replicas, workload.document, "spec.replicas").matching(note);
    for port in ports(workload, service) {
        compiler.add(&own, &own, Some(port), &evidence);
    }
    for other in inventory.workloads_in(namespace).filter(|other| is_same_cluster(workload, other))
    {
        let evidence =
            Evidence::new(Rule::Replicas, workload.document, workload.path("metadata.labels"))
                .into_hint();
        for port in ports(other, None) {
            compiler.add(&own, &EdgeEnd::Workload(other.id.clone()), Some(port), &evidence);
        }
    }
}

/// The ports of the containers and of the governing Service, without those for metrics.
fn ports(workload: &Workload<'_>, service: Option<&Service<'_>>) -> BTreeSet<Port> {
    let listed = service.into_iter().flat_map(|service| &service.ports);
    let listed = listed.filter_map(|port| Some((&port.name, port.pod_port(workload)?)));
    let all = workload.ports.iter().map(|(name, port)| (name, *port)).chain(listed);
    all.filter(|(name, _)| !name.contains("metrics")).map(|(_, port)| port).collect()
}

fn is_for_discovery(service: &Service<'_>) -> bool {
    service.is_headless && service.document.value.at("spec.publishNotReadyAddresses") == true
}

/// Whether two StatefulSets are parts of one instance, such as a primary and its replicas.
fn is_same_cluster(one: &Workload<'_>, other: &Workload<'_>) -> bool {
    let is_shared =
        |key| one.labels.value(key).is_some_and(|value| other.labels.value(key) == Some(value));
    one.id != other.id
        && one.id.kind == other.id.kind
        && ["app.kubernetes.io/instance", "app.kubernetes.io/name"].into_iter().all(is_shared)
}
