//! A network namespace without a name, which ends with the test.

use std::fs::File;
use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::os::fd::AsRawFd as _;
use std::process::{self, Command};
use std::thread;

use netenf_testkit::command::run;
use nix::sched::{CloneFlags, setns, unshare};

use crate::TIMEOUT;

pub(crate) struct Namespace(File);

impl Namespace {
    pub(crate) fn new() -> Self {
        let create = || {
            unshare(CloneFlags::CLONE_NEWNET).unwrap();
            File::open("/proc/thread-self/ns/net").unwrap()
        };
        let namespace = Self(thread::spawn(create).join().unwrap());
        namespace.shell("sysctl -q net.ipv6.conf.default.accept_dad=0; ip link set lo up");
        namespace
    }

    /// The path by which other processes can enter it.
    pub(crate) fn path(&self) -> String {
        format!("/proc/{}/fd/{}", process::id(), self.0.as_raw_fd())
    }

    /// Runs `work` on a thread in the namespace. Its sockets and processes stay there.
    pub(crate) fn enter<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        let enter = || {
            setns(&self.0, CloneFlags::CLONE_NEWNET).unwrap();
            work()
        };
        thread::scope(|scope| scope.spawn(enter).join().unwrap())
    }

    pub(crate) fn shell(&self, script: &str) -> String {
        let script = format!("PATH=$PATH:/usr/sbin:/sbin\n{script}");
        self.enter(|| run(Command::new("sh").args(["-ec", &script])).unwrap())
    }

    /// Listens on all addresses of both families.
    pub(crate) fn listen(&self, port: u16) -> TcpListener {
        self.enter(|| TcpListener::bind(("::", port)).unwrap())
    }

    pub(crate) fn connect(&self, address: &str) -> io::Result<TcpStream> {
        self.enter(|| TcpStream::connect_timeout(&address.parse().unwrap(), TIMEOUT))
    }

    /// Sends a SYN, and does not wait for the answer.
    pub(crate) fn attempt(&self, address: &str) {
        let address: SocketAddr = address.parse().unwrap();
        self.enter(|| {
            let domain = socket2::Domain::for_address(address);
            let socket = socket2::Socket::new(domain, socket2::Type::STREAM.nonblocking(), None);
            socket.unwrap().connect(&address.into()).unwrap_err();
        });
    }

    /// A socket for both families.
    pub(crate) fn udp(&self, port: u16) -> UdpSocket {
        let socket = self.enter(|| UdpSocket::bind(("::", port)).unwrap());
        socket.set_read_timeout(Some(TIMEOUT)).unwrap();
        socket
    }
}

/// Sends a datagram to `address`, and `answer` back from `server`.
pub(crate) fn exchange(client: &UdpSocket, address: &str, server: &UdpSocket, answer: &[u8]) {
    client.send_to(b"?", address).unwrap();
    let (_, sender) = server.recv_from(&mut [0]).unwrap();
    server.send_to(answer, sender).unwrap();
    client.recv(&mut [0; 512]).unwrap();
}
