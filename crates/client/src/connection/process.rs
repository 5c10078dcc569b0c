//! Waits for a program that provides credentials.

use std::io::{self, Read as _};
use std::process::{Child, ExitStatus};
use std::time::{Duration, Instant};

/// Maximum size of a program's output, in bytes.
const MAX_OUTPUT: u64 = 1 << 20;

/// Collects the output of a program, or kills it after `limit`.
pub(super) fn wait(mut child: Child, limit: Duration) -> io::Result<(ExitStatus, Vec<u8>)> {
    let stdout = child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
    let reader = std::thread::spawn(move || {
        let mut output = Vec::new();
        stdout.take(MAX_OUTPUT).read_to_end(&mut output).map(|_| output)
    });
    let start = Instant::now();
    while start.elapsed() < limit {
        if let Some(status) = child.try_wait()?.filter(|_| reader.is_finished()) {
            return Ok((status, reader.join().map_err(|_| io::ErrorKind::BrokenPipe)??));
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    child.kill()?;
    child.wait()?;
    Err(io::Error::other(format!("no answer in {limit:?}")))
}
