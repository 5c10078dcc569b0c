//! Finds the pods of this node and their addresses in `/proc`, before the kubelet publishes them.
//!
//! The cgroup of a process has the UID of its pod, and its folder `net` the addresses. Everybody may
//! read both, and no other file but `stat` is read.
//!
//! A pod can create cgroups below its own, and network namespaces with any address. So only the
//! outermost UID counts, only the namespace of the pod's oldest process, and only an address that the
//! node routes to a pod.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::net::{IpAddr, Ipv6Addr};
use std::os::unix::fs::{DirEntryExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use foldhash::HashMap;
use netenf_flows::node::MAX_POD_ADDRESSES;
use netenf_policy::cluster::PodAddresses;

use crate::host;

/// The time in which a runtime may still move a new process into its cgroup and namespace.
const SETTLING_TIME: Duration = Duration::from_secs(5);

/// How often the addresses of all pods are read again.
const REFRESH_INTERVAL: Duration = Duration::from_secs(10);

/// The most bytes that are read of a file.
const MAX_BYTES: u64 = 64 << 10;

/// The most routes that are looked up for a pod in one scan.
const MAX_LOOKUPS: usize = 64;

/// The length of the shortest UID, which is that of a static pod.
const MIN_UID: usize = 32;

/// The pods among the processes of a node.
#[derive(Debug)]
pub struct LocalPods {
    proc: PathBuf,
    /// By the inode of their folder, which changes when a process ID is used again.
    processes: HashMap<u64, Process>,
    addresses: PodAddresses,
    refreshed: Instant,
}

#[derive(Debug)]
struct Process {
    folder: PathBuf,
    first_seen: Instant,
    /// The UID of its pod and its start time; `None` also on the node's network.
    pod: Option<(String, u64)>,
}

impl LocalPods {
    /// `proc` is where the node's `/proc` is mounted.
    pub fn new(proc: PathBuf) -> Self {
        Self {
            proc,
            processes: HashMap::default(),
            addresses: PodAddresses::new(),
            refreshed: Instant::now(),
        }
    }

    /// The addresses of all pods. Those of a pod that is not starting may be ten seconds old.
    ///
    /// # Errors
    /// If the processes cannot be listed.
    pub fn scan(&mut self, is_starting: impl Fn(&str) -> bool) -> io::Result<PodAddresses> {
        self.list_processes()?;
        let is_due = self.refreshed.elapsed() >= REFRESH_INTERVAL;
        if is_due {
            self.refreshed = Instant::now();
        }
        let mut oldest = BTreeMap::new();
        for Process { folder, pod, .. } in self.processes.values() {
            let Some((uid, start)) = pod else { continue };
            let known = oldest.entry(uid).or_insert((start, folder));
            *known = (start, folder).min(*known);
        }
        let mut earlier = std::mem::take(&mut self.addresses);
        for (uid, (_, folder)) in oldest {
            let addresses = match earlier.remove(uid) {
                Some(known) if !is_due && !is_starting(uid) => known,
                known => read_addresses(folder, &known.unwrap_or_default()),
            };
            self.addresses.insert(uid.clone(), addresses);
        }
        Ok(self.addresses.clone())
    }

    fn list_processes(&mut self) -> io::Result<()> {
        let (own, now) = (network_namespace(&self.proc.join("self"))?, Instant::now());
        let mut earlier = std::mem::take(&mut self.processes);
        for entry in fs::read_dir(&self.proc)? {
            let entry = entry?;
            if !entry.file_name().as_encoded_bytes().iter().all(u8::is_ascii_digit) {
                continue;
            }
            let mut process = earlier.remove(&entry.ino()).unwrap_or_else(|| Process {
                folder: entry.path(),
                first_seen: now,
                pod: None,
            });
            if process.pod.is_none() && now < process.first_seen + SETTLING_TIME {
                process.pod = read_pod(&process.folder, own);
            }
            self.processes.insert(entry.ino(), process);
        }
        Ok(())
    }
}

/// Identifies the network namespace of a process. The link `ns/net` would need a capability.
fn network_namespace(process: &Path) -> io::Result<u64> {
    fs::metadata(process.join("net/tcp")).map(|file| file.ino())
}

fn read_pod(process: &Path, node_namespace: u64) -> Option<(String, u64)> {
    if network_namespace(process).ok()? == node_namespace {
        return None;
    }
    Some((pod_uid(&read(process, "cgroup"))?, start_time(&read(process, "stat"))?))
}

/// New addresses do not displace `known` ones.
fn read_addresses(process: &Path, known: &[IpAddr]) -> Vec<IpAddr> {
    let all = parse_addresses(&read(process, "net/fib_trie"), &read(process, "net/if_inet6"));
    let (kept, new): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|address| known.contains(address));
    let routed = new.into_iter().take(MAX_LOOKUPS).filter(|address| host::routes_to_pod(*address));
    kept.into_iter().chain(routed).take(MAX_POD_ADDRESSES).collect()
}

