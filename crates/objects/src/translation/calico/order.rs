//! The order of Calico's tiers and policies, in which Kubernetes' policies have a place too.

use std::collections::BTreeMap;

use netenf_policy::{
    Condition, DefaultAction, Layer, Namespaces, Peer, PodSet, Policy, PolicyObject, Tier,
};

use super::STAGED_KUBERNETES;
use super::endpoint::OtherEndpoints;
use crate::translation::PolicyDocument;
use crate::translation::field::{Field, Problem};

/// The tier of policies whose own one is missing. It may be anywhere, so it comes first.
pub(super) const UNKNOWN_TIER: Tier =
    Tier::named(Layer::Network, i32::MIN, "unknown", DefaultAction::Deny);

/// The order of NetworkPolicies in the tier `default`.
const KUBERNETES_ORDER: f64 = 1000.0;

/// The tiers of every cluster. Their orders in the model are Calico's.
const BUILT_IN: [(&str, Tier); 3] = [
    ("kube-admin", Tier::ADMIN),
    ("default", Tier::NETWORK_POLICY),
    ("kube-baseline", Tier::BASELINE),
];

/// The tiers, and the positions of all policies.
#[derive(Debug)]
pub(in crate::translation) struct Order {
    tiers: BTreeMap<String, Tier>,
    /// Sorted. Policies of different tiers are among each other, which changes no order within one.
    policies: Vec<SortKey>,
    /// What selectors match besides pods, also in Kubernetes' cluster-wide policies.
    pub(super) others: OtherEndpoints,
}

/// `order`, and the text that decides between equal ones.
type SortKey = (f64, String);

impl Order {
    pub(super) fn new(documents: &[&PolicyDocument], others: OtherEndpoints) -> Self {
        let is_ordered = |document: &&&PolicyDocument| {
            document.kind.has_rules() && document.kind.name() != STAGED_KUBERNETES
        };
        let mut policies: Vec<SortKey> =
            documents.iter().filter(is_ordered).map(|document| sort_key(document)).collect();
        policies.sort_by(compare);
        Self { tiers: tiers(documents), policies, others }
    }

    /// The tier of a policy, unless that is missing, and its priority there.
    pub(super) fn position(
        &self,
        document: &PolicyDocument,
    ) -> Result<(Option<Tier>, i32), Problem> {
        let spec = Field::of(&document.document, "spec");
        if let Some(order) = spec.member("order").filter(|order| !order.value().is_number()) {
            return Err(order.problem("is not a number"));
        }
        let name = Some(spec.text_of("tier")?).filter(|name| !name.is_empty()).unwrap_or("default");
        Ok((self.tiers.get(name).cloned(), self.priority(&sort_key(document)) + 1))
    }

    /// One of Kubernetes' policies as Calico evaluates it.
    pub(in crate::translation) fn adapt(&self, policy: &Policy) -> Policy {
        let mut adapted = policy.clone();
        if policy.tier == Tier::NETWORK_POLICY {
            adapted.tier = self.tiers.get("default").cloned().unwrap_or(Tier::NETWORK_POLICY);
            adapted.priority = self.priority(&(KUBERNETES_ORDER, tie_breaker(&policy.object)));
        } else {
            for rule in [&mut adapted.ingress, &mut adapted.egress].into_iter().flatten().flatten()
            {
                let peers = rule
                    .peers
                    .iter()
                    .enumerate()
                    .filter(|(position, _)| !rule.pod_only_peers.contains(position));
                let sets: Vec<Peer> = peers.filter_map(|(_, peer)| self.sets_of(peer)).collect();
                rule.peers.extend(sets);
            }
        }
        // Calico has neither names nor nodes in cluster-wide policies, and closes such a rule.
        for rule in adapted.egress.iter_mut().flatten() {
            if rule.peers.iter().any(|peer| matches!(peer, Peer::Nodes(_) | Peer::Domains(_))) {
                rule.peers.push(Peer::Unknown);
            }
        }
        adapted
    }

    /// The network sets that a peer for whole namespaces matches too.
    fn sets_of(&self, peer: &Peer) -> Option<Peer> {
        let Peer::Pods(PodSet { namespaces: Namespaces::Labels(namespaces), pods }) = peer else {
            return None;
        };
        let sets = self.others.in_namespaces(namespaces);
        (pods.is_empty() && sets != Condition::NEVER).then(|| Peer::Matching(sets.into()))
    }

    /// Even numbers stand before the policy with this key, and the next one is its own.
    fn priority(&self, key: &SortKey) -> i32 {
        let before = self.policies.partition_point(|known| compare(known, key).is_lt());
        i32::try_from(before * 2).unwrap_or(i32::MAX - 1)
    }
}

/// Numbers the tiers so that the built-in ones keep their orders.
fn tiers(documents: &[&PolicyDocument]) -> BTreeMap<String, Tier> {
    let mut all: BTreeMap<&str, (f64, DefaultAction)> = BUILT_IN
        .iter()
        .map(|(name, tier)| (*name, (f64::from(tier.order), tier.default_action)))
        .collect();
    for document in documents.iter().filter(|document| document.kind.name() == "Tier") {
        let spec = &document.document["spec"];
        let action =
            if spec["defaultAction"] == "Pass" { DefaultAction::Pass } else { DefaultAction::Deny };
        let entry = all.entry(document.name()).or_insert((order(document), action));
        if document.name() == "default" {
            entry.1 = action;
        }
    }
    let mut sorted: Vec<_> = all.into_iter().collect();
    sorted.sort_by(|(_, (left, _)), (_, (right, _))| left.total_cmp(right));
    let mut previous = i32::MIN;
    let numbered = sorted.into_iter().map(|(name, (_, default_action))| {
        let tier = match BUILT_IN.into_iter().find(|(known, _)| *known == name) {
            Some((_, tier)) => Tier { default_action, ..tier },
            None => Tier {
                layer: Layer::Network,
                order: previous + 1,
                name: name.to_owned().into(),
                default_action,
            },
        };
        previous = tier.order;
        (name.to_owned(), tier)
    });
    numbered.collect()
}

/// What has no order comes last.
fn order(document: &PolicyDocument) -> f64 {
    document.document["spec"]["order"].as_f64().unwrap_or(f64::INFINITY)
}

fn sort_key(document: &PolicyDocument) -> SortKey {
    (order(document), tie_breaker(&document.object()))
}

fn tie_breaker(object: &PolicyObject) -> String {
    let (namespace, name) = object.key();
    let kind = match &*object.kind {
        "CalicoNetworkPolicy" => "NetworkPolicy",
        "NetworkPolicy" | "WorkloadNetworkPolicy" | "WorkloadNetworkPolicyProposal" => {
            "KubernetesNetworkPolicy"
        }
        kind => kind,
    };
    format!("{name}/{namespace}/{kind}")
}

fn compare(left: &SortKey, right: &SortKey) -> std::cmp::Ordering {
    left.0.total_cmp(&right.0).then_with(|| left.1.cmp(&right.1))
}
