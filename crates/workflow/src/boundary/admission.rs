//! Turns a rule between two workloads into the rule that a boundary has for it.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicyPeer;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::boundary::Admission;
use netenf_api::{Backend, PeerRef, Provenance, RuleEvidence};
use netenf_learn::mesh::parse_service_account;
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::{Index, translation};
use netenf_proposals::backend::port;
use netenf_proposals::boundary::{
    admits_by_namespace, all_pods_in, namespace_peer, whole_namespace,
};
use netenf_proposals::lifecycle::{
    AllowedPeer, MatchedEvidence, Resource, RuleWithEvidence, SingleRule, rules_with_evidence,
};
use netenf_proposals::render;

use crate::table::workload_of;
use crate::{hops, new_policy, own_policy};

/// Decides how widely a boundary admits a peer.
#[derive(Clone, Copy)]
pub(crate) struct Admissions<'a> {
    index: &'a Index,
    /// The scrapers and ingress controllers.
    discovering: &'a BTreeSet<Workload>,
}

/// What has become of the rules of one workload.
#[derive(Default)]
pub(crate) struct Admitted {
    /// The new rules of the boundary.
    pub(crate) added: Vec<SingleRule>,
    /// The rules whose peers are not the pods of one namespace, with their evidence.
    pub(crate) others: Vec<(SingleRule, Vec<RuleEvidence>)>,
}

impl<'a> Admissions<'a> {
    pub(crate) const fn new(index: &'a Index, discovering: &'a BTreeSet<Workload>) -> Self {
        Self { index, discovering }
    }

    /// Allows everything between the pods of the boundary's namespace.
    pub(super) fn allow_inside(self, boundary: &mut Resource, edges: &[ObservedEdge]) {
        let Some(direction) = boundary.direction() else { return };
        let peer = match boundary.backend() {
            Backend::Kubernetes => AllowedPeer::Peer(NetworkPolicyPeer {
                pod_selector: Some(LabelSelector::default()),
                ..NetworkPolicyPeer::default()
            }),
            Backend::Istio => {
                // The flows show the trust domain if the mesh's settings cannot be read.
                let namespace = boundary.key().namespace;
                let servers =
                    edges.iter().flat_map(|edge| [&edge.destination.peer, &edge.source.peer]);
                let mut own = servers.filter(|peer| peer.namespace.as_deref() == Some(&*namespace));
                let seen = own.find_map(|peer| peer.identity.as_deref());
                all_pods_in(&namespace, boundary, seen.or(self.index.trust_domain()))
            }
        };
        SingleRule { direction, peer, port: None }.add_to(boundary, &[]);
    }

    /// Admits the peer of `call`, with the tunnels on its way to `own`. Returns the new rules.
    pub(crate) fn admit_call(
        self,
        boundary: &mut Resource,
        own: &PeerRef,
        mut call: RuleEvidence,
    ) -> Vec<SingleRule> {
        self.add_identity(boundary, &mut call);
        if !admits_by_namespace(boundary, &call.peer) {
            return Vec::new();
        }

        let narrow = self.rules_of_call(boundary, own, call);
        narrow.map_or_default(|narrow| self.admit_rules(boundary, &narrow).added)
    }

    /// A policy like `model` with only the rules of `call` between two workloads, and of its tunnels.
    pub(crate) fn rules_of_call(
        self,
        model: &Resource,
        own: &PeerRef,
        mut call: RuleEvidence,
    ) -> Option<Resource> {
        let direction = model.direction()?;
        let namespace = call.peer.namespace.clone()?;
        let workload = workload_of(&call.peer);
        self.add_identity(model, &mut call);

        let peer = match (model.backend(), &call.peer.identity) {
            (Backend::Kubernetes, _) => {
                let pods =
                    workload.and_then(|workload| own_policy::selector(self.index, &workload));
                let pods = render::selector(&pods.unwrap_or_default());
                call.selector = Some(pods.clone());
                AllowedPeer::pods(&namespace, pods)
            }
            (Backend::Istio, Some(identity)) => AllowedPeer::Principal(identity.clone()),
            (Backend::Istio, None) => all_pods_in(&namespace, model, None),
        };

        // The routes are found as for a policy of the workload.
        let pods = LabelSelector::default();
        let blank = match workload_of(own) {
            Some(own) => new_policy::for_workload(&own, model.backend(), direction, pods),
            None => new_policy::without_rules(model.key(), model.backend(), direction, pods),
        };
        let (mut narrow, provenance) = (blank.clone(), call.provenance);
        let rule = SingleRule { direction, peer, port: Some(port(call.protocol, call.port, None)) };
        rule.add_to(&mut narrow, &[RuleEvidence { provenance: Provenance::Manual, ..call }]);
        let Ok(_) = hops::complete(|| Ok::<_, !>(Some(self.index)), &blank, &mut narrow);
        if let Some(own) = narrow.evidence_mut().first_mut() {
            own.provenance = provenance;
        }
        Some(narrow)
    }

