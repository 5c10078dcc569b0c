//! Decides whether calls work on the network of the cluster.
//!
//! ```text
//!                                       ┌─ connection:   one call, explained
//! call ─ route (reads objects) ─► hops ─┼─ reachability: the open ports between many workloads
//!                                       └─ monitor:      recorded traffic
//! ```
//!
//! The engine, and the questions about a single hop, are private to this module. So no caller can
//! leave out a tunnel, a waypoint or the address of a node.

pub mod connection;
pub mod hop;
pub mod monitor;
pub mod reachability;
pub(crate) mod route;
