//! Reads the events and the table of the kernel's connection tracking.
//!
//! The numbers are those of `linux/netfilter/nfnetlink_conntrack.h`.

use std::os::fd::AsRawFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::{fs, io, mem};

use nix::errno::Errno;
use nix::sys::socket::SockProtocol;
use socket2::SockFilter;

use crate::netlink::{self, Netlink, Progress};
use crate::receive_buffer;
use crate::socket_filter::{FIND_ATTRIBUTE, Instruction, Operation, Target, Test, assemble};

pub(crate) mod entry;

use entry::{ATTRIBUTES, ConntrackEntry, Key, SEEN_REPLY, STATUS};

/// The multicast groups of new and of destroyed entries. The kernel builds each event while the
/// packet waits, and a TCP connection has five updates, so those are left out.
const GROUPS: u32 = 0b101;

// The types of messages.
const ENTRY: u16 = 0x100;
const GET: u16 = 0x101;
const DELETE: u16 = 0x102;

/// The kernel doubles this, and needs about 1 KiB for each waiting event.
const BUFFER_SIZE: usize = 16 << 20;

/// The most events that one call reads.
const MAX_EVENTS: usize = 1_000;

/// The most datagrams of the table that one call reads: about 10,000 entries.
const MAX_DATAGRAMS: usize = 64;

/// What happened to an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    New,
    Destroyed,
}

/// A subscription to the start of connections, and to the end of unanswered ones.
pub(crate) struct Events {
    netlink: Netlink,
    /// The kernel's count of dropped events when it was last read.
    drops: u32,
    has_overflowed: bool,
    unreadable: u64,
}

/// Looks up single entries.
pub(crate) struct Lookup(Netlink);

/// One pass over the kernel's table.
pub(crate) struct Dump(Netlink);

// === impl Events ===

impl Events {
    pub(crate) fn subscribe() -> io::Result<Self> {
        let netlink = Netlink::open(SockProtocol::NetlinkNetFilter)?;
        netlink.socket.attach_filter(&filter())?;
        receive_buffer::set_size(&netlink.socket, BUFFER_SIZE)?;
        netlink.subscribe(GROUPS)?;
        Ok(Self { netlink, drops: 0, has_overflowed: false, unreadable: 0 })
    }

    /// Passes some of the waiting events to `handle`.
    pub(crate) fn read(
        &mut self,
        mut handle: impl FnMut(Change, &ConntrackEntry),
    ) -> io::Result<Progress> {
        for _ in 0..MAX_EVENTS {
            match self.netlink.receive() {
                Ok(None) => return Ok(Progress::Done),
                Ok(Some(datagram)) => netlink::messages(datagram).for_each(|message| {
                    let change =
                        if message.kind == DELETE { Change::Destroyed } else { Change::New };
                    match ConntrackEntry::parse(message.payload) {
                        Some(entry) => handle(change, &entry),
                        None => self.unreadable += 1,
                    }
                }),
                Err(error) if error.raw_os_error() == Some(Errno::ENOBUFS as i32) => {
                    self.has_overflowed = true;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(Progress::Continues)
    }

    /// The number of events that were dropped or unreadable since the last call.
    pub(crate) fn take_lost(&mut self) -> u64 {
        let dropped =
            if mem::take(&mut self.has_overflowed) { self.take_drops().max(1) } else { 0 };
        dropped + mem::take(&mut self.unreadable)
    }

    /// The events that the kernel dropped since the last call.
    fn take_drops(&mut self) -> u64 {
        let total = self.total_drops().unwrap_or(self.drops);
        total.wrapping_sub(mem::replace(&mut self.drops, total)).into()
    }

    /// The last two columns of the kernel's list of sockets are the drops and the inode.
    fn total_drops(&self) -> Option<u32> {
        let path = format!("/proc/self/fd/{}", self.netlink.socket.as_raw_fd());
        let inode = fs::metadata(path).ok()?.ino().to_string();
        fs::read_to_string("/proc/net/netlink").ok()?.lines().find_map(|line| {
            let mut columns = line.split_whitespace().rev();
            columns.next().filter(|it| *it == inode).and(columns.next())?.parse().ok()
        })
    }
}

// === impl Lookup ===

impl Lookup {
    pub(crate) fn open() -> io::Result<Self> {
        Netlink::open(SockProtocol::NetlinkNetFilter).map(Self)
    }

    /// Whether the table has the connection, and it was answered. The kernel replies at once, and
    /// an error is no entry.
    pub(crate) fn is_answered(&mut self, key: &Key) -> bool {
        let reply = self.0.request(GET, &key.to_request()).and_then(|()| self.0.receive());
        let message = reply.ok().flatten().and_then(|datagram| netlink::messages(datagram).next());
        let entry =
            message.filter(|it| it.kind == ENTRY).and_then(|it| ConntrackEntry::parse(it.payload));
        entry.is_some_and(|entry| entry.is_answered)
    }
}

// === impl Dump ===

impl Dump {
    pub(crate) fn start() -> io::Result<Self> {
        Netlink::start_dump(SockProtocol::NetlinkNetFilter, GET, &[0; ATTRIBUTES]).map(Self)
    }

    /// Passes the next entries to `handle`; `None` is one that cannot be read.
    pub(crate) fn read(
        &mut self,
        mut handle: impl FnMut(Option<ConntrackEntry>),
    ) -> io::Result<Progress> {
        for _ in 0..MAX_DATAGRAMS {
            let progress = self.0.continue_dump(|message| {
                handle(ConntrackEntry::parse(message.payload));
            })?;
            if progress == Progress::Done {
                return Ok(progress);
            }
        }
        Ok(Progress::Continues)
    }
}

/// Drops the end of answered connections.
fn filter() -> Vec<SockFilter> {
    use Instruction::{Jump, Run};
    use Target::{Accept, Drop, Next};
    let first_attribute = u32::try_from(netlink::HEADER + ATTRIBUTES).unwrap_or_default();
    assemble(&[
        Run(Operation::SetA, first_attribute),
        Run(Operation::SetX, STATUS.into()),
        Run(Operation::LoadWord, FIND_ATTRIBUTE),
        Jump(Test::Equals, 0, Accept, Next),
        Run(Operation::CopyAToX, 0),
        Run(Operation::LoadWordAfterX, 4),
        Jump(Test::HasAnyBit, SEEN_REPLY, Next, Accept),
        // The type of the message, which is in the byte order of the machine.
        Run(Operation::LoadHalfWord, 4),
        Jump(Test::Equals, DELETE.to_be().into(), Drop, Accept),
    ])
}
