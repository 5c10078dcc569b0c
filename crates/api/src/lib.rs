//! The custom resources of `networkenforcer.kubewarden.io/v1alpha1`, and the Istio resource that we
//! write.
//!
//! A [`WorkloadNetworkPolicyProposal`] holds what was learned. A person promotes it to a
//! [`WorkloadNetworkPolicy`]. Both carry one policy for one backend, so that promotion and demotion
//! lose nothing. This crate defines the fields and the validation rules. It decides nothing and
//! does no I/O.
//!
//! The doc comments of serialized types are the descriptions in the CRDs, which `kubectl explain`
//! prints.
//!
//! Every type can read objects of a newer version: unknown fields are ignored. An absent field and
//! an empty list mean the same, and no field may be `null`.

pub mod backend;
pub mod condition;
pub mod connection_table;
pub mod evidence;
pub mod extended;
pub mod flow_source;
pub mod istio;
pub mod leader;
pub mod metadata;
pub mod policy;
pub mod proposal;
pub mod reference;
pub mod revision;
pub mod violation;

mod promotion;
mod schema;
mod string_enum;

pub use backend::{Backend, Mode};
pub use condition::{ConditionReason, ConditionType};
pub use connection_table::{ConnectionTable, ConnectionTableSpec};
pub use evidence::{
    ExampleConnection, Gap, Provenance, RuleEvidence, Suggestion, UncoveredPeer, UncoveredReason,
};
pub use extended::{
    ApplicationNetworkPolicy, CiliumNetworkPolicy, Entity, ExtendedPeer, ExtendedRule,
    FQDNNetworkPolicy, RemotePodSelector,
};
pub use flow_source::{AuditedPolicy, FlowSource, FlowSourceSpec, FlowSourceStatus};
pub use istio::{AuthorizationPolicy, AuthorizationPolicySpec, IstioPolicySpec};
pub use policy::{WorkloadNetworkPolicy, WorkloadNetworkPolicySpec, WorkloadNetworkPolicyStatus};
pub use proposal::{
    WorkloadNetworkPolicyProposal, WorkloadNetworkPolicyProposalSpec,
    WorkloadNetworkPolicyProposalStatus,
};
pub use reference::{Direction, PeerRef, Protocol, TargetKind, TargetRef};
pub use revision::WorkloadNetworkPolicyRevision;
pub use string_enum::UnknownWord;
pub use violation::{AcknowledgedViolation, DecidingPolicy, Tier, Violation, ViolationReason};

/// The API group of our custom resources.
pub const GROUP: &str = "networkenforcer.kubewarden.io";

/// The served and stored version of our custom resources.
pub const VERSION: &str = "v1alpha1";

/// Stands before the version of netenf at the end of each CRD's description, which every user may read.
pub const RELEASE_PREFIX: &str = "Defined by netenf ";
