//! What a text that holds no flows is instead: YAML, a Kubernetes object, a packet capture.

use std::fmt;

use memchr::memmem;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use crate::error::{self, excerpt};
use crate::format::Keys;
use crate::{DecodeError, Format, plain};

/// How many keys of an unknown JSON object a message lists.
const MAX_KEYS: usize = 4;

/// What a text looks like.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// Nothing, or only blank lines.
    Empty,
    /// Data that is not UTF-8 text, with its likely type.
    Binary(&'static str),
    /// Text in which a carriage return alone ends each line.
    CarriageReturns,
    /// A web page.
    Html,
    /// A Kubernetes object of this kind, as JSON or YAML.
    KubernetesObject(String),
    /// A table that `kubectl get` printed.
    KubectlTable,
    /// The header of a CSV file in the plain format.
    CsvHeader,
    /// YAML.
    Yaml,
    /// A JSON array.
    JsonArray,
    /// A JSON object that begins with these keys.
    JsonObject(Vec<String>),
    /// A record in a known format.
    Record(&'static Format),
    /// Text of a known source that should write JSON, with the option that enables it.
    SourceText(&'static str),
    /// Any other text, with its beginning.
    Text(String),
}

/// The format of a JSON text, or what is wrong with the text.
pub(crate) fn identify_format(line: &[u8]) -> Result<&'static Format, DecodeError> {
    if let Some(format) = Format::detect(line) {
        return Ok(format);
    }
    if line.trim_ascii_start().starts_with(b"{") {
        let _: IgnoredAny = error::parse(error::text(line)?)?;
    }
    Err(DecodeError::UnknownFormat { seen: Content::detect(line).to_string() })
}

/// Whether a line that is not in the format of its input may hold a flow: a record of another source,
/// the end of a record, or damaged data. A message of the recorder or another kind of event holds none.
pub(crate) fn may_hold_flow(line: &[u8]) -> bool {
    match Content::detect(line) {
        Content::Record(_)
        | Content::SourceText(_)
        | Content::Binary(_)
        | Content::CarriageReturns
        | Content::CsvHeader
        | Content::JsonArray => true,
        Content::JsonObject(_) | Content::KubernetesObject(_) => !is_json(line),
        Content::Text(_) | Content::Yaml => {
            line.trim_ascii_end().ends_with(b"}") && memmem::find(line, b"\":").is_some()
        }
        Content::Empty | Content::Html | Content::KubectlTable => false,
    }
}

/// Whether the line is one complete JSON text.
pub(crate) fn is_json(line: &[u8]) -> bool {
    serde_json::from_slice::<IgnoredAny>(line).is_ok()
}

// === impl Content ===

impl Content {
    /// What a line, or the beginning of a text, looks like.
    pub fn detect(sample: &[u8]) -> Self {
        if let Some(binary) = binary(sample) {
            return Self::Binary(binary);
        }
        let text = String::from_utf8_lossy(sample);
        let text = text.trim_start_matches(['\u{feff}', ' ', '\t', '\r', '\n']);
        match text.as_bytes() {
            [] => Self::Empty,
            _ if text.trim_end().contains('\r') && !text.contains('\n') => Self::CarriageReturns,
            [b'[', ..] if text[1..].trim_start().starts_with(['{', '[', ']']) => Self::JsonArray,
            [b'{', ..] => Self::of_object(text),
            [b'<', ..] => Self::Html,
            _ => Self::of_text(text),
        }
    }

    /// Whether a file with this beginning certainly holds no flows, so that the rest need not be
    /// read.
    pub(crate) fn is_never_flows(sample: &[u8]) -> bool {
        match Self::detect(sample) {
            Self::KubernetesObject(_) | Self::KubectlTable => true,
            Self::Binary(_) => memmem::find(sample, b"{\"").is_none(),
            Self::Empty
            | Self::CarriageReturns
            | Self::Html
            | Self::CsvHeader
            | Self::Yaml
            | Self::JsonArray
            | Self::JsonObject(_)
            | Self::Record(_)
            | Self::SourceText(_)
            | Self::Text(_) => false,
        }
    }

    fn of_object(text: &str) -> Self {
        let mut texts = serde_json::Deserializer::from_str(text).into_iter::<&RawValue>();
        let first = texts.next().and_then(Result::ok).map_or("", RawValue::get);
        if let Some(format) = Format::detect(first.as_bytes()) {
            return Self::Record(format);
        }
        let first_key = text[1..].trim_start();
        let is_kubernetes =
            ["\"apiVersion\"", "\"kind\""].iter().any(|key| first_key.starts_with(key));
        let kind = json_value(text, "kind").filter(|_| is_kubernetes);
        if let Some(kind) = kind.filter(|_| text.contains("\"apiVersion\"")) {
            return Self::KubernetesObject(excerpt(kind));
        }
        let keys: Option<Keys<'_>> = serde_json::from_str(first).ok();
        let first_keys = keys.iter().flat_map(Keys::all).take(MAX_KEYS);
        Self::JsonObject(first_keys.map(excerpt).collect())
    }

    fn of_text(text: &str) -> Self {
        let value = |key: &str| text.lines().find_map(|line| line.strip_prefix(key));
        // The kind of a long list stands at its end, after the objects.
        let kind = value("kind:").or_else(|| value("items:").map(|_| "List"));
        if let Some(kind) = kind.filter(|_| value("apiVersion:").is_some()) {
            return Self::KubernetesObject(excerpt(kind.trim()));
        }
        let line = text.lines().next().unwrap_or_default();
        if let Some(description) = Format::describe_text(line) {
            return Self::SourceText(description);
        }
        if plain::is_header(line) {
            return Self::CsvHeader;
        }
        if is_table_header(line) {
            return Self::KubectlTable;
        }
        let is_key = |(key, value): (&str, &str)| {
            !key.contains(char::is_whitespace) && (value.is_empty() || value.starts_with(' '))
        };
        if line == "---" || line.starts_with("- ") || line.split_once(':').is_some_and(is_key) {
            return Self::Yaml;
        }
        Self::Text(excerpt(line))
    }
}

impl fmt::Display for Content {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Empty => formatter.write_str("an empty text"),
            Self::Binary(description) | Self::SourceText(description) => {
                formatter.write_str(description)
            }
            Self::CarriageReturns => formatter.write_str("several lines that end with CR alone"),
            Self::Html => formatter.write_str("HTML or XML"),
            Self::KubernetesObject(kind) => {
                write!(formatter, "a Kubernetes object (kind: {kind})")
            }
            Self::CsvHeader => formatter.write_str("a CSV header"),
            Self::KubectlTable => formatter.write_str("a table of kubectl get"),
            Self::Yaml => formatter.write_str("YAML"),
            Self::JsonArray => formatter.write_str("a JSON array"),
            Self::JsonObject(keys) if keys.is_empty() => formatter.write_str("a JSON object"),
            Self::JsonObject(keys) => {
                write!(formatter, "a JSON object with the keys {}", keys.join(", "))
            }
            Self::Record(format) => write!(formatter, "a record of {format}"),
            Self::Text(text) => write!(formatter, "plain text: {text}"),
        }
    }
}

