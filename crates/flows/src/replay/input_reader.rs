//! Splits an input into texts to decode: lines or documents, without the container runtime's
//! prefix.

use std::io::{self, Read};
use std::ops::Range;

use super::documents::{self, DocumentReader};
use super::lines::{Frame, LineReader};
use crate::cri::{LineJoiner, Unwrapped};
use crate::wrapper::{self, Unwrapper};
use crate::{Format, Record};

/// How many bytes of the beginning are kept for messages that describe the input.
const MAX_SAMPLE: usize = 16 << 10;

/// An open input.
pub(super) struct InputReader {
    lines: LineReader,
    /// Set if a JSON document may span several lines.
    documents: Option<DocumentReader>,
    joiner: LineJoiner,
    unwrapper: Unwrapper,
    /// The part of the unwrapped lines that was not returned yet.
    unwrapped: Range<usize>,
    limit: usize,
    sample: Vec<u8>,
}

/// The next part of an input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum InputPart {
    /// A text to decode.
    Text(TextRef),
    /// A blank line, or a part of a line that the container runtime split.
    Blank,
    /// A text that cannot be decoded, and why.
    Bad(String),
    /// The compressed data ends too early.
    Truncated,
    /// The end of the input.
    End,
}

/// Refers to a text, which is kept until the next one is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum TextRef {
    /// In the buffer of lines.
    Line(Range<usize>),
    /// In the joiner of split lines.
    Joined,
    /// In the reader of documents.
    Document,
    /// In the lines that another tool wrapped.
    Unwrapped(Range<usize>),
}

// === impl InputReader ===

impl InputReader {
    /// Reads texts of at most `limit` bytes.
    pub(super) fn new(reader: Box<dyn Read + Send>, limit: usize) -> io::Result<Self> {
        let mut lines = LineReader::new(reader, limit);
        let beginning = lines.peek()?;
        let documents = documents::has_documents(beginning).then(DocumentReader::default);
        let sample = beginning[..beginning.len().min(MAX_SAMPLE)].to_vec();
        Ok(Self {
            lines,
            documents,
            joiner: LineJoiner::new(limit),
            unwrapper: Unwrapper::default(),
            unwrapped: 0..0,
            limit,
            sample,
        })
    }

    /// Lets so many threads decode the following lines, unless they have to be unwrapped first.
    pub(super) fn decode_ahead(&mut self, format: &'static Format, threads: usize) {
        if threads > 0 && self.documents.is_none() && !self.unwrapper.is_active() {
            self.lines.decode_ahead(format, threads);
        }
    }

    /// The record of a text, if another thread has decoded it.
    #[inline]
    pub(super) fn take_decoded(&mut self, text: &TextRef) -> Option<Record> {
        let TextRef::Line(line) = text else { return None };
        self.lines.take_decoded(line.clone())
    }

    /// The beginning of the input.
    pub(super) fn sample(&self) -> &[u8] {
        &self.sample
    }

    /// The number of the first line that is not blank.
    pub(super) fn first_line(&self) -> u64 {
        let blank = self.sample.len() - self.sample.trim_ascii_start().len();
        1 + u64::try_from(memchr::memchr_iter(b'\n', &self.sample[..blank]).count()).unwrap_or(0)
    }

    /// The line number of the last text.
    pub(super) fn line(&self) -> u64 {
        self.documents.as_ref().map_or(self.lines.number, |documents| documents.number)
    }

    /// Whether the end of the input, and not a line end, has ended the last part.
    pub(super) fn is_exhausted(&self) -> bool {
        self.lines.is_exhausted()
    }

    /// The text that `text` refers to.
    #[inline]
    pub(super) fn text(&self, text: &TextRef) -> &[u8] {
        match (text, &self.documents) {
            (TextRef::Line(range), _) => self.lines.bytes(range.clone()),
            (TextRef::Joined, _) => self.joiner.joined(),
            (TextRef::Document, Some(documents)) => documents.text(),
            (TextRef::Document, None) => &[],
            (TextRef::Unwrapped(range), _) => &self.unwrapper.lines()[range.clone()],
        }
    }

    /// Replaces a text by the lines that another tool wrapped in it, if the texts before were
    /// wrapped. Returns the number of these lines.
    #[inline]
    pub(super) fn unwrap(&mut self, text: &TextRef) -> Option<u64> {
        if self.unwrapper.is_active() { self.replace(text, Unwrapper::unwrap) } else { None }
    }

    /// The same for a text that is no record itself, however it is wrapped.
    #[cold]
    pub(super) fn detect_wrapper(&mut self, text: &TextRef) -> Option<u64> {
        self.replace(text, Unwrapper::detect)
    }

    fn replace(
        &mut self,
        text: &TextRef,
        unwrap: impl Fn(&mut Unwrapper, &[u8]) -> bool,
    ) -> Option<u64> {
        if matches!(text, TextRef::Unwrapped(_)) {
            return None;
        }
        let mut unwrapper = std::mem::take(&mut self.unwrapper);
        let is_wrapped = unwrap(&mut unwrapper, self.text(text));
        self.unwrapper = unwrapper;
        if !is_wrapped {
            return None;
        }
        let lines = self.unwrapper.lines();
        self.unwrapped = 0..lines.len();
        u64::try_from(wrapper::split(lines).count()).ok()
    }

    /// The next part of the input.
    #[inline]
    pub(super) fn next(&mut self) -> io::Result<InputPart> {
        if !self.unwrapped.is_empty()
            && let Some(line) = self.next_unwrapped()
        {
            return Ok(InputPart::Text(TextRef::Unwrapped(line)));
        }
        let frame = match &mut self.documents {
            None => self.lines.next()?,
            Some(documents) => documents.next(&mut self.lines, self.limit)?,
        };
        Ok(match frame {
            Frame::Text(_) if self.documents.is_some() => InputPart::Text(TextRef::Document),
            Frame::Text(line) => self.remove_prefix(line),
            Frame::TooLong => InputPart::Bad(self.too_long()),
            Frame::Truncated => InputPart::Truncated,
            Frame::End if self.joiner.finish() => InputPart::Bad(
                "the container runtime split the line, and its end is missing".into(),
            ),
            Frame::End => InputPart::End,
        })
    }

    /// The next unwrapped line that is not blank.
    fn next_unwrapped(&mut self) -> Option<Range<usize>> {
        let lines = self.unwrapper.lines();
        while !self.unwrapped.is_empty() {
            let start = self.unwrapped.start;
            let rest = &lines[self.unwrapped.clone()];
            let length = memchr::memchr(b'\n', rest).unwrap_or(rest.len() - 1);
            self.unwrapped.start += length + 1;
            if !rest[..length].trim_ascii().is_empty() {
                return Some(start..start + length);
            }
        }
        None
    }

    /// Removes the container runtime's prefix from a line.
    #[inline]
    fn remove_prefix(&mut self, line: Range<usize>) -> InputPart {
        let text = self.lines.bytes(line.clone()).trim_ascii_end();
        if text.is_empty() {
            return InputPart::Blank;
        }
        let end = line.start + text.len();
        match self.joiner.remove_prefix(text) {
            Unwrapped::From(offset) if offset == text.len() => InputPart::Blank,
            Unwrapped::From(offset) => InputPart::Text(TextRef::Line(line.start + offset..end)),
            Unwrapped::Joined => InputPart::Text(TextRef::Joined),
            Unwrapped::Partial => InputPart::Blank,
            Unwrapped::TooLong => InputPart::Bad(self.too_long()),
        }
    }

    fn too_long(&self) -> String {
        format!("the record is longer than {} bytes", self.limit)
    }
}
