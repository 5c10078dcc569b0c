//! The streams of running sources: clients of Hubble and Goldmane, and a receiver of logs.
//!
//! ```text
//! Hubble, Goldmane ◄── connection ◄── client (reconnects) ──┐
//!                                                           ├──► intake ──► Output ──► learner
//! log shippers ──► otlp ────────────────────────────────────┘
//! ```
//!
//! - A source never gives up. Each failure is reported with its cause and a fix.
//! - A reconnection overlaps what was read. Records that arrive twice are recognized by their
//!   content, never by their time, so a wrong clock cannot hide a new flow.
//! - Without an overlap, the missing time is delivered as an interruption.

mod backlog;
pub(crate) mod client;
pub(crate) mod connection;
pub mod goldmane;
pub mod hubble;
mod intake;
pub mod otlp;
mod output;
mod position;
mod raw_codec;
mod target;

pub use backlog::Backlog;
pub use output::{Counts, Failure, FailureKind, Output, State};
pub use position::Start;
pub use target::{HostPort, Target, Tunnel};
