//! Splits a stream into lines without copying: each line is a range of one buffer.

use std::io::{self, Read};
use std::ops::Range;

use super::read_ahead::ReadAhead;
use crate::{Format, Record};

/// The initial size of the buffer.
const BUFFER_SIZE: usize = 256 << 10;

/// The most bytes that [`LineReader::peek`] waits for.
const MAX_PEEK: usize = 64 << 10;

/// The first read of an input returns only the bytes that may be a byte-order mark.
const MARK_LENGTH: usize = 3;

/// The next part of a stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Frame {
    /// A text, as a range of the buffer.
    Text(Range<usize>),
    /// A text that is longer than the limit. The next call skips the rest of it.
    TooLong,
    /// The compressed data ends early. Its last, incomplete line is skipped.
    Truncated,
    /// The end of the stream.
    End,
}

/// Reads a stream line by line.
pub(super) struct LineReader {
    reader: Box<dyn Read + Send>,
    /// Replaces `reader` once it is set.
    ahead: Option<ReadAhead>,
    buffer: Vec<u8>,
    /// The part of the buffer that was not returned yet.
    unread: Range<usize>,
    /// The position in the buffer from which to search for the next line end.
    searched: usize,
    /// Whether the last byte of the stream so far ended a line.
    is_at_line_start: bool,
    is_at_end: bool,
    /// Whether compressed data ended early.
    is_truncated: bool,
    /// Whether the unread bytes begin inside a line that is too long.
    is_skipping: bool,
    limit: usize,
    /// The number of the last line, from 1.
    pub(super) number: u64,
}

// === impl LineReader ===

impl LineReader {
    /// Reads lines of at most `limit` bytes.
    pub(super) fn new(reader: Box<dyn Read + Send>, limit: usize) -> Self {
        Self {
            reader,
            ahead: None,
            buffer: vec![0; BUFFER_SIZE],
            unread: 0..0,
            searched: 0,
            is_at_line_start: true,
            is_at_end: false,
            is_truncated: false,
            is_skipping: false,
            limit,
            number: 0,
        }
    }

    /// Hands the rest of the stream to so many threads.
    pub(super) fn decode_ahead(&mut self, format: &'static Format, threads: usize) {
        if self.is_at_end {
            return;
        }
        match ReadAhead::start(
            std::mem::replace(&mut self.reader, Box::new(io::empty())),
            format,
            threads,
        ) {
            Ok(ahead) => self.ahead = Some(ahead),
            Err(reader) => self.reader = reader,
        }
    }

    /// The record in a range of the buffer, if another thread has decoded it.
    #[inline]
    pub(super) fn take_decoded(&mut self, line: Range<usize>) -> Option<Record> {
        self.ahead.as_mut()?.take(&self.buffer[line.clone()], self.unread.end - line.start)
    }

    /// Whether the end of the stream, and not a line end, has ended the last text.
    pub(super) fn is_exhausted(&self) -> bool {
        self.is_at_end && self.unread.is_empty()
    }

    /// The bytes in a range of the buffer.
    #[inline]
    pub(super) fn bytes(&self, range: Range<usize>) -> &[u8] {
        &self.buffer[range]
    }

    /// The unread bytes, without taking them: at least up to the end of the first line that is not
    /// blank, if that is within [`MAX_PEEK`].
    pub(super) fn peek(&mut self) -> io::Result<&[u8]> {
        loop {
            let unread = &self.buffer[self.unread.clone()];
            let blank = unread.len() - unread.trim_ascii_start().len();
            let has_line =
                unread.len() > MARK_LENGTH && memchr::memchr(b'\n', &unread[blank..]).is_some();
            if has_line || unread.len() >= MAX_PEEK || !self.fill()? {
                return Ok(&self.buffer[self.unread.clone()]);
            }
        }
    }

