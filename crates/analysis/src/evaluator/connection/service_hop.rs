//! Egress to a Service, where the network plugin checks it before the Service is translated.
//!
//! Amazon's controller opens the address of each Service whose selector a rule's peer matches. It
//! takes the rule's port as a target port, and opens the first port of the Service that leads there.
//! Only a rule for addresses has the Service's own port. See `pkg/resolvers/endpoints.go` in
//! <https://github.com/aws/amazon-network-policy-controller-k8s>.

use netenf_policy::{Endpoint, Labels, Peer, PodEndpoint, Port, PortMatch, PortRange, Rule};

use crate::reachability::Reachability;
use crate::route::CalledService;

impl CalledService {
    /// The servers and the port for which the policies of `clients` decide as the plugin does.
    pub(super) fn as_evaluated(
        &self,
        reach: &Reachability,
        clients: &[Endpoint],
        allows: impl Fn(&[Endpoint], u16) -> bool,
    ) -> (Vec<Endpoint>, u16) {
        let policies = reach.selecting_any(clients);
        let rules = || policies.iter().flat_map(|policy| policy.egress.iter().flatten());
        let by_selector = vec![Endpoint::Pod(self.pod.clone())];
        if let Some(port) = rules().find_map(|rule| self.opening_port(rule)) {
            return (by_selector, port);
        }
        let mut by_address: Vec<_> =
            self.pod.addresses.iter().copied().map(Endpoint::Address).collect();
        if by_address.is_empty() {
            let has_blocks =
                rules().flat_map(|rule| &rule.peers).any(|peer| peer.blocks().next().is_some());
            by_address.push(if has_blocks { self.at_unknown_address() } else { Endpoint::Unknown });
        }
        // If both agree, the explanation is about the rule that people would write.
        if self.is_first_port()
            && allows(&by_selector, self.target) == allows(&by_address, self.port)
        {
            return (by_selector, self.target);
        }
        (by_address, self.port)
    }

    /// The port in `rule` for which the controller opens the called one.
    fn opening_port(&self, rule: &Rule) -> Option<u16> {
        rule.peers.iter().find(
            |peer| matches!(peer, Peer::Pods(pods) if pods.contains(self.pod.selectable())),
        )?;
        let Some(ports) = &rule.ports else { return Some(self.target) };
        ports.iter().find_map(|port| {
            let (first, last) = match port {
                Port::Protocol(PortMatch { protocol, .. }) if *protocol != self.protocol => {
                    return None;
                }
                Port::Protocol(PortMatch { range: PortRange::Numbers(first, last), .. }) => {
                    (*first, *last)
                }
                Port::Protocol(PortMatch { range: PortRange::Named(name), .. })
                | Port::Named(name) => {
                    let named = self
                        .pod
                        .ports
                        .iter()
                        .find(|own| own.name == *name && own.protocol == self.protocol)?;
                    (named.number, named.number)
                }
                Port::Protocol(_) => return Some(self.target),
                Port::Other(_) | Port::Unknown => return None,
            };
            // The controller translates the start of a range, and keeps its end.
            let start = self.first_port_to(first)?;
            (start == self.port || (first < last && (start..=last).contains(&self.port)))
                .then_some(first)
        })
    }

    /// The Service of a manifest, which any block may contain.
    fn at_unknown_address(&self) -> Endpoint {
        let mut pod = PodEndpoint {
            namespace: "".into(),
            namespace_labels: Labels::default(),
            labels: Labels::default(),
            ..self.pod.clone()
        };
        pod.traits.possible_networks = Some([ipnet::IpNet::default()].into());
        Endpoint::Pod(pod)
    }
}
