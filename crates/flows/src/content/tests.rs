use rstest::rstest;

use super::Content;

#[rstest]
#[case::empty("", "an empty text")]
#[case::blank(" \n\r\n", "an empty text")]
#[case::byte_order_mark_only("\u{feff}", "an empty text")]
#[case::carriage_returns("{}\r{}\r", "several lines that end with CR alone")]
#[case::array("[\n  {\"a\": 1}", "a JSON array")]
#[case::empty_array("[]", "a JSON array")]
#[case::object(
    r#"{"b":1,"a":{"c":2},"d":3,"e":4,"f":5}"#,
    "a JSON object with the keys b, a, d, e"
)]
#[case::pretty_object("{\n  \"a\": 1\n}\n{", "a JSON object with the keys a")]
#[case::open_object("{\n  \"a\": 1", "a JSON object")]
#[case::hostile_keys("{\"\\u001b[31m\":1}", "a JSON object with the keys \\u{1b}[31m")]
#[case::kubernetes(
    "{\"apiVersion\":\"v1\",\n\"kind\": \"Pod\"}",
    "a Kubernetes object (kind: Pod)"
)]
#[case::manifest("apiVersion: v1\nkind: Pod\nmetadata: {}", "a Kubernetes object (kind: Pod)")]
#[case::yaml("---\nfoo: bar", "YAML")]
#[case::yaml_list("- foo", "YAML")]
#[case::yaml_map("foo:\n  bar: 1", "YAML")]
#[case::html("<!DOCTYPE html>", "HTML or XML")]
#[case::flows("{\"flow\":{\"IP\":{}}}\n", "a record of Hubble")]
#[case::pretty_flows("{\n\"Key\": {}\n}\n", "a record of Goldmane")]
#[case::hubble_compact(
    "Nov 30 01:54:03.690: shop/web:40000 (ID:12001) -> shop/db:5432 (ID:12002) to-endpoint FORWARDED (TCP Flags: SYN)",
    "text output of hubble observe (add -o json)"
)]
#[case::hubble_dict("  TIMESTAMP: Nov 30", "text output of hubble observe (add -o json)")]
#[case::cut_off_ztunnel_text(
    "2026-08-10T08:19:58Z\tinfo\taccess\tconnection complete\tsrc.addr=10",
    "a line of ztunnel's text log that is cut off"
)]
#[case::list_of_objects(
    "apiVersion: v1\nitems:\n- apiVersion: v1\n  kind: Pod",
    "a Kubernetes object (kind: List)"
)]
#[case::audit_log(
    "{\"kind\":\"Event\",\"apiVersion\":\"audit.k8s.io/v1\"}",
    "a Kubernetes object (kind: Event)"
)]
#[case::log_with_an_object(
    "{\"log\":1,\"o\":{\"apiVersion\":\"v1\",\"kind\":\"Pod\"}}",
    "a JSON object with the keys log, o"
)]
#[case::table("NAME    READY   STATUS    RESTARTS   AGE\nweb-1   1/1", "a table of kubectl get")]
#[case::table_of_all_namespaces("NAMESPACE   NAME    READY", "a table of kubectl get")]
#[case::table_of_events("LAST SEEN   TYPE     REASON", "a table of kubectl get")]
#[case::name("NAME of the pod", "plain text: NAME of the pod")]
#[case::text("E1130 no such pod: web\nmore", "plain text: E1130 no such pod: web")]
#[case::log("[INFO] started", "plain text: [INFO] started")]
fn describes_a_text(#[case] sample: &str, #[case] expected: &str) {
    assert_eq!(Content::detect(sample.as_bytes()).to_string(), expected);
}

#[rstest]
#[case::zip(b"PK\x03\x04....", "a zip archive (use gzip or zstd)")]
#[case::xz(b"\xfd7zXZ\0", "xz data (use gzip or zstd)")]
#[case::bzip2(b"BZh9....", "bzip2 data (use gzip or zstd)")]
#[case::pcap(b"\xd4\xc3\xb2\xa1\x02\0", "a packet capture (pcap)")]
#[case::zeros(b"ab\0cd", "binary data")]
#[case::only_zeros(b"\0\0", "binary data")]
fn names_the_type_of_binary_data(#[case] sample: &[u8], #[case] expected: &str) {
    assert_eq!(Content::detect(sample).to_string(), expected);
}
