//! Removes what terminals, chats and web pages add to a text, wherever it stands.
//!
//! Lines keep their numbers. How the bytes are split into reads does not matter.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::io::{self, Cursor, Read};

const ESCAPE: u8 = 0x1b;

/// The first byte of a no-break space in UTF-8. YAML and JSON do not accept it as a space.
const NO_BREAK: u8 = 0xc2;

/// The longest word that may be a key. That of an annotation has up to 317 bytes.
const MAX_KEY: usize = 400;

/// Reads a text without colours, code fences and comments (`//`) before the text, with plain spaces
/// around keys, and with `\n` instead of the line ends of old Macs.
pub(super) struct CleanText<R> {
    reader: R,
    cleaner: Cleaner,
    /// The last bytes, if they are the beginning of something that may have to be changed.
    rest: Vec<u8>,
    /// Clean bytes that were not returned yet.
    clean: VecDeque<u8>,
}

/// What is known from the text so far.
#[derive(Debug, Clone, Copy, Default)]
struct Cleaner {
    place: Place,
    /// Whether the last byte belongs to the escape sequence of a colour.
    is_in_escape: bool,
    has_fence: bool,
    has_line_end: bool,
    /// Whether no-break spaces stay, since they may belong to values.
    keeps_spaces: bool,
}

/// A place in a line.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Place {
    /// Before the first line with text.
    #[default]
    BeforeText,
    /// In the indentation, which may have the dashes of a list.
    Indentation,
    /// In the first word, which may be a key, after this many bytes.
    Key(usize),
    /// In the spaces after a key.
    AfterKey,
    /// In a value or any other text.
    Value,
    /// In a code fence or comment.
    Comment,
}

/// Cleans a whole text, except for its spaces, which may belong to values.
pub(super) fn clean_text(text: Cow<'_, [u8]>) -> Cow<'_, [u8]> {
    // Fences and comments come before the text, so most files need not be copied.
    let starts_with_text = text.first().is_some_and(u8::is_ascii_alphabetic);
    if starts_with_text && memchr::memchr2(ESCAPE, b'\r', &text).is_none() {
        return text;
    }
    let mut reader = CleanText::new(Cursor::new(&text));
    reader.cleaner.keeps_spaces = true;
    let mut clean = Vec::new();
    // Reading from memory cannot fail.
    let _ = reader.read_to_end(&mut clean);
    if *text == clean { text } else { Cow::Owned(clean) }
}

// === impl CleanText ===

impl<R> CleanText<R> {
    pub(super) fn new(reader: R) -> Self {
        Self { reader, cleaner: Cleaner::default(), rest: Vec::new(), clean: VecDeque::new() }
    }
}

impl<R: Read> Read for CleanText<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.clean.is_empty() {
            let length = self.reader.read(buffer)?;
            let text = &buffer[..length];
            if self.rest.is_empty() && (length == 0 || self.cleaner.skip_clean(text)) {
                return Ok(length);
            }
            self.rest.extend_from_slice(text);
            let cleaned = self.cleaner.clean(&self.rest, length == 0, &mut self.clean);
            self.rest.drain(..cleaned);
        }
        self.clean.read(buffer)
    }
}

// === impl Cleaner ===

impl Cleaner {
    /// Skips a text in which nothing has to be changed. False if it must be cleaned.
    fn skip_clean(&mut self, text: &[u8]) -> bool {
        let is_in_addition = self.is_in_escape || self.has_fence || self.place.is_before_text();
        let is_clean = !is_in_addition
            && memchr::memchr2(ESCAPE, NO_BREAK, text).is_none()
            && (self.has_line_end || memchr::memchr(b'\r', text).is_none());
        if is_clean {
            let last_line = memchr::memrchr(b'\n', text);
            self.has_line_end |= last_line.is_some();
            for byte in &text[last_line.unwrap_or(0)..] {
                self.place = self.place.after(*byte);
                if self.place == Place::Value {
                    break;
                }
            }
        }
        is_clean
    }

    /// Appends the clean form of `text` to `clean`. Returns the length of the part that is done: what
    /// the last bytes mean may depend on those that follow, unless it is the end.
    fn clean(&mut self, text: &[u8], is_end: bool, clean: &mut VecDeque<u8>) -> usize {
        let mut rest = text;
        loop {
            let length = match *rest {
                [] => break,
                [NO_BREAK | b'\r' | b'/' | b'`'] | [b'`', b'`'] if !is_end => break,
                [byte, ..] if self.is_in_escape => {
                    // A colour is `ESC [`, numbers and a letter.
                    self.is_in_escape = !byte.is_ascii_alphabetic();
                    1
                }
                [ESCAPE, ..] => {
                    self.is_in_escape = true;
                    1
                }
                [NO_BREAK, 0xa0, ..] if self.is_plain_space() => {
                    clean.push_back(b' ');
                    2
                }
                [b'`', b'`', b'`', ..] if self.may_be_fence() => {
                    self.has_fence = true;
                    self.place = Place::Comment;
                    3
                }
                [b'/', b'/', ..] if self.place == Place::BeforeText => {
                    self.place = Place::Comment;
                    2
                }
                [byte, ref after @ ..] => {
                    let is_old_line_end =
                        byte == b'\r' && !self.has_line_end && after.first() != Some(&b'\n');
                    self.has_line_end |= byte == b'\n';
                    let byte = if is_old_line_end { b'\n' } else { byte };
                    self.place = self.place.after(byte);
                    if self.place != Place::Comment {
                        clean.push_back(byte);
                    }
                    1
                }
            };
            rest = &rest[length..];
        }
        text.len() - rest.len()
    }

    /// Whether a no-break space here stands for a space: in the indentation or after a key.
    fn is_plain_space(&self) -> bool {
        !self.keeps_spaces && !matches!(self.place, Place::Key(_) | Place::Value)
    }

    /// Whether a code fence can begin here: before the text, or if there was one.
    fn may_be_fence(&self) -> bool {
        self.place == Place::BeforeText || self.place == Place::Indentation && self.has_fence
    }
}

// === impl Place ===

impl Place {
    fn is_before_text(self) -> bool {
        matches!(self, Self::BeforeText | Self::Comment)
    }

    /// The place after another byte.
    fn after(self, byte: u8) -> Self {
        match (self, byte) {
            (Self::BeforeText | Self::Comment, b'\n') => Self::BeforeText,
            (_, b'\n') => Self::Indentation,
            (Self::Comment, _) => Self::Comment,
            (Self::BeforeText | Self::Indentation, b' ' | b'\t' | b'\r' | b'-')
            | (Self::AfterKey, b' ' | b'\t') => self,
            (Self::AfterKey | Self::Value | Self::Key(MAX_KEY), _) => Self::Value,
            (_, b':') => Self::AfterKey,
            _ if byte.is_ascii_alphanumeric() || b"_./-\"'".contains(&byte) => match self {
                Self::Key(length) => Self::Key(length + 1),
                _ => Self::Key(1),
            },
            _ => Self::Value,
        }
    }
}
