//! The size of a socket's receive buffer.

use std::io;

use nix::sys::socket::{setsockopt, sockopt};
use socket2::Socket;

/// Sets the size in bytes. In a user namespace, it is limited to `net.core.rmem_max`.
pub(crate) fn set_size(socket: &Socket, size: usize) -> io::Result<()> {
    setsockopt(socket, sockopt::RcvBufForce, &size).or_else(|_| socket.set_recv_buffer_size(size))
}
