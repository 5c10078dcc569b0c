//! Checks the ports that Linkerd's proxy needs: its own, and those of its control plane.

use std::sync::Arc;

use netenf_learn::mesh::{Tunnel, linkerd_control_plane};
use netenf_policy::{
    Direction, Endpoint, PodEndpoint, PodSet, Policy, Protocol, Rule, Selector, Transport,
};

use super::{ClusterChecks, has_every_peer, pod_peers, warning};
use crate::preflight::{Check, CheckName, CheckResult};

impl ClusterChecks<'_> {
    /// Ports without which the pods of a policy do not start, or do not reach each other.
    pub(super) fn linkerd(&self, policy: &Policy) -> Option<Check> {
        let subjects = self.workloads.in_namespace(policy.object.key().0);
        let mut subjects = subjects.filter(|own| policy.subject.pods.matches(&own.labels));
        let control_plane = subjects.find_map(|own| own.linkerd.as_ref())?;
        // The proxy connects to the ports of its control plane directly.
        let has_proxy = |pods: &PodSet| {
            self.workloads
                .selected(pods)
                .any(|own| own.linkerd.is_some() && !own.is_in(control_plane))
        };
        let is_tunnelled = |_, rule: &Rule| {
            (has_every_peer(rule) || pod_peers(rule).any(has_proxy)) && has_proxied_port(rule)
        };
        let mut details = self.missing_tunnels(policy, Tunnel::Linkerd.port(), is_tunnelled);
        details.extend(self.denied_control_plane(policy, control_plane));
        let check = warning(CheckName::Linkerd, "ports that Linkerd needs and lacks", details)?;
        let hint = "add the ports to the policy, or accept with --accept linkerd".to_owned();
        Some(Check { result: CheckResult::Fail, hint: Some(hint.into()), ..check })
    }

    fn denied_control_plane(&self, policy: &Policy, namespace: &Arc<str>) -> Vec<String> {
        if policy.rules(Direction::Egress).is_none() {
            return Vec::new();
        }
        let pods = self.prepare(Direction::Egress, self.pods_of(&policy.subject));
        let denied = linkerd_control_plane().filter(|(_, labels, port)| {
            let selector = Selector::of_labels(labels.clone());
            let mut known = self.workloads.in_namespace(namespace).map(|own| &own.labels);
            let labels = known.find(|own| selector.matches(own)).unwrap_or(labels);
            let pod = PodEndpoint { labels: labels.clone(), ..self.index.any_pod_in(namespace) };
            let server = self.prepare(Direction::Egress, [Endpoint::Pod(pod)]);
            !self.is_open(Direction::Egress, &pods, &server, *port)
        });
        let details = denied.map(|(component, _, port)| {
            format!("egress: allow TCP {port} to {namespace}/deployment/linkerd-{component}")
        });
        details.collect()
    }
}

/// Whether the rule allows more than DNS and the proxy's own ports, such as that for metrics.
fn has_proxied_port(rule: &Rule) -> bool {
    let transports = rule.transports(&[]);
    let has_number = |port: u16| transports.contains(Transport::Port(Protocol::Tcp, port));
    let is_proxied = |port: u16| port != 53 && Tunnel::Linkerd.carries(port);
    // A rule without any number names its ports.
    let mut numbers = (1..=u16::MAX).filter(|port| has_number(*port)).peekable();
    numbers.peek().is_none() || numbers.any(is_proxied)
}
