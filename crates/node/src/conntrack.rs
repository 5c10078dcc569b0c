//! Reads the events and the table of the kernel's connection tracking.
//!
//! The numbers are those of `linux/netfilter/nfnetlink_conntrack.h`.

use std::os::fd::AsRawFd as _;
use std::os::unix::fs::MetadataExt as _;
use std::{fs, io};

use nix::errno::Errno;
use nix::sys::socket::{SockProtocol, setsockopt, sockopt};
use socket2::SockFilter;

use crate::netlink::{self, Netlink, Progress};
use crate::socket_filter::{FIND_ATTRIBUTE, Instruction, Operation, Target, Test, assemble};

pub(crate) mod entry;

use entry::{ASSURED, ATTRIBUTES, Entry, SEEN_REPLY, STATUS};

/// The multicast groups of new, updated and destroyed entries.
const GROUPS: u32 = 0b111;

const GET: u16 = 0x101;
const DELETE: u16 = 0x102;

/// The flag of the message about a new entry.
const CREATE: u16 = 0x400;

/// The kernel doubles this, and needs about 1 KiB for each waiting event.
const BUFFER_SIZE: usize = 16 << 20;

/// The most events that one call reads, so that a flood does not stop other work.
const MAX_EVENTS: usize = 50_000;

/// The most datagrams of the table that one call reads: about 10,000 entries.
const MAX_DATAGRAMS: usize = 64;

/// What happened to an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    New,
    Updated,
    Destroyed,
}

/// A subscription to the start, the first answer and the early end of connections.
pub(crate) struct Events {
    netlink: Netlink,
    /// The kernel's count of dropped events when it was last read.
    drops: u32,
}

/// One pass over the kernel's table.
pub(crate) struct Dump(Netlink);

// === impl Events ===

impl Events {
    pub(crate) fn subscribe() -> io::Result<Self> {
        let netlink = Netlink::open(SockProtocol::NetlinkNetFilter)?;
        netlink.socket.attach_filter(&filter())?;
        // In a user namespace, the size is limited to net.core.rmem_max.
        if setsockopt(&netlink.socket, sockopt::RcvBufForce, &BUFFER_SIZE).is_err() {
            netlink.socket.set_recv_buffer_size(BUFFER_SIZE)?;
        }
        netlink.subscribe(GROUPS)?;
        Ok(Self { netlink, drops: 0 })
    }

    /// Passes the waiting events to `handle`, and returns the number of lost ones.
    pub(crate) fn read(&mut self, mut handle: impl FnMut(Change, &Entry)) -> io::Result<u64> {
        let (mut has_overflowed, mut unreadable) = (false, 0);
        for _ in 0..MAX_EVENTS {
            match self.netlink.receive() {
                Ok(None) => break,
                Ok(Some(datagram)) => netlink::messages(datagram).for_each(|message| {
                    match Entry::parse(message.payload) {
                        Some(entry) => handle(change(&message), &entry),
                        None => unreadable += 1,
                    }
                }),
                Err(error) if error.raw_os_error() == Some(Errno::ENOBUFS as i32) => {
                    has_overflowed = true;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(unreadable + if has_overflowed { self.take_drops().max(1) } else { 0 })
    }

    /// The events that the kernel dropped since the last call.
    fn take_drops(&mut self) -> u64 {
        let total = self.total_drops().unwrap_or(self.drops);
        total.wrapping_sub(std::mem::replace(&mut self.drops, total)).into()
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

// === impl Dump ===

impl Dump {
    pub(crate) fn start() -> io::Result<Self> {
        Netlink::start_dump(SockProtocol::NetlinkNetFilter, GET, 4).map(Self)
    }

    /// Passes the next entries to `handle`.
    pub(crate) fn read(&mut self, mut handle: impl FnMut(&Entry)) -> io::Result<Progress> {
        for _ in 0..MAX_DATAGRAMS {
            let progress = self.0.continue_dump(|message| {
                Entry::parse(message.payload).iter().for_each(&mut handle);
            })?;
            if progress == Progress::Done {
                return Ok(progress);
            }
        }
        Ok(Progress::Continues)
    }
}

fn change(message: &netlink::Message<'_>) -> Change {
    if message.kind == DELETE {
        Change::Destroyed
    } else if message.flags & CREATE == 0 {
        Change::Updated
    } else {
        Change::New
    }
}

/// Drops the events after the first answer, which are five of the seven of a TCP connection.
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
        Jump(Test::HasAnyBit, ASSURED, Drop, Next),
        Jump(Test::HasAnyBit, SEEN_REPLY, Next, Accept),
        // The type of the message, which is in the byte order of the machine.
        Run(Operation::LoadHalfWord, 4),
        Jump(Test::Equals, DELETE.to_be().into(), Drop, Accept),
    ])
}
