//! The rows of a CSV file. Its header gives the separator and the order of the columns.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

use super::{NAMES, REQUIRED, Row, is_denial, log, require_verdict};
use crate::DecodeError;

const SEPARATORS: [u8; 4] = *b",;\t|";

/// A row with this many known names is a header, even if it lacks others.
const MIN_NAMES: usize = 3;

/// The longest header, in bytes.
const MAX_HEADER: usize = 16 << 10;

#[derive(Debug)]
pub(super) struct Table {
    splitter: Splitter,
    /// For each column, its position in a [`Row`].
    columns: Vec<Option<usize>>,
    names: Vec<String>,
}

#[derive(Debug)]
struct Splitter {
    separator: u8,
    reader: Reader,
    /// The cells of the last row with quotes.
    unquoted: Vec<u8>,
}

impl Table {
    /// The table that a line begins; `None` if the line is no header.
    #[cold]
    pub(super) fn from_header(line: &str) -> Option<Result<Self, DecodeError>> {
        if line.len() > MAX_HEADER {
            return None;
        }
        let separator = SEPARATORS.into_iter().find(|separator| {
            line.split(char::from(*separator)).filter_map(position).count() >= MIN_NAMES
        })?;
        let reader = ReaderBuilder::new().delimiter(separator).build();
        let mut splitter = Splitter { separator, reader, unquoted: Vec::new() };
        let mut names = Vec::new();
        splitter.split(line, |name| names.push(name.to_owned()));
        let columns: Vec<_> = names.iter().map(|name| position(name)).collect();
        Some(check_columns(&columns).map(|()| Self { splitter, columns, names }))
    }

    #[inline]
    pub(super) fn row<'a>(&'a mut self, line: &'a str) -> Result<Row<'a>, DecodeError> {
        let (mut row, mut columns) = (Row::default(), self.columns.iter().zip(&self.names));
        let mut denying = None;
        self.splitter.split(line, |cell| match columns.next() {
            Some((Some(position), _)) => row[*position] = log::trim(cell),
            Some((None, name)) if is_denial(cell) => denying = Some(&**name),
            Some((None, _)) | None => {}
        });
        require_verdict(row, denying)
    }
}

impl Splitter {
    /// Visits each cell. Without quotes, nothing is copied.
    #[inline]
    fn split<'a>(&'a mut self, line: &'a str, mut visit: impl FnMut(&'a str)) {
        let mut input = line.as_bytes();
        if memchr::memchr(b'"', input).is_none() {
            let mut start = 0;
            // Cells are too short for a vectorized search.
            for end in (0..input.len()).filter(|at| input[*at] == self.separator) {
                visit(&line[start..end]);
                start = end + 1;
            }
            return visit(&line[start..]);
        }
        self.reader.reset();
        self.unquoted.resize(input.len() + 1, 0);
        let mut free = &mut self.unquoted[..];
        loop {
            let (result, read, written) = self.reader.read_field(input, free);
            let (cell, rest) = free.split_at_mut(written);
            visit(str::from_utf8(cell).unwrap_or_default());
            if result != (ReadFieldResult::Field { record_end: false }) {
                return;
            }
            (input, free) = (&input[read..], rest);
        }
    }
}

/// The position in a [`Row`] of the column with this name.
pub(super) fn position(name: &str) -> Option<usize> {
    let name = name.trim_matches(|letter: char| !letter.is_alphanumeric());
    NAMES.iter().position(|known| name.eq_ignore_ascii_case(known))
}

fn check_columns(columns: &[Option<usize>]) -> Result<(), DecodeError> {
    for (position, name) in NAMES.iter().enumerate() {
        let problem = match columns.iter().filter(|column| **column == Some(position)).count() {
            0 if position < REQUIRED => "lacks",
            0 | 1 => continue,
            _ => "repeats",
        };
        let required = NAMES[..REQUIRED].join(", ");
        return Err(DecodeError::Message(format!(
            "the header {problem} the column {name}; expected {required}"
        )));
    }
    Ok(())
}
