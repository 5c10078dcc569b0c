//! Counts, locations, formats and limits of a replay.

use std::assert_matches;
use std::io::{self, Read};

use netenf_flows::{Input, Options, Progress, Replay, ReplayError, goldmane, hubble, ztunnel};
use rstest::rstest;

use crate::recording::{
    GOLDMANE, HUBBLE, Outcome, SlowReader, ZTUNNEL, fixture, input, reader, replay, replay_text,
};

const ZTUNNEL_TEXT: &str = "2026-04-01T14:01:02.476412Z\tinfo\taccess\tconnection complete\t\
    src.addr=10.1.0.6:40000 dst.addr=10.1.0.7:80 direction=\"inbound\" bytes_sent=1 bytes_recv=2 duration=\"3ms\"";

const AGENT_EVENT: &str = r#"{"agent_event":{},"node_name":"n1"}"#;

fn counts(outcome: &Outcome) -> (u64, u64, u64, u64) {
    let summary = &outcome.summary;
    (summary.records, summary.blank, summary.ignored, summary.bad)
}

#[test]
fn counts_every_line_once() {
    let outcome = replay_text(format!("\n{HUBBLE}\n  \r\nnonsense\n{AGENT_EVENT}\r\n{{\n{HUBBLE}"));
    assert_eq!(counts(&outcome), (2, 2, 1, 2));
    assert_eq!(outcome.locations, ["rec:2", "rec:7"]);
    assert_eq!(outcome.texts, [HUBBLE, HUBBLE]);
    let (location, reason) = outcome.summary.first_bad.unwrap();
    assert_eq!(location.to_string(), "rec:4");
    assert_eq!(reason, "not a record of Hubble: it looks like plain text: nonsense");
}

#[rstest]
#[case::message_of_the_recorder("time=\"10:00\" level=warning msg=\"reconnecting\"\n", 0, None)]
#[case::other_event("{\"level\":\"info\",\"msg\":\"started\"}\n", 0, None)]
#[case::still_written(&HUBBLE[..40], 0, Some(2))]
#[case::cut_off_earlier(&format!("{}\n", &HUBBLE[..40]), 1, None)]
#[case::end_of_a_record(&format!("{}\n", &HUBBLE[40..]), 1, None)]
#[case::other_source(&format!("{GOLDMANE}\n"), 1, None)]
#[case::invalid_field("{\"flow\":5}\n", 1, None)]
#[case::invalid_field_without_a_line_end("{\"flow\":5}", 1, None)]
fn only_a_line_that_may_be_a_flow_is_unreadable(
    #[case] line: &str,
    #[case] unreadable: u64,
    #[case] cut_off: Option<u64>,
) {
    let outcome = replay_text(format!("{HUBBLE}\n{line}"));

    let input = &outcome.summary.inputs[0];
    assert_eq!(input.unreadable, unreadable);
    assert_eq!(input.cut_off, cut_off);
    assert_eq!(input.problem().is_some(), unreadable > 0);
}

/// Log rotation leaves NUL bytes at the start of a log. A crash of the machine leaves them where it
/// cut off a line, and the next line follows at once.
#[rstest]
#[case::hubble(HUBBLE)]
#[case::goldmane(GOLDMANE)]
#[case::ztunnel(ZTUNNEL)]
#[case::ztunnel_text(ZTUNNEL_TEXT)]
fn nul_bytes_separate_lines(#[case] line: &str) {
    let nul = |length| io::repeat(0).take(length);
    let text = |text: String| io::Cursor::new(text.into_bytes());
    let cut_off = &line[..line.len() / 2];
    let log = nul(40 << 20)
        .chain(text(format!("{line}\n{line}\n")))
        .chain(nul(300 << 10))
        .chain(text(format!("{line}\n{cut_off}")))
        .chain(nul(4096))
        .chain(text(format!("{line}\n\0")));
    let outcome = replay(vec![reader("rec", log)], Options::default());
    assert_eq!(counts(&outcome), (4, 0, 0, 1));
    assert_eq!(outcome.locations, ["rec:1", "rec:2", "rec:3", "rec:5"]);
}

#[test]
fn a_bad_line_is_an_error_in_a_strict_replay() {
    let options = Options { is_strict: true, ..Options::default() };
    let outcome = replay(vec![input("rec", format!("{HUBBLE}\n{{\"flow\":5}}\n"))], options);
    assert_eq!(outcome.records.len(), 1);
    match &outcome.errors[..] {
        [error @ ReplayError::Parse { .. }] => assert_eq!(
            error.to_string(),
            "rec:2: flow: invalid type: integer `5`, expected an object at column 9"
        ),
        other => panic!("{other:?}"),
    }
}