/// Empty if the process has ended.
fn read(process: &Path, name: &str) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(process.join(name))
        .and_then(|file| file.take(MAX_BYTES).read_to_end(&mut bytes));
    String::from_utf8_lossy(&bytes).into_owned()
}

/// The kubelet names a cgroup `podUID`, or with systemd `kubepods-QOS-podUID.slice` with underscores.
fn pod_uid(cgroups: &str) -> Option<String> {
    let is_end = |letter: char| !letter.is_ascii_hexdigit() && !"-_".contains(letter);
    let mut candidates = cgroups.split("pod").skip(1).filter_map(|rest| rest.split(is_end).next());
    candidates.find(|uid| uid.len() >= MIN_UID).map(|uid| uid.replace('_', "-"))
}

/// Field 22 of `proc_pid_stat(5)`. A process chooses the second one, its name.
fn start_time(stat: &str) -> Option<u64> {
    stat.rsplit_once(')')?.1.split_whitespace().nth(19)?.parse().ok()
}

/// The addresses that other hosts can see, sorted.
fn parse_addresses(fib_trie: &str, if_inet6: &str) -> Vec<IpAddr> {
    let leaves = fib_trie.split("|-- ").filter(|leaf| leaf.contains("/32 host LOCAL"));
    let ipv4 = leaves.filter_map(|leaf| leaf.lines().next()?.parse::<IpAddr>().ok());
    let ipv6 = if_inet6.lines().filter_map(|line| u128::from_str_radix(line.get(..32)?, 16).ok());
    let ipv6 = ipv6.map(Ipv6Addr::from).filter(|address| !address.is_unicast_link_local());
    let mut addresses: Vec<_> =
        ipv4.chain(ipv6.map(IpAddr::from)).filter(|address| !address.is_loopback()).collect();
    addresses.sort_unstable();
    addresses.dedup();
    addresses
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    const UID: &str = "0f8c2b1e-5d3a-4c7b-9e10-a1b2c3d4e5f6";

    #[rstest]
    #[case::cgroupfs("4:cpu:/kubepods/burstable/podDASHES/1a2b", Some(UID))]
    #[case::systemd("0::/kubepods.slice/kubepods-podUNDERSCORES.slice/crio-1a.scope", Some(UID))]
    #[case::from_a_container("0::/../../../besteffort/podDASHES/1a2b", Some(UID))]
    #[case::forged_below("0::/podDASHES/1a/podaaaaaaaa-5d3a-4c7b-9e10-a1b2c3d4e5f6", Some(UID))]
    #[case::service("0::/system.slice/podman.service", None)]
    fn the_outermost_uid_is_that_of_the_pod(#[case] text: &str, #[case] expected: Option<&str>) {
        let text = text.replace("DASHES", UID).replace("UNDERSCORES", &UID.replace('-', "_"));
        assert_eq!(pod_uid(&text).as_deref(), expected);
    }

    #[test]
    fn the_name_of_a_process_does_not_change_its_start_time() {
        assert_eq!(start_time(&format!("7 (a) 0 0) S{} 4711 9", " 0".repeat(18))), Some(4711));
    }
}
