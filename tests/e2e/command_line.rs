//! The program behind `make cluster`: it changes nothing on the machine, and always cleans up.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use netenf_testkit::binary::{peer_program, workspace_program};
use netenf_testkit::cluster::{Cluster, Name, host};
use netenf_testkit::command::run;
use rstest::rstest;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::release::{Release, agent_archive};
use crate::{REPOSITORY, await_equal, kubectl, wait};

/// The name of a cluster. Dropping it removes the cluster.
struct Local(Name);

#[test]
fn a_second_cluster_with_only_ipv4_runs_the_demo_and_leaves_nothing() {
    let Some(_release) = Release::shared() else { return };
    let (local, before) = (Local(Name::unique()), machine_settings());
    let variables = run(&mut local.command("up --nodes=1")).unwrap();
    let shell = |script| {
        run(Command::new("sh")
            .current_dir(REPOSITORY)
            .args(["-ec", &format!("{variables}{script}")]))
        .unwrap()
    };
    assert_eq!(shell("kubectl get nodes -o jsonpath={..podCIDRs}"), r#"["10.244.1.0/24"]"#);
    run(local.command("install").arg(agent_archive().path())).unwrap();
    let demo = shell("bash docs/demo/cluster.sh");
    assert!(demo.ends_with("db is protected.\n"), "{demo}");
    assert_eq!(run(&mut local.command("exec node-1 uname -n")).unwrap(), "node-1\n");
    assert_eq!(machine_settings(), before);

    assert_eq!(run(&mut local.command("up --nodes=1")).unwrap(), variables);
    assert_eq!(shell("kubectl get namespace shop -o name"), "namespace/shop\n");
    assert!(error(&mut local.command("up")).contains("runs with NODES=1 IP_FAMILY=ipv4"));
    Cluster::open(&local.0).unwrap().nodes().next().unwrap().kill().unwrap();
    assert!(error(&mut local.command("up --nodes=1")).contains("node-1 ended"));

    for _ in 0..2 {
        run(&mut local.command("down")).unwrap();
        await_equal(|| local.remains(), &[""; 0]);
    }
    assert_eq!(kubectl("get nodes -o=name"), "node/node-1\nnode/node-2\n");
}

#[rstest]
#[case::by_itself(&["serve"], None)]
#[case::by_the_next_command(&["sandbox.sh", "serve"], Some("down"))]
fn a_cluster_that_is_killed_during_its_start_is_removed(
    #[case] programs: &[&str],
    #[case] next: Option<&str>,
) {
    // The commands of other tests would remove the remains too.
    let Some(_release) = Release::exclusive() else { return };
    let local = Local(Name::unique());
    let mut up = local.command("up --nodes=1").stderr(Stdio::null()).spawn().unwrap();
    wait("the node has started", || local.folder().join("node-1/lib/kubelet").exists());
    for program in programs {
        for (pid, _) in local.processes().iter().filter(|(_, words)| words.contains(program)) {
            let _ = kill_process(*pid, Signal::KILL);
        }
    }
    assert_eq!(up.wait().unwrap().code(), Some(3));
    await_equal(|| local.processes(), &[]);
    if let Some(verb) = next {
        run(&mut local.command(verb)).unwrap();
    }
    await_equal(|| local.remains(), &[""; 0]);
}

#[rstest]
#[case::runtime("containerd", "error: node-1 ended; the last lines of the log of node-1:")]
#[case::kernel(
    "nft",
    "error: the kernel lacks CONFIG_NF_TABLES; run `modprobe -a nf_tables`, or use another kernel"
)]
fn a_failing_part_is_named_and_nothing_is_left(#[case] program: &str, #[case] expected: &str) {
    let Some(_release) = Release::shared() else { return };
    let (local, folder) = (Local(Name::unique()), TempDir::new().unwrap());
    symlink("/bin/false", folder.path().join(program)).unwrap();
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    assert_eq!(error(local.command("up --nodes=1").env("PATH", path)), expected);
    assert_eq!(local.remains(), [""; 0]);
}

#[rstest]
#[case::package(
    "env PATH=/nowhere",
    "error: busybox is missing; run `make deps` as root, or install the package busybox-static"
)]
#[case::privilege(
    "setpriv --bounding-set=-sys_admin",
    "error: a local cluster needs CAP_SYS_ADMIN; run this as root, and in a container with --privileged"
)]
fn a_missing_requirement_is_one_line_with_the_fix(#[case] wrapper: &str, #[case] expected: &str) {
    if host::is_supported() {
        let local = Local(Name::unique());
        let mut command = Command::new("env");
        command.args(wrapper.split(' ')).arg(workspace_program("local-cluster"));
        let output = command.args(["up", &format!("--name={}", local.0)]).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&output.stderr).trim_end(), expected);
        assert_eq!(output.status.code(), Some(3));
    }
}

#[rstest]
fn invalid_options_are_refused(
    #[values("--name=../peers", "--name=", "--nodes=0", "--nodes=33")] option: &str,
) {
    let output = Command::new(workspace_program("local-cluster")).args(["up", option]).output();
    assert_eq!(output.unwrap().status.code(), Some(2));
}

// === impl Local ===

impl Local {
    fn command(&self, words: &str) -> Command {
        let mut command = Command::new(workspace_program("local-cluster"));
        command.env_remove("NODES").env_remove("IP_FAMILY").env_remove("ENFORCER");
        command.arg(format!("--name={}", self.0)).args(words.split(' '));
        command
    }

    fn folder(&self) -> PathBuf {
        peer_program("node").parent().unwrap().with_file_name("clusters").join(self.0.to_string())
    }

    /// The processes with the name in their arguments, such as the first one of the cluster.
    fn processes(&self) -> Vec<(Pid, String)> {
        let process = |entry: fs::DirEntry| {
            let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
            let words = fs::read_to_string(entry.path().join("cmdline")).ok()?;
            words.contains(&format!("{}\0", self.0)).then_some((pid, words))
        };
        Path::new("/proc").read_dir().unwrap().flatten().filter_map(process).collect()
    }

    /// The processes, cgroups and folder of the cluster.
    fn remains(&self) -> Vec<String> {
        let pattern = format!("netenf-{}-*", self.0);
        let cgroups = Command::new("find").args(["/sys/fs/cgroup", "-name", &pattern]).output();
        let cgroups = String::from_utf8(cgroups.unwrap().stdout).unwrap();
        let folder =
            Some(self.folder()).filter(|it| it.exists()).map(|it| it.display().to_string());
        let processes = self.processes().into_iter().map(|(_, words)| words);
        processes.chain(cgroups.lines().map(String::from)).chain(folder).collect()
    }
}

impl Drop for Local {
    fn drop(&mut self) {
        let _ = Cluster::remove(&self.0);
    }
}

/// The line with the error of a command that must fail.
#[track_caller]
fn error(command: &mut Command) -> String {
    let output = run(command).unwrap_err().to_string();
    output.lines().find(|line| line.starts_with("error")).unwrap_or(&output).to_owned()
}

/// What a kubelet, a container runtime or a network plugin changes on its machine.
fn machine_settings() -> String {
    let script = "PATH=$PATH:/usr/sbin; ip -brief link; ip route; nft list tables; cat /proc/self/mounts
        sysctl vm.overcommit_memory kernel.panic kernel.panic_on_oops kernel.hostname net.ipv4.ip_forward
        ls /opt /usr/libexec /var/lib";
    run(Command::new("sh").args(["-ec", script])).unwrap()
}
