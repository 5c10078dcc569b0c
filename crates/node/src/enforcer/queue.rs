//! Receives packets from the kernel and answers with verdicts (NFQUEUE).
//!
//! The numbers are those of `linux/netfilter/nfnetlink_queue.h`.

use std::time::Duration;
use std::{fs, io};

use nix::errno::Errno;
use nix::sys::socket::SockProtocol;

use crate::netlink::{Netlink, array, attribute, encode, fixed, messages};
use crate::receive_buffer;

// The types of messages.
const PACKET: u16 = 0x300;
const VERDICT: u16 = 0x301;
const CONFIGURE: u16 = 0x302;

// The attributes of packets and verdicts.
const PACKET_HEADER: u16 = 1;
const VERDICT_HEADER: u16 = 2;
const MARK: u16 = 3;
const PAYLOAD: u16 = 10;

// The attributes of a configuration.
const COMMAND: u16 = 1;
const PARAMETERS: u16 = 2;
const MAX_LENGTH: u16 = 3;
const FLAG_MASK: u16 = 4;
const FLAGS: u16 = 5;

const BIND: [u8; 4] = [1, 0, 0, 0];
const COPY_PACKET: u8 = 2;
const FAIL_OPEN: u32 = 1;
/// Large packets are queued whole, not in segments.
const GSO: u32 = 4;

const DROP: u32 = 0;
const ACCEPT: u32 = 1;

/// The most packets that wait in a queue.
const LENGTH: u32 = 4096;

/// How much of a packet is read for a verdict. All its headers must be in the first fragment (RFC
/// 7112), so this is more than the usual MTU.
const HEADER_BYTES: u32 = 2048;

const BUFFER_SIZE: usize = 4 << 20;

const LIST: &str = "/proc/net/netfilter/nfnetlink_queue";

/// What a queue is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Headers are read. A full queue drops, so that a flood gets no denied packet accepted.
    Verdicts,
    /// Whole packets are read. They pass while the queue is full.
    Answers,
}

/// One queue. Packets that have no verdict when it is closed are dropped.
pub(super) struct Queue {
    netlink: Netlink,
    /// The start of each message: no address family, version 0 and the queue's number.
    prefix: [u8; 4],
    timeout: Option<Duration>,
}

/// Identifies a packet that waits for its verdict.
#[derive(Debug)]
#[must_use = "every packet needs a verdict"]
pub(super) struct Ticket {
    id: [u8; 4],
    pub(super) mark: u32,
}

/// The kernel's counts for a set of queues.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Statistics {
    pub(super) waiting: u64,
    pub(super) dropped: u64,
}

/// The numbers of the queues that any program reads.
pub(super) fn used_numbers() -> Vec<u16> {
    let text = fs::read_to_string(LIST).unwrap_or_default();
    text.lines().filter_map(|line| line.split_whitespace().next()?.parse().ok()).collect()
}

/// The sums for these queues.
pub(super) fn statistics(numbers: &[u16]) -> Statistics {
    let text = fs::read_to_string(LIST).unwrap_or_default();
    let mut sums = Statistics::default();
    for line in text.lines() {
        let columns: Vec<u64> =
            line.split_whitespace().map_while(|column| column.parse().ok()).collect();
        if let [number, _, waiting, _, _, when_full, when_unread, ..] = *columns
            && u16::try_from(number).is_ok_and(|number| numbers.contains(&number))
        {
            sums.waiting += waiting;
            sums.dropped += when_full + when_unread;
        }
    }
    sums
}

impl Queue {
    pub(super) fn open(number: u16, purpose: Purpose) -> io::Result<Self> {
        let (bytes, flags) = match purpose {
            Purpose::Verdicts => (HEADER_BYTES, GSO),
            Purpose::Answers => (u16::MAX.into(), GSO | FAIL_OPEN),
        };
        let mut netlink = Netlink::open(SockProtocol::NetlinkNetFilter)?;
        netlink.make_room_for(bytes as usize);
        receive_buffer::set_size(&netlink.socket, BUFFER_SIZE)?;
        let [high, low] = number.to_be_bytes();
        let prefix = [0, 0, high, low];
        let configuration = [
            prefix.to_vec(),
            encode(COMMAND, &BIND),
            encode(PARAMETERS, &[&bytes.to_be_bytes()[..], &[COPY_PACKET]].concat()),
            encode(MAX_LENGTH, &LENGTH.to_be_bytes()),
            encode(FLAG_MASK, &(GSO | FAIL_OPEN).to_be_bytes()),
            encode(FLAGS, &flags.to_be_bytes()),
        ];
        netlink.request(CONFIGURE, &configuration.concat())?;
        netlink.peek_error()?;
        netlink.socket.set_nonblocking(false)?;
        Ok(Self { netlink, prefix, timeout: None })
    }

    /// Waits for a packet, and returns it from its IP header on; `None` if something else happened.
    pub(super) fn receive(
        &mut self,
        timeout: Option<Duration>,
    ) -> io::Result<Option<(Ticket, &[u8])>> {
        if std::mem::replace(&mut self.timeout, timeout) != timeout {
            self.netlink.socket.set_read_timeout(timeout)?;
        }
        match self.netlink.receive() {
            Ok(datagram) => Ok(datagram.and_then(parse)),
            // The kernel has counted the packets that did not fit into the socket.
            Err(error) if is_temporary(&error) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Lets the packet continue with this mark.
    #[expect(clippy::needless_pass_by_value, reason = "a packet gets only one verdict")]
    pub(super) fn accept(&self, ticket: Ticket, mark: u32) -> io::Result<()> {
        self.answer(&Ticket { mark, ..ticket }, ACCEPT)
    }

    #[expect(clippy::needless_pass_by_value, reason = "a packet gets only one verdict")]
    pub(super) fn drop(&self, ticket: Ticket) -> io::Result<()> {
        self.answer(&ticket, DROP)
    }

    fn answer(&self, ticket: &Ticket, verdict: u32) -> io::Result<()> {
        let header = encode(VERDICT_HEADER, [verdict.to_be_bytes(), ticket.id].as_flattened());
        let mark = encode(MARK, &ticket.mark.to_be_bytes());
        self.netlink.request(VERDICT, &[&self.prefix[..], &header, &mark].concat())
    }
}

/// The packet in a datagram. The other messages say that a packet left with its interface before its
/// verdict.
fn parse(datagram: &[u8]) -> Option<(Ticket, &[u8])> {
    let attributes = messages(datagram).find(|message| message.kind == PACKET)?.payload.get(4..)?;
    let id = array(attribute(attributes, PACKET_HEADER)?, 0)?;
    let mark = fixed(attributes, MARK).map_or(0, u32::from_be_bytes);
    Some((Ticket { id, mark }, attribute(attributes, PAYLOAD).unwrap_or_default()))
}

fn is_temporary(error: &io::Error) -> bool {
    matches!(error.raw_os_error().map(Errno::from_raw), Some(Errno::ENOBUFS | Errno::EINTR))
}
