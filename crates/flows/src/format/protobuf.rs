//! Converts the values of protobuf messages to those of proto JSON, so that streams and recordings
//! share one interpretation.

use crate::DecodeError;
use crate::proto_json::{EnumValue, Integer, ProtoEnum, ProtoInteger, Text};

/// A string; `None` if it is empty, as proto JSON leaves it out then.
pub(super) fn text(text: &str) -> Option<Text<'_>> {
    (!text.is_empty()).then(|| Text(text.into()))
}

/// A list of strings; `None` if it is empty.
pub(super) fn texts(texts: &[String]) -> Option<Vec<Text<'_>>> {
    (!texts.is_empty()).then(|| texts.iter().map(|text| Text(text.into())).collect())
}

/// A value of an enum; `None` for 0.
pub(super) fn enum_value<T: ProtoEnum>(number: i32) -> Option<EnumValue<T>> {
    (number != 0).then(|| EnumValue(T::from_number(number.into())))
}

/// An integer in the range of `T`; `None` for 0.
pub(super) fn integer<T: ProtoInteger>(
    number: impl Into<i128>,
) -> Result<Option<Integer<T>>, DecodeError> {
    let number = number.into();
    let value = T::try_from(number)
        .map_err(|_| DecodeError::Message(format!("{number} is not {}", T::EXPECTED)))?;
    Ok((number != 0).then_some(Integer(value)))
}
