//! Parses the text of one object. Fields that are not used are skipped.

use std::borrow::Cow;
use std::{fmt, mem};

use serde::de::{DeserializeSeed, Error as _, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};
use serde_saphyr::{DefaultMessageFormatter, MessageFormatter as _};

use super::super::fields::{Fields, declared_fields, used_fields};
use super::{Detail, Syntax, block};

/// Takes its entries from other mappings: <https://yaml.org/type/merge.html>.
const MERGE_KEY: &str = "<<";

/// Why a text cannot be parsed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ParseError {
    /// The line in the text, from 1.
    pub(super) line: usize,
    /// The cause.
    pub(super) message: String,
}

/// The fields that identify the kind of an object.
#[derive(Deserialize)]
struct Head<'a> {
    #[serde(borrow)]
    kind: Option<Cow<'a, str>>,
}

/// The key of a mapping, which is not copied unless it has escapes.
#[derive(Deserialize)]
#[serde(transparent)]
struct Key<'a>(#[serde(borrow)] Cow<'a, str>);

/// Reads a value without the fields that are not used.
struct UsedValue<'a>(&'a Fields);

/// A value with all its fields. Unlike [`Value`], it accepts integers of more than 64 bits.
pub(super) struct WholeValue(pub(super) Value);

/// Parses the text of an object, of the kind that the text names or else of `list_kind`.
pub(super) fn parse(
    text: &[u8],
    syntax: Syntax,
    detail: Detail,
    list_kind: Option<&str>,
) -> Result<Value, ParseError> {
    match syntax {
        Syntax::Json => parse_json(text, detail, list_kind).or_else(|error| {
            // A text that begins with a brace can also be YAML in flow style.
            parse_yaml(text).map_err(|_| error)
        }),
        Syntax::Yaml => {
            let kind = || block::kind(text).or(list_kind).unwrap_or_default();
            let fields = match detail {
                Detail::All => &Fields::All,
                Detail::Used => used_fields(kind(), text),
                Detail::Declared => declared_fields(kind()),
            };
            parse_block(text, fields).map_or_else(|| parse_yaml(text), Ok)
        }
    }
}

/// The used fields of an object in block style; `None` if the text is not understood.
pub(super) fn parse_block(text: &[u8], fields: &Fields) -> Option<Value> {
    block::parse(text, UsedValue(fields), |value| parse_yaml(value).ok())
}

fn parse_json(text: &[u8], detail: Detail, list_kind: Option<&str>) -> Result<Value, ParseError> {
    let kind = || {
        let kind = first_kind(text).map(Cow::Borrowed);
        let kind = kind.or_else(|| serde_json::from_slice::<Head<'_>>(text).ok()?.kind);
        kind.or(list_kind.map(Cow::Borrowed)).unwrap_or_default()
    };
    let fields = match detail {
        Detail::All => &Fields::All,
        Detail::Used => used_fields(&kind(), text),
        Detail::Declared => declared_fields(&kind()),
    };
    let mut json = serde_json::Deserializer::from_slice(text);
    let value = UsedValue(fields).deserialize(&mut json);
    value.and_then(|value| json.end().map(|()| value)).map_err(|error| ParseError {
        line: error.line().max(1),
        message: if error.is_eof() {
            "the text ends inside an object: the file may be cut off".to_owned()
        } else {
            format!("not valid JSON: {error}")
        },
    })
}

/// The kind of an object, if only texts precede it, as `kubectl` prints it.
fn first_kind(text: &[u8]) -> Option<&str> {
    let mut rest = text.trim_ascii_start().strip_prefix(b"{")?;
    loop {
        let (key, after) = split_string(rest)?;
        let (value, after) = split_string(after.trim_ascii_start().strip_prefix(b":")?)?;
        if key == b"kind" {
            return std::str::from_utf8(value).ok();
        }
        rest = after.trim_ascii_start().strip_prefix(b",")?;
    }
}

/// Splits a text after its first string, which has no escapes.
fn split_string(text: &[u8]) -> Option<(&[u8], &[u8])> {
    let text = text.trim_ascii_start().strip_prefix(b"\"")?;
    let end = memchr::memchr2(b'"', b'\\', text).filter(|end| text[*end] == b'"')?;
    Some((&text[..end], &text[end + 1..]))
}

pub(super) fn parse_yaml(text: &[u8]) -> Result<Value, ParseError> {
    let text = std::str::from_utf8(text).map_err(|error| ParseError {
        line: memchr::memchr_iter(b'\n', &text[..error.valid_up_to()]).count() + 1,
        message: "not UTF-8".to_owned(),
    })?;
    super::from_yaml(text).map_err(|error| ParseError {
        line: error.location().map_or(1, |location| usize::try_from(location.line()).unwrap_or(1)),
        // Documents are split at line feeds, so the library's error would not name the cause.
        message: if text.trim_end().contains('\r') && !text.contains('\n') {
            "the lines end with CR alone; save the file with LF or CRLF".to_owned()
        } else {
            DefaultMessageFormatter.format_message(error.without_snippet()).into_owned()
        },
    })
}

/// Adds the entries of the mappings under a merge key. In a list of mappings, the first one wins.
fn merge(map: &mut Map<String, Value>, merged: Value) -> Result<(), &'static str> {
    match merged {
        Value::Object(entries) => map.extend(entries),
        Value::Array(mappings) => {
            for mapping in mappings.into_iter().rev() {
                merge(map, mapping)?;
            }
        }
        Value::Null => {}
        _ => return Err("the value of << is not a mapping"),
    }
    Ok(())
}

impl<'de> Deserialize<'de> for WholeValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        UsedValue(&Fields::All).deserialize(deserializer).map(Self)
    }
}

impl<'de> DeserializeSeed<'de> for UsedValue<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for UsedValue<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_none<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    #[expect(clippy::cast_precision_loss, reason = "kubectl rounds such a number too")]
    fn visit_i128<E>(self, value: i128) -> Result<Value, E> {
        Ok((value as f64).into())
    }

    #[expect(clippy::cast_precision_loss, reason = "kubectl rounds such a number too")]
    fn visit_u128<E>(self, value: u128) -> Result<Value, E> {
        Ok((value as f64).into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_string<E>(self, value: String) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element_seed(UsedValue(self.0))? {
            list.push(item);
        }
        Ok(Value::Array(list))
    }

    /// As in kubectl and Helm, a later entry replaces an earlier one, also if either is merged.
    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Value, A::Error> {
        let mut map = Map::new();
        let mut has_kind = false;
        while let Some(Key(key)) = entries.next_key()? {
            if key == MERGE_KEY {
                let merged = entries.next_value_seed(UsedValue(self.0))?;
                merge(&mut map, merged).map_err(A::Error::custom)?;
                continue;
            }

            // Without the marker between two objects, the second one would hide the first.
            if key == "kind" && mem::replace(&mut has_kind, true) {
                return Err(A::Error::custom("kind is given twice: put --- between two objects"));
            }

            match self.0.of(&key) {
                Some(fields) => {
                    map.insert(key.into_owned(), entries.next_value_seed(UsedValue(fields))?);
                }
                None => drop(entries.next_value::<IgnoredAny>()?),
            }
        }
        Ok(Value::Object(map))
    }
}
