//! The output formats of compared rules.

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{Direction, Provenance};
use netenf_overview::markdown_text;
use netenf_store::Resource;
use serde::Serialize;

use super::line::{Change, Line, Rule, RuleJson};
use super::pair::Pair;
use crate::error::CommandError;
use crate::output::{self, Items, escaped, escaped_line};

/// The least width of the column with the kind of a line.
const KIND_WIDTH: usize = 9;

pub(super) fn text(compared: &[(&Pair<'_>, Vec<Line>)]) -> String {
    let (mut text, mut shown) = (String::new(), BTreeSet::new());
    for (pair, all) in compared {
        // A connection is listed at the first of its ends.
        let is_first = |line: &&Line| {
            let connection = line.evidence.connection.clone();
            connection.is_none_or(|id| shown.insert((id, line.kind == "accepted")))
        };
        let lines: Vec<&Line> = all.iter().filter(is_first).collect();
        if lines.is_empty() && !all.is_empty() {
            continue;
        }
        text.push_str(&format!("{}\n", pair.key));
        let width = |part: fn(&Line) -> &str| {
            lines.iter().map(|line| part(line).chars().count()).max().unwrap_or(0)
        };
        let (peers, ports) = (width(|line| &line.peer), width(|line| &line.port));
        let kinds = lines.iter().map(|line| line.kind_text().len()).fold(KIND_WIDTH, usize::max);
        for line in lines {
            let arrow = match (line.kind, line.direction) {
                ("state", _) => "  ",
                (_, Direction::Egress) => "->",
                (_, Direction::Ingress) => "<-",
            };
            let row = format!(
                "{} {:<kinds$} {arrow} {:<peers$}  {:<ports$}  {}",
                line.change.symbol(),
                line.kind_text(),
                line.peer,
                line.port,
                line.evidence.text()
            );
            text.push_str(&line.change.colored(&escaped_line(row.trim_end())));
            text.push('\n');
            text.extend(
                line.evidence.connection_step.iter().map(|step| {
                    format!("    {}\n", escaped_line(&step.text(crate::output::place())))
                }),
            );
        }
    }
    text
}

pub(super) fn markdown(compared: &[(&Pair<'_>, Vec<Line>)]) -> String {
    let rows = compared.iter().flat_map(|(pair, lines)| {
        lines.iter().filter(|line| line.change != Change::Same).map(|line| {
            let policy = format!("{}/{}", pair.key.namespace, pair.key.name);
            let change = format!("{} {}", line.change.symbol(), line.kind_text());
            vec![policy, change, line.peer.clone(), line.port.clone(), line.evidence.text()]
        })
    });
    markdown_table("| Policy | | Peer | Port | Evidence |", rows)
}

/// A table below the line `titles`, with escaped cells.
pub(super) fn markdown_table(titles: &str, rows: impl Iterator<Item = Vec<String>>) -> String {
    let mut text = format!("{titles}\n{}|\n", "|---".repeat(titles.matches(" |").count()));
    for row in rows {
        text.extend(row.iter().map(|cell| format!("| {} ", markdown_text(cell))));
        text.push_str("|\n");
    }
    text
}

/// An item of `-o json`.
#[derive(Serialize)]
struct ObjectJson<'a> {
    namespace: &'a str,
    name: &'a str,
    lines: Vec<LineJson<'a>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct LineJson<'a> {
    change: &'static str,
    what: &'static str,
    direction: Direction,
    peer: &'a str,
    port: &'a str,
    rule: Option<RuleJson<'a>>,
    id: Option<&'a str>,
    connection: Option<&'a str>,
    reason: Option<&'a str>,
    count: Option<i64>,
    last_seen: Option<&'a Time>,
    provenance: Option<Provenance>,
    declared_by: &'a [String],
    notes: &'a [String],
    next_step: Option<String>,
}

pub(super) fn json(compared: &[(&Pair<'_>, Vec<Line>)]) -> Result<String, CommandError> {
    let items = compared.iter().map(|(pair, lines)| ObjectJson {
        namespace: &pair.key.namespace,
        name: &pair.key.name,
        lines: lines.iter().map(line_json).collect(),
    });
    output::json(&Items { items: items.collect() })
}

fn line_json(line: &Line) -> LineJson<'_> {
    let evidence = &line.evidence;
    LineJson {
        change: line.change.name(),
        what: line.kind,
        direction: line.direction,
        peer: &line.peer,
        port: &line.port,
        rule: line.rule.as_ref().map(Rule::json),
        id: evidence.id.as_deref(),
        connection: evidence.connection.as_deref(),
        reason: evidence.reason.as_deref(),
        count: evidence.count,
        last_seen: evidence.last_seen.as_ref(),
        provenance: evidence.provenance,
        declared_by: &evidence.declared_by,
        notes: &evidence.notes,
        next_step: evidence.next_step.as_ref().map(ToString::to_string),
    }
}

/// A unified diff of the objects as YAML.
pub(super) fn yaml(compared: &[(&Pair<'_>, Vec<Line>)]) -> Result<String, CommandError> {
    let mut text = String::new();
    for (pair, _) in compared {
        let to_yaml = |object: Option<&Resource>| {
            object.map_or(Ok(String::new()), netenf_store::to_neat_yaml)
        };
        let (old, new) = (to_yaml(pair.old)?, to_yaml(pair.new)?);
        let diff = similar::TextDiff::from_lines(&old, &new);
        let name = format!("{}/{}", pair.key.namespace, pair.key.name);
        text.push_str(
            &diff.unified_diff().header(&format!("a/{name}"), &format!("b/{name}")).to_string(),
        );
    }
    Ok(escaped(&text))
}
