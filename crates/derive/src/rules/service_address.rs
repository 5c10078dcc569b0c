//! Some network plugins check egress before a Service is translated. They open its address only for a
//! peer that matches its selector, on its own port.

use std::collections::BTreeMap;

use crate::compiler::{Compiler, Edges};
use crate::edge::Rule;
use crate::peer::EdgeEnd;

/// The edges that only clients need besides the declared ones.
pub(super) fn edges(compiler: &Compiler<'_, '_>) -> Edges {
    let (inventory, mut found) = (compiler.inventory, Edges::new());
    for ((client, server, port), evidence) in
        compiler.edges.iter().filter(|_| compiler.enforcer.compat.service_ports)
    {
        let EdgeEnd::Workload(id) = server else { continue };
        // These call the addresses of pods.
        if evidence.iter().all(|place| matches!(place.rule, Rule::Replicas | Rule::Scrape)) {
            continue;
        }
        let backend = &inventory.workloads[id];
        let services = inventory.services.get(&id.namespace).into_iter().flat_map(BTreeMap::values);
        for service in
            services.filter(|service| !service.is_headless && service.backends.contains(id))
        {
            let peer = if backend.selector.matches(&service.selector) {
                server.clone()
            } else {
                EdgeEnd::Pods(id.namespace.clone(), service.selector.clone())
            };
            let leading = service
                .ports
                .iter()
                .filter(|listed| port.is_none() || listed.pod_port(backend) == *port);
            let keys = leading
                .flat_map(|listed| [Some(listed.port), *port])
                .map(|port| (client.clone(), peer.clone(), port));
            found.extend(
                keys.filter(|key| !compiler.edges.contains_key(key))
                    .map(|key| (key, evidence.clone())),
            );
        }
    }
    found
}
