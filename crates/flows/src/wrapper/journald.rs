//! `journalctl -o json`: `{"MESSAGE":"LINE",…}`. A text with control characters is a list of bytes.

use serde::Deserialize;

use super::{parse_object, push};
use crate::proto_json::Text;

#[derive(Deserialize)]
struct JournalEntry<'a> {
    #[serde(borrow, rename = "MESSAGE")]
    message: Message<'a>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Message<'a> {
    #[serde(borrow)]
    Text(Text<'a>),
    Bytes(Vec<u8>),
}

pub(super) fn unwrap(line: &[u8], lines: &mut Vec<u8>) -> bool {
    match parse_object(line) {
        Some(JournalEntry { message: Message::Text(text) }) => {
            push(text.as_str().as_bytes(), lines);
        }
        Some(JournalEntry { message: Message::Bytes(bytes) }) => push(&bytes, lines),
        None => return false,
    }
    true
}
