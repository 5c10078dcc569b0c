//! Writes generated flows at a constant rate, through a named pipe.

use std::fs::File;
use std::io::{BufRead as _, BufReader, BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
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

/// A running generator of flows.
pub(super) struct GeneratedFlows {
    generator: Child,
    lines: BufReader<ChildStdout>,
}

/// Flows, and the pipe for them. The recording does not end while it exists.
struct FlowWriter {
    flows: GeneratedFlows,
    pipe: BufWriter<File>,
    rate: u64,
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
        let traffic = traffic.clone();
        thread::spawn(move || self.open(&traffic).send(traffic.flows))
    }

    /// Waits for the reader.
    fn open(&self, traffic: &Traffic) -> FlowWriter {
        let pipe = File::options().write(true).open(&self.path).unwrap();
        let flows = GeneratedFlows::start(traffic);
        let pipe = BufWriter::with_capacity(BUFFER_SIZE, pipe);
        FlowWriter { flows, pipe, rate: traffic.rate }
    }
}

impl FlowWriter {
    /// Writes the next `count` flows. Returns the duration.
    fn send(&mut self, count: u64) -> Duration {
        let start = Instant::now();
        for sent in 0..count {
            if sent % LINES_BETWEEN_PAUSES == 0 {
                self.pipe.flush().unwrap();
                let due = Duration::from_micros(sent * 1_000_000 / self.rate);
                thread::sleep(due.saturating_sub(start.elapsed()));
            }
            self.pipe.write_all(self.flows.next_line().as_bytes()).unwrap();
        }
        self.pipe.flush().unwrap();
        start.elapsed()
    }
}

impl GeneratedFlows {
    pub(super) fn start(traffic: &Traffic) -> Self {
        // A benchmark names an optimized generator. This program is too slow for its rate.
        let mut command = Command::new(workspace_program("generate-flows"));
        command.args(traffic.options().split(' ')).stdout(Stdio::piped());
        let mut generator = command.spawn().unwrap();
        let lines = BufReader::with_capacity(BUFFER_SIZE, generator.stdout.take().unwrap());
        Self { generator, lines }
    }

    /// The next flow, with the end of its line.
    pub(super) fn next_line(&mut self) -> String {
        let mut line = String::new();
        assert!(self.lines.read_line(&mut line).unwrap() > 0, "the generator has ended");
        line
    }
}

impl Drop for GeneratedFlows {
    fn drop(&mut self) {
        let _ = self.generator.kill();
        let _ = self.generator.wait();
    }
}
