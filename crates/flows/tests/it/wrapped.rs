//! Recordings as other tools save them give the same records as the source's own output.

use netenf_flows::{Format, Options, hubble, ztunnel};
use rstest::rstest;
use serde_json::{Value, json};

use crate::recording::{HUBBLE, Outcome, fixture, input, lines, replay, replay_text};

const TIME: &str = "2026-11-30T01:51:53.838508000Z";

/// Writes each line in another form.
fn each(lines: &[String], wrap: impl Fn(&str) -> String) -> String {
    lines.iter().map(|line| wrap(line) + "\n").collect()
}

fn utf16(lines: &[String]) -> Vec<u8> {
    let text = format!("\u{feff}{}", lines.join("\r\n"));
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn grep(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("node-a/flows.jsonl:{line}")).into()
}

fn grep_with_context(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("flows-1.jsonl-12-{line}")).into()
}

fn kubectl_logs(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("[pod/cilium-x2k9q/export] {TIME} {line}")).into()
}

fn kubectl_logs_with_notice(lines: &[String]) -> Vec<u8> {
    let notice = "Defaulted container \"export\" out of: export, config (init)\n";
    [notice, &lines.join("\n")].concat().into()
}

fn stern(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("\u{1b}[36mcilium-x2k9q\u{1b}[0m export {line}")).into()
}

fn event_stream(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("data: {line}\n")).into()
}

fn docker(lines: &[String]) -> Vec<u8> {
    let entry = |line: &str| json!({"log": format!("{line}\n"), "stream": "stdout", "time": TIME});
    each(lines, |line| entry(line).to_string()).into()
}

fn journald(lines: &[String]) -> Vec<u8> {
    each(lines, |line| json!({"PRIORITY": "6", "MESSAGE": line}).to_string()).into()
}

fn journald_with_bytes(lines: &[String]) -> Vec<u8> {
    each(lines, |line| json!({"MESSAGE": line.as_bytes()}).to_string()).into()
}

fn logcli(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("{TIME} {{app=\"hubble\", node=\"n1\"}} {line}")).into()
}

fn logcli_jsonl(lines: &[String]) -> Vec<u8> {
    let entry = |line: &str| json!({"labels": {"app": "x"}, "line": line, "timestamp": TIME});
    each(lines, |line| entry(line).to_string()).into()
}

fn loki_api(lines: &[String]) -> Vec<u8> {
    let values = |lines: &[String]| -> Vec<Value> {
        lines.iter().map(|line| json!(["1796003513838508000", line])).collect()
    };
    let (first, second) = lines.split_at(7);
    let streams = json!([
        {"stream": {"app": "a"}, "values": values(first)},
        {"stream": {"app": "b"}, "values": values(second)},
    ]);
    let result = json!({"resultType": "streams", "result": streams, "stats": {"summary": {}}});
    json!({"status": "success", "data": result}).to_string().into()
}

fn grafana(lines: &[String]) -> Vec<u8> {
    let entries: Vec<Value> = lines
        .iter()
        .map(|line| json!({"line": line, "timestamp": "1796003513838508000"}))
        .collect();
    format!("{:#}", Value::Array(entries)).into()
}

/// A hit of a search whose document has these fields.
fn hit(document: &Value) -> Value {
    json!({"_index": "logs-1", "_id": "x", "_score": 1.0, "_source": document})
}

fn hits(lines: &[String]) -> Vec<u8> {
    each(lines, |line| hit(&json!({"@timestamp": TIME, "message": line})).to_string()).into()
}

fn hits_with_parsed_documents(lines: &[String]) -> Vec<u8> {
    each(lines, |line| hit(&serde_json::from_str(line).unwrap()).to_string()).into()
}

fn array_of_hits(lines: &[String]) -> Vec<u8> {
    let hits: Vec<Value> = lines.iter().map(|line| hit(&json!({"log": line}))).collect();
    Value::Array(hits).to_string().into()
}

fn search_result(lines: &[String]) -> Vec<u8> {
    let hits: Vec<Value> = lines.iter().map(|line| hit(&json!({"log": line}))).collect();
    let result = json!({"took": 3, "hits": {"total": {"value": 60}, "hits": hits}});
    format!("{result:#}\n{result}").into()
}

