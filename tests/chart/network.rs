//! Stands in for the cluster's DNS and for kube-proxy in a sandbox. All Services are at 127.0.0.1.

use std::collections::BTreeSet;
use std::net::{Shutdown, TcpListener, TcpStream, UdpSocket};
use std::process::Command;
use std::sync::{LazyLock, Mutex};
use std::{io, thread};

use crate::run;

/// What the kubelet writes for a pod in the namespace `netenf`.
pub(crate) const RESOLV_CONF: &str = "nameserver 127.0.0.1
search netenf.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
";

/// The host names of Services. The DNS server starts with their first use.
static HOSTS: LazyLock<Mutex<BTreeSet<String>>> = LazyLock::new(|| {
    let socket = UdpSocket::bind("127.0.0.1:53").unwrap();
    thread::spawn(move || {
        let mut query = [0; 512];
        while let Ok((_, client)) = socket.recv_from(&mut query) {
            socket.send_to(&answer(&query), client).unwrap();
        }
    });
    Mutex::default()
});

/// Makes `port` of the Service `NAME.NAMESPACE` lead to the address `target`.
pub(crate) fn expose(service: &str, port: u64, target: &str) {
    HOSTS.lock().unwrap().insert(format!("{service}.svc.cluster.local"));
    let (address, target) = (format!("127.0.0.1:{port}"), target.to_owned());
    if address == target {
        return;
    }
    let listener = TcpListener::bind(address).unwrap();
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Ok(server) = TcpStream::connect(&target) else { continue };
            forward(client.try_clone().unwrap(), server.try_clone().unwrap());
            forward(server, client);
        }
    });
}

pub(crate) fn resolves(host: &str) -> bool {
    HOSTS.lock().unwrap().contains(host)
}

/// Requests a URL with curl. Fails unless the status is a success.
pub(crate) fn fetch(arguments: &[&str]) -> anyhow::Result<String> {
    run(Command::new("curl").args(["-qfsS", "--noproxy", "*", "--max-time", "30"]).args(arguments))
}

fn forward(mut from: TcpStream, mut to: TcpStream) {
    thread::spawn(move || {
        let _ = io::copy(&mut from, &mut to);
        to.shutdown(Shutdown::Write)
    });
}

/// Answers a query with one question; see RFC 1035, section 4.1.
fn answer(query: &[u8]) -> Vec<u8> {
    const NAME_ERROR: u8 = 3;
    const TYPE_A: [u8; 2] = [0, 1];
    const LOOPBACK_RECORD: [u8; 16] = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1];
    let (mut labels, mut end) = (Vec::new(), 12);
    while let length @ 1.. = usize::from(query[end]) {
        labels.push(String::from_utf8_lossy(&query[end + 1..][..length]));
        end += length + 1;
    }
    let is_known = resolves(&labels.join("."));
    let has_record = is_known && query[end + 1..][..2] == TYPE_A;
    let code = if is_known { 0 } else { NAME_ERROR };
    let header = [0x85, 0x80 | code, 0, 1, 0, has_record.into(), 0, 0, 0, 0];
    let record: &[u8] = if has_record { &LOOPBACK_RECORD } else { &[] };
    [&query[..2], &header, &query[12..end + 5], record].concat()
}
