//! Scalars whose type is certain without the YAML library.

use std::collections::BTreeMap;
use std::str;

use serde_json::{Map, Value};

use super::ValueStart;

/// Words that YAML reads as something else than text, in any letter case.
const RESERVED: [&str; 12] =
    ["null", "true", "false", "yes", "no", "on", "off", "y", "n", "nan", "inf", "infinity"];

/// A scalar on one line whose type is certain, or an empty collection.
pub(super) fn parse(text: &[u8]) -> Option<ValueStart<'_>> {
    let other = |value| Some(ValueStart::Other(value));
    match text {
        b"{}" => other(Value::Object(Map::new())),
        b"[]" => other(Value::Array(Vec::new())),
        b"true" => other(Value::Bool(true)),
        b"false" => other(Value::Bool(false)),
        [b'"', quoted @ .., b'"'] if !quoted.iter().any(|byte| matches!(byte, b'"' | b'\\')) => {
            str::from_utf8(quoted).ok().map(ValueStart::Text)
        }
        [b'\'', quoted @ .., b'\''] if !quoted.contains(&b'\'') => {
            str::from_utf8(quoted).ok().map(ValueStart::Text)
        }
        [b'0'] | [b'1'..=b'9', ..] if text.len() < 16 && text.iter().all(u8::is_ascii_digit) => {
            other(str::from_utf8(text).ok()?.parse::<u64>().ok()?.into())
        }
        _ if is_plain(text) => {
            str::from_utf8(text).ok().filter(|text| is_certainly_text(text)).map(ValueStart::Text)
        }
        _ => None,
    }
}

/// Whether the text is printable ASCII without a key and without a comment.
fn is_plain(text: &[u8]) -> bool {
    text.iter().enumerate().all(|(index, byte)| match byte {
        b':' => text.get(index + 1).is_some_and(|next| *next != b' '),
        b'#' => false,
        _ => matches!(byte, b' '..=b'~'),
    })
}

/// Whether a plain scalar is no number, boolean, null or time.
pub(super) fn is_certainly_text(text: &str) -> bool {
    match text.as_bytes() {
        [b'a'..=b'z' | b'A'..=b'Z' | b'/', ..] => {
            !RESERVED.iter().any(|word| word.eq_ignore_ascii_case(text))
        }
        [b'0', b'x' | b'o' | b'b' | b'X' | b'O' | b'B', ..] => false,
        [b'0'..=b'9', ..] => is_address(text) || has_words(text),
        _ => false,
    }
}

/// Whether the text is an IPv4 address or network.
fn is_address(text: &str) -> bool {
    text.split(['.', '/']).count() >= 4
        && text.bytes().all(|byte| byte.is_ascii_digit() || b"./".contains(&byte))
}

/// Whether the text has a letter that no number has, as the hash of a pod template or `3 rules`.
fn has_words(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_alphabetic() && !b"eE".contains(&byte))
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" ,".contains(&byte))
}

/// Parses an entry whose value is text with the library.
pub(super) fn parse_text_entry(entry: &[u8]) -> Option<Value> {
    let options = serde_saphyr::options! { with_snippet: false, no_schema: true };
    let entry: BTreeMap<String, Option<String>> =
        serde_saphyr::from_slice_with_options(entry, options).ok()?;
    entry.into_iter().map(|(key, text)| Some((key, text?))).collect()
}
