//! Writes generated flows at a constant rate, through a named pipe.

use std::fs::OpenOptions;
use std::io::{BufRead as _, BufReader, BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use netenf_testkit::binary::workspace_program;
use netenf_testkit::generate::Traffic;
use rustix::fs::{CWD, FileType, Mode, mknodat};

const BUFFER_SIZE: usize = 64 << 10;
const LINES_BETWEEN_PAUSES: u64 = 50;

/// A recording that is a named pipe.
pub(super) struct Feed {
    path: PathBuf,
}

impl Feed {
    /// Creates the pipe in `folder`. A reader waits until flows are written.
    pub(super) fn new(folder: &Path) -> Self {
        let path = folder.join("flows.fifo");
        mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).unwrap();
        Self { path }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    /// Writes the flows of `traffic` at its rate. Returns the duration.
    pub(super) fn write(self, traffic: &Traffic) -> JoinHandle<Duration> {
        // A benchmark names an optimized generator. This program is too slow for its rate.
        let mut command = Command::new(workspace_program("generate-flows"));
        command.args(traffic.options().split(' ')).stdout(Stdio::piped());
        let rate = traffic.rate;
        thread::spawn(move || {
            let pipe = OpenOptions::new().write(true).open(&self.path).unwrap();
            let mut pipe = BufWriter::with_capacity(BUFFER_SIZE, pipe);
            let mut generator = command.spawn().unwrap();
            let mut flows = BufReader::with_capacity(BUFFER_SIZE, generator.stdout.take().unwrap());
            let (start, mut line, mut sent) = (Instant::now(), String::new(), 0);
            while flows.read_line(&mut line).unwrap() > 0 {
                if sent % LINES_BETWEEN_PAUSES == 0 {
                    let due = Duration::from_micros(sent * 1_000_000 / rate);
                    thread::sleep(due.saturating_sub(start.elapsed()));
                }
                pipe.write_all(line.as_bytes()).unwrap();
                line.clear();
                sent += 1;
            }
            pipe.flush().unwrap();
            assert!(generator.wait().unwrap().success());
            start.elapsed()
        })
    }
}
