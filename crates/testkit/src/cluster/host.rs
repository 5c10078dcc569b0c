//! Checks that this machine can run a cluster. Each error names what is missing, and the fix.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, ensure};

use crate::command::run;

/// A program and its Debian package on each line. `make deps` reads the same file.
const PACKAGES: &str = include_str!("files/packages.txt");

/// The numbers are those of capabilities(7).
const CAPABILITIES: [(&str, u8); 2] = [("CAP_SYS_ADMIN", 21), ("CAP_NET_ADMIN", 12)];

/// A kernel option, its module, and a command that needs it.
const KERNEL: [[&str; 3]; 6] = [
    ["CONFIG_VETH", "veth", "ip link add type veth"],
    ["CONFIG_BRIDGE", "bridge", "ip link add type bridge"],
    ["CONFIG_BRIDGE_NETFILTER", "br_netfilter", "sysctl net.bridge.bridge-nf-call-iptables"],
    ["CONFIG_NF_TABLES", "nf_tables", "nft add table ip check"],
    ["CONFIG_IP_SET", "ip_set", "ipset create check hash:net"],
    ["CONFIG_OVERLAY_FS", "overlay", "grep -w overlay /proc/filesystems"],
];

/// Whether tests can start a cluster. If not, it prints why they are skipped.
///
/// # Panics
/// If they cannot, and the variable `CI` is set.
pub fn is_supported() -> bool {
    let Err(error) = check() else { return true };
    crate::skip(&error.to_string());
    false
}

/// Checks privileges, programs and the kernel.
pub fn check() -> anyhow::Result<()> {
    check_privileges()?;
    check_programs(&path())?;
    cni_plugins()?;
    check_kernel()?;
    check_cgroups()
}

/// Checks that this process may create and enter namespaces.
pub fn check_privileges() -> anyhow::Result<()> {
    let status = fs::read_to_string("/proc/self/status")?;
    let mask = status.lines().find_map(|line| line.strip_prefix("CapEff:")).unwrap_or_default();
    let mask = u64::from_str_radix(mask.trim(), 16).unwrap_or_default();
    for (name, bit) in CAPABILITIES {
        ensure!(
            mask >> bit & 1 == 1,
            "a local cluster needs {name}; run this as root, and in a container with --privileged"
        );
    }
    Ok(())
}

/// The user's `PATH`, and the folders of programs for root.
pub(super) fn path() -> String {
    format!("{}:/usr/sbin:/sbin", env::var("PATH").unwrap_or_default())
}

/// Finds a program in the folders of `path`.
pub(super) fn find(program: &str, path: &str) -> Option<PathBuf> {
    env::split_paths(path).map(|folder| folder.join(program)).find(|file| file.is_file())
}

/// The folder of the CNI plugins.
pub(super) fn cni_plugins() -> anyhow::Result<PathBuf> {
    let folders = ["/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin"].map(PathBuf::from);
    let found = folders.into_iter().find(|folder| folder.join("bridge").exists());
    found.with_context(|| missing("the CNI plugin bridge", "containernetworking-plugins"))
}

fn check_kernel() -> anyhow::Result<()> {
    let missing = KERNEL.iter().filter(|[_, _, command]| {
        run(Command::new("unshare").env("PATH", path()).arg("--net").args(command.split(' ')))
            .is_err()
    });
    let (options, modules): (Vec<_>, Vec<_>) =
        missing.map(|[option, module, _]| (*option, *module)).unzip();
    ensure!(
        options.is_empty(),
        "the kernel lacks {}; run `modprobe -a {}`, or use another kernel",
        options.join(", "),
        modules.join(" ")
    );
    Ok(())
}

/// With cgroup v2, the root must pass on the controllers that a kubelet needs.
fn check_cgroups() -> anyhow::Result<()> {
    const FILE: &str = "/sys/fs/cgroup/cgroup.subtree_control";
    let Ok(enabled) = fs::read_to_string(FILE) else { return Ok(()) };
    let is_enabled = |controller| enabled.split_whitespace().any(|word| word == controller);
    ensure!(
        ["cpu", "cpuset", "memory", "pids"].into_iter().all(is_enabled),
        "cgroup controllers are missing; run `echo +cpu +cpuset +memory +pids >{FILE}`"
    );
    Ok(())
}

fn check_programs(path: &str) -> anyhow::Result<()> {
    for (program, package) in PACKAGES.lines().filter_map(|line| line.split_once(' ')) {
        find(program, path).with_context(|| missing(program, package))?;
    }
    Ok(())
}

fn missing(what: &str, package: &str) -> String {
    format!("{what} is missing; run `make deps` as root, or install the package {package}")
}
