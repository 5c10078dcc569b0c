//! `netenf-agent node --enforce` with real packets and a real API server.
//!
//! `cluster` is a helper; the other modules are tests.

pub(crate) mod benchmark;
mod cluster;
mod fail_closed;
mod failure;
mod kernel_features;
mod local_pods;
mod marks;
mod names;
mod new_pods;
mod open_connections;
mod pods;
mod policies;
mod scale_benchmark;
mod takeover;
mod upgrade;
mod virtual_machine;
