//! Tests of decoders and replay with recordings: of the repository, of real servers, and malicious
//! ones.
#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod agent_format;
mod compressed;
mod documents;
mod logs;
mod malicious;
mod real_servers;
mod recording;
mod replay;
mod spelling;
mod without_flows;
mod wrapped;
