//! Netlink sockets, and the messages and attributes that they carry; see netlink(7).

use std::io::{self, Read as _};
use std::os::fd::AsRawFd as _;

use nix::errno::Errno;
use nix::sys::socket::{
    self, AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType,
};
use socket2::Socket;

/// The length of a message's header.
pub(crate) const HEADER: usize = 16;

/// The kernel puts at most 32 KiB into a datagram.
const MAX_DATAGRAM: usize = 32 << 10;

// The types of messages.
const ERROR: u16 = 2;
const DONE: u16 = 3;

// The flags of a message.
pub(crate) const REQUEST: u16 = 0x1;
const DUMP: u16 = 0x300;

/// The bits of an attribute's type that are not flags.
const TYPE_BITS: u16 = 0x3fff;

/// Marks the type of an attribute that contains others.
pub(crate) const NESTED: u16 = 0x8000;

/// A socket that does not block, unless it is set to.
pub(crate) struct Netlink {
    pub(crate) socket: Socket,
    buffer: Vec<u8>,
}

pub(crate) struct Message<'a> {
    pub(crate) kind: u16,
    pub(crate) payload: &'a [u8],
}

/// Whether there are more messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    Continues,
    Done,
}

/// The messages of a datagram, up to the first that is cut off.
pub(crate) fn messages(mut bytes: &[u8]) -> impl Iterator<Item = Message<'_>> {
    std::iter::from_fn(move || {
        let length = usize::try_from(u32::from_ne_bytes(array(bytes, 0)?)).ok()?;
        let kind = u16::from_ne_bytes(array(bytes, 4)?);
        let payload = bytes.get(HEADER..length)?;
        bytes = bytes.get(length.next_multiple_of(4)..).unwrap_or_default();
        Some(Message { kind, payload })
    })
}

/// The type and the value of each attribute, up to the first that is cut off.
pub(crate) fn attributes(mut bytes: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let [length, kind] = [array(bytes, 0)?, array(bytes, 2)?].map(u16::from_ne_bytes);
        let value = bytes.get(4..length.into())?;
        bytes = bytes.get(usize::from(length).next_multiple_of(4)..).unwrap_or_default();
        Some((kind & TYPE_BITS, value))
    })
}

/// The value of the first attribute of this type.
pub(crate) fn attribute(bytes: &[u8], wanted: u16) -> Option<&[u8]> {
    attributes(bytes).find(|(kind, _)| *kind == wanted).map(|(_, value)| value)
}

/// The value of an attribute that has a fixed length.
pub(crate) fn fixed<const N: usize>(bytes: &[u8], wanted: u16) -> Option<[u8; N]> {
    attribute(bytes, wanted)?.try_into().ok()
}

/// A message with its header.
pub(crate) fn frame(kind: u16, flags: u16, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(HEADER + payload.len()).unwrap_or_default().to_ne_bytes();
    [&length[..], &kind.to_ne_bytes(), &flags.to_ne_bytes(), &[0; 8], payload].concat()
}

/// An attribute with its padding.
pub(crate) fn encode(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = u16::try_from(value.len() + 4).unwrap_or_default().to_ne_bytes();
    [&length[..], &kind.to_ne_bytes(), value, &[0; 3][..value.len().wrapping_neg() % 4]].concat()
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

    /// Asks for all objects of a kind. A `header` of zeros selects all address families.
    pub(crate) fn start_dump(protocol: SockProtocol, kind: u16, header: &[u8]) -> io::Result<Self> {
        let netlink = Self::open(protocol)?;
        netlink.send(kind, REQUEST | DUMP, header)?;
        Ok(netlink)
    }

    /// Asks for one object.
    pub(crate) fn request(&self, kind: u16, payload: &[u8]) -> io::Result<()> {
        self.send(kind, REQUEST, payload)
    }

    fn send(&self, kind: u16, flags: u16, payload: &[u8]) -> io::Result<()> {
        self.socket.send(&frame(kind, flags, payload)).map(drop)
    }

    /// Lets a datagram hold a packet of this length.
    pub(crate) fn make_room_for(&mut self, length: usize) {
        self.buffer.resize(MAX_DATAGRAM + length, 0);
    }

    /// Fails if the next datagram is an error. The kernel sends that before a request returns.
    pub(crate) fn peek_error(&self) -> io::Result<()> {
        let (mut start, flags) = ([0; HEADER + 4], MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT);
        match socket::recv(self.socket.as_raw_fd(), &mut start, flags) {
            Ok(_) if array(&start, 4) == Some(ERROR.to_ne_bytes()) => to_result(&start[HEADER..]),
            Ok(_) | Err(Errno::EAGAIN) => Ok(()),
            Err(error) => Err(error.into()),
        }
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
            return to_result(message.payload).map(|()| Progress::Done);
        }
        Ok(Progress::Continues)
    }
}

/// The error code at the start of a payload.
fn to_result(payload: &[u8]) -> io::Result<()> {
    match array(payload, 0).map_or(0, i32::from_ne_bytes) {
        0 => Ok(()),
        code => Err(io::Error::from_raw_os_error(code.saturating_neg())),
    }
}