fn filebeat(lines: &[String]) -> Vec<u8> {
    each(lines, |line| json!({"@timestamp": TIME, "message": line}).to_string()).into()
}

fn docker_in_a_search_index(lines: &[String]) -> Vec<u8> {
    let entry = |line: &str| json!({"log": format!("{line}\n"), "stream": "stdout"}).to_string();
    each(lines, |line| hit(&json!({"message": entry(line)})).to_string()).into()
}

fn container_runtime_in_loki(lines: &[String]) -> Vec<u8> {
    each(lines, |line| json!({"line": format!("{TIME} stdout F {line}")}).to_string()).into()
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

fn one_column(lines: &[String]) -> Vec<u8> {
    each(lines, quoted).into()
}

fn several_columns(lines: &[String]) -> Vec<u8> {
    each(lines, |line| format!("{TIME},{},\"a, b\"", quoted(line))).into()
}

#[rstest]
#[case::utf16(utf16, 0)]
#[case::grep(grep, 0)]
#[case::grep_with_context(grep_with_context, 0)]
#[case::kubectl_logs(kubectl_logs, 0)]
#[case::kubectl_logs_with_notice(kubectl_logs_with_notice, 1)]
#[case::stern(stern, 0)]
#[case::event_stream(event_stream, 0)]
#[case::docker(docker, 0)]
#[case::journald(journald, 0)]
#[case::journald_with_bytes(journald_with_bytes, 0)]
#[case::logcli(logcli, 0)]
#[case::logcli_jsonl(logcli_jsonl, 0)]
#[case::loki_api(loki_api, 0)]
#[case::grafana(grafana, 0)]
#[case::hits(hits, 0)]
#[case::hits_with_parsed_documents(hits_with_parsed_documents, 0)]
#[case::array_of_hits(array_of_hits, 0)]
#[case::filebeat(filebeat, 0)]
#[case::docker_in_a_search_index(docker_in_a_search_index, 0)]
#[case::container_runtime_in_loki(container_runtime_in_loki, 0)]
#[case::one_column(one_column, 0)]
#[case::several_columns(several_columns, 0)]
fn every_form_gives_the_same_records(
    #[values(("hubble.jsonl", &hubble::FORMAT), ("ztunnel.jsonl", &ztunnel::FORMAT))] source: (
        &str,
        &'static Format,
    ),
    #[case] wrap: fn(&[String]) -> Vec<u8>,
    #[case] bad: u64,
) {
    let (recording, format) = source;
    let lines = lines(recording);
    let expected = replay_text(lines.join("\n"));
    for format in [None, Some(format)] {
        let options = Options { format, ..Options::default() };
        let outcome = replay(vec![input("rec", wrap(&lines))], options);
        assert_eq!(outcome.summary.bad, bad, "{:?}", outcome.summary.first_bad);
        assert_eq!(outcome.records, expected.records);
    }
}

#[test]
fn reads_several_answers_of_an_api() {
    let lines = lines("hubble.jsonl");
    let expected = replay_text(lines.join("\n")).records;
    let outcome = replay_text(search_result(&lines));
    assert_eq!(outcome.summary.bad, 0, "{:?}", outcome.summary.first_bad);
    assert_eq!(outcome.records, [&expected[..], &expected].concat());
}

/// The text that ztunnel writes for the event of a JSON line. Addresses and ids have no quotes.
fn text_line(line: &str) -> String {
    let event: serde_json::Map<String, Value> = serde_json::from_str(line).unwrap();
    let fields = |event: &serde_json::Map<String, Value>| {
        let fields = event.iter().filter_map(|(key, value)| match value {
            _ if ["level", "time", "scope", "message"].contains(&key.as_str()) => None,
            Value::Object(_) => None,
            Value::String(text)
                if key.ends_with("addr") || ["id", "peer", "wl"].contains(&&**key) =>
            {
                Some(format!("{key}={text}"))
            }
            value => Some(format!("{key}={value}")),
        });
        fields.collect::<Vec<_>>().join(" ")
    };
    let text = |key: &str| event[key].as_str().unwrap();
    let spans = event.iter().filter_map(|(name, value)| {
        value.as_object().map(|span| format!(":{name}{{{}}}", fields(span)))
    });
    let spans: String = spans.collect();
    let target = text("scope").trim_start_matches("ztunnel::");
    let message = text("message");
    format!("{}\t{}\t{target}{spans}\t{message}\t{}", text("time"), text("level"), fields(&event))
}

