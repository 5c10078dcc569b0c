//! The logs of platforms, and the plain format.

use netenf_flows::{Options, Record, plain};
use netenf_learn::classify::classify;
use rstest::rstest;

use crate::recording::{input, replay, replay_text};

fn sample(file: &str) -> String {
    std::fs::read_to_string(netenf_testkit::testdata("platforms/logs").join(file)).unwrap()
}

#[rstest]
#[case::translated("envoy.log", 0, "", "", "10.244.1.10 10.244.2.15 8080 Open(Tcp)")]
#[case::gateway(
    "envoy.log",
    0,
    "10.244.1.10:41501",
    "192.0.2.1:9",
    "10.244.1.10 10.244.2.15 8080 Open(Tcp)"
)]
#[case::forwarded_for("envoy.log", 1, ":41001", ":0", "? 10.244.2.15 8080 Open(Tcp)")]
#[case::header(
    "envoy.log",
    1,
    "(linux)",
    "\" rbac_access_denied",
    "10.244.1.10 10.244.2.15 8080 Open(Tcp)"
)]
#[case::forbidden(
    "envoy.log",
    1,
    "via_upstream",
    "rbac_access_denied_matched_policy[none]",
    "10.244.1.10 10.244.2.15 8080 Denied(Some(Tcp))"
)]
#[case::closed_port(
    "envoy.log",
    1,
    "200 -",
    "503 URX,UF",
    "10.244.1.10 10.244.2.15 8080 Refused(Tcp, Rejected)"
)]
#[case::ipv6(
    "aws.log",
    6,
    "10.244.2.20 Dest Port: 5432 Proto TCP Verdict",
    "fd00::2 Dest Port: 53 Proto: UDP Verdict:",
    "10.244.1.10 fd00::2 53 Denied(Some(Udp))"
)]
#[case::denied_answer(
    "aws-tail.log",
    5,
    "41003;DIP: 10.244.2.20;DPORT: 5432",
    "443;DIP: 10.244.2.20;DPORT: 41003",
    "10.244.1.10 10.244.2.20 41003 Skip(Reply)"
)]
fn a_line_gives_its_connection(
    #[case] file: &str,
    #[case] line: usize,
    #[case] old: &str,
    #[case] new: &str,
    #[case] expected: &str,
) {
    let outcome = replay_text(sample(file).lines().nth(line).unwrap().replace(old, new));
    let [Record::Flow(flow)] = &outcome.records[..] else { panic!("{:?}", outcome.summary) };
    let [client, server] = [&flow.source, &flow.destination]
        .map(|end| end.address.map_or("?".to_owned(), |address| address.to_string()));
    assert_eq!(
        format!("{client} {server} {} {:?}", flow.destination_port.unwrap(), classify(flow)),
        expected
    );
}

#[rstest]
fn foreign_lines_are_counted_and_no_errors(
    #[values("gke.jsonl", "aws-old.log", "aws-tail.log", "envoy.log", "plain.jsonl")] file: &str,
    #[values(false, true)] is_strict: bool,
) {
    let foreign =
        "starting\n{\"msg\":\"ready\"}\n2026-12-01T07:59:00.000000Z\tinfo\tsds\tstarting\n";
    let text = [foreign, &sample(file), foreign].concat();
    let outcome = replay(vec![input("log", text)], Options { is_strict, ..Options::default() });
    assert_eq!(outcome.records, replay_text(sample(file)).records);
    let summary = outcome.summary;
    assert_eq!((summary.ignored, summary.bad, summary.first_bad), (6, 0, None));
}

#[rstest]
fn lines_may_be_wrapped(
    #[values("gke.jsonl", "aws.log", "envoy.log", "envoy.jsonl")] file: &str,
    #[values(|line: &str| format!("[pod/a/b] {line}\n"), |line: &str| format!("{}\n", serde_json::json!({"log": line})))]
    wrap: fn(&str) -> String,
) {
    let outcome = replay_text(sample(file).lines().map(wrap).collect::<String>());
    assert_eq!((outcome.records, outcome.summary.bad), (replay_text(sample(file)).records, 0));
}

#[test]
fn a_file_with_only_foreign_lines_is_refused() {
    let options = Options { format: Some(&plain::FORMAT), ..Options::default() };
    let error = replay(vec![input("log", "hello")], options).errors[0].to_string();
    assert_eq!(
        error,
        "log holds no flows of the plain format: line 1 looks like plain text: hello"
    );
}

#[rstest]
#[case::semicolons(",", ";")]
#[case::tabs(",", "\t")]
#[case::spaces(",", " , ")]
#[case::title("time,client", "Connections,,\n\nTime,CLIENT")]
#[case::empty_rows("\n", "\r\n,,,,,\r\n")]
#[case::quotes("TCP,allow", "\"tcp\",\"Allow\",\"a, \"\"b\"\"\"")]
#[case::numbers("5432,TCP", "5432.0,6")]
#[case::no_zone("2026-12-01T08:00:00Z", "2026/12/01 8:00")]
#[case::offset("T08:00:00Z", " 09:00:00 +0100")]
#[case::seconds("2026-12-01T08:00:00Z", "1796112000.0")]
#[case::milliseconds("2026-12-01T08:00:00Z", "1796112000000")]
fn csv_gives_the_records_of_json(#[case] old: &str, #[case] new: &str) {
    let outcome = replay_text(sample("plain.csv").replace(old, new));
    assert_eq!(
        (outcome.records, outcome.summary.bad),
        (replay_text(sample("plain.jsonl")).records, 0)
    );
}

#[rstest]
#[case(
    "plain.csv",
    "2026-12-01T",
    "01/12/2026 ",
    "2: time is \"01/12/2026 08:00:00Z\"; expected a time like"
)]
#[case("plain.csv", "server", "target", "1: the header lacks the column server")]
#[case("plain.csv", "verdict", "port", "1: the header repeats the column port")]
#[case("plain.csv", "5432", "9.000", "3: port is \"9.000\"")]
#[case("plain.csv", "TCP", "TCP.", "2: protocol is \"TCP.\"")]
#[case("plain.csv", "deny", "no", "4: verdict is \"no\"")]
#[case("plain.jsonl", "shop/pod/", "", "2: server is \"db-0\"")]
#[case("gke.jsonl", "5432", "-1", "2: dest_port: invalid value")]
#[case("aws.log", " Verdict DENY", "", "7: Verdict is missing")]
#[case("envoy.log", " - default", "", "1: the line is cut off")]
fn a_broken_line_names_the_cause(
    #[case] file: &str,
    #[case] old: &str,
    #[case] new: &str,
    #[case] expected: &str,
) {
    let (location, reason) = replay_text(sample(file).replace(old, new)).summary.first_bad.unwrap();
    let message = format!("{}: {reason}", location.line);
    assert!(message.starts_with(expected), "{message}");
}

#[rstest]
fn an_exported_event_keeps_its_time(
    #[values("2026-12-01 08:00:00.250,", "1796112000250,", "2026-12-01T08:00:00.250Z ")]
    prefix: &str,
) {
    let log = sample("aws-tail.log");
    let outcome = replay_text([prefix, &log[log.find("Node: ").unwrap()..]].concat());
    assert_eq!(outcome.records, replay_text(sample("aws-events.json")).records);
}
