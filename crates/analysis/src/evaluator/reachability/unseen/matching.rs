//! Whether a selector or a peer matches an end that is known only in part.

use std::sync::Arc;

use ipnet::IpNet;
use netenf_objects::Index;
use netenf_policy::address_range::private_blocks;
use netenf_policy::{
    Condition, Endpoint, Entity, Labels, Namespaces, Peer, PodEndpoint, PodSet, Property, Selector,
    Truth,
};

/// What is known about one end of a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PossibleEnd {
    /// A pod with exactly these labels and named ports.
    Known(PodEndpoint),
    /// A pod that may have more of both.
    Partial(PodEndpoint),
    /// A client that serves the whole cluster, such as an ingress controller. It is a pod, a node or
    /// a load balancer. A selector for this namespace means it only if a value has one of the words.
    Elsewhere(Arc<str>, &'static [&'static str]),
    /// The API server. It calls from an address, or through pods of the platform.
    ApiServer,
    /// An address outside the cluster.
    Outside,
    /// Exactly this endpoint, which is no pod.
    Exact(Endpoint),
    /// Any pod or address.
    Anyone,
}

/// What must be true of the unknown for a rule not to match.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assumption {
    /// A pod has only the known labels and named ports.
    PodLabels,
    /// A namespace without its object has no labels.
    NamespaceLabels,
    /// A pod's address is outside the rule's blocks.
    Address,
    /// Anything else, such as that a pod is not in the mesh.
    Other,
}

/// `min` is "and", and `max` is "or".
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Match {
    No,
    Maybe(Assumption),
    Yes,
}

const UNDECIDED: Match = Match::Maybe(Assumption::Other);

impl Assumption {
    /// The words that follow "assuming that".
    pub const fn text(self) -> &'static str {
        match self {
            Self::PodLabels => "the pods get no labels or port names that the files do not show",
            Self::NamespaceLabels => "the namespace gets no labels that the files do not show",
            Self::Address => "the pods' addresses are outside the allowed IP blocks",
            Self::Other => "no other rule matches",
        }
    }
}

impl From<bool> for Match {
    fn from(holds: bool) -> Self {
        if holds { Self::Yes } else { Self::No }
    }
}

impl From<Truth<'_>> for Match {
    fn from(truth: Truth<'_>) -> Self {
        match truth {
            Truth::No => Self::No,
            Truth::Maybe(_) => UNDECIDED,
            Truth::Yes => Self::Yes,
        }
    }
}

impl PossibleEnd {
    pub(super) const fn pod(&self) -> Option<&PodEndpoint> {
        match self {
            Self::Known(pod) | Self::Partial(pod) => Some(pod),
            Self::Elsewhere(..)
            | Self::ApiServer
            | Self::Outside
            | Self::Exact(_)
            | Self::Anyone => None,
        }
    }

    /// Whether it is this peer of a rule.
    pub(super) fn is(&self, index: &Index, peer: &Peer) -> Match {
        match (self, peer) {
            (Self::Exact(Endpoint::Address(address)), Peer::Networks { blocks, except }) => {
                let has = |list: &[IpNet]| list.iter().any(|block| block.contains(address));
                return (has(blocks) && !has(except)).into();
            }
            (Self::Exact(Endpoint::Address(_)), Peer::Nodes(_) | Peer::Entity(Entity::Cluster)) => {
                return Match::No;
            }
            (Self::Exact(Endpoint::DomainName(name)), Peer::Domains(patterns)) => {
                return patterns.iter().any(|pattern| pattern.matches(name)).into();
            }
            _ => {}
        }
        match (peer, self.pod()) {
            (Peer::Entity(Entity::All), _) | (Peer::Entity(Entity::Cluster), Some(_)) => Match::Yes,
            (Peer::Pods(pods), _) => self.is_in(index, pods),
            (Peer::Matching(condition), _) => self.meets(index, condition),
            (Peer::Principal(name), _) => self.meets(index, &Condition::Identity(name.clone())),
            (Peer::Networks { blocks, except }, Some(pod)) => {
                has_address(index, pod, blocks, except)
            }
            (Peer::Domains(_) | Peer::Unknown, _)
            | (Peer::Nodes(_) | Peer::Entity(Entity::World), Some(_)) => Match::No,
            (Peer::Networks { .. } | Peer::Nodes(_) | Peer::Entity(_), None) => UNDECIDED,
        }
    }

    /// Whether it is one of these pods.
    pub(super) fn is_in(&self, index: &Index, set: &PodSet) -> Match {
        let may_match = match self {
            Self::Known(pod) => {
                return namespace(index, pod, set).min(set.pods.matches(&pod.labels).into());
            }
            Self::Partial(pod) => {
                return namespace(index, pod, set).min(with_more(
                    &set.pods,
                    &pod.labels,
                    Assumption::PodLabels,
                ));
            }
            Self::Elsewhere(own, words) => {
                let is_named =
                    |(_, value): (&str, &str)| words.iter().any(|word| value.contains(word));
                set.only_namespace() != Some(own)
                    || !set.pods.requirements.is_empty()
                    || set.pods.labels.iter().any(is_named)
            }
            Self::ApiServer => set
                .only_namespace()
                .is_none_or(|name| name == "kube-system" || name.starts_with("openshift-")),
            Self::Outside | Self::Exact(_) => false,
            Self::Anyone => true,
        };
        UNDECIDED.min(may_match.into())
    }

