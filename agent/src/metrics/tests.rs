use std::collections::BTreeSet;

use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;

use super::{Election, Metrics, PREFIX};

/// Families that are not encoded before they have a first value.
const EMPTY_FAMILIES: [&str; 2] = [
    "| `netenf_api_writes_total` | counter | Requests that write to the API server, by verb, kind and outcome |",
    "| `netenf_flows` | gauge | Observations by outcome and reason |",
];

fn encoded_metrics() -> String {
    let mut registry = Registry::with_prefix(PREFIX);
    let _metrics = Metrics::new(&mut registry, Election::Enabled);
    let mut text = String::new();
    encode(&mut text, &registry).unwrap();
    text
}

/// Each `NAME VALUE` of the lines `# KEYWORD NAME VALUE`.
fn descriptors<'a>(text: &'a str, keyword: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    text.lines()
        .filter_map(move |line| line.strip_prefix("# ")?.strip_prefix(keyword)?.split_once(' '))
}

/// The registered metrics as rows of the table in docs/reference/metrics.md.
fn registered_rows() -> Vec<String> {
    let text = encoded_metrics();
    let types = descriptors(&text, "TYPE ");
    let rows = types.zip(descriptors(&text, "HELP ")).map(|((name, kind), (_, help))| {
        let suffix = if kind == "counter" { "_total" } else { "" };
        format!("| `{name}{suffix}` | {kind} | {} |", help.trim_end_matches('.'))
    });
    let mut rows: Vec<String> = rows.chain(EMPTY_FAMILIES.map(str::to_owned)).collect();
    rows.sort();
    rows
}

#[test]
fn documentation_lists_every_metric() {
    let page = include_str!("../../../docs/reference/metrics.md");
    let documented: Vec<&str> = page.lines().filter(|line| line.starts_with("| `")).collect();
    assert_eq!(
        documented,
        registered_rows(),
        "docs/reference/metrics.md differs from the registered metrics"
    );
}

/// A reader of `metrics.rs` finds each family by its name.
#[test]
fn the_comments_of_the_fields_name_every_family() {
    let source = include_str!("../metrics.rs");
    let comments = source.lines().filter_map(|line| line.strip_prefix("    /// `"));
    let named: BTreeSet<&str> = comments
        .flat_map(|line| line.split('`').step_by(2))
        .filter(|name| !name.is_empty())
        .collect();
    let text = encoded_metrics();
    let prefix = format!("{PREFIX}_");
    let registered =
        descriptors(&text, "TYPE ").map(|(name, _)| name.strip_prefix(&prefix).unwrap());
    assert_eq!(named, registered.chain(["api_writes", "flows"]).collect());
}
