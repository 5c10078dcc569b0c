//! Finds JSON documents that span lines or are elements of an array, as `jq .` and `jq -s .` print.
//! The array may be a field of an answer from an API.
//!
//! A document ends where its brackets outside strings are balanced. White space outside strings is
//! removed, so that its text is one line, as the sources write it.

use std::io;

use super::lines::{Frame, LineReader};

/// The beginnings of arrays of records: in Whisker, Elasticsearch, Loki, Goldmane and `CloudWatch`.
const RECORDS: [&[u8]; 5] =
    [b"\"items\":[", b"\"hits\":[", b"\"result\":[", b"\"flows\":[", b"\"events\":["];

/// Inside how many objects such an array can be.
const MAX_OUTER_OBJECTS: usize = 3;

/// Finds documents in a stream.
#[derive(Debug, Default)]
pub(super) struct DocumentReader {
    text: Vec<u8>,
    state: State,
    /// How many objects of an answer are open around the array of records. 0 without an answer.
    outer_objects: usize,
    is_escaped: bool,
    at_line_start: bool,
    /// The number of line ends so far.
    lines: u64,
    /// The line on which the last document begins, from 1.
    pub(super) number: u64,
}

/// What the next byte of the stream belongs to.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum State {
    /// The space between documents, in an array or not.
    #[default]
    Between,
    /// A text that is not an object.
    Other,
    /// An object, inside this many brackets.
    Object(usize),
    /// A string of an object, inside this many brackets.
    String(usize),
    /// The rest of an answer after its records, or of a document that is too long, inside this many
    /// brackets.
    Rest(usize),
    /// A string there.
    RestString(usize),
}

/// What a byte means for the document.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// No, the document continues.
    Continue,
    /// The byte is the last one of the document.
    Last,
    /// The document ended before the byte, which is not read yet.
    Before,
    /// The document is longer than the limit. Its other bytes are skipped.
    TooLong,
}

/// Whether a stream with this beginning has documents that span lines, or an array of them.
pub(super) fn has_documents(beginning: &[u8]) -> bool {
    let text = beginning.trim_ascii_start();
    let line = text.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii_end();
    match line {
        [b'[', rest @ ..] => matches!(rest.trim_ascii_start(), [] | [b'{', ..]),
        [b'{', .., b'{' | b'[' | b',' | b':'] | b"{" => true,
        [b'{', ..] => begins_with_answer(text),
        _ => false,
    }
}

/// Whether a text begins with an answer that has an array of records.
fn begins_with_answer(text: &[u8]) -> bool {
    let mut reader = DocumentReader::default();
    reader.scan(text, usize::MAX);
    reader.outer_objects > 0
}

// === impl DocumentReader ===

impl DocumentReader {
    /// The text of the last document, on one line.
    pub(super) fn text(&self) -> &[u8] {
        &self.text
    }

    /// Reads the next document, of at most `limit` bytes. A [`Frame::Text`] refers to
    /// [`Self::text`].
    pub(super) fn next(&mut self, stream: &mut LineReader, limit: usize) -> io::Result<Frame> {
        self.text.clear();
        loop {
            let chunk = stream.chunk()?;
            if chunk.is_empty() {
                return Ok(self.last_frame(stream));
            }
            let (length, step) = self.scan(chunk, limit);
            stream.take(length);
            match step {
                Step::Continue => {}
                Step::Last | Step::Before => return Ok(Frame::Text(0..self.text.len())),
                Step::TooLong => return Ok(Frame::TooLong),
            }
        }
    }

    /// The end of the stream, or a document that ends there too early.
    fn last_frame(&mut self, stream: &mut LineReader) -> Frame {
        let state = std::mem::take(&mut self.state);
        match stream.last_line() {
            Frame::End if matches!(state, State::Other | State::Object(_) | State::String(_)) => {
                Frame::Text(0..self.text.len())
            }
            frame => frame,
        }
    }

    /// Reads bytes up to the end of a document: their number, and the meaning of the last one.
    fn scan(&mut self, chunk: &[u8], limit: usize) -> (usize, Step) {
        for (at, byte) in chunk.iter().enumerate() {
            match self.step(*byte, limit) {
                Step::Continue => {}
                Step::Before => return (at, Step::Before),
                step @ (Step::Last | Step::TooLong) => return (at + 1, step),
            }
        }
        (chunk.len(), Step::Continue)
    }

