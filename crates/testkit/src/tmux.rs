//! A real terminal: a shell in a tmux server of its own, with an empty home folder.
#![expect(
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "these functions are assertions, and fail as tests do"
)]

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::binary::workspace_program;
use crate::command::run;
use crate::control_plane::Client;
use crate::deadline::wait_every;

const TIMEOUT: Duration = Duration::from_mins(3);
const INTERVAL: Duration = Duration::from_millis(40);

/// After each command, the prompt shows its exit code and whether the terminal's modes are as before.
const PROFILE: &str = r#"modes=$(stty -g)
PS1='exit $? $([ "$(stty -g)" = "$modes" ] && echo restored)> '
unset HISTFILE
"#;

/// The server and its programs end when this is dropped.
#[derive(Debug)]
pub struct Tmux {
    home: TempDir,
}

impl Tmux {
    /// Starts a shell in the home folder. Without tmux this is `None`, or a failure if `CI` is set.
    pub fn start(width: u16, height: u16) -> Option<Self> {
        crate::assert_may_use("tmux");
        if run(Command::new("tmux").arg("-V")).is_err() {
            crate::skip("needs tmux");
            return None;
        }
        let tmux = Self { home: tempfile::tempdir().unwrap() };
        std::fs::write(tmux.home().join("profile"), PROFILE).unwrap();
        tmux.control(&format!(
            "set -g status off ; set -g set-clipboard on ; \
             new-session -d -x {width} -y {height} bash --noediting --rcfile profile"
        ));
        tmux.await_exit(0);
        Some(tmux)
    }

    /// Starts a shell in which `netenf` works on the cluster of `client`.
    pub fn with_plugin(client: &Client, width: u16, height: u16) -> Option<Self> {
        let tmux = Self::start(width, height)?;
        tmux.install(&workspace_program("kubectl-netenf"));
        std::fs::create_dir(tmux.home().join(".kube")).unwrap();
        std::fs::copy(client.kubeconfig(), tmux.home().join(".kube/config")).unwrap();
        Some(tmux)
    }

    /// The home folder and working directory of the shell.
    pub fn home(&self) -> &Path {
        self.home.path()
    }

    /// Makes `program` the shell's command `netenf`.
    pub fn install(&self, program: &Path) {
        std::os::unix::fs::symlink(program, self.home().join("netenf")).unwrap();
    }

    /// Runs a command line on an empty screen.
    pub fn run(&self, line: &str) {
        self.control("send-keys -R");
        self.enter(line);
    }

    /// Types text, and presses Enter.
    pub fn enter(&self, text: &str) {
        run(self.command().args(["send-keys", "-l", "--", text, ";", "send-keys", "Enter"]))
            .unwrap();
    }

    /// Presses keys, such as `j Space C-c`.
    pub fn press(&self, keys: &str) {
        self.control(&format!("send-keys {keys}"));
    }

    /// Presses keys, and waits for `text`. Returns the screen.
    #[track_caller]
    pub fn press_until(&self, keys: &str, text: &str) -> String {
        self.press(keys);
        self.await_text(text)
    }

    /// The time from pressing keys until the screen has `text`, including two calls of tmux.
    #[track_caller]
    pub fn latency(&self, keys: &str, text: &str) -> Duration {
        let start = Instant::now();
        self.press(keys);
        self.wait(Duration::from_millis(1), text);
        start.elapsed()
    }

    /// The text on the screen.
    pub fn screen(&self) -> String {
        self.control("capture-pane -p")
    }

    /// Waits until the screen has `text`, and returns the screen.
    #[track_caller]
    pub fn await_text(&self, text: &str) -> String {
        self.wait(INTERVAL, text)
    }

    /// Waits until the command has ended with `code`, and checks that the terminal is restored.
    #[track_caller]
    pub fn await_exit(&self, code: u8) {
        self.await_text(&format!("exit {code} restored>"));
        let modes = self.control("display -p #{alternate_on},#{mouse_any_flag},#{cursor_flag}");
        assert_eq!(modes.trim(), "0,0,1", "alternate screen, mouse, cursor");
    }

    /// The process id of the running command.
    pub fn pid(&self) -> i32 {
        let shell = self.control("display -p #{pane_pid}");
        run(Command::new("pgrep").args(["-P", shell.trim()])).unwrap().trim().parse().unwrap()
    }

    /// Sends SIGTERM to the running command.
    pub fn terminate(&self) {
        kill_process(Pid::from_raw(self.pid()).unwrap(), Signal::TERM).unwrap();
    }

    /// Runs a command of tmux, and returns its output.
    pub fn control(&self, words: &str) -> String {
        run(self.command().args(words.split(' '))).unwrap()
    }

    #[track_caller]
    fn wait(&self, interval: Duration, text: &str) -> String {
        let has_text = || Ok(Some(self.screen()).filter(|screen| screen.contains(text)));
        let screen = wait_every(interval, TIMEOUT, text, has_text);
        assert!(screen.is_ok(), "{text:?} is not on the screen:\n{}", self.screen());
        screen.unwrap()
    }

    fn command(&self) -> Command {
        let path = format!("{}:{}", self.home().display(), std::env::var("PATH").unwrap());
        let mut command = Command::new("tmux");
        command.args(["-u", "-f", "/dev/null", "-S"]).arg(self.home().join("socket"));
        command.current_dir(self.home()).env_clear().env("HOME", self.home()).env("PATH", path);
        command.env("LANG", "C.UTF-8");
        command
    }
}

impl Drop for Tmux {
    fn drop(&mut self) {
        // The server is gone already if its shell has ended.
        let _ = run(self.command().arg("kill-server"));
    }
}
