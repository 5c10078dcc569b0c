//! The `serde` side of [`BlockReader`].

use serde::de::value::BorrowedStrDeserializer;
use serde::de::{DeserializeSeed, Error as _, MapAccess, SeqAccess, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};
use serde_json::{Error, Value};

use super::{BlockReader, Parent, ValueStart};

/// Reads the entries of a mapping whose keys are in the column `indent`.
pub(super) struct Entries<'r, 'a> {
    reader: &'r mut BlockReader<'a>,
    indent: usize,
    /// The index of its first key in the keys of the reader.
    first_key: usize,
}

/// Reads the elements of a list whose dashes are in the column `indent`.
struct Elements<'r, 'a> {
    reader: &'r mut BlockReader<'a>,
    indent: usize,
}

/// Reads the value that follows a key or a dash.
struct ValueReader<'r, 'a> {
    reader: &'r mut BlockReader<'a>,
    parent: Parent,
}

/// No user sees this error: the library parses the text again.
fn not_understood() -> Error {
    Error::custom("the text needs the YAML library")
}

impl<'r, 'a> Entries<'r, 'a> {
    pub(super) fn new(reader: &'r mut BlockReader<'a>, indent: usize) -> Self {
        Self { first_key: reader.keys.len(), reader, indent }
    }
}

impl<'a> MapAccess<'a> for Entries<'_, 'a> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'a>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        match self.reader.line {
            Some(line) if line.indent == self.indent => {
                let key = self.reader.key(line).ok_or_else(not_understood)?;
                seed.deserialize(BorrowedStrDeserializer::new(key)).map(Some)
            }
            Some(line) if line.indent > self.indent => Err(not_understood()),
            Some(_) | None => {
                self.reader.end_mapping(self.first_key).map(|()| None).ok_or_else(not_understood)
            }
        }
    }

    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(ValueReader { reader: self.reader, parent: Parent::Key(self.indent) })
    }
}

impl<'a> SeqAccess<'a> for Elements<'_, 'a> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'a>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        let Self { reader, indent } = self;
        let Some(line) = reader.line.filter(|line| line.indent == *indent && line.is_element())
        else {
            return Ok(None);
        };
        reader.line = Some(line.skip_to(line.content[1..].trim_ascii_start()));
        seed.deserialize(ValueReader { reader, parent: Parent::Dash(*indent) }).map(Some)
    }

    /// Most lists have one element. Without a hint, each would get the memory for four.
    fn size_hint(&self) -> Option<usize> {
        Some(1)
    }
}

impl<'a> ValueReader<'_, 'a> {
    fn node(&mut self) -> Result<ValueStart<'a>, Error> {
        self.reader.node(self.parent).ok_or_else(not_understood)
    }
}

impl<'a> Deserializer<'a> for ValueReader<'_, 'a> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'a>>(mut self, visitor: V) -> Result<V::Value, Error> {
        match self.node()? {
            ValueStart::Mapping(indent) => visitor.visit_map(Entries::new(self.reader, indent)),
            ValueStart::List(indent) => visitor.visit_seq(Elements { reader: self.reader, indent }),
            ValueStart::Text(text) => visitor.visit_borrowed_str(text),
            ValueStart::Other(value) => value.deserialize_any(visitor),
        }
    }

    /// Unlike [`Self::deserialize_any`], this takes no list for the fields.
    fn deserialize_struct<V: Visitor<'a>>(
        mut self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.node()? {
            ValueStart::Mapping(indent) => visitor.visit_map(Entries::new(self.reader, indent)),
            ValueStart::Other(Value::Object(fields)) => fields.deserialize_any(visitor),
            ValueStart::List(_) | ValueStart::Text(_) | ValueStart::Other(_) => {
                Err(not_understood())
            }
        }
    }

    fn deserialize_enum<V: Visitor<'a>>(
        mut self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let ValueStart::Text(variant) = self.node()? else { return Err(not_understood()) };
        visitor.visit_enum(BorrowedStrDeserializer::new(variant))
    }

    fn deserialize_option<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'a>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_ignored_any<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Error> {
        let Self { reader, parent } = self;
        if reader.is_strict {
            return Err(not_understood());
        }
        if matches!(parent, Parent::Key(_)) {
            // An unused key may stand twice.
            reader.keys.pop();
        }
        reader.advance();
        reader.skip_value(parent);
        visitor.visit_unit()
    }

    forward_to_deserialize_any! {
        <W: Visitor<'a>>
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map identifier
    }
}