    fn step(&mut self, byte: u8, limit: usize) -> Step {
        let mut step = match self.state {
            State::Between => self.between_documents(byte),
            State::Other => self.other(byte, limit),
            State::Object(depth) => self.object(byte, depth),
            State::String(depth) => self.string(byte, depth),
            State::Rest(depth) => self.rest(byte, depth),
            State::RestString(depth) => self.rest_string(byte, depth),
        };
        if self.text.len() > limit {
            step = self.skip_rest(step);
        }
        if step != Step::Before {
            self.at_line_start = byte == b'\n';
            self.lines += u64::from(byte == b'\n');
        }
        if matches!(step, Step::Last | Step::Before) {
            self.state = State::Between;
            self.is_escaped = false;
        }
        step
    }

    fn between_documents(&mut self, byte: u8) -> Step {
        if byte == b']' && self.outer_objects > 0 {
            self.state = State::Rest(std::mem::take(&mut self.outer_objects));
            return Step::Continue;
        }
        if byte.is_ascii_whitespace() || matches!(byte, b'[' | b']' | b',') {
            return Step::Continue;
        }
        self.number = self.lines + 1;
        self.state = if byte == b'{' { State::Object(1) } else { State::Other };
        self.text.push(byte);
        Step::Continue
    }

    /// A text that is not an object ends with its line, or before an object. Its beginning is enough
    /// to describe it.
    fn other(&mut self, byte: u8, limit: usize) -> Step {
        match byte {
            b'{' => return Step::Before,
            b'\n' => return Step::Last,
            _ if self.text.len() < limit => self.text.push(byte),
            _ => {}
        }
        Step::Continue
    }

    fn object(&mut self, byte: u8, depth: usize) -> Step {
        if byte.is_ascii_whitespace() {
            return Step::Continue;
        }
        let may_follow = matches!(self.text.last(), Some(b',' | b':' | b'[' | b'{'));
        if byte == b'{' && self.at_line_start && !may_follow {
            return Step::Before;
        }
        self.text.push(byte);
        self.state = match byte {
            b'"' => State::String(depth),
            b'[' if self.begins_records(depth) => {
                self.outer_objects = depth;
                self.text.clear();
                State::Between
            }
            b'{' | b'[' => State::Object(depth + 1),
            b'}' | b']' if depth == 1 => return Step::Last,
            b'}' | b']' => State::Object(depth - 1),
            _ => State::Object(depth),
        };
        Step::Continue
    }

    /// Whether the text ends with the beginning of an array of records.
    fn begins_records(&self, depth: usize) -> bool {
        self.outer_objects == 0
            && depth <= MAX_OUTER_OBJECTS
            && RECORDS.iter().any(|records| self.text.ends_with(records))
    }

    /// JSON strings contain no line ends. One that does was cut off, and the document with it.
    fn string(&mut self, byte: u8, depth: usize) -> Step {
        if byte == b'\n' {
            return Step::Last;
        }
        self.text.push(byte);
        if self.ends_string(byte) {
            self.state = State::Object(depth);
        }
        Step::Continue
    }

    fn rest(&mut self, byte: u8, depth: usize) -> Step {
        self.state = match byte {
            b'"' => State::RestString(depth),
            b'{' | b'[' => State::Rest(depth + 1),
            b'}' | b']' if depth == 1 => State::Between,
            b'}' | b']' => State::Rest(depth - 1),
            _ => State::Rest(depth),
        };
        Step::Continue
    }

    fn rest_string(&mut self, byte: u8, depth: usize) -> Step {
        if self.ends_string(byte) {
            self.state = State::Rest(depth);
        } else if byte == b'\n' {
            self.state = State::Between;
        }
        Step::Continue
    }

    /// Whether this byte of a string is its closing quote.
    fn ends_string(&mut self, byte: u8) -> bool {
        let is_end = byte == b'"' && !self.is_escaped;
        self.is_escaped = byte == b'\\' && !self.is_escaped;
        is_end
    }

    /// Skips the rest of a document that is too long.
    fn skip_rest(&mut self, step: Step) -> Step {
        self.state = match self.state {
            _ if step == Step::Last => State::Between,
            State::Object(depth) => State::Rest(depth),
            State::String(depth) => State::RestString(depth),
            state => state,
        };
        Step::TooLong
    }
}
