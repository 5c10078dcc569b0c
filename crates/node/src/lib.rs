//! Observes the connections of a Linux node, and enforces policies on them.
//!
//! The [`Observer`] reads what the kernel's connection tracking announces. To see drops too, it
//! adds rules that only watch. Only those of the [`enforcer`] decide. Beside another source of flows, the
//! [`SocketLister`] runs instead of both.
//!
//! ```text
//! conntrack events and table ──► tracker ──► Window of edges ──► Outbox ──► controller or file
//! attempts that were dropped ──────────────┤
//! DNS answers ──────────────────► names ───────┘
//! ```
//!
//! The observer knows addresses only; the learner finds their pods and Services. Each table has a limit, and
//! what exceeds it is reported as lost.

mod conntrack;
mod dns;
mod drops;
mod edge;
pub mod enforcer;
mod generations;
mod host;
mod local_pods;
mod netlink;
mod nftables;
mod observer;
mod outbox;
mod problem;
mod receive_buffer;
mod report;
mod socket_filter;
mod sockets;
mod tracker;
mod window;

pub use dns::{Names, configured_resolvers};
pub use local_pods::LocalPods;
pub use observer::{Config, Observer};
pub use outbox::Outbox;
pub use problem::Problem;
pub use sockets::SocketLister;
