//! Answers about policies: may A talk to B, what would be denied, and is it safe to enforce.
//!
//! Everything here is pure: the cluster's index, the policies and the observed traffic are
//! arguments.

pub mod boundary;
pub mod coverage;
pub mod denied_traffic;
pub mod endpoint;
pub mod error;
#[expect(clippy::disallowed_types, reason = "only the evaluator asks the engine")]
mod evaluator;
pub mod expected_pods;
pub mod fit;
pub mod flow;
mod migrate;
pub mod neighbors;
pub mod preflight;
pub mod query;
pub mod recorded_traffic;
pub mod requesting_rule;
pub mod root_policy;
pub mod shared_rule;
pub mod suggestion;
pub mod test_case;
pub mod unchecked;
pub mod unused;
pub mod violation_list;
pub mod wider_policy;

use evaluator::route;
pub use evaluator::{connection, hop, monitor, reachability};
