//! Inputs without flows: the error describes their content.

use std::io::{self, Read};

use netenf_flows::{Content, Format, Input, Options, ReplayError, goldmane, hubble};
use rstest::rstest;

use crate::recording::{GOLDMANE, HUBBLE, ZTUNNEL, fixture, input, reader, replay, replay_text};

#[rstest]
#[case::empty("", "it is empty")]
#[case::blank("\n  \n", "it is empty")]
#[case::yaml("foo:\n  bar: 1\n", "line 1 looks like YAML")]
#[case::manifest(
    "apiVersion: apps/v1\nkind: Deployment\n",
    "line 1 looks like a Kubernetes object (kind: Deployment)"
)]
#[case::object_of_kubectl(
    "{\n    \"apiVersion\": \"v1\",\n    \"items\": [],\n    \"kind\": \"List\"\n}\n",
    "line 1 looks like a Kubernetes object (kind: List)"
)]
#[case::array("[1, 2]", "line 1 looks like plain text: [1, 2]")]
#[case::array_of_objects("[{\"a\": 1}]", "line 1 looks like a JSON array")]
#[case::object(r#"{"a":1,"b":2}"#, "line 1 looks like a JSON object with the keys a, b")]
#[case::html("<html>", "line 1 looks like HTML or XML")]
#[case::binary("\x01\0\0\n", "line 1 looks like binary data")]
#[case::text("\n\nhello\n", "line 3 looks like plain text: hello")]
#[case::table("NAME    READY\nweb-1   1/1\n", "line 1 looks like a table of kubectl get")]
fn the_error_describes_the_content(#[case] text: &str, #[case] expected: &str) {
    let outcome = replay_text(text);
    let message = match &outcome.errors[..] {
        [error @ ReplayError::NoFlows { .. }] => error.to_string(),
        other => panic!("{other:?}"),
    };
    assert_eq!(
        message,
        format!("rec holds no flows of Hubble, Goldmane, ztunnel or a known log: {expected}")
    );
}

#[rstest]
#[case::hubble(
    &goldmane::FORMAT,
    HUBBLE,
    "rec holds no flows of Goldmane: line 1 looks like a record of Hubble"
)]
#[case::goldmane(
    &hubble::FORMAT,
    GOLDMANE,
    "rec holds no flows of Hubble: line 1 looks like a record of Goldmane"
)]
#[case::ztunnel(
    &hubble::FORMAT,
    ZTUNNEL,
    "rec holds no flows of Hubble: line 1 looks like a record of ztunnel"
)]
#[case::broken(
    &hubble::FORMAT,
    "{\"flow\":{\"IP\":7}}",
    "rec holds no flows of Hubble: line 1 looks like a record of Hubble"
)]
#[case::empty(&hubble::FORMAT, "", "rec holds no flows of Hubble: it is empty")]
fn the_error_names_the_required_and_the_detected_format(
    #[case] format: &'static Format,
    #[case] text: &str,
    #[case] expected: &str,
) {
    let options = Options { format: Some(format), ..Options::default() };
    let outcome = replay(vec![input("rec", text)], options);
    assert_eq!(outcome.errors.iter().map(ToString::to_string).collect::<Vec<_>>(), [expected]);
}

#[test]
fn the_error_has_the_first_broken_line() {
    let outcome = replay_text("{\"flow\":{\"IP\":7}}");
    match &outcome.errors[..] {
        [ReplayError::NoFlows { seen, first_broken: Some((location, reason)), .. }] => {
            assert_eq!(*seen, Content::Record(&hubble::FORMAT));
            assert_eq!(location.to_string(), "rec:1");
            assert_eq!(reason, "IP: invalid type: integer `7`, expected an object at column 15");
        }
        other => panic!("{other:?}"),
    }
}

#[rstest]
#[case::text("hello\n")]
#[case::other_object("{\"a\":1}\n")]
fn a_line_in_another_format_is_not_broken(#[case] text: &str) {
    let outcome = replay_text(text);
    assert!(
        matches!(&outcome.errors[..], [ReplayError::NoFlows { first_broken: None, .. }]),
        "{:?}",
        outcome.errors
    );
}

#[test]
fn the_error_counts_the_inputs() {
    let inputs = vec![input("a", "- x"), input("b", ""), input("c", "z")];
    let outcome = replay(inputs, Options::default());
    let message = outcome.errors[0].to_string();
    assert_eq!(
        message,
        "a and 2 more hold no flows of Hubble, Goldmane, ztunnel or a known log: line 1 of the first looks like YAML"
    );
}

#[test]
fn one_input_with_flows_is_enough() {
    let inputs = vec![input("bad", "hello"), Input::File(fixture("ztunnel.jsonl"))];
    let outcome = replay(inputs, Options::default());
    assert!(outcome.errors.is_empty());
    assert_eq!(outcome.summary.inputs[0].content, Some(Content::Text("hello".into())));
}

#[test]
fn lines_of_a_known_source_without_flows_are_enough() {
    let outcome = replay_text(r#"{"scope":"ztunnel::xds","message":"started"}"#);
    assert!(outcome.errors.is_empty() && outcome.records.is_empty());
    assert_eq!(outcome.summary.inputs[0].content, None);
}

#[test]
fn a_replay_without_inputs_is_no_error() {
    let outcome = replay(vec![], Options::default());
    assert!(outcome.errors.is_empty() && outcome.records.is_empty());
}

/// Reads endlessly, and fails the test if more than 64 MiB are read.
struct Endless {
    pattern: &'static [u8],
    read: usize,
}

impl Read for Endless {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        for (at, byte) in buffer.iter_mut().enumerate() {
            *byte = self.pattern[(self.read + at) % self.pattern.len()];
        }
        self.read += buffer.len();
        assert!(self.read < 64 << 20, "the input is not abandoned");
        Ok(buffer.len())
    }
}

#[rstest]
#[case::one_line(b"x")]
#[case::one_object(b"{\"a\":")]
#[case::lines(b"x\n")]
#[case::objects(b"{\"a\":1}\n")]
#[case::documents(b"{\n\"a\": 1\n}\n")]
#[case::manifests(b"---\napiVersion: v1\nkind: Pod\n")]
#[case::html(b"<p>\n")]
fn an_endless_input_without_flows_is_abandoned(#[case] pattern: &'static [u8]) {
    let outcome = replay(vec![reader("rec", Endless { pattern, read: 0 })], Options::default());
    assert!(matches!(&outcome.errors[..], [ReplayError::NoFlows { .. }]), "{:?}", outcome.errors);
}