#[test]
fn detects_the_format_of_each_input() {
    let inputs =
        vec![input("a", HUBBLE), input("b", ZTUNNEL), input("c", GOLDMANE), input("d", HUBBLE)];
    let outcome = replay(inputs, Options::default());
    assert_eq!(outcome.locations, ["a:1", "b:1", "c:1", "d:1"]);
    let formats: Vec<_> = outcome.summary.inputs.iter().map(|input| input.format).collect();
    let expected = [&hubble::FORMAT, &ztunnel::FORMAT, &goldmane::FORMAT, &hubble::FORMAT];
    assert_eq!(formats, expected.map(Some));
}

#[test]
fn the_required_format_applies_to_all_lines() {
    let options = Options { format: Some(&goldmane::FORMAT), ..Options::default() };
    let outcome = replay(vec![input("rec", format!("{HUBBLE}\n{GOLDMANE}\n{HUBBLE}"))], options);
    assert_eq!(outcome.locations, ["rec:2"]);
    assert_eq!(counts(&outcome), (1, 0, 0, 2));
}

#[test]
fn finds_a_flow_after_unknown_lines() {
    let outcome = replay_text(format!("{}{HUBBLE}", "starting\n".repeat(4095)));
    assert_eq!(counts(&outcome), (1, 0, 0, 4095));
    let reason = outcome.summary.first_bad.unwrap().1;
    assert_eq!(reason, "not a record of a known source: it looks like plain text: starting");
}

#[test]
fn abandons_an_input_without_flows_and_reads_the_next() {
    let endless = io::repeat(b'\n').take(100).chain(io::Cursor::new("x\n")).chain(Noise);
    let inputs = vec![reader("noise", endless), input("good", HUBBLE)];
    let outcome = replay(inputs, Options::default());
    assert_eq!(counts(&outcome), (1, 100, 0, 4096));
    let [noise, good] = &outcome.summary.inputs[..] else { panic!("{:?}", outcome.summary) };
    assert!(noise.is_abandoned && !good.is_abandoned);
    assert_eq!(noise.content.as_ref().map(ToString::to_string).as_deref(), Some("plain text: x"));
    assert_eq!((noise.format, good.format, &good.content), (None, Some(&hubble::FORMAT), &None));
}

/// An endless reader of lines `x`.
struct Noise;

impl Read for Noise {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        for pair in buffer.chunks_mut(2) {
            pair.copy_from_slice(&b"x\n"[..pair.len()]);
        }
        Ok(buffer.len() / 2 * 2)
    }
}

#[rstest]
#[case::byte_order_mark(format!("\u{feff}{HUBBLE}\n{HUBBLE}\n"))]
#[case::white_space(format!("\r\n\n \t{HUBBLE}\r\n{HUBBLE}   \n\n"))]
#[case::split_by_the_runtime(format!(
    "2026-11-30T01:51:53.1Z stdout P {}\n2026-11-30T01:51:53.1Z stderr F \n2026-11-30T01:51:53.1Z stdout F {}\n\
     2026-11-30T01:51:53.1Z stdout F {HUBBLE}\n",
    &HUBBLE[..30], &HUBBLE[30..]
))]
fn removes_everything_around_a_record(#[case] text: String) {
    let outcome = replay_text(text);
    assert_eq!(outcome.summary.bad, 0);
    let texts: Vec<_> = outcome.texts.iter().map(|text| text.trim_start()).collect();
    assert_eq!(texts, [HUBBLE, HUBBLE]);
}

#[test]
fn a_split_line_without_its_end_is_bad() {
    let text = format!("{ZTUNNEL}\n2026-11-30T01:51:53.1Z stdout P {{\"scope\"");
    let outcome = replay_text(text);
    let (location, reason) = outcome.summary.first_bad.unwrap();
    assert_eq!(location.to_string(), "rec:2");
    assert_eq!(reason, "the container runtime split the line, and its end is missing");
}

#[test]
fn reads_a_slow_pipe_to_its_end() {
    let text = format!("{HUBBLE}\n\n{HUBBLE}\n{HUBBLE}");
    let outcome = replay(vec![reader("pipe", SlowReader::new(text))], Options::default());
    assert_eq!(outcome.locations, ["pipe:1", "pipe:3", "pipe:4"]);
}

