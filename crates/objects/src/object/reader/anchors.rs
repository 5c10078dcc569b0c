//! Resolves YAML aliases that refer to anchors in earlier items of a List, as `PyYAML` writes them for
//! equal values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::{MAX_OBJECT, ParseError, value};

/// The most bytes of an input that are parsed again to resolve aliases, so that a small file cannot
/// take long.
const MAX_PARSED_AGAIN: usize = 64 << 20;

/// The items with anchors of the current document.
#[derive(Default)]
pub(super) struct Anchors {
    /// Items by the names of their anchors.
    items: BTreeMap<Vec<u8>, AnchoredItem>,
    /// The length of all kept texts.
    length: usize,
    /// How many bytes of the input were parsed again.
    parsed_again: usize,
}

/// An item, with its position among those with anchors.
type AnchoredItem = (usize, Arc<[u8]>);

impl Anchors {
    /// Keeps an item with anchors, as far as there is room.
    pub(super) fn add(&mut self, item: &[u8]) {
        let mut names = names(item, b'&').peekable();
        if names.peek().is_none() || self.length + item.len() > MAX_OBJECT {
            return;
        }
        let anchored = (self.length, Arc::from(item));
        self.length += item.len();
        self.items.extend(names.map(|name| (name.to_vec(), anchored.clone())));
    }

    /// Forgets the items of the last document.
    pub(super) fn end_document(&mut self) {
        *self = Self { parsed_again: self.parsed_again, ..Self::default() };
    }

    /// Parses an item together with those that its aliases refer to. `error` is why it cannot be
    /// parsed alone.
    pub(super) fn parse(&mut self, item: &[u8], error: ParseError) -> Result<Value, ParseError> {
        let mut needed: BTreeSet<&AnchoredItem> = BTreeSet::new();
        let mut texts = vec![item];
        while let Some(text) = texts.pop() {
            for anchored in names(text, b'*').filter_map(|name| self.items.get(name)) {
                if needed.insert(anchored) {
                    self.parsed_again += anchored.1.len();
                    texts.push(&anchored.1);
                }
                if self.parsed_again > MAX_PARSED_AGAIN {
                    return Err(ParseError { message: too_long(), ..error });
                }
            }
        }
        if needed.is_empty() {
            return Err(error);
        }
        let texts = needed.into_iter().map(|(_, text)| &**text).chain([item]);
        // An item has no dash, and its lines are indented.
        let list: Vec<u8> = texts.flat_map(|text| [b"-\n", text, b"\n"].concat()).collect();
        match value::parse_yaml(&list) {
            Ok(Value::Array(mut items)) => items.pop().ok_or(error),
            Ok(_) => Err(error),
            Err(ParseError { message, .. }) => Err(ParseError { message, ..error }),
        }
    }
}

fn too_long() -> String {
    format!(
        "the aliases in this file refer to more than {} MiB of text: save the objects without aliases",
        MAX_PARSED_AGAIN >> 20
    )
}

/// The names after `sign` where a value can begin.
fn names(text: &[u8], sign: u8) -> impl Iterator<Item = &[u8]> {
    memchr::memchr_iter(sign, text).filter_map(move |at| {
        let is_value = matches!(text.get(at.checked_sub(1)?)?, b' ' | b',' | b'[' | b'{');
        let rest = &text[at + 1..];
        let is_end = |byte: &u8| byte.is_ascii_whitespace() || b",[]{}".contains(byte);
        let name = &rest[..rest.iter().position(is_end).unwrap_or(rest.len())];
        (is_value && !name.is_empty()).then_some(name)
    })
}

#[cfg(test)]
mod tests;
