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

/// How the times in the first hour of a generated recording begin.
const FIRST_HOUR: &str = "2026-01-01T00:";

/// A recording that is a named pipe.
pub(super) struct Feed {
    path: PathBuf,
}

/// A running generator of flows, and the pipe for them. The recording does not end while it exists.
pub(super) struct FlowWriter {
    generator: Child,
    flows: BufReader<ChildStdout>,
    pipe: BufWriter<File>,
    rate: u64,
    /// By how many minutes the times of the flows are moved.
    delay: u8,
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
        thread::spawn(move || self.open(&traffic, 0).send(traffic.flows))
    }

    /// Waits for the reader. The flows of `traffic` get times that are `delay` minutes later.
    pub(super) fn open(&self, traffic: &Traffic, delay: u8) -> FlowWriter {
        let pipe = File::options().write(true).open(&self.path).unwrap();
        // A benchmark names an optimized generator. This program is too slow for its rate.
        let mut command = Command::new(workspace_program("generate-flows"));
        command.args(traffic.options().split(' ')).stdout(Stdio::piped());
        let mut generator = command.spawn().unwrap();
        let flows = BufReader::with_capacity(BUFFER_SIZE, generator.stdout.take().unwrap());
        let pipe = BufWriter::with_capacity(BUFFER_SIZE, pipe);
        FlowWriter { generator, flows, pipe, rate: traffic.rate, delay }
    }
}

impl FlowWriter {
    /// Writes the next `count` flows. Returns the duration.
    pub(super) fn send(&mut self, count: u64) -> Duration {
        let (start, mut line) = (Instant::now(), String::new());
        for sent in 0..count {
            if sent % LINES_BETWEEN_PAUSES == 0 {
                self.pipe.flush().unwrap();
                let due = Duration::from_micros(sent * 1_000_000 / self.rate);
                thread::sleep(due.saturating_sub(start.elapsed()));
            }
            line.clear();
            assert!(self.flows.read_line(&mut line).unwrap() > 0, "the generator has ended");
            if self.delay > 0 {
                line = self.delayed(&line);
            }
            self.pipe.write_all(line.as_bytes()).unwrap();
        }
        self.pipe.flush().unwrap();
        start.elapsed()
    }

    fn delayed(&self, line: &str) -> String {
        // The time of the flow is its first field, and that of the response is its last.
        let positions = [line.find(FIRST_HOUR), line.rfind(FIRST_HOUR)];
        let mut delayed = line.to_owned();
        for start in positions.map(|position| position.unwrap() + FIRST_HOUR.len()) {
            let minute = line[start..start + 2].parse::<u8>().unwrap() + self.delay;
            delayed.replace_range(start..start + 2, &format!("{minute:02}"));
        }
        delayed
    }
}

impl Drop for FlowWriter {
    fn drop(&mut self) {
        let _ = self.generator.kill();
        let _ = self.generator.wait();
    }
}
