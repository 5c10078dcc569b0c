//! The JSON that `kubectl netenf flows` prints for a cluster. The agent does not keep the records of
//! its source, so this is their decoded form.

use std::sync::Arc;

use netenf_learn::{LostEvents, Observation, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Decode, Format};
use crate::time::parse_rfc3339;
use crate::{DecodeError, Record, error};
use flow::Flow;

mod endpoint;
mod flow;
mod word;

/// The format of the agent's flows.
pub static FORMAT: Format = Format {
    name: "netenf",
    provider: "netenf",
    provider_alias: "agent",
    provider_help: "The agent: flows -o json on a cluster",
    is_message: |keys| keys.has_any(&["observation", "lostObservations"]),
    is_flow: |_| false,
    text_output: |_| None,
    new_decoder: || Box::new(Decoder),
};

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    observation: Option<Flow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lost_observations: Option<Loss>,
}

#[derive(Serialize, Deserialize)]
struct Loss {
    count: u64,
    origin: Arc<str>,
    node: Option<Arc<str>>,
}

#[derive(Debug)]
struct Decoder;

/// A flow as one line of JSON.
pub fn encode_flow(flow: Observation) -> String {
    encode(flow.time, Line { observation: Some(flow.into()), ..Line::default() })
}

/// A loss as one line of JSON.
pub fn encode_loss(lost: LostEvents) -> String {
    let LostEvents { count, origin, node, time } = lost;
    encode(time, Line { lost_observations: Some(Loss { count, origin, node }), ..Line::default() })
}

fn encode(time: Option<Timestamp>, line: Line) -> String {
    let time = time.and_then(|time| jiff::Timestamp::from_nanosecond(time.0.into()).ok());
    // All keys are strings, so serializing cannot fail.
    serde_json::to_string(&Line { time: time.map(|it| it.to_string()), ..line }).unwrap_or_default()
}

// === impl Decoder ===

impl Decode for Decoder {
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        if !FORMAT.has_object(line)? {
            return Ok(None);
        }
        let Line { time, observation, lost_observations } = error::parse(error::text(line)?)?;
        let invalid = || DecodeError::Parse { reason: "time: not RFC 3339".to_owned(), column: 1 };
        let time = time.map(|text| parse_rfc3339(&text).ok_or_else(invalid)).transpose()?;
        match (observation, lost_observations) {
            (Some(flow), _) => Ok(Some(Record::Flow(Observation { time, ..flow.into() }))),
            (None, Some(Loss { count, origin, node })) => {
                Ok(Some(Record::Lost(LostEvents { count, origin, node, time })))
            }
            (None, None) => Err(DecodeError::wrong_format(&FORMAT, line)),
        }
    }
}
