//! Copies the answers of the cluster's resolvers as they leave the node for a pod.
//!
//! By then the node has restored the address that the pod asked, so it is that of the Service.

use std::io::{self, IoSliceMut, Read as _};
use std::net::IpAddr;
use std::os::fd::AsRawFd as _;
use std::time::SystemTime;

use nix::errno::Errno;
use nix::sys::socket::{
    self, AddressFamily, ControlMessageOwned, MsgFlags, SockFlag, SockProtocol, SockType, sockopt,
};
use socket2::{SockFilter, Socket};

use crate::conntrack::entry::{TCP, UDP};
use crate::receive_buffer;
use crate::socket_filter::{Instruction, Operation, PACKET_TYPE, PROTOCOL, Target, Test, assemble};

mod message;
mod names;

pub(crate) use message::{Messages, PORT, address_of, answered_name};
pub use names::Names;

/// The packet type of packets that the node sends or forwards.
const OUTGOING: u32 = 4;

const ETHERTYPE_IPV4: u32 = 0x0800;
const ETHERTYPE_IPV6: u32 = 0x86dd;

const BUFFER_SIZE: usize = 4 << 20;

/// The most packets that one call reads.
const MAX_PACKETS: usize = 10_000;

/// The most resolvers, which keeps the filter short enough for its jumps.
const MAX_RESOLVERS: usize = 16;

/// A packet socket on all interfaces.
pub(crate) struct Capture {
    socket: Socket,
    buffer: Vec<u8>,
    messages: Messages,
    /// The kernel's count of dropped packets when it was last read.
    drops: u32,
}

/// The name servers in the text of a `resolv.conf`.
pub fn configured_resolvers(text: &str) -> Vec<IpAddr> {
    let address =
        |line: &str| line.strip_prefix("nameserver")?.split_whitespace().next()?.parse().ok();
    text.lines().filter_map(address).collect()
}

// === impl Capture ===

impl Capture {
    pub(crate) fn open(resolvers: &[IpAddr]) -> io::Result<Self> {
        if resolvers.len() > MAX_RESOLVERS {
            return Err(io::Error::other(format!("there are more than {MAX_RESOLVERS} resolvers")));
        }
        let without_privilege = |error| match error {
            Errno::EPERM => io::Error::other("it needs the capability NET_RAW"),
            other => other.into(),
        };
        let flags = SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK;
        let socket: Socket =
            socket::socket(AddressFamily::Packet, SockType::Datagram, flags, SockProtocol::EthAll)
                .map_err(without_privilege)?
                .into();
        socket.attach_filter(&filter(resolvers))?;
        socket::setsockopt(&socket, sockopt::RxqOvfl, &1)?;
        receive_buffer::set_size(&socket, BUFFER_SIZE)?;
        // Drops what arrived before the filter.
        let mut arrived = &socket;
        (0..MAX_PACKETS).find(|_| arrived.read(&mut [0]).is_err());
        let messages = Messages::new(resolvers.to_vec());
        Ok(Self { socket, buffer: vec![0; 1 << 16], messages, drops: 0 })
    }

    /// Adds the waiting answers to `names`, and returns the number of lost ones.
    pub(crate) fn read(&mut self, names: &Names) -> io::Result<u64> {
        let (before, now) = (self.drops, SystemTime::now());
        let mut control = nix::cmsg_space!(u32);
        for _ in 0..MAX_PACKETS {
            let Some(length) = self.receive(&mut control)? else { break };
            self.messages.add(&self.buffer[..length], |client, answer| {
                names.add_captured(client, answer, now);
            });
        }
        Ok(self.drops.wrapping_sub(before).into())
    }

    fn receive(&mut self, control: &mut [u8]) -> io::Result<Option<usize>> {
        let (socket, mut parts) = (self.socket.as_raw_fd(), [IoSliceMut::new(&mut self.buffer)]);
        let packet =
            match socket::recvmsg::<()>(socket, &mut parts, Some(control), MsgFlags::empty()) {
                Err(Errno::EAGAIN) => return Ok(None),
                packet => packet?,
            };
        if let Some(ControlMessageOwned::RxqOvfl(drops)) = packet.cmsgs()?.next() {
            self.drops = drops;
        }
        Ok(Some(packet.bytes))
    }
}

/// Accepts outgoing UDP and TCP from the port 53 of a resolver. Offsets start at the IP header.
fn filter(resolvers: &[IpAddr]) -> Vec<SockFilter> {
    use Instruction::{Jump, Run};
    use Target::{Drop, Next, Skip};
    const PORT_STEPS: u8 = 6;
    let from_port = |protocol_offset, header_length| -> [Instruction; PORT_STEPS as usize] {
        [
            Run(Operation::LoadByte, protocol_offset),
            Jump(Test::Equals, UDP.into(), Skip(1), Next),
            Jump(Test::Equals, TCP.into(), Next, Drop),
            header_length,
            Run(Operation::LoadHalfWordAfterX, 0),
            Jump(Test::Equals, PORT.into(), Target::Accept, Drop),
        ]
    };
    let mut program =
        vec![Run(Operation::LoadWord, PACKET_TYPE), Jump(Test::Equals, OUTGOING, Next, Drop)];
    for resolver in resolvers {
        // Of an IPv6 address, the last 32 bits are compared here, and the rest after reading.
        let (ethertype, offset, bits, transport) = match resolver {
            IpAddr::V4(address) => (
                ETHERTYPE_IPV4,
                12,
                address.to_bits(),
                from_port(9, Run(Operation::SetXToIpv4HeaderLength, 0)),
            ),
            IpAddr::V6(address) => {
                let [.., a, b, c, d] = address.octets();
                (
                    ETHERTYPE_IPV6,
                    20,
                    u32::from_be_bytes([a, b, c, d]),
                    from_port(6, Run(Operation::SetX, 40)),
                )
            }
        };
        program.extend([
            Run(Operation::LoadWord, PROTOCOL),
            Jump(Test::Equals, ethertype, Next, Skip(PORT_STEPS + 2)),
            Run(Operation::LoadWord, offset),
            Jump(Test::Equals, bits, Next, Skip(PORT_STEPS)),
        ]);
        program.extend(transport);
    }
    program.push(Jump(Test::Equals, 0, Drop, Drop));
    assemble(&program)
}
