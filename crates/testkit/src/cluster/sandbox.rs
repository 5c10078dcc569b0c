//! The folder, cgroups and namespaces of a cluster.
//!
//! `files/sandbox.sh` creates and removes them, since `Drop` does not run if the process is killed.
//! All processes are in one PID namespace, so the kernel ends them with its first process.

use std::env;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};

use super::host;
use super::options::Name;
use crate::command::run;

pub(super) struct Sandbox {
    folder: PathBuf,
    /// The first process of the PID namespace.
    init: Pid,
    /// The script, if this process created the sandbox.
    script: Option<Child>,
}

// === impl Sandbox ===

impl Sandbox {
    pub(super) fn create(name: &Name) -> anyhow::Result<Self> {
        let mut command = script()?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut script = command.arg(name.to_string()).spawn().context("cannot start bash")?;
        if script.stdout.take().and_then(|output| BufReader::new(output).lines().next()).is_none() {
            let cause = script.wait_with_output()?.stderr;
            bail!("cannot create the cluster {name}: {}", String::from_utf8_lossy(&cause).trim());
        }
        let mut sandbox = Self::open(name)?.context("another process removed the cluster")?;
        sandbox.script = Some(script);
        Ok(sandbox)
    }

    /// Opens a sandbox if it runs.
    pub(super) fn open(name: &Name) -> anyhow::Result<Option<Self>> {
        let folder = clusters()?.join(name.to_string());
        let init = fs::read_to_string(folder.join("pid")).ok();
        let init = init.and_then(|text| Pid::from_raw(text.trim().parse().ok()?));
        // After a crash, or in another PID namespace, the id may be that of any process.
        let title = format!("\0init\0{}\0", folder.display());
        let init = init.filter(|init| {
            fs::read_to_string(format!("/proc/{init}/cmdline")).is_ok_and(|it| it.ends_with(&title))
        });
        Ok(init.map(|init| Self { folder, init, script: None }))
    }

    /// Removes a sandbox, and all that no longer run. Returns whether this one was running.
    pub(super) fn remove(name: &Name) -> anyhow::Result<bool> {
        let sandbox = Self::open(name)?;
        if let Some(sandbox) = &sandbox {
            // This fails if the sandbox is already ending.
            let _ = kill_process(sandbox.init, Signal::KILL);
            sandbox.await_removal()?;
        }
        run(&mut script()?)?;
        Ok(sandbox.is_some())
    }

    pub(super) fn await_removal(&self) -> anyhow::Result<()> {
        Ok(File::open(&self.folder).map_or(Ok(()), |lock| lock.lock_shared())?)
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    /// The network namespace.
    pub(super) fn network(&self) -> anyhow::Result<File> {
        File::open(format!("/proc/{}/ns/net", self.init)).context("the cluster has ended")
    }

    /// Whether the process in a PID file of the sandbox is running.
    pub(super) fn is_running(&self, file: &Path) -> bool {
        let path = |pid: &str| PathBuf::from(format!("/proc/{}/root/proc/{pid}", self.init));
        fs::read_to_string(file).is_ok_and(|pid| path(pid.trim()).exists())
    }

    /// A command that runs in the namespaces and the folder.
    pub(super) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        self.set_environment(&mut command);
        command.arg(format!("--target={}", self.init)).args(["--mount", "--net", "--pid", "--wd"]);
        command.arg(program);
        command
    }

    /// Replaces the user's environment, so that no proxy or configuration of the machine applies.
    pub(super) fn set_environment(&self, command: &mut Command) {
        let path = format!("{}/bin:{}", self.folder.display(), host::path());
        command.env_clear().env("PATH", path).env("HOME", &self.folder);
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // Waiting closes the script's standard input first.
        let _ = self.script.as_mut().map(Child::wait);
    }
}

/// The folder of all clusters.
fn clusters() -> anyhow::Result<PathBuf> {
    let cache = env::var_os("XDG_CACHE_HOME").filter(|path| !path.is_empty()).map(PathBuf::from);
    let cache = cache.or_else(|| Some(env::home_dir()?.join(".cache")));
    let cache = cache.context("there is no cache folder; set HOME")?;
    fs::create_dir_all(&cache).with_context(|| format!("cannot create {}", cache.display()))?;
    let cache = cache.canonicalize()?;
    ensure!(
        !["/run", "/var/lib", "/var/log"].iter().any(|replaced| cache.starts_with(replaced)),
        "nodes cannot see {}; set XDG_CACHE_HOME to a folder outside /run, /var/lib and /var/log",
        cache.display()
    );
    Ok(cache.join("netenf/clusters"))
}

/// The script, in a process group of its own so that Ctrl-C does not interrupt its cleanup.
fn script() -> anyhow::Result<Command> {
    let mut command = Command::new("bash");
    command.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/src/cluster/files/sandbox.sh"));
    command.arg(clusters()?).env_clear().env("PATH", host::path()).process_group(0);
    Ok(command)
}
