//! Kubernetes objects: read from text, indexed as a cluster, and translated to the policy engine's
//! model.
//!
//! ```text
//! YAML, JSON, watches -> object -> Index -> learn::ClusterLookup   (which workload, node or service has an address)
//!                           |        |
//!                           +-> lower +-> policy::Cluster          (what policies allow and deny)
//! ```
//!
//! Everything here is pure: no client, no clock, no I/O.

pub mod diagnostic;
mod dns_cache;
pub mod enforcer;
pub mod index;
pub mod istio;
mod label;
mod mesh_settings;
pub mod object;
pub mod platform;
mod plugin;
pub mod shared_labels;
pub mod time;
pub mod translation;

pub use enforcer::Enforcer;
pub use index::{EngineFeed, Index, ObjectNames};
pub use netenf_policy::ExtendedSupport;
pub use netenf_policy::NAMESPACE_NAME;
pub use object::{Diagnostic, Object};
pub use plugin::{Language, OpenConnections, Plugin};
pub use translation::resource;
