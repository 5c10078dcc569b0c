//! Conditions on an endpoint, for languages that say more than lists of peers can.
//!
//! A condition may be undecided, because an endpoint is not known well enough or a field cannot be
//! evaluated. Both evaluators then allow only what is allowed either way, and `Policies::doubt` says
//! whether the verdict depends on it.
//!
//! Conditions apply to described endpoints. Verdicts on packets are for Kubernetes' own policies,
//! which have none.

use std::sync::Arc;

use ipnet::IpNet;

use crate::dns::NameGlob;
use crate::foreign::RemotePods;
use crate::mesh::{MeshMode, Principal};
use crate::pod_set::PodSet;
use crate::selector::Selector;

/// A statement about one endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Condition {
    /// All of these hold; true if there are none.
    All(Vec<Condition>),
    /// One of these holds; false if there are none.
    Any(Vec<Condition>),
    /// This does not hold.
    Not(Box<Condition>),
    /// It is one of these pods.
    Pods(PodSet),
    /// It is a pod with this property, and the value passes the test.
    Property(Property, ValueTest),
    /// It is a node with these labels.
    Nodes(Selector),
    /// It is the node with this name.
    NodeNamed(Arc<str>),
    /// It is the node of the pod whose policies are evaluated.
    OwnNode,
    /// It is the network plugin's own proxy for Ingress and Gateway API.
    IngressProxy,
    /// It is one of these pods of another cluster.
    RemotePods(RemotePods),
    /// It is neither a pod nor a node.
    World,
    /// It has an address in one of these blocks.
    Networks(Arc<[IpNet]>),
    /// It is outside the cluster, and has a domain name that matches.
    Name(NameGlob),
    /// It is a pod whose node enforces policies.
    Enforced,
    /// It is a pod in this mode of the mesh.
    Mesh(MeshMode),
    /// It is a client in the mesh with this identity.
    Identity(Principal),
    /// It is a pod as its waypoint sees it, and the waypoint is this `NAMESPACE/NAME`, or any.
    Waypoint(Option<Arc<str>>),
    /// It is a pod as its waypoint sees it, called as the Service `NAMESPACE/NAME`.
    WaypointService(Arc<str>),
    /// It cannot be evaluated, for this reason.
    Unknown(Arc<str>),
}

/// A text that a pod may have.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Property {
    /// One of its labels.
    Label(Arc<str>),
    /// The name of its namespace.
    Namespace,
    /// A label of its namespace.
    NamespaceLabel(Arc<str>),
    /// The namespace in its identity in a mesh, or else its own.
    IdentityNamespace,
    /// The name of its service account.
    Account,
    /// A label of its service account.
    AccountLabel(Arc<str>),
}

/// A test of a value. A missing value passes none.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ValueTest {
    /// Every value passes.
    Exists,
    /// The value is one of these.
    In(Vec<Arc<str>>),
    /// The value contains this.
    Contains(Arc<str>),
    /// The value starts with this.
    StartsWith(Arc<str>),
    /// The value ends with this.
    EndsWith(Arc<str>),
}

/// Whether a condition holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Truth<'a> {
    /// It does not.
    No,
    /// That is not known, for this reason.
    Maybe(&'a str),
    /// It does.
    Yes,
}

/// Whether a node is that of the pod whose policies are evaluated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Locality {
    /// The pod runs on it.
    Own,
    /// The pod runs on another one.
    Remote,
    /// One of the two nodes is not known.
    Unknown,
}

impl Condition {
    /// Holds for every endpoint.
    pub const ALWAYS: Self = Self::All(Vec::new());
    /// Holds for no endpoint.
    pub const NEVER: Self = Self::Any(Vec::new());

    /// All of `parts`, simplified.
    pub fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut flat = Vec::new();
        for part in parts {
            match part {
                Self::All(inner) => flat.extend(inner),
                part if part == Self::NEVER => return Self::NEVER,
                part => flat.push(part),
            }
        }
        <[Self; 1]>::try_from(flat).map_or_else(Self::All, |[only]| only)
    }

    /// One of `parts`, simplified.
    pub fn any(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut flat = Vec::new();
        for part in parts {
            match part {
                Self::Any(inner) => flat.extend(inner),
                part if part == Self::ALWAYS => return Self::ALWAYS,
                part => flat.push(part),
            }
        }
        <[Self; 1]>::try_from(flat).map_or_else(Self::Any, |[only]| only)
    }

    /// The opposite, simplified.
    #[must_use]
    pub fn negated(self) -> Self {
        match self {
            Self::Not(inner) => *inner,
            condition if condition == Self::ALWAYS => Self::NEVER,
            condition if condition == Self::NEVER => Self::ALWAYS,
            condition => Self::Not(Box::new(condition)),
        }
    }

    /// The constant with this value.
    pub fn constant(value: bool) -> Self {
        if value { Self::ALWAYS } else { Self::NEVER }
    }

    /// An address in one of `blocks`.
    pub fn networks(blocks: Vec<IpNet>) -> Self {
        if blocks.is_empty() { Self::NEVER } else { Self::Networks(blocks.into()) }
    }

    /// The conditions in it that have no parts.
    pub fn leaves(&self) -> impl Iterator<Item = &Self> {
        let mut open = vec![self];
        std::iter::from_fn(move || {
            loop {
                match open.pop()? {
                    Self::All(parts) | Self::Any(parts) => open.extend(parts.iter().rev()),
                    Self::Not(inner) => open.push(inner),
                    leaf => return Some(leaf),
                }
            }
        })
    }
}

impl ValueTest {
    /// Whether `value` passes.
    pub fn matches(&self, value: Option<&str>) -> bool {
        value.is_some_and(|value| match self {
            Self::Exists => true,
            Self::In(values) => values.iter().any(|listed| **listed == *value),
            Self::Contains(part) => value.contains(&**part),
            Self::StartsWith(prefix) => value.starts_with(&**prefix),
            Self::EndsWith(suffix) => value.ends_with(&**suffix),
        })
    }
}

impl From<bool> for Truth<'_> {
    fn from(value: bool) -> Self {
        if value { Self::Yes } else { Self::No }
    }
}

impl Truth<'_> {
    /// Whether both hold. Of two doubts the first is kept.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::No, _) | (_, Self::No) => Self::No,
            (Self::Maybe(_), _) => self,
            (Self::Yes, _) => other,
        }
    }

    /// Whether all hold.
    pub(crate) fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut all = Self::Yes;
        for part in parts {
            all = all.and(part);
            if all == Self::No {
                break;
            }
        }
        all
    }

    /// Whether one holds.
    pub(crate) fn any(parts: impl IntoIterator<Item = Self>) -> Self {
        Self::all(parts.into_iter().map(Self::negated)).negated()
    }

    pub(crate) fn negated(self) -> Self {
        match self {
            Self::No => Self::Yes,
            Self::Maybe(_) => self,
            Self::Yes => Self::No,
        }
    }
}

impl Locality {
    /// Compares the node of a pod with another node.
    pub(crate) fn of(pod_node: Option<&str>, node: Option<&str>) -> Self {
        match pod_node.zip(node) {
            Some((own, other)) if own == other => Self::Own,
            Some(_) => Self::Remote,
            None => Self::Unknown,
        }
    }
}
