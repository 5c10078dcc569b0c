//! Every line through the decoder of every log: errors are safe to print, and a flow stays the same
//! in the agent's format.

use netenf_flows::{FORMATS, Record, netenf};

pub(crate) fn check(data: &[u8]) {
    for format in FORMATS.iter().filter(|format| format.is_log) {
        let mut decoder = format.decoder();
        for line in data.split(|byte| *byte == b'\n') {
            match decoder.decode(line) {
                Ok(Some(Record::Flow(flow))) => {
                    let json = netenf::encode_flow(flow.clone());
                    let decoded = netenf::FORMAT.decoder().decode(json.as_bytes());
                    assert_eq!(decoded, Ok(Some(Record::Flow(flow))));
                }
                Ok(_) => {}
                Err(error) => assert!(!error.to_string().contains(char::is_control), "{error:?}"),
            }
        }
    }
}
