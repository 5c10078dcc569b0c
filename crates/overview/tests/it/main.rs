//! The decisions of the audit and of drafts, for a few objects and one declared connection.
#![expect(clippy::panic, reason = "helpers of tests fail as tests do")]

mod audit;
mod draft;
mod shop;
