//! Evaluates network policies: whether a connection is allowed, and why.
//!
//! The crate is pure: it has no I/O, no clock and no Kubernetes types. Time is an argument.
//!
//! Every kind of policy is translated to one model, [`Policy`]. It has two evaluators:
//!
//! - The [`Engine`] (module [`engine`]) compiles the policies, so that the cost of a verdict does
//!   not grow with their number. It decides wherever many connections are evaluated.
//! - [`Policies`] (module [`interpreter`]) follows the text of the APIs and returns an
//!   [`Explanation`] with the nearest rule. Its cost grows with the number of policies.
//!
//! Property tests check on generated clusters that both choose the same rule.
//!
//! # Order of evaluation
//!
//! A connection needs the permission of the source's egress rules and of the destination's ingress
//! rules, in every [`Layer`]. A layer evaluates its [`Tier`]s in their order, and skips those in
//! which no policy applies to the pod in that direction. Within a tier:
//!
//! 1. The first matching rule decides. A Pass rule continues with the next tier.
//! 2. If no rule matches, the default action of the tier denies or passes.
//!
//! After the last tier the connection is allowed. Kubernetes has the tiers Admin, NetworkPolicy and
//! Baseline, of which the second denies by default.
//!
//! # Where the APIs leave a choice
//!
//! - **Unknown fields fail closed.** An Accept rule with an unknown peer or port matches nothing. A
//!   Deny or Pass rule with one denies everything. If the subject, tier or priority of a policy is
//!   unknown, only its denials are kept, and they apply to every pod; the crate that reads the
//!   objects does this.
//! - **Undecided conditions fail closed.** A rule that may match allows nothing, and denies if its
//!   action is Deny. After such a Pass rule, both ways must allow. See [`condition`].
//! - **Baseline is evaluated per direction.** It applies to a pod's egress if no NetworkPolicy
//!   isolates the pod's egress, even if one isolates its ingress. This is how NetworkPolicy defines
//!   isolation.
//! - **Policies of equal priority** are evaluated in the order of their names.
//! - **An IPv4-mapped IPv6 address** is an IPv6 address: no IPv4 block contains it.
//! - **An address that several pods claim** belongs to the running pod. If there are several, it
//!   belongs to the first by namespace and name.

pub mod address_range;
mod candidate;
pub mod cluster;
pub mod condition;
pub mod connectivity;
pub mod containment;
pub mod direction;
pub mod dns;
pub mod endpoint;
pub mod engine;
pub mod explanation;
mod extended;
mod foreign;
pub mod interpreter;
pub mod label;
mod mesh;
pub mod packet;
pub mod peer;
mod pod_set;
pub mod policy;
pub mod port;
pub mod rule;
pub mod rule_chain;
pub mod selector;
pub mod tier;
pub mod transport_set;
mod unproxied;
mod written_as;

pub use address_range::AddressRange;
pub use cluster::Cluster;
pub use condition::{Condition, Locality, Property, Truth, ValueTest};
pub use connectivity::TransportDecision;
pub use direction::Direction;
pub use dns::{DomainCache, DomainPattern, NameGlob};
pub use endpoint::{Connection, Endpoint, PodEndpoint, PodTraits, Waypoint};
pub use engine::{
    CompiledEndpoint, Decision, Engine, Likeness, MatchingRules, PairRules, Snapshot, StartingPod,
    SubjectRules, Verdict, class_numbers,
};
pub use explanation::{
    DecisionReason, Doubt, ExplainedDecision, Explanation, Mismatch, NearestRule, RuleId,
};
pub use extended::{ExtendedSupport, ExtendedTarget};
pub use foreign::{ForeignEndpoint, RemotePods};
pub use interpreter::{Policies, RequestFilters};
pub use label::Labels;
pub use mesh::{DEFAULT_TRUST_DOMAIN, MeshMode};
pub use packet::{Packet, Transport};
pub use peer::{Entity, Namespaces, Peer, PodSet, Principal};
pub use pod_set::NAMESPACE_NAME;
pub use policy::{Policy, PolicyObject};
pub use port::{NamedPort, Port, PortMatch, PortRange, Protocol};
pub use rule::{Action, Rule, RuleDetails, RuleEffect};
pub use selector::{Operator, Requirement, Selector};
pub use tier::{DefaultAction, Layer, Tier};
pub use transport_set::TransportSet;
pub use unproxied::{ProxySettings, SIDECAR_PORTS};
pub use written_as::WrittenAs;
