//! Netlink sockets, and the messages and attributes that they carry; see netlink(7).

use std::io::{self, Read as _};
use std::os::fd::AsRawFd as _;

use nix::sys::socket::{self, AddressFamily, NetlinkAddr, SockFlag, SockProtocol, SockType};
use socket2::Socket;

/// The length of a message's header.
pub(crate) const HEADER: usize = 16;

/// The kernel puts at most 32 KiB into a datagram.
const MAX_DATAGRAM: usize = 32 << 10;

const ERROR: u16 = 2;
const DONE: u16 = 3;
const REQUEST_DUMP: u16 = 0x301;

/// The bits of an attribute's type that are not flags.
const TYPE_BITS: u16 = 0x3fff;

/// A socket that never blocks.
pub(crate) struct Netlink {
    pub(crate) socket: Socket,
    buffer: Vec<u8>,
}

pub(crate) struct Message<'a> {
    pub(crate) kind: u16,
    pub(crate) flags: u16,
    pub(crate) payload: &'a [u8],
}

/// Whether a dump has more messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    Continues,
    Done,
}

/// The messages of a datagram, up to the first that is cut off.
pub(crate) fn messages(mut bytes: &[u8]) -> impl Iterator<Item = Message<'_>> {
    std::iter::from_fn(move || {
        let length = usize::try_from(u32::from_ne_bytes(array(bytes, 0)?)).ok()?;
        let [kind, flags] = [array(bytes, 4)?, array(bytes, 6)?].map(u16::from_ne_bytes);
        let payload = bytes.get(HEADER..length)?;
        bytes = bytes.get(length.next_multiple_of(4)..).unwrap_or_default();
        Some(Message { kind, flags, payload })
    })
}

/// The value of the first attribute of this type.
pub(crate) fn attribute(mut bytes: &[u8], wanted: u16) -> Option<&[u8]> {
    loop {
        let [length, kind] = [array(bytes, 0)?, array(bytes, 2)?].map(u16::from_ne_bytes);
        let value = bytes.get(4..length.into())?;
        if kind & TYPE_BITS == wanted {
            return Some(value);
        }
        bytes = bytes.get(usize::from(length).next_multiple_of(4)..)?;
    }
}

/// The value of an attribute that has a fixed length.
pub(crate) fn fixed<const N: usize>(bytes: &[u8], wanted: u16) -> Option<[u8; N]> {
    attribute(bytes, wanted)?.try_into().ok()
}

pub(crate) fn array<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

// === impl Netlink ===

impl Netlink {
    pub(crate) fn open(protocol: SockProtocol) -> io::Result<Self> {
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let socket = socket::socket(AddressFamily::Netlink, SockType::Raw, flags, protocol)?;
        Ok(Self { socket: socket.into(), buffer: vec![0; MAX_DATAGRAM] })
    }

    /// Joins the multicast groups whose bits are set.
    pub(crate) fn subscribe(&self, groups: u32) -> io::Result<()> {
        Ok(socket::bind(self.socket.as_raw_fd(), &NetlinkAddr::new(0, groups))?)
    }

    /// Asks for all objects of a kind. The request's own header has `length` bytes; as they are 0,
    /// it selects all address families.
    pub(crate) fn start_dump(protocol: SockProtocol, kind: u16, length: u8) -> io::Result<Self> {
        let mut request = vec![0; HEADER + usize::from(length)];
        let total = u32::try_from(request.len()).unwrap_or_default();
        request[..4].copy_from_slice(&total.to_ne_bytes());
        request[4..6].copy_from_slice(&kind.to_ne_bytes());
        request[6..8].copy_from_slice(&REQUEST_DUMP.to_ne_bytes());
        let netlink = Self::open(protocol)?;
        netlink.socket.send(&request)?;
        Ok(netlink)
    }

    /// The next datagram; `None` if none is waiting.
    pub(crate) fn receive(&mut self) -> io::Result<Option<&[u8]>> {
        match self.socket.read(&mut self.buffer) {
            Ok(length) => Ok(Some(&self.buffer[..length])),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Reads the next datagram of a dump. The kernel prepares each while the last one is read.
    pub(crate) fn continue_dump(
        &mut self,
        mut handle: impl FnMut(&Message<'_>),
    ) -> io::Result<Progress> {
        for message in messages(self.receive()?.ok_or(io::ErrorKind::UnexpectedEof)?) {
            if !matches!(message.kind, ERROR | DONE) {
                handle(&message);
                continue;
            }
            return match array(message.payload, 0).map_or(0, i32::from_ne_bytes) {
                0 => Ok(Progress::Done),
                code => Err(io::Error::from_raw_os_error(code.saturating_neg())),
            };
        }
        Ok(Progress::Continues)
    }
}
