//! Flow sources: decoders for Hubble, Goldmane, ztunnel and logs, and replay of recordings. The
//! feature `live` adds their streams, and both ends of the protocol of netenf's node agents.
//!
//! ```text
//! file or stdin -> gzip, zstd -> lines or documents -> log line of another tool -> decoder -> Record
//! ```
//!
//! A decoder turns one JSON text into one [`Record`] and adds nothing: a field that the source left
//! out stays empty, and the classifier of `netenf-learn` interprets the rest. [`Replay`] reads
//! recordings of any size in bounded memory, detects their format, and counts every line that it
//! cannot use.
//!
//! To add a source, see [`FORMATS`]; to add a form in which a tool saves log lines, see `wrapper`.

mod cache;
mod content;
mod cri;
#[cfg(feature = "live")]
mod delivery;
mod error;
mod format;
#[cfg(feature = "live")]
mod grpc_server;
#[cfg(feature = "live")]
pub mod live;
#[cfg(feature = "live")]
pub mod node;
mod proto_json;
mod record;
pub mod replay;
mod time;
mod wrapper;

pub use content::Content;
#[cfg(feature = "live")]
pub use delivery::{Delivery, Receipt};
pub use error::DecodeError;
pub use format::{
    Decode, FORMATS, Format, aws, envoy, gke, goldmane, hubble, netenf, plain, ztunnel,
};
pub use record::Record;
pub use replay::{
    Input, InputSummary, Item, Location, Options, Progress, Replay, ReplayError, Summary,
};
#[cfg(feature = "live")]
pub use time::{protobuf_timestamp, timestamp};
