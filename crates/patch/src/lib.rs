//! Adds missing rules to the policy files that people keep.
//!
//! ```text
//! MissingRule ─ placement (which policy, or a new one) ─ rule (its language) ─ yaml (the text) ─► Patch
//! ```
//!
//! Nothing is ever removed from a file. What cannot be written safely is returned for a person to add.
//! The crate is pure: it reads files through [`Files`], and writes none.

mod extension;
mod files;
mod manual;
mod new_policy;
mod placement;
mod rule;
pub mod yaml;

pub use files::{FileChange, Files, Folder, Listing};
pub use manual::ManualRule;
pub use placement::Patch;
