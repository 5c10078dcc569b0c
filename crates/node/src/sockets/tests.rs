use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::symlink;

use rstest::rstest;
use tempfile::TempDir;

use super::*;

const POOL: &str = "tcp 10.0.0.2:40000 10.0.0.3:5432 01";

/// A `/proc` with a connection of the node. The agent has the number `own`.
fn proc(own: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    symlink(own, folder.path().join("self")).unwrap();
    write(&folder, 1, &["tcp 192.0.2.1:40000 192.0.2.2:6443 01"]);
    folder
}

/// Writes the sockets of a process, each given as `FILE LOCAL REMOTE STATE`.
fn write(proc: &TempDir, pid: u32, sockets: &[&str]) {
    let folder = proc.path().join(format!("{pid}/net"));
    fs::create_dir_all(&folder).unwrap();
    for file in ["tcp", "tcp6", "udp"] {
        let own = sockets.iter().filter_map(|socket| socket.strip_prefix(&format!("{file} ")));
        let lines = own.map(|socket| socket.split(' ').map(encode).collect::<Vec<_>>().join(" "));
        let lines: Vec<_> = lines.map(|line| format!("   0: {line} 00000000:00000000\n")).collect();
        fs::write(folder.join(file), format!("  sl  local_address\n{}", lines.concat())).unwrap();
    }
}

fn encode(field: &str) -> String {
    let Ok(end) = field.parse::<SocketAddr>() else { return field.to_owned() };
    let bytes = match end.ip() {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    };
    let words = bytes.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_ne_bytes(*word)));
    format!("{}:{:04X}", words.collect::<Vec<_>>().concat(), end.port())
}

fn second_pass(proc: &TempDir, max_edges: usize) -> Window {
    let mut lister = SocketLister::new(proc.path().into(), max_edges);
    assert_eq!(lister.list(Timestamp(0)).edges, []);
    lister.list(Timestamp(1))
}

fn describe(window: &Window) -> String {
    let edges = window.edges.iter().map(|(edge, totals)| {
        let arrow = if edge.client_port.is_some() { "?" } else { ">" };
        let (answered, all) = (totals.count(Outcome::Answered), totals.connections());
        format!("{} {arrow} {} {answered}/{all}", edge.client, SocketAddr::from(edge.server))
    });
    edges.collect::<Vec<_>>().join(", ")
}

#[rstest]
#[case::client(&[POOL], "10.0.0.2 > 10.0.0.3:5432 1/1")]
#[case::server(&["tcp 10.0.0.3:50051 10.0.0.2:900 01", "tcp 0.0.0.0:50051 0.0.0.0:0 0A"], "10.0.0.2 > 10.0.0.3:50051 1/1")]
#[case::both_families(&["tcp6 [::]:80 [::]:0 0A", "tcp6 [::ffff:10.0.0.3]:80 [::ffff:10.0.0.2]:40000 01"], "10.0.0.2 > 10.0.0.3:80 1/1")]
#[case::ipv6(&["tcp6 [fd00::2]:40000 [fd00::3]:80 01"], "fd00::2 > [fd00::3]:80 1/1")]
#[case::listener_elsewhere(&[POOL, "tcp 10.0.0.9:40000 0.0.0.0:0 0A", "udp 0.0.0.0:40000 0.0.0.0:0 07"], "10.0.0.2 > 10.0.0.3:5432 1/1")]
#[case::closed_listener(&["tcp 10.0.0.3:80 10.0.0.2:40000 01"], "10.0.0.3 ? 10.0.0.2:40000 1/1")]
#[case::udp(&["udp 10.0.0.2:40000 10.0.0.3:8125 01"], "10.0.0.2 > 10.0.0.3:8125 0/1")]
#[case::sidecar(&["tcp 127.0.0.6:40000 10.0.0.3:80 01"], "")]
fn listening_ports_give_the_direction(#[case] sockets: &[&str], #[case] expected: &str) {
    let proc = proc("9");
    write(&proc, 20, sockets);
    let window = second_pass(&proc, 10);
    assert_eq!((&*describe(&window), &*window.problem), (expected, ""));
}

#[rstest]
#[case::first_syn("10.0.0.2:40000 192.0.2.9:80 02 0:0 1:0 00000000", None)]
#[case::repeated_syn("10.0.0.2:40000 192.0.2.9:80 02 0:0 1:0 00000002", Some(Verdict::Stopped))]
#[case::time_wait("10.0.0.2:40000 192.0.2.9:80 06", Some(Verdict::Closed))]
#[case::close_wait("10.0.0.2:40000 192.0.2.9:80 08", None)]
#[case::of_a_server("10.0.0.2:50051 192.0.2.9:40000 06", None)]
#[case::of_a_former_server("10.0.0.2:80 192.0.2.9:40000 06", None)]
fn short_and_blocked_calls_count_in_one_list(
    #[case] socket: &str,
    #[case] expected: Option<Verdict>,
) {
    let proc = proc("9");
    write(&proc, 20, &["tcp 0.0.0.0:50051 0.0.0.0:0 0A", &format!("tcp {socket}")]);
    let window = SocketLister::new(proc.path().into(), 10).list(Timestamp(0));
    assert_eq!(window.edges.first().map(|(edge, _)| edge.verdict), expected);
}

#[test]
fn short_calls_displace_no_open_connection() {
    let proc = proc("9");
    write(&proc, 20, &["tcp 10.0.0.2:40001 10.0.0.1:80 06", POOL]);
    let mut lister = SocketLister::new(proc.path().into(), 1);
    lister.list(Timestamp(0));
    let window = lister.list(Timestamp(1));
    assert_eq!((&*describe(&window), &*window.problem), ("10.0.0.2 > 10.0.0.3:5432 1/1", ""));
}

#[test]
fn only_lasting_connections_count_and_each_once() {
    let proc = proc("9");
    write(&proc, 20, &[POOL, "tcp 10.0.0.2:40001 10.0.0.3:5432 01"]);
    write(&proc, 30, &["tcp 0.0.0.0:5432 0.0.0.0:0 0A", "tcp 10.0.0.3:5432 10.0.0.2:40000 01"]);
    write(&proc, 40, &["tcp 10.0.0.4:40000 10.0.0.3:80 01"]);
    let mut lister = SocketLister::new(proc.path().into(), 10);
    lister.list(Timestamp(0));

    write(&proc, 20, &[POOL, "tcp 10.0.0.2:40002 10.0.0.3:5432 01"]);
    // One process ends while it is read, and one before.
    fs::remove_file(proc.path().join("40/net/udp")).unwrap();
    fs::create_dir(proc.path().join("50")).unwrap();
    let window = lister.list(Timestamp(1));
    assert_eq!((&*describe(&window), &*window.problem), ("10.0.0.2 > 10.0.0.3:5432 1/1", ""));
}

#[rstest]
#[case::own_pid_namespace("1", POOL, 0, "set hostPID")]
#[case::limit("9", "tcp 10.0.0.4:40000 10.0.0.3:80 01", 1, "raise --max-edges")]
#[case::other_format("9", "tcp 0A:1 0B:2 01", 1, "format is not known")]
fn an_incomplete_list_says_so(
    #[case] own: &str,
    #[case] socket: &str,
    #[case] edges: usize,
    #[case] problem: &str,
) {
    let proc = proc(own);
    write(&proc, 20, &[POOL]);
    write(&proc, 30, &[socket]);
    let window = second_pass(&proc, 1);
    assert_eq!(window.edges.len(), edges);
    assert!(window.problem.contains(problem), "{}", window.problem);
}
