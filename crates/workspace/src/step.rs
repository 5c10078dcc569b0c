//! The steps of a namespace, each as one function.
//!
//! A step reads a [`Session`](crate::Session), and returns its changes with what stands in their way.
//! It writes nothing. The caller shows the outcome, asks its questions, and calls [`write()`].
//!
//! A workload, a namespace and several namespaces are [`Targets`] of the same step. It reads the
//! objects and the traffic once, and has an outcome for each namespace.

mod applying;
mod confirmation;
mod decision;
mod demotion;
mod promotion;
mod targets;
mod writing;

pub use applying::undecided_if_applied;
pub use confirmation::{Confirmation, confirm};
pub use decision::{Allowance, Connections, acknowledge, allow, block};
pub use demotion::{demote, needs_monitor_mode_first, report_side_effects, suspend};
pub use promotion::{Promotion, allow_future_targets, monitor, protect, resume, trial};
pub use targets::{Outcomes, Targets, only, retain_matching};
pub use writing::write;
