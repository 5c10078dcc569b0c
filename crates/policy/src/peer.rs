//! The peers of rules.

use std::sync::Arc;

use ipnet::IpNet;

use crate::condition::Condition;
use crate::dns::DomainPattern;
pub use crate::mesh::Principal;
pub use crate::pod_set::{Namespaces, PodLabels, PodSet};
use crate::selector::Selector;

/// A peer of a rule.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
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

/// A class of endpoints that needs no selector.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Entity {
    /// Every endpoint.
    All,
    /// Every pod and node.
    Cluster,
    /// Every endpoint that is neither a pod nor a node.
    World,
}

impl Peer {
    /// What it asks of a pod's labels or identity; `None` if these do not count.
    pub fn to_pod_condition(&self) -> Option<Condition> {
        match self {
            Self::Pods(pods) => Some(Condition::Pods(pods.clone())),
            Self::Principal(principal) => Some(Condition::Identity(principal.clone())),
            Self::Matching(condition) => Some(Condition::clone(condition)),
            Self::Networks { .. }
            | Self::Domains(_)
            | Self::Entity(_)
            | Self::Nodes(_)
            | Self::Unknown => None,
        }
    }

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

    /// The selectors of nodes that it has, also in its condition.
    pub fn node_selectors(&self) -> impl Iterator<Item = &Selector> {
        let own = if let Self::Nodes(selector) = self { Some(selector) } else { None };
        own.into_iter().chain(self.conditions().filter_map(|leaf| {
            if let Condition::Nodes(selector) = leaf { Some(selector) } else { None }
        }))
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
