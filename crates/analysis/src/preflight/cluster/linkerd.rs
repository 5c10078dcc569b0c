//! Checks the ports that Linkerd's proxy needs: its own, and those of its control plane.

use std::sync::Arc;

use netenf_learn::mesh::{Tunnel, linkerd_control_plane};
use netenf_policy::{Direction, Endpoint, PodEndpoint, Policy, Protocol, Selector};

use super::{ClusterChecks, finding};
use crate::evaluator::connection::{Call, Route, Via};
use crate::preflight::{Check, CheckName};

impl ClusterChecks<'_> {
    /// Ports without which the pods of a policy do not start, or do not reach each other.
    pub(super) fn linkerd(&self, policy: &Policy) -> Option<Check> {
        let subjects = self.workloads.in_namespace(policy.object.key().0);
        let mut subjects = subjects.filter(|own| policy.subject.pods.matches(&own.labels));
        let control_plane = subjects.find_map(|own| own.linkerd.as_ref())?;
        let mut details = self.missing_tunnels(policy, Tunnel::Linkerd);
        details.extend(self.denied_control_plane(policy, control_plane));
        let check = finding(CheckName::Linkerd, "ports that Linkerd needs and lacks", details)?;
        let hint = "add the ports to the policy, or accept with --accept linkerd".to_owned();
        Some(Check { hint: Some(hint.into()), ..check })
    }

    fn denied_control_plane(&self, policy: &Policy, namespace: &Arc<str>) -> Vec<String> {
        if policy.rules(Direction::Egress).is_none() {
            return Vec::new();
        }
        let pods = self.pods_of(&policy.subject);
        let denied = linkerd_control_plane().filter(|(_, labels, port)| {
            let selector = Selector::of_labels(labels.clone());
            let mut known = self.workloads.in_namespace(namespace).map(|own| &own.labels);
            let labels = known.find(|own| selector.matches(own)).unwrap_or(labels);
            let pod = PodEndpoint { labels: labels.clone(), ..self.index.any_pod_in(namespace) };
            // The proxy connects to the ports of its control plane directly.
            let call = Call {
                clients: &pods,
                servers: &[Endpoint::Pod(pod)],
                transport: (Protocol::Tcp, *port),
                via: &Via::Recording,
            };
            let route = Route::new(self.index, None, call);
            route.denial(self.outlook.rules(Direction::Egress)).is_some()
        });
        let details = denied.map(|(component, _, port)| {
            format!("egress: allow TCP {port} to {namespace}/deployment/linkerd-{component}")
        });
        details.collect()
    }
}
