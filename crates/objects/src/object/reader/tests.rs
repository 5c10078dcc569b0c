use std::io::BufReader;

use proptest::prelude::*;
use rstest::rstest;

use super::super::fields::{Fields, used_fields};
use super::*;
use crate::Index;
use crate::object::parse_objects;

const STATE: &str = include_str!("../../../tests/testdata/state.yaml");

/// The index and the diagnostics of the used fields of `text`, read in pieces of `size` bytes.
fn read_used(text: &[u8], size: usize) -> (Index, Vec<Diagnostic>) {
    let (mut index, mut diagnostics) = (Index::default(), Vec::new());
    let reader = BufReader::with_capacity(size, text);
    read_objects("in", reader, Detail::Used, &mut |entry| match entry {
        Entry::Object(object) => index.apply(object),
        Entry::Diagnostic(diagnostic) => diagnostics.push(diagnostic),
    })
    .unwrap();
    (index, diagnostics)
}

/// The same objects as JSON, on one line and indented.
fn as_json(text: &str) -> [String; 2] {
    let value: Value = serde_saphyr::from_str(text).unwrap();
    [value.to_string(), serde_json::to_string_pretty(&value).unwrap()]
}

#[test]
fn used_fields_give_the_same_index_as_whole_objects() {
    let (objects, diagnostics) = parse_objects("in", STATE);
    assert_eq!((objects.len(), diagnostics), (12, Vec::new()));
    let whole = Index::of(objects);
    for text in [vec![STATE.to_owned()], as_json(STATE).into()].concat() {
        assert_eq!(
            read_used(text.as_bytes(), 8 << 10),
            (Index::of(parse_objects("in", STATE).0), Vec::new())
        );
    }
    assert_eq!(whole.policies().count(), 1);
}

/// Tools such as `PyYAML` write equal values once, also if they are in different items.
#[test]
fn aliases_may_refer_to_earlier_items() {
    let text = "
kind: List
items:
- kind: Pod
  metadata: &first
    name: a
    labels: &id001
      app: web
- kind: Namespace
  metadata: {name: shop, labels: {team: 'a&b'}}
- kind: Pod
  metadata:
    name: b
    labels: &id002 {<<: *id001, tier: front}
- kind: Pod
  metadata:
    name: c
    labels: *id002
- kind: Pod
  metadata: *missing
---
kind: List
items:
- kind: Pod
  metadata: *first
";
    let (objects, diagnostics) = parse_objects("in", text);
    let labels = objects.iter().filter_map(|object| match object {
        Object::Pod(pod) => Some(pod.metadata.labels.clone().unwrap().into_values().collect()),
        _ => None,
    });
    let labels: Vec<Vec<String>> = labels.collect();
    assert_eq!(labels, [vec!["web"], vec!["web", "front"], vec!["web", "front"]]);
    let problems: Vec<&str> = diagnostics.iter().map(|one| &*one.message).collect();
    assert_eq!(problems, ["alias references unknown anchor"; 2]);
}

#[test]
fn unused_fields_are_not_parsed() {
    let pod = STATE.split("\n- ").find(|item| item.contains("kind: Pod\n")).unwrap();
    let pod = format!("  {pod}");
    let used = value::parse_block(pod.as_bytes(), used_fields("Pod", b"")).unwrap().to_string();
    for unused in ["env", "hunter2", "volumes", "last-applied", "managedFields", "tolerations"] {
        assert!(pod.contains(unused) && !used.contains(unused), "{unused}: {used}");
    }
}

