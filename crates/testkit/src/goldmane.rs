//! A stand-in for Calico's Goldmane on loopback: `Flows.Stream` and `Flows.List` over mutual TLS.
//!
//! It follows Goldmane 3.31, except that the test decides when a window of 15 seconds is complete:
//!
//! - Flows with equal keys are merged within a window, and by `List` over all windows in its range.
//!   A window that starts in the range and ends after it adds keys without counts and times.
//! - The flows of a window have no order. Their ids change with a restart.
//! - The history has 242 windows. A stream that starts before it, or at 0, gets none of them; one
//!   that starts in an incomplete window gets all of them.
//! - A window is streamed once. Flows that a node adds later are only listed, or sent to new streams.
//! - A stream sends its headers with its first message, and never ends.
//!
//! Filters are not implemented, and requests with them fail.

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

use crate::deadline::wait_for;
use crate::pki::Pki;
use history::History;
use server::Server;

pub use history::Call;
pub use window::{WINDOW_SECONDS, Window, window_start};

mod history;
mod json;
mod server;
mod window;

/// A running server. It ends when this value is dropped.
pub struct Goldmane {
    server: Option<Server>,
    address: SocketAddr,
    certificates: PathBuf,
    history: Arc<History>,
}

// === impl Goldmane ===

impl Goldmane {
    /// Starts a server without flows.
    pub fn start(pki: &Pki) -> anyhow::Result<Self> {
        let address = SocketAddr::from(([127, 0, 0, 1], 0));
        let mut goldmane =
            Self { server: None, address, certificates: pki.server(), history: Arc::default() };
        goldmane.resume()?;
        Ok(goldmane)
    }

    /// `HOST:PORT` of the server.
    pub fn address(&self) -> String {
        self.address.to_string()
    }

    /// Completes the next window with these flows, each the JSON of a `FlowResult` with any times.
    ///
    /// The window starts two before the current one, or after the last one that was sent. Several
    /// calls within 15 seconds therefore move the server's clock ahead.
    pub fn send(&self, flows: &[Value]) -> anyhow::Result<()> {
        self.roll_over(&Window::new(self.history.next_start(), flows)?);
        Ok(())
    }

    /// Adds a complete window of any time to the history, and sends it to all open streams.
    pub fn roll_over(&self, window: &Window) {
        self.history.add(window);
    }

    /// Adds flows to a window that was already streamed, as a node does that reports late.
    pub fn add_late(&self, window: &Window) {
        self.history.add_late(window);
    }

    /// All calls so far, in the order of their arrival.
    pub fn calls(&self) -> Vec<Call> {
        self.history.calls()
    }

    /// Closes the port and all connections, without ending the streams properly.
    pub fn kill(&mut self) {
        self.server = None;
    }

    /// Listens again after [`Self::kill`], with the whole history: as after a network outage.
    pub fn resume(&mut self) -> anyhow::Result<()> {
        // A client or a forked child of another test may have the port for a moment.
        let bind = || Ok(TcpListener::bind(self.address).ok());
        let listener = wait_for(Duration::from_mins(2), "the port is free", bind)?;
        self.address = listener.local_addr()?;
        self.server = Some(Server::start(listener, &self.certificates, Arc::clone(&self.history))?);
        Ok(())
    }

    /// Kills the server and starts it with the current certificates. It keeps only the last five
    /// minutes, which the nodes send again to a new Goldmane.
    pub fn restart(&mut self) -> anyhow::Result<()> {
        self.kill();
        self.history.restart();
        self.resume()
    }
}
