//! Tells whether a pod is protected, by what its policies decide about peers that no rule names.
//!
//! That a policy selects a pod says little, since a rule may allow everything. So the peers are
//! a pod of another namespace and a public address, on an unusual port. Where only denials keep them
//! out, a pod of the same namespace and the known workloads are tried too.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use netenf_analysis::connection::UNUSUAL_PORT;
use netenf_policy::{
    DEFAULT_TRUST_DOMAIN, DecisionReason, Direction, Endpoint, Labels, Layer, MeshMode,
    PodEndpoint, PodTraits, SubjectRules,
};

use crate::cluster::{Cluster, Compiled, Verdict};
use crate::report::Posture;

/// A public address that no rule names.
pub(crate) const PUBLIC_IPV4: IpAddr = IpAddr::V4(Ipv4Addr::new(192, 88, 99, 77));

/// The same in IPv6.
pub(crate) const PUBLIC_IPV6: IpAddr =
    IpAddr::V6(Ipv6Addr::new(0x2002, 0xc058, 0x634d, 0, 0, 0, 0, 1));

/// The peers that are tried.
pub(super) struct Probes<'a> {
    cluster: &'a Cluster<'a>,
    strangers: [Compiled; 2],
    public_ipv6: Compiled,
    /// Whether these rules leave a known workload undecided. Many pods have the same guardrails, so
    /// that is asked once.
    leave_open: BTreeMap<SubjectRules, bool>,
}

impl<'a> Probes<'a> {
    pub(super) fn new(cluster: &'a Cluster<'a>) -> Self {
        let strangers = [
            unknown_pod(cluster, &"-".into()),
            cluster.reach.prepare(Endpoint::Address(PUBLIC_IPV4)),
        ];
        let public_ipv6 = cluster.reach.prepare(Endpoint::Address(PUBLIC_IPV6));
        Self { cluster, strangers, public_ipv6, leave_open: BTreeMap::new() }
    }

    pub(super) fn posture(&mut self, direction: Direction, pod: &Compiled) -> Posture {
        let cluster = self.cluster;
        let isolating = || {
            let selecting = cluster.reach.policies_of(direction, pod);
            selecting.filter(|policy| policy.tier.isolates())
        };
        let in_force = || isolating().filter(|policy| !policy.is_staged);
        let verdicts = self
            .strangers
            .each_ref()
            .map(|peer| cluster.reach.decide(direction, (pod, peer), UNUSUAL_PORT));
        let is_enforced = cluster.no_enforcer.is_none()
            || in_force().any(|policy| policy.tier.layer == Layer::Mesh);
        let enforced = match &verdicts {
            _ if !is_enforced || self.is_open_over_ipv6(direction, pod) => Posture::Open,
            [_, Verdict::Allowed(outside)] if matches!(outside.reason, DecisionReason::Rule(_)) => {
                Posture::Open
            }
            [Verdict::Denied(_), Verdict::Allowed(_)] => Posture::Open,
            [Verdict::Denied(_), _]
                if in_force().next().is_none() && self.is_open_to_a_pod(direction, pod) =>
            {
                Posture::Open
            }
            [Verdict::Denied(_), _] => Posture::Protected,
            [Verdict::Unknown, _] | [_, Verdict::Unknown] => Posture::Unknown,
            // A guardrail against the internet alone does not isolate a pod, and neither does mutual TLS.
            [Verdict::Allowed(_), Verdict::Denied(_)] if in_force().next().is_some() => {
                Posture::Protected
            }
            [Verdict::Allowed(_), Verdict::Allowed(_) | Verdict::Denied(_)] => Posture::Open,
        };
        let is_monitored = isolating().any(|policy| policy.is_staged);
        if enforced == Posture::Open && is_monitored { Posture::Monitored } else { enforced }
    }

    /// Whether the pod may have an IPv6 address, and a rule allows the outside there.
    fn is_open_over_ipv6(&self, direction: Direction, pod: &Compiled) -> bool {
        let addresses = pod.endpoint.as_pod().map_or(&[][..], |pod| &pod.addresses);
        if !addresses.is_empty() && addresses.iter().all(IpAddr::is_ipv4) {
            return false;
        }
        let verdict = self.cluster.reach.decide(direction, (pod, &self.public_ipv6), UNUSUAL_PORT);
        matches!(verdict, Verdict::Allowed(by) if matches!(by.reason, DecisionReason::Rule(_)))
    }

    /// Whether a pod of its namespace or a known one passes without any rule.
    fn is_open_to_a_pod(&mut self, direction: Direction, pod: &Compiled) -> bool {
        let cluster = self.cluster;
        let passes =
            |peer: &Compiled| cluster.reach.passes_by_default(direction, (pod, peer), UNUSUAL_PORT);
        let neighbor = pod.endpoint.as_pod().map(|own| unknown_pod(cluster, &own.namespace));
        let rules = pod.rules.subject_rules(direction);
        let members = cluster.members.iter().filter(|member| !member.is_host_network);
        let mut known = members.flat_map(|member| &member.pods);
        neighbor.as_ref().is_some_and(passes)
            || *self.leave_open.entry(rules).or_insert_with(|| known.any(passes))
    }
}

/// A pod in the mesh that no selector of pods names.
fn unknown_pod(cluster: &Cluster<'_>, namespace: &Arc<str>) -> Compiled {
    let domain = cluster.input.context.trust_domain.unwrap_or(DEFAULT_TRUST_DOMAIN);
    let pod = PodEndpoint {
        addresses: if cluster.index.is_for_cilium() { Vec::new() } else { vec![PUBLIC_IPV4] },
        identity: Some(format!("{domain}/ns/{namespace}/sa/-").into()),
        traits: PodTraits {
            account: Some("-".into()),
            account_labels: Some(Labels::default()),
            mesh: Some(MeshMode::Sidecar),
            ..PodTraits::default()
        },
        ..cluster.index.pod_in(namespace)
    };
    cluster.reach.prepare(Endpoint::Pod(pod))
}