/// What this reader understands, it understands as the YAML library does.
#[rstest]
#[case::text("a: web-1")]
#[case::texts(
    "a: registry.example.com/team/web:1.24.0\nb: 0 3 * * *\nc: a b c\nd: /etc/x\ne: a=b,c"
)]
#[case::reserved(
    "a: yes\nb: No\nc: null\nd: ~\ne: true\nf: False\ng: y\nh: on\ni: .inf\nj: nan\nk: Infinity"
)]
#[case::sentences("a: 3 rules, 0 uncovered\nb: it's [a] {b} *c; \"d\"\nc: 1 e\nd: a :b")]
#[case::numbers(
    "a: 0\nb: 80\nc: 007\nd: 1.5\ne: 1e3\nf: -1\ng: 0x1f\nh: 123456789012345678901\ni: 1_000\nj: 12:30:45"
)]
#[case::addresses("a: 10.1.0.5\nb: 10.0.0.0/8\nc: fd00::1\nd: ::1\ne: 1.2.3")]
#[case::hashes("a: 5d9f7b6c4\nb: 5e9\nc: 59\nd: 7f\ne: 0b11\nf: 1e1e1")]
#[case::times("a: 2026-01-05T08:00:00Z\nb: \"2026-01-05T08:00:00Z\"\nc: 2026-01-05")]
#[case::quoted("a: \"80\"\nb: 'x: y'\nc: 'it''s'\nd: \"a\\nb\"\ne: \"\"\nf: ''")]
#[case::collections("a: {}\nb: []\nc: {x: 1}\nd: [1, two]\ne:\nf:\n  g:\n")]
#[case::lists(
    "a:\n- 1\n- two\n-\n- - x\nb:\n  - c: 1\n    d: 2\n  -\n    c: 3\n  -   c: 4\n      d: 5"
)]
#[case::long_texts(
    "a: |\n  kind: Pod\n  - x\n\n  y\nb: >-\n  a\n  b\nc: one\n  two\nd: \"one\n  two\"\ne: 1"
)]
#[case::list_of_long_texts("a:\n- |\n  x\n- b: |\n    y\n    z\n  c: 1\n- d\n  e")]
#[case::comments("# x\na: 1 # one\n# y\nb: # two\n  c: x#y\n  # z\n  d: 'x' # 3")]
#[case::anchors("a: &x {b: 1}\nc: *x\nd: &y\n  e: 1")]
#[case::twice("a: 1\na: 2")]
#[case::tags("a: !!str 1\nb: ! x\nc: '@x'\nd: a@b\ne: 50%\nf: a\tb")]
#[case::keys("\"a b\": 1\n'c': 2\nd e: 3\n? f\n: 4")]
#[case::elements("a:\n- - 1\n  - b: 2\n- [c]\n- 1.5\n- &x\n  d: 3\n- # e\n  f: 4")]
#[case::not_yaml("a: b: c")]
fn reads_values_as_the_yaml_library_does(#[case] text: &str) {
    for text in [
        text.to_owned(),
        format!("    {}", text.replace('\n', "\n    ")),
        text.replace('\n', "\r\n"),
    ] {
        if let Some(value) = value::parse_block(text.as_bytes(), &Fields::All) {
            assert_eq!(Ok(value), value::parse_yaml(text.as_bytes()), "{text}");
        }
    }
}

/// The schemas of CRDs have such numbers as the limits of 64-bit fields.
#[rstest]
#[case("18446744073709551615", Value::from(u64::MAX))]
#[case("18446744073709552000", Value::from(2_f64.powi(64)))]
#[case("-9223372036854776000", Value::from(-(2_f64.powi(63))))]
#[case("100000000000000000000000000000000000000000", Value::from(1e41))]
fn an_integer_of_any_size_is_a_number(#[case] number: &str, #[case] expected: Value) {
    let expected = serde_json::json!({"a": [{"b": expected}]});
    for text in [format!("a:\n- b: {number}\n"), format!("{{a: [{{b: {number}}}]}}")] {
        assert_eq!(
            value::parse(text.as_bytes(), Syntax::Yaml, Detail::All, None).unwrap(),
            expected
        );
        assert_eq!(documents_from_yaml(&text).unwrap(), std::slice::from_ref(&expected));
    }
}

