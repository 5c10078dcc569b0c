//! The JSON that `kubectl netenf flows` prints for a cluster, and that `netenf-agent node` records:
//! the decoded form of a source's records.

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
    provider_help: "The agent: flows -o json on a cluster, or node --output",
    is_message: |keys| keys.has_any(&["observation", "lostObservations"]),
    is_flow: |_| false,
    text_output: |_| None,
    is_log: false,
    is_stateless: true,
    new_decoder: || Box::new(Decoder),
};

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    time: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    idle_since: Option<String>,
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
    let (time, idle_since) = (time_text(flow.time), time_text(flow.idle_since));
    encode(&Line { time, idle_since, observation: Some(flow.into()), ..Line::default() })
}

/// A loss as one line of JSON.
pub fn encode_loss(lost: LostEvents) -> String {
    let LostEvents { count, origin, node, time } = lost;
    let lost_observations = Some(Loss { count, origin, node });
    encode(&Line { time: time_text(time), lost_observations, ..Line::default() })
}

fn encode(line: &Line) -> String {
    // All keys are strings, so serializing cannot fail.
    serde_json::to_string(line).unwrap_or_default()
}

fn time_text(time: Option<Timestamp>) -> Option<String> {
    Some(jiff::Timestamp::from_nanosecond(time?.0.into()).ok()?.to_string())
}

// === impl Decoder ===

impl Decode for Decoder {
    fn decode(&mut self, line: &[u8]) -> Result<Option<Record>, DecodeError> {
        if !FORMAT.has_object(line)? {
            return Ok(None);
        }
        let Line { time, idle_since, observation, lost_observations } =
            error::parse(error::text(line)?)?;
        let invalid = || DecodeError::Parse { reason: "time: not RFC 3339".to_owned(), column: 1 };
        let parse = |text: Option<String>| {
            text.map(|it| parse_rfc3339(&it).ok_or_else(invalid)).transpose()
        };
        let (time, idle_since) = (parse(time)?, parse(idle_since)?);
        match (observation, lost_observations) {
            (Some(flow), _) => {
                Ok(Some(Record::Flow(Observation { time, idle_since, ..flow.into() })))
            }
            (None, Some(Loss { count, origin, node })) => {
                Ok(Some(Record::Lost(LostEvents { count, origin, node, time })))
            }
            (None, None) => Err(DecodeError::wrong_format(&FORMAT, line)),
        }
    }
}
