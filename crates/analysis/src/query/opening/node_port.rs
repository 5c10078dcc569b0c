//! Finds the rules for outside clients that arrive with the address of a node.

use netenf_policy::Endpoint;

use super::{Finder, GroupCall, Server};
use crate::connection::Via;
use crate::endpoint::EndpointPattern;
use crate::query::peer_group::PeerGroup;

impl Finder<'_> {
    /// Adds what `server` lacks if a Service hides the addresses of `clients`, and returns the rules that
    /// deny it, in words.
    pub(super) fn add_node_port(
        &mut self,
        from: &EndpointPattern,
        clients: &[PeerGroup],
        server: &Server,
    ) -> Vec<String> {
        let (index, transport) = (self.context.index, server.transport);
        let is_from_nodes = *from == EndpointPattern::AnyNode && !index.is_for_cilium();
        let is_from_network = matches!(from, EndpointPattern::IpBlock(block) if block.prefix_len() > 0)
            && clients.iter().any(|client| matches!(client.endpoints[0], Endpoint::Address(_)));
        let pod = server.group.endpoints[0].as_pod().filter(|_| is_from_nodes || is_from_network);
        let Some(service) = pod.and_then(|pod| index.services_hiding_clients(pod, transport).pop())
        else {
            return Vec::new();
        };
        let nodes = PeerGroup::split(index, &self.workloads, None, index.node_endpoints());
        let is_open =
            !nodes.is_empty() && !index.is_for_cilium() && (is_from_nodes || server.is_forwarded);
        let effect = if is_open {
            "the rule for the nodes admits all of them, and a new node needs its own"
        } else {
            "a rule for their addresses may not match"
        };
        self.opening.notes.insert(format!("outside clients of Service {service} arrive with the address of a node, so {effect}; externalTrafficPolicy: Local keeps their addresses"));
        if !is_open {
            return Vec::new();
        }
        // The pod's own node needs no rule, but the next pod may run on another one.
        let mut moved = server.group.clone();
        for endpoint in &mut moved.endpoints {
            if let Endpoint::Pod(pod) = endpoint {
                pod.node = Some("".into());
            }
        }
        let calls = nodes.iter().map(|client| GroupCall { client, server: &moved, transport });
        calls.flat_map(|call| self.add_call(call, &Via::Address)).collect()
    }
}
