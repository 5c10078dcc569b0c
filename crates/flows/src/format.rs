//! The formats in which sources write flows: one module each, and the list of all of them.

use std::fmt;

use crate::{DecodeError, Record};

pub mod aws;
mod detect;
pub mod envoy;
pub mod gke;
pub mod goldmane;
pub mod hubble;
mod log;
pub mod netenf;
pub mod plain;
#[cfg(feature = "live")]
mod protobuf;
pub mod ztunnel;

pub(crate) use detect::Keys;

/// Every format that can be read; detection, replay and the flag `--provider` follow this list.
///
/// To add a source of flows:
/// 1. Add a module to the folder `format/`, with the decoder and a `FORMAT` that describes it.
/// 2. Declare the module above.
/// 3. Add its `FORMAT` to this list.
///
/// Observations name their source by `netenf_learn::Provider`, which the gRPC API also uses. A log
/// needs only a new `netenf_learn::LogKind`.
pub static FORMATS: &[&Format] = &[
    &hubble::FORMAT,
    &goldmane::FORMAT,
    &ztunnel::FORMAT,
    &netenf::FORMAT,
    &gke::FORMAT,
    &aws::FORMAT,
    &envoy::FORMAT,
    &plain::FORMAT,
];

/// The format of one source: its names, how to recognize it, and its decoder.
pub struct Format {
    /// The name of the source in messages.
    pub name: &'static str,
    /// The value of the flag `--provider` that selects it.
    pub provider: &'static str,
    /// What help texts print beside the value.
    pub provider_help: &'static str,
    /// Whether a JSON object with these keys is a message that only this source writes.
    is_message: fn(&Keys<'_>) -> bool,
    /// Whether a JSON object with these keys is a flow of this source.
    is_flow: fn(&Keys<'_>) -> bool,
    /// Describes a line that this source wrote as text, with the option that enables JSON. `None`
    /// for any other line.
    text_output: fn(&str) -> Option<&'static str>,
    /// Whether it is a log with other lines too. Its decoder recognizes it: all of those lines are
    /// [`DecodeError::Foreign`].
    pub is_log: bool,
    /// Whether a record depends on its line alone, so that several threads can decode.
    pub(crate) is_stateless: bool,
    /// Creates a decoder with empty caches.
    new_decoder: fn() -> Box<dyn Decode>,
}

/// Decodes the lines of one source. It keeps caches, so one decoder reads a whole recording.
pub trait Decode: fmt::Debug + Send {
    /// Decodes one JSON text. `None` is a text that the source writes but that holds no flow.
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError>;

    /// Whether the last entry continues on lines that cannot be decoded, and that are no errors.
    fn expects_continuation(&self) -> bool {
        false
    }
}

// === impl Format ===

impl Format {
    const fn log(
        name: &'static str,
        provider: &'static str,
        provider_help: &'static str,
        new_decoder: fn() -> Box<dyn Decode>,
    ) -> Self {
        Self {
            name,
            provider,
            provider_help,
            is_message: |_| false,
            is_flow: |_| false,
            text_output: |_| None,
            is_log: true,
            is_stateless: true,
            new_decoder,
        }
    }

    /// The format of a line; `None` if no source writes such a text.
    pub fn detect(line: &[u8]) -> Option<&'static Self> {
        Self::detect_log(line).or_else(|| detect::detect(line))
    }

    /// The log that has such a line.
    pub(crate) fn detect_log(line: &[u8]) -> Option<&'static Self> {
        let mut logs = FORMATS.iter().copied().filter(|format| format.is_log);
        logs.find(|format| format.decoder().decode(line) != Err(DecodeError::Foreign))
    }

    /// Describes a line that a source wrote as text; `None` if no source did.
    pub(crate) fn describe_text(line: &str) -> Option<&'static str> {
        FORMATS.iter().find_map(|format| (format.text_output)(line))
    }

    /// Whether a line has a JSON object; false for a blank line. Fails for any other text.
    fn has_object(&'static self, line: &[u8]) -> Result<bool, DecodeError> {
        match line.trim_ascii_start() {
            [] => Ok(false),
            [b'{', ..] => Ok(true),
            _ => Err(DecodeError::wrong_format(self, line)),
        }
    }

    /// Creates a decoder with empty caches.
    pub fn decoder(&self) -> Box<dyn Decode> {
        (self.new_decoder)()
    }
}

/// Two formats are equal if they are the same entry of [`FORMATS`].
impl PartialEq for Format {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Eq for Format {}

impl fmt::Debug for Format {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name)
    }
}
