//! A program that runs in the background of a sandbox. Its state is in files, so any process can
//! restart it.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;

use anyhow::ensure;

use super::sandbox::Sandbox;
use crate::binary::go_settings;
use crate::command::run;
use crate::control_plane::START_TIMEOUT;
use crate::control_plane::program::with_log;
use crate::deadline::wait_for;

pub(super) struct Daemon<'a> {
    pub(super) sandbox: &'a Sandbox,
    pub(super) name: String,
}

/// Fails if a daemon of the sandbox has ended.
pub(super) fn check_all(sandbox: &Sandbox) -> anyhow::Result<()> {
    for file in sandbox.folder().join("daemons").read_dir()? {
        let file = file?.path().with_extension("pid");
        let (name, folder) =
            (file.file_stem().unwrap_or_default().display(), sandbox.folder().display());
        ensure!(sandbox.is_running(&file), "{name} ended (see {folder}/log/{name}.log)");
    }
    Ok(())
}

// === impl Daemon ===

impl<'a> Daemon<'a> {
    pub(super) fn new(sandbox: &'a Sandbox, name: &str) -> Self {
        Self { sandbox, name: name.to_owned() }
    }

    pub(super) fn start(&self, program: &str, arguments: &[String]) -> anyhow::Result<()> {
        fs::write(self.file("command"), format!("{program}\0{}", arguments.join("\0")))?;
        self.restart()
    }

    /// Starts the program again after [`Self::kill`].
    pub(super) fn restart(&self) -> anyhow::Result<()> {
        const SCRIPT: &str = r#""$@" >>"log/$0.log" 2>&1 & echo $! >"daemons/$0.pid""#;
        let command = fs::read_to_string(self.file("command"))?;
        let mut shell = self.sandbox.command("sh");
        // Ctrl-C does not reach another process group. In another session, Linux would also prefer
        // each daemon to all other tests together; see "autogroup" in sched(7).
        shell.process_group(0).envs(go_settings());
        run(shell.args(["-c", SCRIPT, &self.name]).args(command.split('\0'))).map(drop)
    }

    pub(super) fn kill(&self) -> anyhow::Result<()> {
        let file = self.file("pid");
        run(self.sandbox.command("sh").args(["-c", r#"kill -s KILL $(cat "$0")"#]).arg(&file))?;
        wait_for(START_TIMEOUT, &format!("{} has ended", self.name), || {
            Ok((!self.sandbox.is_running(&file)).then_some(()))
        })
    }

    /// Waits until `is_ready` returns true for the log. The error has the end of the log.
    pub(super) fn await_ready(&self, is_ready: impl Fn(&str) -> bool) -> anyhow::Result<()> {
        wait_for(START_TIMEOUT, &format!("{} is ready", self.name), || {
            ensure!(self.sandbox.is_running(&self.file("pid")), "{} ended", self.name);
            Ok(is_ready(&self.log()).then_some(()))
        })
        .map_err(|error| with_log(&error, &self.name, &self.log()))
    }

    fn log(&self) -> String {
        let log = fs::read(self.sandbox.folder().join(format!("log/{}.log", self.name)));
        String::from_utf8_lossy(&log.unwrap_or_default()).into_owned()
    }

    fn file(&self, extension: &str) -> PathBuf {
        self.sandbox.folder().join(format!("daemons/{}.{extension}", self.name))
    }
}