    pub(super) fn meets(&self, index: &Index, condition: &Condition) -> Match {
        if let Self::Exact(endpoint) = self {
            return condition.evaluate(endpoint).into();
        }
        let of_part = |part| self.meets(index, part);
        match (condition, self.pod()) {
            (Condition::All(parts), _) => parts.iter().map(of_part).min().unwrap_or(Match::Yes),
            (Condition::Any(parts), _) => parts.iter().map(of_part).max().unwrap_or(Match::No),
            (Condition::Not(inner), _) => match of_part(inner) {
                Match::No => Match::Yes,
                Match::Yes => Match::No,
                maybe @ Match::Maybe(_) => maybe,
            },
            (Condition::Pods(pods), _) => self.is_in(index, pods),
            // Plugins allow a pod's own node without any rule, and no declared client relies on that.
            (Condition::OwnNode, _) => Match::No,
            (_, None) => UNDECIDED,
            (Condition::Networks(blocks), Some(pod)) => has_address(index, pod, blocks, &[]),
            (leaf, Some(pod)) => self
                .unknown_part(index, pod, leaf)
                .unwrap_or_else(|| leaf.evaluate(&Endpoint::Pod(pod.clone())).into()),
        }
    }

    /// The doubt if a condition asks for something that is not known of the pod.
    fn unknown_part(&self, index: &Index, pod: &PodEndpoint, leaf: &Condition) -> Option<Match> {
        let is_partial = matches!(self, Self::Partial(_));
        match leaf {
            Condition::Property(Property::NamespaceLabel(key), _) => {
                let is_unknown = !index.has_namespace_object(&pod.namespace)
                    && pod.namespace_labels.value(key).is_none();
                is_unknown.then_some(Match::Maybe(Assumption::NamespaceLabels))
            }
            Condition::Property(Property::Label(key), _) if is_partial => {
                pod.labels.value(key).is_none().then_some(Match::Maybe(Assumption::PodLabels))
            }
            Condition::Property(Property::Account | Property::AccountLabel(_), _)
            | Condition::Identity(_)
            | Condition::Mesh(_) => is_partial.then_some(UNDECIDED),
            _ => None,
        }
    }
}

fn namespace(index: &Index, pod: &PodEndpoint, set: &PodSet) -> Match {
    match &set.namespaces {
        Namespaces::Named(name) => (*name == pod.namespace).into(),
        Namespaces::Labels(selector) if index.has_namespace_object(&pod.namespace) => {
            selector.matches(&pod.namespace_labels).into()
        }
        // Whoever sets this label sets it to the namespace's name, or to a part such as `shop` of `shop-prod`.
        Namespaces::Labels(selector)
            if selector.labels.value("name").is_some_and(|name| {
                !pod.namespace.contains(name) && !name.contains(&*pod.namespace)
            }) =>
        {
            Match::No
        }
        Namespaces::Labels(selector) => {
            with_more(selector, &pod.namespace_labels, Assumption::NamespaceLabels)
        }
    }
}

/// Whether a selector matches an object that has `labels`, and may have others.
fn with_more(selector: &Selector, labels: &Labels, assumption: Assumption) -> Match {
    let of_labels =
        selector.labels.iter().map(|(key, wanted)| labels.value(key).map(|own| own == wanted));
    let of_requirements = selector
        .requirements
        .iter()
        .map(|requirement| labels.value(&requirement.key).map(|_| requirement.matches(labels)));
    let all = of_labels.chain(of_requirements);
    all.map(|known| known.map_or(Match::Maybe(assumption), Match::from)).min().unwrap_or(Match::Yes)
}

fn has_address(index: &Index, pod: &PodEndpoint, blocks: &[IpNet], except: &[IpNet]) -> Match {
    if !index.matches_pods_by_address() {
        return Match::No;
    }
    if !pod.addresses.is_empty() {
        let has = |list: &[IpNet], address| list.iter().any(|block| block.contains(address));
        return pod
            .addresses
            .iter()
            .any(|address| has(blocks, address) && !has(except, address))
            .into();
    }
    let mut pod = pod.clone();
    pod.traits.possible_networks.get_or_insert_with(|| private_blocks().into());
    let peer = Peer::Networks { blocks: blocks.to_vec(), except: except.to_vec() };
    // Even a block of all addresses matches no pod with some plugins.
    Match::Maybe(Assumption::Address)
        .min((Endpoint::Pod(pod).may_be_in(&[peer]) != Truth::No).into())
}