    fn add_identity(self, object: &Resource, call: &mut RuleEvidence) {
        if object.backend() == Backend::Istio && call.peer.identity.is_none() {
            let workload = workload_of(&call.peer);
            let identity = workload.and_then(|workload| self.index.mesh_identity(&workload));
            call.peer.identity = identity.map(|identity| identity.to_string());
        }
    }

    /// Admits the peers of `source`, which is the proposal or policy of a workload.
    pub(super) fn admit_rules(self, boundary: &mut Resource, source: &Resource) -> Admitted {
        let (own_namespace, own_direction) = (boundary.key().namespace, boundary.direction());
        let mut admitted = Admitted::default();
        for RuleWithEvidence { direction, peer, port, evidence } in rules_with_evidence(source) {
            let rule = SingleRule { direction, peer, port };
            if Some(direction) != own_direction || rule.is_in(boundary) {
                continue;
            }
            let evidence: Vec<_> = match evidence {
                MatchedEvidence::Certain(entries) => entries.into_iter().cloned().collect(),
                MatchedEvidence::None | MatchedEvidence::Possible(_) => Vec::new(),
            };

            let side = render::learned_direction(direction);
            let is_discovering = || self.is_discovering(&rule.peer);
            match Admission::of(&own_namespace, side, rule.peer.namespace(), is_discovering) {
                Admission::Inside => {}
                Admission::Exception => admitted.others.push((rule.clone(), evidence)),
                Admission::AllPorts => {
                    let wide = SingleRule { port: None, ..rule.clone() };
                    if wide.add_to(boundary, &[]) {
                        admitted.added.push(wide);
                    }
                }
                Admission::Namespace(namespace) => {
                    let like = if let AllowedPeer::Principal(name) = &rule.peer {
                        Some(&**name)
                    } else {
                        None
                    };
                    let peer = all_pods_in(namespace, boundary, like);
                    let wide = SingleRule { peer, ..rule.clone() };
                    if wide.add_to(boundary, &[]) {
                        admitted.added.push(wide.clone());
                    }
                    add_evidence(boundary, namespace, &wide, &evidence);
                }
            }
        }
        admitted
    }

    /// Whether the peer matches workloads, and only scrapers and ingress controllers.
    fn is_discovering(self, peer: &AllowedPeer) -> bool {
        let Some(namespace) = peer.namespace().map(Into::into) else { return false };
        let workloads = match peer {
            AllowedPeer::Peer(NetworkPolicyPeer { pod_selector: Some(pods), .. }) => {
                self.index.selected_by(&namespace, &translation::selector(pods).0)
            }
            AllowedPeer::Principal(principal) => {
                parse_service_account(principal).map_or_default(|(_, account)| {
                    Vec::from_iter(self.index.possible_users_of(&namespace, account))
                })
            }
            AllowedPeer::Peer(_) | AllowedPeer::Any | AllowedPeer::Extended(_) => Vec::new(),
        };
        !workloads.is_empty()
            && workloads.iter().all(|workload| self.discovering.contains(workload))
    }
}

/// Adds the `entries` of single workloads to the one entry of the rule for their namespace.
pub(crate) fn add_evidence(
    boundary: &mut Resource,
    namespace: &str,
    rule: &SingleRule,
    entries: &[RuleEvidence],
) {
    let (Some(number), Some(first)) = (rule.port_number(), entries.first()) else { return };
    let (protocol, evidence) = (rule.protocol(), boundary.evidence_mut());
    let known = evidence.iter().position(|known| {
        whole_namespace(&known.peer) == Some(namespace)
            && (known.protocol, known.port) == (protocol, Some(number))
    });
    let position = known.unwrap_or_else(|| {
        let mut new =
            RuleEvidence::new(namespace_peer(namespace), Some(number), protocol, first.provenance);
        match &rule.peer {
            AllowedPeer::Principal(pattern) => new.peer.identity = Some(pattern.clone()),
            _ => new.selector = Some(LabelSelector::default()),
        }
        evidence.push(new);
        evidence.len() - 1
    });

    let total = &mut evidence[position];
    total.refused = false;
    for entry in entries {
        total.count = total.count.saturating_add(entry.count);
        total.first_seen =
            [&total.first_seen, &entry.first_seen].into_iter().flatten().min().cloned();
        total.last_seen = total.last_seen.clone().max(entry.last_seen.clone());
        if entry.provenance == Provenance::Manual {
            total.provenance = Provenance::Manual;
        }
    }
}
