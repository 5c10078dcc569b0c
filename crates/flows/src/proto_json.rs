//! Types for the values of proto JSON: integers may be numbers or strings, and enums names or
//! numbers.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;
use std::net::IpAddr;

use netenf_learn::Timestamp;
use serde::de::{Deserialize, Deserializer, Error, Unexpected, Visitor};

use crate::time::parse_rfc3339;

/// A string, borrowed from the line unless it has escapes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Text<'a>(pub(crate) Cow<'a, str>);

/// An integer in the range of its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Integer<T>(pub(crate) T);

/// A value of an enum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EnumValue<T>(pub(crate) T);

/// A value of an enum whose unknown values are kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum OpenEnum<'a> {
    Name(Cow<'a, str>),
    Number(u64),
}

/// An enum that is read by name or number. It needs a variant for unknown values.
pub(crate) trait ProtoEnum: Sized {
    /// The value with this name.
    fn from_name(name: &str) -> Self;
    /// The value with this number.
    fn from_number(number: i64) -> Self;
}

/// An integer type, with its name in errors.
pub(crate) trait ProtoInteger: TryFrom<i128> {
    /// What an error says was expected.
    const EXPECTED: &str;
}

impl ProtoInteger for u8 {
    const EXPECTED: &str = "an integer from 0 to 255";
}

impl ProtoInteger for u16 {
    const EXPECTED: &str = "a port from 0 to 65535";
}

impl ProtoInteger for i32 {
    const EXPECTED: &str = "a 32-bit integer";
}

impl ProtoInteger for u32 {
    const EXPECTED: &str = "an unsigned 32-bit integer";
}

impl ProtoInteger for i64 {
    const EXPECTED: &str = "a 64-bit integer";
}

impl ProtoInteger for u64 {
    const EXPECTED: &str = "an unsigned 64-bit integer";
}

/// An IP address; `None` for an empty string, which means "not set" in proto JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Address(pub(crate) Option<IpAddr>);

/// A point in time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Time(pub(crate) Timestamp);

// === impl Text ===

impl Text<'_> {
    /// The text, unless it is empty: in proto JSON an empty string is the same as an absent one.
    pub(crate) fn non_empty(text: Option<&Self>) -> Option<&str> {
        text.map(|text| &*text.0).filter(|text| !text.is_empty())
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Text<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct TextVisitor;
        impl<'de> Visitor<'de> for TextVisitor {
            type Value = Text<'de>;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a string")
            }

            #[inline]
            fn visit_borrowed_str<E: Error>(self, text: &'de str) -> Result<Self::Value, E> {
                Ok(Text(Cow::Borrowed(text)))
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
                Ok(Text(Cow::Owned(text.to_owned())))
            }
        }
        deserializer.deserialize_str(TextVisitor)
    }
}

// === impl Integer ===

impl<'de, T: ProtoInteger> Deserialize<'de> for Integer<T> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(IntegerVisitor(PhantomData))
    }
}

struct IntegerVisitor<T>(PhantomData<T>);

impl<T: ProtoInteger> IntegerVisitor<T> {
    fn convert<E: Error>(number: i128, seen: Unexpected<'_>) -> Result<Integer<T>, E> {
        T::try_from(number).map(Integer).map_err(|_| E::invalid_value(seen, &T::EXPECTED))
    }
}