/// The expected values are those that kubectl sends to the API server.
#[rstest]
#[case::same_value("app: web\napp: web", "{app: web}")]
#[case::other_value("app: web\ntier: front\napp: db", "{app: db, tier: front}")]
#[case::flow_style("{app: web, app: db}", "{app: db}")]
#[case::merge_first("<<: *web\napp: db", "{app: db, tier: front}")]
#[case::merge_last("app: db\n<<: *web", "{app: web, tier: front}")]
#[case::two_merges("<<: *web\n<<: *db", "{app: db, tier: front}")]
#[case::list_of_merges("<<: [*db, *web]", "{app: db, tier: front}")]
#[case::nested_merge("<<: {<<: *web, tier: back}", "{app: web, tier: back}")]
fn repeated_and_merged_keys_are_read_as_by_kubectl(#[case] labels: &str, #[case] expected: &str) {
    let expected: Value = serde_saphyr::from_str(expected).unwrap();
    let anchors = "x: [&web {app: web, tier: front}, &db {app: db}]\n";
    let labels = labels.replace('\n', "\n    ");
    let text = format!("kind: Pod\n{anchors}metadata:\n  labels:\n    {labels}\n");

    for detail in [Detail::All, Detail::Used, Detail::Declared] {
        let pod = value::parse(text.as_bytes(), Syntax::Yaml, detail, None).unwrap();
        assert_eq!(pod["metadata"]["labels"], expected, "{detail:?}");
    }
    assert_eq!(documents_from_yaml(&text).unwrap()[0]["metadata"]["labels"], expected);
}

#[rstest]
#[case::two_objects("kind: Pod\nmetadata: {name: a}\nkind: Pod\nmetadata: {name: b}", "put ---")]
#[case::two_kinds_in_json(r#"{"kind": "Pod", "kind": "Service"}"#, "kind is given twice")]
#[case::merged_text("kind: Pod\nmetadata:\n  <<: web", "<< is not a mapping")]
fn a_mapping_that_would_lose_data_is_reported(#[case] text: &str, #[case] cause: &str) {
    let (_, diagnostics) = read_used(text.as_bytes(), 8 << 10);
    assert_eq!(diagnostics.len(), 1, "{diagnostics:?}");
    assert!(diagnostics[0].message.contains(cause), "{diagnostics:?}");
}

#[test]
fn deep_nesting_is_left_to_the_library() {
    let text = format!("a:\n{}1\n", "- ".repeat(100_000));
    assert_eq!(value::parse_block(text.as_bytes(), &Fields::All), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]
    #[test]
    #[ignore = "slow; `make test-slow` runs it"]
    fn the_size_of_reads_does_not_matter(size in 1_usize..200) {
        for text in [vec![STATE.to_owned()], as_json(STATE).into()].concat() {
            prop_assert_eq!(read_used(text.as_bytes(), size), read_used(text.as_bytes(), 1 << 20));
        }
    }

    #[test]
    fn reads_any_scalar_as_the_yaml_library_does(text in "[0-9a-zA-Z .:/#'\"_+-]{0,8}") {
        let text = format!("a: {text}\nb:\n- {text}\n");
        if let Some(value) = value::parse_block(text.as_bytes(), &Fields::All) {
            prop_assert_eq!(Ok(value), value::parse_yaml(text.as_bytes()), "{}", text);
        }
    }

    #[test]
    fn reads_any_sentence_as_the_yaml_library_does(text in "[0-9a-zA-Z/][ -~]{0,8}") {
        let text = format!("a: {text}\nb:\n- {text}\n");
        if let Some(value) = value::parse_block(text.as_bytes(), &Fields::All) {
            prop_assert_eq!(Ok(value), value::parse_yaml(text.as_bytes()), "{}", text);
        }
    }

    /// A text that is cut off anywhere is read up to there or reported, and never fails.
    #[test]
    fn a_cut_off_text_is_reported(end in 0..STATE.len()) {
        prop_assume!(STATE.is_char_boundary(end));
        for text in [vec![STATE.to_owned()], as_json(STATE).into()].concat() {
            let cut = &text.as_bytes()[..end.min(text.len())];
            let (_, diagnostics) = read_used(cut, 64);
            let has_kind = memchr::memmem::find(cut, b"\nkind: List").is_some();
            let is_empty = cut.trim_ascii().is_empty();
            let is_complete = is_empty || has_kind || cut.len() >= text.trim_end().len();
            prop_assert!(is_complete || !diagnostics.is_empty(), "{}", String::from_utf8_lossy(cut));
        }
    }
}