    /// The next line, without its line end.
    #[inline]
    pub(super) fn next(&mut self) -> io::Result<Frame> {
        loop {
            let unsearched = &self.buffer[self.searched..self.unread.end];
            if let Some(length) = memchr::memchr(b'\n', unsearched) {
                let line = self.unread.start..self.searched + length;
                self.unread.start = line.end + 1;
                self.searched = self.unread.start;
                self.number += 1;
                return Ok(if line.len() > self.limit {
                    Frame::TooLong
                } else {
                    Frame::Text(line)
                });
            }
            self.searched = self.unread.end;
            if self.unread.len() > self.limit {
                self.number += 1;
                self.is_skipping = true;
                self.take(self.unread.len());
                return Ok(Frame::TooLong);
            }
            if self.is_skipping {
                self.skip_line()?;
            } else if !self.fill()? {
                return Ok(self.last_line());
            }
        }
    }

    /// The rest of the stream after its last line end.
    pub(super) fn last_line(&mut self) -> Frame {
        let line = self.unread.clone();
        self.take(line.len());
        if std::mem::take(&mut self.is_truncated) {
            self.number += 1;
            return Frame::Truncated;
        }
        if line.is_empty() {
            return Frame::End;
        }
        self.number += 1;
        Frame::Text(line)
    }

    /// Skips the rest of a line that is too long.
    fn skip_line(&mut self) -> io::Result<()> {
        self.is_skipping = false;
        while self.fill()? {
            if let Some(length) = memchr::memchr(b'\n', &self.buffer[self.unread.clone()]) {
                self.take(length + 1);
                return Ok(());
            }
            self.take(self.unread.len());
        }
        Ok(())
    }

    /// The next unread bytes, for texts that span lines. Empty at the end of the stream.
    #[inline]
    pub(super) fn chunk(&mut self) -> io::Result<&[u8]> {
        if self.unread.is_empty() {
            self.fill()?;
        }
        Ok(&self.buffer[self.unread.clone()])
    }

    /// Marks the first `length` unread bytes as read.
    pub(super) fn take(&mut self, length: usize) {
        self.unread.start += length;
        self.searched = self.unread.start;
    }

    /// Reads more bytes. False at the end of the stream.
    fn fill(&mut self) -> io::Result<bool> {
        if self.is_at_end {
            return Ok(false);
        }
        self.make_room();
        loop {
            let reader: &mut dyn Read = match &mut self.ahead {
                Some(ahead) => ahead,
                None => &mut self.reader,
            };
            match reader.read(&mut self.buffer[self.unread.end..]) {
                Ok(0) => {
                    self.is_at_end = true;
                    return Ok(false);
                }
                Ok(length) => {
                    let length = self.end_lines_at_nul(length);
                    self.unread.end += length;
                    if length > 0 {
                        return Ok(true);
                    }
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                    self.is_at_end = true;
                    self.is_truncated = true;
                    return Ok(false);
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Replaces each block of NUL bytes in the next `length` bytes by a line end, unless it follows
    /// one. Returns the new length.
    ///
    /// Log rotation leaves such blocks at the start of a log, and a crash of the machine where it cut
    /// off a line.
    fn end_lines_at_nul(&mut self, length: usize) -> usize {
        let text = &mut self.buffer[self.unread.end..][..length];
        let first = memchr::memchr(0, text).unwrap_or(length);
        if first > 0 {
            self.is_at_line_start = text[first - 1] == b'\n';
        }
        let mut kept = first;
        for index in first..length {
            let byte = if text[index] == 0 { b'\n' } else { text[index] };
            if text[index] != 0 || !self.is_at_line_start {
                text[kept] = byte;
                kept += 1;
                self.is_at_line_start = byte == b'\n';
            }
        }
        kept
    }

    /// Moves the unread bytes to the front, and doubles the buffer if it is full.
    fn make_room(&mut self) {
        let start = self.unread.start;
        if start > 0 {
            self.buffer.copy_within(self.unread.clone(), 0);
            self.unread = 0..self.unread.end - start;
            self.searched -= start;
        }
        if self.unread.end == self.buffer.len() {
            self.buffer.resize(self.buffer.len() * 2, 0);
        }
    }
}
