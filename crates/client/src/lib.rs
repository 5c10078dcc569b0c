//! A user's access to a cluster, for the command line.
//!
//! The functions block, as commands do. A [`Connection`] owns the runtime on which requests run, and
//! several threads may use it at once.

mod agent;
mod apply;
mod connection;
mod connection_table;
mod error;
mod list;
mod objects;
mod resource;
mod retry;
mod runtime;
mod service;
mod store;
mod watch;

pub use agent::{Agent, FlowEvent, FlowStream, Leader, OlderPart, version_skew};
pub use apply::{Applied, Applier, ApplyOptions, Conflicts};
pub use connection::{Connection, Notice, Options, read_kubeconfig};
pub use error::ClientError;
pub use objects::Listed;
pub use store::{Answer, ClusterStore};
pub use watch::WatchEvent;
