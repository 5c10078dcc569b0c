//! `kubectl netenf` with a cluster as its store.

mod agent_version;
mod benchmark;
mod blocked_calls;
mod counts;
mod failure;
mod learning_proposal;
mod namespace;
mod parity;
mod revisions;
pub(crate) mod table;
mod teams;
mod user;
mod watch;
mod workflow;
