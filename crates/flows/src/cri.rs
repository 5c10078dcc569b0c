//! Removes the prefix that a container runtime adds to log lines in `/var/log/containers`.
//!
//! A line is `TIMESTAMP stdout|stderr F|P TEXT`. The runtime splits long lines: all parts but the
//! last have the tag `P`, the last one has `F`. Both streams of a container are in one file.

/// The two streams of a container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stream {
    Stdout,
    Stderr,
}

/// A line of the file: a whole log line or a part of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Part<'a> {
    stream: Stream,
    is_last: bool,
    text: &'a [u8],
}

/// The log line that a line of the file completes, if any.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unwrapped {
    /// The log line is the rest of the line from this offset. It is 0 if there is no prefix.
    From(usize),
    /// The log line was joined from parts.
    Joined,
    /// None yet: the line is a part, and more parts follow.
    Partial,
    /// None: the joined log line is longer than the limit and is dropped.
    TooLong,
}

/// Joins the parts of log lines, separately for each stream.
#[derive(Debug)]
pub(crate) struct LineJoiner {
    stdout: Pending,
    stderr: Pending,
    /// The stream of the last line.
    last: Stream,
    limit: usize,
}

/// The parts of a log line so far.
#[derive(Debug, Default)]
struct Pending {
    text: Vec<u8>,
    state: State,
}

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum State {
    #[default]
    Empty,
    Growing,
    /// Complete, and kept until the next line.
    Complete,
    /// Too long; its further parts are skipped.
    Dropped,
}

// === impl LineJoiner ===

impl LineJoiner {
    /// Creates a joiner of log lines of at most `limit` bytes.
    pub(crate) fn new(limit: usize) -> Self {
        Self { stdout: Pending::default(), stderr: Pending::default(), last: Stream::Stdout, limit }
    }

    /// Removes the prefix of the next line of the file.
    pub(crate) fn remove_prefix(&mut self, line: &[u8]) -> Unwrapped {
        let Some(part) = parse(line) else { return Unwrapped::From(0) };
        self.last = part.stream;
        let pending = match part.stream {
            Stream::Stdout => &mut self.stdout,
            Stream::Stderr => &mut self.stderr,
        };
        match pending.add(part, self.limit) {
            Unwrapped::From(offset) => Unwrapped::From(line.len() - part.text.len() + offset),
            other @ (Unwrapped::Joined | Unwrapped::Partial | Unwrapped::TooLong) => other,
        }
    }

    /// The log line of the last [`Unwrapped::Joined`].
    pub(crate) fn joined(&self) -> &[u8] {
        match self.last {
            Stream::Stdout => &self.stdout.text,
            Stream::Stderr => &self.stderr.text,
        }
    }

    /// Ends the file. True if the last part of a log line is missing.
    pub(crate) fn finish(&mut self) -> bool {
        let is_open = |pending: &Pending| matches!(pending.state, State::Growing | State::Dropped);
        let is_incomplete = is_open(&self.stdout) || is_open(&self.stderr);
        self.stdout = Pending::default();
        self.stderr = Pending::default();
        is_incomplete
    }
}

// === impl Pending ===

impl Pending {
    fn add(&mut self, part: Part<'_>, limit: usize) -> Unwrapped {
        if self.state == State::Complete {
            self.text.clear();
            self.state = State::Empty;
        }
        match (self.state, part.is_last) {
            (State::Empty | State::Complete, true) => return Unwrapped::From(0),
            (State::Dropped, is_last) => {
                if is_last {
                    self.state = State::Empty;
                }
                return Unwrapped::Partial;
            }
            (State::Empty | State::Complete | State::Growing, _) => {}
        }
        if self.text.len() + part.text.len() > limit {
            self.text = Vec::new();
            self.state = if part.is_last { State::Empty } else { State::Dropped };
            return Unwrapped::TooLong;
        }
        self.text.extend_from_slice(part.text);
        if !part.is_last {
            self.state = State::Growing;
            return Unwrapped::Partial;
        }
        self.state = State::Complete;
        Unwrapped::Joined
    }
}

/// Parses a line of the file; `None` if it has no prefix of a container runtime.
fn parse(line: &[u8]) -> Option<Part<'_>> {
    // Rows of CSV files begin with a time too.
    if !line.first()?.is_ascii_digit() || memchr::memchr(b' ', line).is_none() {
        return None;
    }
    let mut words = line.splitn(4, |byte| *byte == b' ');
    let (time, stream, tags) = (words.next()?, words.next()?, words.next()?);
    let text = words.next().unwrap_or_default();
    let stream = match stream {
        b"stdout" => Stream::Stdout,
        b"stderr" => Stream::Stderr,
        _ => return None,
    };
    let is_last = match tags.split(|byte| *byte == b':').next()? {
        b"F" => true,
        b"P" => false,
        _ => return None,
    };
    (time.len() >= 20 && time[10] == b'T').then_some(Part { stream, is_last, text })
}

#[cfg(test)]
mod tests;