impl<T: ProtoInteger> Visitor<'_> for IntegerVisitor<T> {
    type Value = Integer<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(T::EXPECTED)
    }

    #[inline]
    fn visit_u64<E: Error>(self, number: u64) -> Result<Self::Value, E> {
        Self::convert(number.into(), Unexpected::Unsigned(number))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Self::Value, E> {
        Self::convert(number.into(), Unexpected::Signed(number))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Self::Value, E> {
        match whole_number(number) {
            Some(whole) => Self::convert(whole, Unexpected::Float(number)),
            None => Err(E::invalid_value(Unexpected::Float(number), &self)),
        }
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
        match without_zero_fraction(text).parse() {
            Ok(number) => Self::convert(number, Unexpected::Str(text)),
            Err(_) => Err(E::invalid_value(Unexpected::Str(text), &self)),
        }
    }
}

/// The integer that a number with a point stands for, as spreadsheets and pandas write `5432.0`.
fn whole_number(number: f64) -> Option<i128> {
    format!("{number:.0}").parse().ok().filter(|_| number.fract() == 0.0)
}

/// Removes `.0` from the text of a number.
pub(crate) fn without_zero_fraction(text: &str) -> &str {
    match text.split_once('.') {
        Some((whole, zeros)) if !zeros.is_empty() && zeros.bytes().all(|byte| byte == b'0') => {
            whole
        }
        _ => text,
    }
}

// === impl EnumValue ===

impl<'de, T: ProtoEnum> Deserialize<'de> for EnumValue<T> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(EnumValueVisitor(PhantomData))
    }
}

struct EnumValueVisitor<T>(PhantomData<T>);

impl<T: ProtoEnum> Visitor<'_> for EnumValueVisitor<T> {
    type Value = EnumValue<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a name or number of an enum")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
        Ok(EnumValue(T::from_name(text)))
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Self::Value, E> {
        Ok(EnumValue(T::from_number(i64::try_from(number).unwrap_or(i64::MAX))))
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Self::Value, E> {
        Ok(EnumValue(T::from_number(number)))
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<Self::Value, E> {
        let whole = whole_number(number)
            .ok_or_else(|| E::invalid_value(Unexpected::Float(number), &self))?;
        Ok(EnumValue(T::from_number(i64::try_from(whole).unwrap_or(i64::MAX))))
    }
}

// === impl OpenEnum ===

impl<'de: 'a, 'a> Deserialize<'de> for OpenEnum<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct OpenEnumVisitor;
        impl<'de> Visitor<'de> for OpenEnumVisitor {
            type Value = OpenEnum<'de>;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("a name or number of an enum")
            }

            fn visit_borrowed_str<E: Error>(self, text: &'de str) -> Result<Self::Value, E> {
                Ok(OpenEnum::Name(Cow::Borrowed(text)))
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
                Ok(OpenEnum::Name(Cow::Owned(text.to_owned())))
            }

            fn visit_u64<E: Error>(self, number: u64) -> Result<Self::Value, E> {
                Ok(OpenEnum::Number(number))
            }

            fn visit_f64<E: Error>(self, number: f64) -> Result<Self::Value, E> {
                let whole = whole_number(number).and_then(|whole| u64::try_from(whole).ok());
                let invalid = || E::invalid_value(Unexpected::Float(number), &self);
                whole.map(OpenEnum::Number).ok_or_else(invalid)
            }
        }
        deserializer.deserialize_any(OpenEnumVisitor)
    }
}

// === impl Address ===

/// Parses an IP address. An IPv4-mapped IPv6 address becomes IPv4.
pub(crate) fn parse_address(text: &str) -> Option<IpAddr> {
    text.parse().ok().map(|address: IpAddr| address.to_canonical())
}

impl<'de> Deserialize<'de> for Address {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct AddressVisitor;
        impl Visitor<'_> for AddressVisitor {
            type Value = Address;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("an IP address")
            }

            #[inline]
            fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
                match parse_address(text) {
                    None if !text.is_empty() => Err(E::invalid_value(Unexpected::Str(text), &self)),
                    address => Ok(Address(address)),
                }
            }
        }
        deserializer.deserialize_str(AddressVisitor)
    }
}

// === impl Time ===

impl<'de> Deserialize<'de> for Time {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct TimeVisitor;
        impl Visitor<'_> for TimeVisitor {
            type Value = Time;

            fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str("an RFC 3339 time")
            }

            #[inline]
            fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
                let time = parse_rfc3339(text);
                time.map(Time).ok_or_else(|| E::invalid_value(Unexpected::Str(text), &self))
            }
        }
        deserializer.deserialize_str(TimeVisitor)
    }
}
