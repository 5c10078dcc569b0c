//! `netenf-agent node --enforce` with real packets and a real API server.
//!
//! `cluster` is a helper; the other modules are tests.

mod benchmark;
mod cluster;
mod failure;
mod names;
mod new_pods;
mod open_connections;
mod policies;
