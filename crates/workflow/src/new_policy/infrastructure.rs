//! The rules that learning adds to each proposal whatever its traffic: for the DNS, for probes and
//! for the control plane of a mesh.

use std::net::IpAddr;

use netenf_analysis::fit::workload_of;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::{Backend, Direction, PeerRef, Protocol, Provenance, RuleEvidence};
use netenf_learn::mesh::{AMBIENT_PROBES, ISTIOD_PORT, istiod_labels, linkerd_control_plane};
use netenf_learn::{ClusterLookup as _, Workload, cluster_dns};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Labels, Peer, Selector, Transport};
use netenf_proposals::lifecycle::{self, Resource};
use netenf_proposals::render;

use crate::store_view::StoreView;

/// Adds these rules to policies that have no proposal.
pub(crate) struct Infrastructure<'a> {
    index: &'a Index,
    lookups: Vec<RuleEvidence>,
}

impl<'a> Infrastructure<'a> {
    /// Finds the DNS among the stored objects, or else in the `index`.
    pub(crate) fn new(store: &impl StoreView, index: &'a Index) -> Self {
        let objects = store.objects().iter().map(|stored| &stored.object);
        Self {
            index,
            lookups: dns_rules(
                objects,
                index,
                store.writes_manifests().then(cluster_dns::most_usual_selector),
            ),
        }
    }

    /// Adds the missing rules to the policy of a workload, or to that for future workloads.
    pub(crate) fn add_to(&self, policy: &mut Resource) {
        // Istio's own policies do not apply to any of this traffic.
        if policy.backend() != Backend::Kubernetes {
            return;
        }
        let workload = policy.target_ref().and_then(|_| workload_of(&subject(policy)));
        let rules = match (policy.direction(), workload) {
            (Some(Direction::Egress), Some(workload)) => {
                [self.lookups.clone(), self.control_plane(&workload)].concat()
            }
            (Some(Direction::Egress), None) => self.lookups.clone(),
            (Some(Direction::Ingress), Some(workload)) => self.declared_probes(&workload),
            (Some(Direction::Ingress), None) => self.future_probes(&policy.key().namespace),
            (None, _) => Vec::new(),
        };
        for rule in rules {
            lifecycle::add_hop_rule(policy, rule);
        }
    }

    fn declared_probes(&self, workload: &Workload) -> Vec<RuleEvidence> {
        let endpoints = self.index.endpoints_of(workload).unwrap_or_default();
        let mut pods = endpoints.iter().filter_map(Endpoint::as_pod);
        if !pods.any(|pod| self.index.is_ambient(&pod.namespace, &pod.labels) == Some(true)) {
            return Vec::new();
        }
        let ports = self.index.probe_ports(workload).into_iter();
        ports.flat_map(|port| self.probe_rules(Some(port))).collect()
    }

    /// The ports of future pods are unknown, and only the kubelet has the address of probes.
    fn future_probes(&self, namespace: &str) -> Vec<RuleEvidence> {
        let is_ambient = self.index.is_ambient(namespace, &Labels::default()) == Some(true);
        if is_ambient { self.probe_rules(None) } else { Vec::new() }
    }

    fn probe_rules(&self, port: Option<u16>) -> Vec<RuleEvidence> {
        let has_ipv6 = self.index.node_addresses(None).iter().any(IpAddr::is_ipv6);
        let rule = |address: &IpAddr| {
            let peer = PeerRef {
                kind: Some("Probe".to_owned()),
                address: Some(address.to_string()),
                ..PeerRef::default()
            };
            RuleEvidence::new(peer, port, Protocol::Tcp, Provenance::Infrastructure)
        };
        AMBIENT_PROBES.iter().filter(|address| address.is_ipv4() || has_ipv6).map(rule).collect()
    }

    /// The servers without which the workload's sidecar does not start.
    fn control_plane(&self, workload: &Workload) -> Vec<RuleEvidence> {
        let mut rules = Vec::new();
        if let Some(istiod) = self.index.istiod_of(workload) {
            rules.push(server_rule(&istiod, istiod_labels(), ISTIOD_PORT));
        }
        if let Some(namespace) = self.index.linkerd_namespace(workload) {
            for (component, labels, port) in linkerd_control_plane() {
                let name = format!("linkerd-{component}");
                let server = Workload::new(namespace.clone(), "Deployment", name);
                rules.push(server_rule(&server, labels, port));
            }
        }
        rules
    }
}

fn server_rule(server: &Workload, labels: Labels, port: u16) -> RuleEvidence {
    let peer = PeerRef {
        kind: Some(server.kind.to_string()),
        namespace: Some(server.namespace.to_string()),
        name: Some(server.name.to_string()),
        ..PeerRef::default()
    };
    RuleEvidence {
        selector: Some(render::selector(&Selector::of_labels(labels))),
        ..RuleEvidence::new(peer, Some(port), Protocol::Tcp, Provenance::Infrastructure)
    }
}

/// The rules for the cluster's DNS: those that learning has written, which include caches on the
/// nodes, or else those for its pods, or else those in a manifest. A repository may show none
/// of these, and then the `assumed` pods count.
fn dns_rules<'a>(
    objects: impl Iterator<Item = &'a Resource>,
    index: &Index,
    assumed: Option<Selector>,
) -> Vec<RuleEvidence> {
    let rule = |peer: PeerRef, selector, protocol, port| RuleEvidence {
        selector,
        ..RuleEvidence::new(peer, port, protocol, Provenance::Infrastructure)
    };
    let egress: Vec<_> =
        objects.filter(|object| object.direction() == Some(Direction::Egress)).collect();
    for object in &egress {
        let learned = object.evidence().iter().filter(|entry| lifecycle::is_for_dns(entry));
        let rules: Vec<_> = learned
            .map(|entry| {
                rule(entry.peer.clone(), entry.selector.clone(), entry.protocol, entry.port)
            })
            .collect();
        if !rules.is_empty() {
            return rules;
        }
    }
    let (namespace, pods, port) = if let Some(dns) = index.dns() {
        (dns.namespace.to_string(), dns.selector, dns.port)
    } else if let Some(pods) = egress.into_iter().find_map(written_dns_pods).or(assumed) {
        (cluster_dns::NAMESPACE.to_owned(), pods, cluster_dns::PORT)
    } else {
        return Vec::new();
    };
    let peer =
        PeerRef { kind: Some("Dns".to_owned()), namespace: Some(namespace), ..PeerRef::default() };
    let of_protocol =
        |protocol| rule(peer.clone(), Some(render::selector(&pods)), protocol, Some(port));
    [Protocol::Tcp, Protocol::Udp].map(of_protocol).into()
}

/// The pods to which a spec allows lookups. A manifest from Git has no evidence that names them.
fn written_dns_pods(object: &Resource) -> Option<Selector> {
    let (policy, _) = object.translate()?;
    let lookup = Transport::Port(netenf_policy::Protocol::Udp, cluster_dns::PORT);
    let rules = policy.egress.iter().flatten().filter(|rule| {
        let ports = rule.transports(&[]);
        ports.contains(lookup) && !ports.is_all()
    });
    rules.flat_map(|rule| &rule.peers).find_map(|peer| {
        let Peer::Pods(set) = peer else { return None };
        (set.only_namespace() == Some(cluster_dns::NAMESPACE)).then(|| set.pods.clone())
    })
}
