//! Loki: `logcli -o jsonl` and Grafana's download (`{"line":"LINE",…}`), and the streams in answers
//! of its API (`{"stream":{…},"values":[["TIME","LINE"],…]}`).

use serde::Deserialize;
use serde_json::value::RawValue;

use super::{parse_object, push};
use crate::proto_json::Text;

#[derive(Deserialize)]
struct LokiEntry<'a> {
    #[serde(borrow)]
    line: Option<Text<'a>>,
    /// Time, line and, in newer versions, an object with metadata.
    #[serde(borrow)]
    values: Option<Vec<Vec<&'a RawValue>>>,
}

pub(super) fn unwrap(line: &[u8], lines: &mut Vec<u8>) -> bool {
    match parse_object(line) {
        Some(LokiEntry { line: Some(line), .. }) => push(line.as_str().as_bytes(), lines),
        Some(LokiEntry { values: Some(values), .. }) => {
            for value in values.iter().filter_map(|value| value.get(1)) {
                if let Ok(line) = serde_json::from_str::<Text<'_>>(value.get()) {
                    push(line.as_str().as_bytes(), lines);
                }
            }
        }
        Some(LokiEntry { line: None, values: None }) | None => return false,
    }
    true
}
