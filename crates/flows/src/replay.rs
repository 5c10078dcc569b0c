//! Reads recordings of flows from files and pipes, of any size, in bounded memory.
//!
//! Every line is counted once: as a record, blank, ignored (the source wrote it, but not about
//! flows) or bad (it cannot be decoded). The first bad line is kept with its location and the
//! reason; in a strict replay it is an error. Each input also counts those of its bad lines that may
//! have been flows.

mod documents;
mod error;
mod input_reader;
mod lines;
mod read_ahead;
mod summary;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

pub use self::error::ReplayError;
use self::input_reader::{InputPart, InputReader, TextRef};
pub use self::summary::{InputSummary, Location, Progress, Summary};
use crate::content::{identify_format, is_json, may_hold_flow};
use crate::{Content, Decode, DecodeError, Format, Record, wrapper};
pub use netenf_input::Input;

/// An input is abandoned after this many lines in no known format. Logs of several containers may
/// begin with those of others.
const MAX_UNKNOWN_LINES: u64 = 4096;

/// An input is also abandoned after this many bytes in no known format.
const MAX_UNKNOWN_BYTES: usize = 16 << 20;

/// The default of [`Options::max_line`].
const MAX_LINE: usize = 16 << 20;

const TRUNCATED: &str = "the compressed data is cut off here";

/// Options of a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Options {
    /// The format of all inputs; `None` detects it for each input.
    pub format: Option<&'static Format>,
    /// Whether a line that cannot be decoded is an error.
    pub is_strict: bool,
    /// The longest line that is decoded, in bytes. A longer one counts as bad.
    pub max_line: usize,
    /// How many threads decode beside the caller.
    pub threads: usize,
}

/// A record with its text.
#[derive(Debug)]
pub struct Item<'a> {
    /// The record.
    pub record: Record,
    /// The JSON that the source wrote, on one line.
    pub raw: &'a [u8],
    /// Its location.
    pub location: Location,
}

/// Reads the records of recordings one by one.
pub struct Replay {
    pending: VecDeque<(Arc<str>, Input)>,
    current: Option<CurrentInput>,
    decoders: Vec<(&'static Format, Box<dyn Decode>)>,
    options: Options,
    summary: Summary,
    /// The first line with invalid JSON or an invalid field.
    first_broken: Option<(Location, String)>,
    /// How many of the ignored lines are in logs. Such lines do not show that it is the right file.
    foreign: u64,
    bytes_read: Arc<AtomicU64>,
    total_bytes: Option<u64>,
    is_finished: bool,
}

/// The input that is being read.
struct CurrentInput {
    name: Arc<str>,
    reader: InputReader,
    format: Option<&'static Format>,
    /// The number of lines before its format was known, and their bytes.
    unknown_lines: u64,
    unknown_bytes: usize,
    /// Whether its beginning shows that it holds no flows.
    is_refused: bool,
    /// The number of lines decoded before it was opened.
    decoded_before: u64,
    /// Whether a line had a record, which makes its format certain.
    has_records: bool,
    /// The number of bad lines that had no known format, or another one.
    unrecognized: u64,
    /// How many of those count as unreadable.
    unrecognized_flows: u64,
}

/// What a bad line means for the flows of its input.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Damage {
    /// It may have been a flow.
    Unreadable,
    /// The input ends in it.
    CutOff,
    /// It is about something else.
    Foreign,
}

/// The result of reading one line.
#[expect(clippy::large_enum_variant, reason = "most steps return a record")]
enum Step {
    /// A record, and the text that it was decoded from.
    Record(Record, TextRef),
    /// No record.
    Skipped,
    /// The input ended, or is abandoned.
    End,
}

// === impl Options ===

impl Default for Options {
    fn default() -> Self {
        Self { format: None, is_strict: false, max_line: MAX_LINE, threads: 0 }
    }
}

// === impl Replay ===

impl Replay {
    /// Creates a replay of `inputs`, which are read in order. All files must exist; each is opened
    /// when the one before it ends.
    pub fn new(inputs: Vec<Input>, options: Options) -> Result<Self, ReplayError> {
        let mut total_bytes = Some(0_u64);
        let mut pending = VecDeque::new();
        for input in inputs {
            let name: Arc<str> = input.name().into();
            let size = input
                .size()
                .map_err(|source| ReplayError::Open { input: Arc::clone(&name), source })?;
            total_bytes = total_bytes.zip(size).map(|(total, size)| total.saturating_add(size));
            pending.push_back((name, input));
        }
        Ok(Self {
            pending,
            current: None,
            decoders: Vec::new(),
            options,
            summary: Summary::default(),
            first_broken: None,
            foreign: 0,
            bytes_read: Arc::default(),
            total_bytes,
            is_finished: false,
        })
    }

