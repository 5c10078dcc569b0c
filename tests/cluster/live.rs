//! The agent with live sources: real Hubble servers and Relay, a stand-in for Goldmane, and a real
//! OpenTelemetry Collector that sends the log of ztunnel.
//!
//! `api`, `flow`, `scenario` and `source` are helpers; the other modules are tests.

mod api;
mod bad_input;
mod benchmark;
mod calico;
mod certificates;
mod cilium;
mod export;
mod flow;
mod hubble_protocol;
mod istio;
mod logs;
mod recordings;
mod restarts;
mod samples;
mod scenario;
mod source;
