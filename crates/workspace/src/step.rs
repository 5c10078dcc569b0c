//! The steps of a namespace, each as one function.
//!
//! A step reads a [`Session`](crate::Session), and returns its changes with what stands in their way.
//! It writes nothing. The caller shows the outcome, asks its questions, and has the session write it.
//!
//! For several namespaces, a step reads the objects and the traffic once, and has an outcome for each.

mod confirmation;
mod decision;
mod demotion;
mod namespace_set;
mod promotion;

pub use confirmation::{Confirmation, confirm, confirm_each};
pub use decision::{Allowance, Connections, acknowledge, allow, block};
pub use demotion::{
    demote, demote_each, needs_monitor_mode_first, report_side_effects, resume, resume_each,
    stored_in, suspend, suspend_each,
};
pub use namespace_set::{NamespaceSet, Outcomes};
pub use promotion::{
    Promotion, allow_future_targets, monitor, monitor_each, protect, protect_each,
};
