//! A user's access to a cluster, for the command line.
//!
//! The functions block, as commands do. A [`Connection`] owns the runtime on which requests run, and
//! several threads may use it at once.

mod connection;
mod error;

pub use connection::{Connection, Options};
pub use error::ClientError;