fn assert_equal_to_json(lines: &[String]) {
    let json = replay_text(lines.join("\n"));
    let text = replay_text(each(lines, text_line));
    assert_eq!(text.summary.bad, 0, "{:?}", text.summary.first_bad);
    assert_eq!(text.records, json.records);
    assert_eq!(text.summary.ignored, json.summary.ignored);
}

#[test]
fn the_text_log_of_ztunnel_gives_the_same_records_as_json() {
    assert_equal_to_json(&lines("ztunnel.jsonl"));
}

#[test]
#[ignore = "needs ../shared; `make test-all` runs it"]
fn the_text_log_of_a_real_ztunnel_gives_the_same_records_as_json() {
    let Some(shared) = netenf_testkit::shared() else { return };
    let cases = std::fs::read_to_string(shared.join("corpora/flows/ztunnel.jsonl")).unwrap();
    let genuine = cases.lines().map(|case| {
        let case: Value = serde_json::from_str(case).unwrap();
        case["line"].as_str().unwrap().to_owned()
    });
    assert_equal_to_json(&genuine.collect::<Vec<_>>());
}

fn counts(outcome: &Outcome) -> (usize, u64) {
    (outcome.records.len(), outcome.summary.bad)
}

#[rstest]
#[case::json(format!("{HUBBLE}\n{HUBBLE}\n{}", &HUBBLE[..40]), "the JSON text is cut off after 40 bytes (`jq -c .` prints one text per line)")]
#[case::docker(
    {
        let line = json!({"log": HUBBLE}).to_string();
        format!("{line}\n{line}\n{}", &line[..50])
    },
    "the JSON text is cut off after 50 bytes (`jq -c .` prints one text per line)"
)]
fn counts_a_truncated_last_line(#[case] text: String, #[case] reason: &str) {
    let outcome = replay_text(text);
    assert_eq!(counts(&outcome), (2, 1));
    let (location, first_bad) = outcome.summary.first_bad.unwrap();
    assert_eq!((location.to_string().as_str(), first_bad.as_str()), ("rec:3", reason));
}

#[test]
fn a_line_in_another_form_is_read_too() {
    let docker = json!({"log": HUBBLE}).to_string();
    let text = format!("{HUBBLE}\n{docker}\n{HUBBLE}\nflows.jsonl:{HUBBLE}\n{docker}\n");
    assert_eq!(counts(&replay_text(text)), (5, 0));
}

#[test]
fn counts_blank_wrapped_lines() {
    let line = |text: &str| json!({"log": text}).to_string();
    let text = [line(HUBBLE), line("\n"), line(HUBBLE), line("nonsense")].join("\n");
    let outcome = replay_text(text);
    assert_eq!((counts(&outcome), outcome.summary.blank), ((2, 1), 1));
    let reason = outcome.summary.first_bad.unwrap().1;
    assert_eq!(reason, "not a record of Hubble: it looks like plain text: nonsense");
}

#[test]
fn reads_whisker() {
    let flow = |reporter: &str| {
        json!({"start_time": "2026-10-01T08:00:00Z", "source_name": "web-*", "source_namespace": "shop",
            "dest_name": "api-*", "dest_namespace": "shop", "protocol": "tcp", "dest_port": 8080,
            "reporter": reporter, "action": "Allow"})
    };
    let flows = [flow("Src"), flow("Dst")];
    let lines = replay_text(format!("{}\n{}", flows[0], flows[1]));
    let page = json!({"total": {"totalResults": 2, "totalPages": 1}, "items": flows});
    for text in [page.to_string(), format!("{page:#}")] {
        let outcome = replay_text(text);
        assert_eq!(counts(&outcome), (2, 0));
        assert_eq!(outcome.records, lines.records);
    }
}

#[test]
fn the_raw_text_of_a_wrapped_record_is_the_record() {
    let outcome = replay_text(docker(&lines("hubble.jsonl")));
    assert_eq!(
        outcome.texts,
        replay(vec![netenf_flows::Input::File(fixture("hubble.jsonl"))], Options::default()).texts
    );
}