    /// The next record; `None` at the end of the last input. After an error the replay can
    /// continue.
    #[expect(clippy::should_implement_trait, reason = "an iterator cannot lend its items")]
    pub fn next(&mut self) -> Result<Option<Item<'_>>, ReplayError> {
        loop {
            if self.current.is_none() && !self.open_next()? {
                return self.finish().map(|()| None);
            }
            // Each `?` or `map` would copy the large record once more.
            match self.step() {
                Ok(Step::Record(record, text)) => {
                    let Some(current) = &self.current else { return Ok(None) };
                    return Ok(Some(Item {
                        raw: current.reader.text(&text),
                        location: current.location(),
                        record,
                    }));
                }
                Ok(Step::Skipped) => {}
                Ok(Step::End) => self.close(),
                Err(error) => return Err(error),
            }
        }
    }

    /// How much of the inputs was read.
    pub fn progress(&self) -> Progress {
        Progress { read: self.bytes_read.load(Ordering::Relaxed), total: self.total_bytes }
    }

    /// The counts so far.
    pub const fn summary(&self) -> &Summary {
        &self.summary
    }

    /// The number of lines that a known source wrote.
    const fn decoded(&self) -> u64 {
        self.summary.decoded() - self.foreign
    }

    /// Opens the next input. False if there is none.
    fn open_next(&mut self) -> Result<bool, ReplayError> {
        let Some((name, input)) = self.pending.pop_front() else { return Ok(false) };
        let reader = input
            .open(&self.bytes_read)
            .map_err(|source| ReplayError::Open { input: Arc::clone(&name), source })?;
        let reader = InputReader::new(reader, self.options.max_line)
            .map_err(|source| ReplayError::Read { input: Arc::clone(&name), line: 0, source })?;
        // A strict replay would fail at the foreign lines with which a log begins.
        let sample = if self.options.is_strict { reader.sample() } else { &[] };
        let format = self.options.format.or_else(|| {
            wrapper::split(sample).find_map(Format::detect).filter(|format| format.is_log)
        });
        self.summary.inputs.push(InputSummary {
            input: Arc::clone(&name),
            format,
            content: None,
            first_line: reader.first_line(),
            is_abandoned: false,
            unreadable: 0,
            first_unreadable: None,
            cut_off: None,
        });
        self.current = Some(CurrentInput {
            name,
            is_refused: !self.options.is_strict && Content::is_never_flows(reader.sample()),
            reader,
            format,
            unknown_lines: 0,
            unknown_bytes: 0,
            decoded_before: self.decoded(),
            has_records: false,
            unrecognized: 0,
            unrecognized_flows: 0,
        });
        Ok(true)
    }

    /// Closes the current input and completes its summary.
    fn close(&mut self) {
        let Some(current) = self.current.take() else { return };
        let is_undecodable = self.decoded() == current.decoded_before;
        if let Some(input) = self.summary.inputs.last_mut() {
            input.content = is_undecodable.then(|| Content::detect(current.reader.sample()));
            input.is_abandoned = current.is_abandoned();
        }
    }

    /// Ends the replay. It is an error, reported once, if no input has a record of a known source.
    fn finish(&mut self) -> Result<(), ReplayError> {
        if self.is_finished || self.decoded() > 0 {
            return Ok(());
        }
        self.is_finished = true;
        let [first, others @ ..] = &self.summary.inputs[..] else { return Ok(()) };
        Err(ReplayError::NoFlows {
            input: Arc::clone(&first.input),
            others: others.len(),
            line: first.first_line,
            seen: first.content.clone().unwrap_or(Content::Empty),
            forced: self.options.format,
            first_broken: self.first_broken.clone(),
        })
    }

    /// Reads the next line of the current input.
    #[inline]
    fn step(&mut self) -> Result<Step, ReplayError> {
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        if current.is_refused {
            return Ok(Step::End);
        }
        let entry = match current.reader.next() {
            Ok(entry) => entry,
            Err(source) => return Err(self.read_error(source)),
        };
        self.summary.lines += u64::from(entry != InputPart::End);
        match entry {
            InputPart::Text(text) => self.decode(text),
            InputPart::Blank => {
                self.summary.blank += 1;
                Ok(Step::Skipped)
            }
            InputPart::Bad(reason) if current.reader.is_exhausted() => {
                self.count_incomplete(reason, Damage::CutOff)
            }
            InputPart::Bad(reason) => self.count_incomplete(reason, Damage::Unreadable),
            InputPart::Truncated => self.count_incomplete(TRUNCATED.to_owned(), Damage::CutOff),
            InputPart::End => Ok(Step::End),
        }
    }

    /// Decodes a text. The first one in a known format sets the format of the input.
    #[inline]
    fn decode(&mut self, text_ref: TextRef) -> Result<Step, ReplayError> {
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        if let Some(lines) = current.reader.unwrap(&text_ref) {
            return Ok(self.replace_line(lines));
        }
        if let Some(record) = current.reader.take_decoded(&text_ref) {
            self.summary.records += 1;
            return Ok(Step::Record(record, text_ref));
        }
        if !current.has_records && self.options.format.is_none() {
            self.detect_log(&text_ref);
        }
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        let text = current.reader.text(&text_ref);
        let format = match current.format.map_or_else(|| identify_format(text), Ok) {
            Ok(format) => format,
            Err(error) => return self.count_unknown(&text_ref, &error),
        };
        if current.format.is_none() {
            current.format = Some(format);
            if let Some(input) = self.summary.inputs.last_mut() {
                input.format = Some(format);
            }
        }
        match decoder(&mut self.decoders, format).decode(text) {
            Ok(Some(record)) => {
                self.summary.records += 1;
                if !current.has_records && format.is_stateless {
                    current.reader.decode_ahead(format, self.options.threads);
                }
                current.has_records = true;
                Ok(Step::Record(record, text_ref))
            }
            Ok(None) => {
                self.foreign += u64::from(format.is_log);
                self.summary.ignored += 1;
                Ok(Step::Skipped)
            }
            Err(error) => self.count_undecodable(&text_ref, &error),
        }
    }

    /// Sets the format of the input if the text is a line of a log. The lines before it are foreign,
    /// whatever they looked like: the messages of a sidecar have the form of ztunnel's.
    #[cold]
    fn detect_log(&mut self, text: &TextRef) {
        let Some(current) = &mut self.current else { return };
        let Some(format) = Format::detect_log(current.reader.text(text)) else { return };
        current.format = Some(format);
        if let Some(input) = self.summary.inputs.last_mut() {
            input.format = Some(format);
            input.unreadable -= std::mem::take(&mut current.unrecognized_flows);
            input.first_unreadable.take_if(|_| input.unreadable == 0);
        }
        let foreign = std::mem::take(&mut current.unrecognized);
        self.foreign += foreign;
        self.summary.ignored += foreign;
        self.summary.bad -= foreign;
        if self.summary.first_bad.as_ref().is_some_and(|(at, _)| at.input == current.name) {
            self.summary.first_bad.clone_from(&self.first_broken);
        }
    }

    /// Counts the lines that another tool wrapped in a line instead of that line.
    fn replace_line(&mut self, lines: u64) -> Step {
        if lines == 0 {
            self.summary.blank += 1;
        } else {
            self.summary.lines -= 1;
        }
        Step::Skipped
    }

    /// Counts a text in no known format, before the format of the input is known.
    #[cold]
    fn count_unknown(&mut self, text: &TextRef, error: &DecodeError) -> Result<Step, ReplayError> {
        let bad = self.summary.bad;
        self.count_undecodable(text, error)?;
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        if self.summary.bad > bad {
            current.unknown_lines += 1;
            current.unknown_bytes += current.reader.text(text).len();
        }
        Ok(if current.is_abandoned() { Step::End } else { Step::Skipped })
    }

    /// Counts a text that was not read completely.
    #[cold]
    fn count_incomplete(&mut self, reason: String, damage: Damage) -> Result<Step, ReplayError> {
        self.count_broken(reason, damage)?;
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        current.unknown_bytes = current.unknown_bytes.saturating_add(self.options.max_line);
        Ok(if current.is_abandoned() { Step::End } else { Step::Skipped })
    }

    /// Counts a text that cannot be decoded, unless another tool wrapped records in it.
    #[cold]
    fn count_undecodable(
        &mut self,
        text: &TextRef,
        error: &DecodeError,
    ) -> Result<Step, ReplayError> {
        let Some(current) = &mut self.current else { return Ok(Step::End) };
        // Most lines of a log may be foreign, and the search is slow.
        let may_be_wrapped = !(current.has_records && *error == DecodeError::Foreign);
        if may_be_wrapped && let Some(lines) = current.reader.detect_wrapper(text) {
            return Ok(self.replace_line(lines));
        }
        if current
            .format
            .is_some_and(|format| decoder(&mut self.decoders, format).expects_continuation())
        {
            self.summary.ignored += 1;
            return Ok(Step::Skipped);
        }
        let line = current.reader.text(text);
        let is_cut_off = current.reader.is_exhausted() && !is_json(line);
        match error {
            DecodeError::Foreign => {
                self.foreign += 1;
                self.summary.ignored += 1;
                Ok(Step::Skipped)
            }
            DecodeError::WrongFormat { .. } | DecodeError::UnknownFormat { .. } => {
                let damage = if is_cut_off {
                    Damage::CutOff
                } else if may_hold_flow(line) {
                    Damage::Unreadable
                } else {
                    Damage::Foreign
                };
                current.unrecognized += 1;
                current.unrecognized_flows += u64::from(damage == Damage::Unreadable);
                self.count_bad(error.to_string(), damage)
            }
            DecodeError::Parse { .. }
            | DecodeError::Message(_)
            | DecodeError::Incomplete { .. } => {
                let damage = if is_cut_off { Damage::CutOff } else { Damage::Unreadable };
                self.count_broken(error.to_string(), damage)
            }
        }
    }

    /// Counts a text with invalid JSON or an invalid field.
    #[cold]
    fn count_broken(&mut self, reason: String, damage: Damage) -> Result<Step, ReplayError> {
        if let Some(current) = &self.current {
            self.first_broken.get_or_insert_with(|| (current.location(), reason.clone()));
        }
        self.count_bad(reason, damage)
    }

    /// Counts a bad line. In a strict replay it is an error.
    #[cold]
    fn count_bad(&mut self, reason: String, damage: Damage) -> Result<Step, ReplayError> {
        let Some(current) = &self.current else { return Ok(Step::End) };
        let location = current.location();
        self.summary.bad += 1;
        if self.options.is_strict {
            return Err(ReplayError::Parse { location, reason });
        }

        match (self.summary.inputs.last_mut(), damage) {
            (Some(input), Damage::Unreadable) => {
                input.unreadable += 1;
                input.first_unreadable.get_or_insert_with(|| (location.line, reason.clone()));
            }
            (Some(input), Damage::CutOff) => input.cut_off = Some(location.line),
            (None, _) | (_, Damage::Foreign) => {}
        }
        self.summary.first_bad.get_or_insert((location, reason));
        Ok(Step::Skipped)
    }

    /// Closes the current input after an error of its reader.
    #[cold]
    fn read_error(&mut self, source: std::io::Error) -> ReplayError {
        let (input, line) = match &self.current {
            Some(current) => (Arc::clone(&current.name), current.reader.line()),
            None => ("".into(), 0),
        };
        self.close();
        ReplayError::Read { input, line, source }
    }
}

// === impl CurrentInput ===

impl CurrentInput {
    fn location(&self) -> Location {
        Location { input: Arc::clone(&self.name), line: self.reader.line() }
    }

    fn is_abandoned(&self) -> bool {
        let is_unknown =
            self.unknown_lines >= MAX_UNKNOWN_LINES || self.unknown_bytes >= MAX_UNKNOWN_BYTES;
        self.is_refused || (self.format.is_none() && is_unknown)
    }
}

/// The decoder of `format`, created when it is first needed.
#[inline]
fn decoder<'a>(
    decoders: &'a mut Vec<(&'static Format, Box<dyn Decode>)>,
    format: &'static Format,
) -> &'a mut dyn Decode {
    let index = decoders.iter().position(|(known, _)| *known == format);
    let index = index.unwrap_or_else(|| {
        decoders.push((format, format.decoder()));
        decoders.len() - 1
    });
    &mut *decoders[index].1
}
