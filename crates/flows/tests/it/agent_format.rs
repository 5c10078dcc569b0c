//! The agent's JSON keeps everything that a source reports.

use netenf_flows::{Format, Record, goldmane, hubble, netenf, ztunnel};
use rstest::rstest;

use crate::recording::lines;

#[rstest]
#[case::hubble("hubble.jsonl", &hubble::FORMAT)]
#[case::goldmane("goldmane.jsonl", &goldmane::FORMAT)]
#[case::ztunnel("ztunnel.jsonl", &ztunnel::FORMAT)]
fn records_survive_a_round_trip(#[case] recording: &str, #[case] format: &'static Format) {
    for line in lines(recording) {
        let record = format.decoder().decode(line.as_bytes()).unwrap();
        let json = match &record {
            Some(Record::Flow(flow)) => netenf::encode_flow(flow.clone()),
            Some(Record::Lost(lost)) => netenf::encode_loss(lost.clone()),
            Some(Record::NodeStatus(_)) | None => continue,
        };
        let mut decoder = Format::detect(json.as_bytes()).unwrap().decoder();
        assert_eq!(decoder.decode(json.as_bytes()).unwrap(), record, "{json}");
    }
}
