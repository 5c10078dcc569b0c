//! Derives network policies from Kubernetes manifests.
//!
//! ```text
//! documents -> inventory    workloads, Services, and the pods that operators create
//!           -> rules        edges with evidence: per workload, per instance, per cluster
//!           -> policy       both ends of each edge, for each workload and direction
//!           -> backend      NetworkPolicies, CiliumNetworkPolicies or proposals
//! ```
//!
//! Nothing is guessed silently: what cannot be resolved is a [`Finding`], and a guess is an edge
//! with [`Confidence::Hint`] that gets no rule without consent. The order of the documents does not
//! matter. The value of a Secret is never copied: evidence has only its key and the host in it.
//!
//! The crate is pure: no client, no clock, no I/O.

mod address;
mod application;
pub mod backend;
mod cilium;
mod compiler;
pub mod declared;
mod derivation;
mod document;
mod edge;
mod enforcer;
mod finding;
mod hops;
mod inventory;
mod json;
mod key;
mod operand;
mod options;
pub mod order;
mod peer;
mod policy;
mod port;
pub mod readiness;
mod resource_kind;
mod rules;
pub mod running;
mod service;
mod setting;
pub mod verdicts;
mod workload;

pub use application::{Application, ClosedPods};
pub use derivation::Derivation;
pub use document::{Document, Documents};
pub use edge::{Confidence, Edge, Evidence, Rule};
pub use enforcer::NoEnforcer;
pub use finding::{Finding, FindingKind, Risk};
pub use netenf_objects::{Language, Plugin};
pub use options::{DefaultDeny, Hints, Options, Scope, UnknownClients};
pub use peer::{Binding, EdgeEnd, InvalidPeer, Symbol, Unknown, WorkloadId};
pub use policy::{Policy, Uncovered};
pub use port::Port;
pub use rules::derive;
pub use workload::{Origin, Workload};
