//! Docker's log driver `json-file`, and Fluent Bit: `{"log":"LINE\n","stream":"stdout","time":…}`.

use serde::Deserialize;

use super::{parse_object, push};
use crate::proto_json::Text;

#[derive(Deserialize)]
struct DockerEntry<'a> {
    #[serde(borrow)]
    log: Text<'a>,
}

pub(super) fn unwrap(line: &[u8], lines: &mut Vec<u8>) -> bool {
    let Some(DockerEntry { log }) = parse_object(line) else { return false };
    push(log.as_str().as_bytes(), lines);
    true
}
