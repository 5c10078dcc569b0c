//! Access to the Kubernetes API server for the agent.
//!
//! - [`watch`] lists and watches all [`Kind`]s and reports changes.
//! - [`writer`] writes objects, with the [`client`] that never retries by itself.
//! - [`lease`] elects one leader among the replicas.
//! - [`queue`] holds the objects to reconcile, and retries them.
//! - [`event`] publishes Kubernetes Events.
//! - [`named_object`] watches a single Secret or `ConfigMap`.
//! - [`unscheduled_pod`] watches the pods that may have scheduling gates.
//! - [`access_review`] asks whether a caller may send a request.
//! - [`health`] checks whether the API server answers.
//!
//! ```text
//! API server -> watch  -> bounded channel of Change -> controller, owns the netenf_objects::Index
//!            <- writer <- reconciler, one object at a time          <- queue
//! ```
//!
//! Every channel and queue has a capacity, every request a time limit, and every retry a growing
//! pause and a counter. This crate does not decide what the objects contain.

pub mod access_review;
pub mod client;
pub mod event;
pub mod health;
pub mod kind;
pub mod lease;
pub mod named_object;
pub mod queue;
pub mod unscheduled_pod;
pub mod watch;
pub mod writer;

pub use kind::Kind;