/// The likely type of data that is not UTF-8 text; `None` for text.
fn binary(sample: &[u8]) -> Option<&'static str> {
    match sample {
        [b'P', b'K', 3, 4, ..] => Some("a zip archive (use gzip or zstd)"),
        [0xfd, b'7', b'z', b'X', b'Z', ..] => Some("xz data (use gzip or zstd)"),
        [b'B', b'Z', b'h', ..] => Some("bzip2 data (use gzip or zstd)"),
        [0xd4, 0xc3, 0xb2, 0xa1, ..] | [0x0a, 0x0d, 0x0d, 0x0a, ..] => {
            Some("a packet capture (pcap)")
        }
        // Terminals write the control characters from the bell on.
        _ if sample.iter().any(|byte| *byte < b'\x07') => Some("binary data"),
        _ => None,
    }
}

/// Whether a line holds the names of the columns that `kubectl get` prints.
fn is_table_header(line: &str) -> bool {
    let mut columns = line.split("  ").filter(|column| !column.is_empty());
    let starts_like_kubectl =
        columns.next().is_some_and(|first| ["NAME", "NAMESPACE", "LAST SEEN"].contains(&first));
    starts_like_kubectl && columns.next().is_some()
}

/// The value of the first `"key": "value"` in a JSON text, which may be cut off.
fn json_value<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    let (_, rest) = text.split_once(&format!("\"{key}\""))?;
    let rest = rest.trim_start().strip_prefix(':')?.trim_start().strip_prefix('"')?;
    rest.split('"').next()
}

// === impl DecodeError ===

impl DecodeError {
    /// The error of the decoder of `format` for a text in another format.
    pub(crate) fn wrong_format(format: &'static Format, line: &[u8]) -> Self {
        Self::WrongFormat { format, seen: Content::detect(line).to_string() }
    }
}

#[cfg(test)]
mod tests;