#[test]
fn reads_lines_longer_than_the_buffer() {
    let padded = |length| format!("{}{}", &HUBBLE[..HUBBLE.len() - 1], " ".repeat(length) + "}");
    let lines: Vec<_> = (0..40).map(|number| padded(number * 20_011)).collect();
    let outcome = replay_text(lines.join("\n"));
    assert_eq!(outcome.texts, lines);
}

#[rstest]
#[case::at_the_limit(HUBBLE.len(), 0)]
#[case::over_the_limit(HUBBLE.len() - 1, 1)]
fn the_longest_line_is_at_the_limit(#[case] max_line: usize, #[case] bad: u64) {
    let text = format!("{ZTUNNEL}\n{HUBBLE}\n{HUBBLE}");
    for text in [text.clone(), text + "\n"] {
        let options = Options { max_line, format: Some(&hubble::FORMAT), ..Options::default() };
        let outcome = replay(vec![input("rec", text)], options);
        assert_eq!(counts(&outcome), (2 - 2 * bad, 0, 0, 1 + 2 * bad));
    }
}

#[test]
fn progress_counts_the_bytes_of_files() {
    let size = fixture("hubble.jsonl").metadata().unwrap().len();
    let files = || vec![Input::File(fixture("hubble.jsonl")), Input::File(fixture("hubble.jsonl"))];
    let mut replay = Replay::new(files(), Options::default()).unwrap();
    assert_eq!(replay.progress(), Progress { read: 0, total: Some(2 * size) });
    while replay.next().unwrap().is_some() {}
    assert_eq!(replay.progress(), Progress { read: 2 * size, total: Some(2 * size) });
    let mut inputs = files();
    inputs.push(input("pipe", HUBBLE));
    let replay = Replay::new(inputs, Options::default()).unwrap();
    assert_eq!(replay.progress().total, None);
}

#[test]
fn returns_none_again_after_the_end() {
    let mut replay = Replay::new(vec![input("rec", HUBBLE)], Options::default()).unwrap();
    assert!(replay.next().unwrap().is_some());
    for _ in 0..3 {
        assert!(replay.next().unwrap().is_none());
    }
}

#[rstest]
#[case::missing("no/such/file")]
#[case::folder("src")]
fn an_input_must_be_an_existing_file(#[case] path: &str) {
    let inputs = vec![Input::File(fixture("hubble.jsonl")), Input::from_argument(path)];
    match Replay::new(inputs, Options::default()).map(|_| ()) {
        Err(error @ ReplayError::Open { .. }) => {
            assert_eq!(error.to_string(), format!("cannot open the recording {path}"));
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_dash_is_standard_input() {
    assert_matches!(Input::from_argument("-"), Input::Stdin);
    assert_eq!(Input::from_argument("-").name(), "standard input");
    assert_eq!(Input::from_argument("./-").name(), "./-");
}

#[rstest]
fn threads_change_no_record_and_no_count(
    #[values(HUBBLE, GOLDMANE, ZTUNNEL)] line: &str,
    #[values("", "\r\n", "nonsense\n", "{\"flow\":", "\0\0\0", "2026-01-01T00:00:00.0Z stdout F ")]
    between: &str,
) {
    // Lines of one length with different content, in several chunks.
    let lines = (0..(700 << 10) / line.len()).map(|number| {
        let between = if number % 97 == 96 { between } else { "" };
        format!("{between}{}\n", line.replace("80", &(10 + number % 90).to_string()))
    });
    let text: String = lines.collect();
    let [alone, together] = [0, 3].map(|threads| {
        replay(vec![input("rec", text.clone())], Options { threads, ..Options::default() })
    });
    assert_ne!(alone.records[0], alone.records[1]);
    assert_eq!(alone.records, together.records);
    assert_eq!((alone.summary, alone.locations), (together.summary, together.locations));
}

#[test]
fn threads_report_a_failed_read_after_the_records_before_it() {
    let folder = std::fs::File::open(fixture("")).unwrap();
    let stream = io::Cursor::new(format!("{HUBBLE}\n").repeat(9_000)).chain(folder);
    let outcome = replay(vec![reader("rec", stream)], Options { threads: 3, ..Options::default() });
    assert_eq!(outcome.records.len(), 9_000);
    assert_matches!(outcome.errors[..], [ReplayError::Read { line: 9_000, .. }]);
}
