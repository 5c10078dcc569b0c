//! The agent's JSON keeps everything that a source reports.

use netenf_flows::{FORMATS, Format, Record, goldmane, hubble, netenf, ztunnel};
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

#[test]
fn flows_of_logs_survive_a_round_trip() {
    let samples = std::fs::read_dir(netenf_testkit::testdata("platforms/logs")).unwrap();
    let mut text: String =
        samples.map(|entry| std::fs::read_to_string(entry.unwrap().path()).unwrap()).collect();
    // A gateway passes on a request of a client outside the cluster.
    text += &text.replace("10.244.1.10:41501", "192.0.2.1:9");
    text += &text
        .replace(r#""type": "k8s_node"}"#, r#""labels": {"cluster_name": "one"}}"#)
        .replace("},\n", "}\n");
    let mut flows = Vec::new();
    for format in FORMATS.iter().filter(|format| format.is_log) {
        let mut decoder = format.decoder();
        for line in text.lines() {
            if let Ok(Some(Record::Flow(flow))) = decoder.decode(line.as_bytes()) {
                flows.push(flow);
            }
        }
    }
    assert!(flows.iter().any(|flow| flow.is_forwarded));
    assert!(flows.iter().any(|flow| flow.log_cluster.is_some()));
    for flow in flows {
        let json = netenf::encode_flow(flow.clone());
        let decoded = netenf::FORMAT.decoder().decode(json.as_bytes());
        assert_eq!(decoded, Ok(Some(Record::Flow(flow))), "{json}");
    }
}
