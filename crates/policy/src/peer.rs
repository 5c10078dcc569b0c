//! The subjects of policies and the peers of rules.

use std::sync::Arc;

use ipnet::IpNet;

use crate::condition::Condition;
use crate::dns::DomainPattern;
use crate::label::Labels;
use crate::selector::Selector;

/// A peer of a rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Peer {
    /// Pods by namespace and labels.
    Pods(PodSet),
    /// The addresses of the nodes with these labels.
    Nodes(Selector),
    /// Addresses, including those of pods and nodes.
    Networks {
        /// The blocks, of which one must contain the address.
        blocks: Vec<IpNet>,
        /// Blocks that must not contain it.
        except: Vec<IpNet>,
    },
    /// Addresses that DNS resolved these names to; only valid in Accept rules for egress
    /// (NPEP-133).
    Domains(Vec<DomainPattern>),
    /// Clients by their identity in a mesh.
    Principal(Principal),
    /// Endpoints by what they are.
    Entity(Entity),
    /// Endpoints that meet a condition.
    Matching(Arc<Condition>),
    /// A peer that this version does not know.
    Unknown,
}

/// Selects pods by their namespace and labels. Host-network pods are never selected.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PodSet {
    /// Selects the namespaces.
    pub namespaces: Namespaces,
    /// Selects the pods.
    pub pods: Selector,
}

/// Selects namespaces.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Namespaces {
    /// The namespace with this name.
    Named(Arc<str>),
    /// The namespaces with these labels.
    Labels(Selector),
}

/// The properties of a pod that selectors match.
#[derive(Debug, Clone, Copy)]
pub struct PodLabels<'a> {
    /// Name of its namespace.
    pub namespace: &'a str,
    /// Labels of its namespace.
    pub namespace_labels: &'a Labels,
    /// Its own labels.
    pub labels: &'a Labels,
}

/// A SPIFFE identity without `spiffe://`, or a pattern of them: `prefix*`, `*suffix` or `*`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Principal(pub Arc<str>);

/// A class of endpoints that needs no selector.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Entity {
    /// Every endpoint.
    All,
    /// Every pod and node.
    Cluster,
    /// Every endpoint that is neither a pod nor a node.
    World,
}

impl Peer {
    /// The addresses of one block.
    pub fn block(block: IpNet, except: Vec<IpNet>) -> Self {
        Self::Networks { blocks: vec![block], except }
    }

    /// The CIDR blocks that it names, including exceptions.
    pub fn blocks(&self) -> impl Iterator<Item = IpNet> {
        let lists = if let Self::Networks { blocks, except } = self {
            [blocks.as_slice(), except]
        } else {
            [&[][..]; 2]
        };
        let in_condition = self.conditions().flat_map(|leaf| {
            if let Condition::Networks(blocks) = leaf { &blocks[..] } else { &[] }
        });
        lists.into_iter().flatten().chain(in_condition).copied()
    }

    /// The parts of its condition, if it has one.
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        let condition = if let Self::Matching(condition) = self { Some(condition) } else { None };
        condition.into_iter().flat_map(|condition| condition.leaves())
    }

    /// The domain names that it names, also in its condition. Those may have a `*` in any label.
    pub fn listed_names(&self) -> impl Iterator<Item = DomainPattern> {
        let globs = self.conditions().filter_map(|leaf| {
            let Condition::Name(glob) = leaf else { return None };
            Some(glob.to_pattern().unwrap_or_else(|| glob.to_listed()))
        });
        self.domains().iter().cloned().chain(globs)
    }

    /// The domain names that it names.
    pub fn domains(&self) -> &[DomainPattern] {
        if let Self::Domains(patterns) = self { patterns } else { &[] }
    }
}

impl PodSet {
    /// The pods of one namespace that `pods` selects.
    pub fn in_namespace(namespace: &str, pods: Selector) -> Self {
        Self { namespaces: Namespaces::Named(namespace.into()), pods }
    }

    /// The pods that `pods` selects, in the namespaces that `namespaces` selects.
    pub fn by_labels(namespaces: Selector, pods: Selector) -> Self {
        Self { namespaces: Namespaces::Labels(namespaces), pods }
    }

    /// Whether the set contains a pod.
    pub fn contains(&self, pod: PodLabels<'_>) -> bool {
        let is_in_namespace = match &self.namespaces {
            Namespaces::Named(name) => **name == *pod.namespace,
            Namespaces::Labels(selector) => selector.matches(pod.namespace_labels),
        };
        is_in_namespace && self.pods.matches(pod.labels)
    }
}

impl Default for Namespaces {
    /// All namespaces.
    fn default() -> Self {
        Self::Labels(Selector::default())
    }
}

impl Principal {
    /// Whether it matches an identity, as Istio does. A client without an identity matches no
    /// principal, not even `*`.
    pub fn matches(&self, identity: &str) -> bool {
        !identity.is_empty()
            && match (self.0.strip_prefix('*'), self.0.strip_suffix('*')) {
                (Some(suffix), _) => identity.ends_with(suffix),
                (None, Some(prefix)) => identity.starts_with(prefix),
                (None, None) => *self.0 == *identity,
            }
    }

    /// Whether it can match more than one identity.
    pub(crate) fn is_pattern(&self) -> bool {
        self.0.starts_with('*') || self.0.ends_with('*')
    }
}
