//! Reads the kernel's tables of sockets, and finds the opener of each connection.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader};
use std::net::IpAddr;
use std::path::Path;

use foldhash::HashSet;
use netenf_learn::classify::FIRST_CLIENT_PORT;

use super::MAX_SOCKETS;
use crate::conntrack::entry::{AddressPort, TCP, UDP};
use crate::edge::{NodeEdge, Verdict};

/// The sockets of one protocol in a network namespace.
#[derive(Default)]
struct Sockets {
    /// The address, unless it is any, and the port.
    listening: HashSet<(Option<IpAddr>, u16)>,
    /// The local and the remote end.
    connected: Vec<([AddressPort; 2], Verdict)>,
}

/// The connections in a folder `/proc/PID/net`, each with its client's port.
pub(super) fn connections(folder: &Path) -> io::Result<Vec<(NodeEdge, u16)>> {
    let mut all = Vec::new();
    for (protocol, ipv4, ipv6) in [(TCP, "tcp", "tcp6"), (UDP, "udp", "udp6")] {
        let mut sockets = Sockets::default();
        // A kernel may lack IPv6. If the process has ended instead, the second file is missing too.
        match sockets.read(&folder.join(ipv6)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result?,
        }
        sockets.read(&folder.join(ipv4))?;
        all.extend(
            sockets
                .connected
                .iter()
                .filter_map(|(ends, verdict)| sockets.connection(*ends, protocol, *verdict)),
        );
    }
    Ok(all)
}

pub(super) fn too_many() -> io::Error {
    io::Error::other(format!(
        "the node has more than {MAX_SOCKETS}; restart pods before you protect them"
    ))
}

// === impl Sockets ===

impl Sockets {
    fn read(&mut self, path: &Path) -> io::Result<()> {
        for line in BufReader::new(File::open(path)?).lines().skip(1) {
            self.add(&line?).ok_or_else(|| io::Error::other("the kernel's format is not known"))?;
            if self.connected.len() + self.listening.len() > MAX_SOCKETS {
                return Err(too_many());
            }
        }
        Ok(())
    }

    /// Adds a line that begins `NUMBER: LOCAL REMOTE STATE QUEUES TIMER RETRANSMISSIONS`.
    fn add(&mut self, line: &str) -> Option<()> {
        let mut fields = line.split_ascii_whitespace().skip(1);
        let (local, remote) = (parse_end(fields.next()?)?, parse_end(fields.next()?)?);
        match fields.next()? {
            _ if local.0.is_loopback() || remote.0.is_loopback() => {}
            "01" => self.connected.push(([local, remote], Verdict::Passed)),
            // A SYN that was sent again has had no answer for a second.
            "02" if fields.nth(2).is_some_and(|count| count != "00000000") => {
                self.connected.push(([local, remote], Verdict::Stopped));
            }
            // The states of closing that end within a minute or so. They must leave room for the open connections.
            "04" | "05" | "06" | "09" | "0B" if self.connected.len() < MAX_SOCKETS / 4 => {
                self.connected.push(([local, remote], Verdict::Closed));
            }
            // TCP listens, or UDP is not connected.
            "0A" | "07" if remote.1 == 0 => {
                self.listening
                    .insert((Some(local.0).filter(|address| !address.is_unspecified()), local.1));
            }
            _ => {}
        }
        Some(())
    }

    /// `None` for a socket that is not open, unless it is certainly that of a client.
    fn connection(
        &self,
        [local, remote]: [AddressPort; 2],
        protocol: u8,
        verdict: Verdict,
    ) -> Option<(NodeEdge, u16)> {
        let is_server = [None, Some(local.0)]
            .iter()
            .any(|address| self.listening.contains(&(*address, local.1)));
        let (client, server) = if is_server { (remote, local) } else { (local, remote) };
        // A server that shuts down closes its listening socket first.
        let may_be_reversed =
            !is_server && client.1 < FIRST_CLIENT_PORT && server.1 >= FIRST_CLIENT_PORT;
        if verdict != Verdict::Passed && (is_server || may_be_reversed) {
            return None;
        }
        let client_port = may_be_reversed.then_some(client.1);
        let edge = NodeEdge {
            client: client.0,
            server,
            protocol,
            service: None,
            client_port,
            zone: 0,
            is_masqueraded: false,
            verdict,
        };
        Some((edge, client.1))
    }
}

/// Parses `ADDRESS:PORT`. The kernel prints each four bytes of an address as a number of its own byte order.
fn parse_end(text: &str) -> Option<AddressPort> {
    let (digits, port) = text.split_once(':')?;
    let word = |index: usize| {
        u32::from_str_radix(digits.get(index * 8..index * 8 + 8)?, 16).ok().map(u32::to_ne_bytes)
    };
    let address = match digits.len() {
        8 => IpAddr::from(word(0)?),
        32 => {
            let words = [word(0)?, word(1)?, word(2)?, word(3)?];
            IpAddr::from(<[u8; 16]>::try_from(words.as_flattened()).ok()?)
        }
        _ => return None,
    };
    Some((address.to_canonical(), u16::from_str_radix(port, 16).ok()?))
}
