//! The output formats of compared rules.

use std::collections::BTreeSet;

use netenf_api::Direction;
use netenf_store::Resource;
use serde_json::json;

use super::line::{Change, Line, Rule};
use super::pair::Pair;
use crate::error::CommandError;
use crate::output::{self, escaped, markdown_cell};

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
        for line in lines {
            let arrow = match (line.kind, line.direction) {
                ("state", _) => "  ",
                (_, Direction::Egress) => "->",
                (_, Direction::Ingress) => "<-",
            };
            let row = format!(
                "{} {:<9} {arrow} {:<peers$}  {:<ports$}  {}",
                line.change.symbol(),
                line.kind,
                line.peer,
                line.port,
                line.evidence.text()
            );
            text.push_str(&line.change.colored(&escaped(row.trim_end())));
            text.push('\n');
            text.extend(
                line.evidence
                    .connection_step
                    .iter()
                    .map(|step| format!("    {}\n", escaped(&step.text(crate::output::place())))),
            );
        }
    }
    text
}

pub(super) fn markdown(compared: &[(&Pair<'_>, Vec<Line>)]) -> String {
    let rows = compared.iter().flat_map(|(pair, lines)| {
        lines.iter().filter(|line| line.change != Change::Same).map(|line| {
            let policy = format!("{}/{}", pair.key.namespace, pair.key.name);
            let change = format!("{} {}", line.change.symbol(), line.kind);
            vec![policy, change, line.peer.clone(), line.port.clone(), line.evidence.text()]
        })
    });
    markdown_table("| Policy | | Peer | Port | Evidence |", rows)
}

/// A table below the line `titles`, with escaped cells.
pub(super) fn markdown_table(titles: &str, rows: impl Iterator<Item = Vec<String>>) -> String {
    let mut text = format!("{titles}\n{}|\n", "|---".repeat(titles.matches(" |").count()));
    for row in rows {
        text.extend(row.iter().map(|cell| format!("| {} ", markdown_cell(cell))));
        text.push_str("|\n");
    }
    text
}

pub(super) fn json(compared: &[(&Pair<'_>, Vec<Line>)]) -> Result<String, CommandError> {
    let line = |line: &Line| {
        json!({
            "change": line.change.name(),
            "what": line.kind,
            "direction": line.direction,
            "peer": line.peer,
            "port": line.port,
            "rule": line.rule.as_ref().map(Rule::json),
            "id": line.evidence.id,
            "connection": line.evidence.connection,
            "reason": line.evidence.reason,
            "count": line.evidence.count,
            "lastSeen": line.evidence.last_seen,
            "provenance": line.evidence.provenance,
            "declaredBy": line.evidence.declared_by,
            "notes": line.evidence.notes,
            "nextStep": line.evidence.next_step.as_ref().map(ToString::to_string),
        })
    };
    let items: Vec<serde_json::Value> = compared
        .iter()
        .map(|(pair, lines)| {
            let (namespace, name) = (&pair.key.namespace, &pair.key.name);
            let lines: Vec<serde_json::Value> = lines.iter().map(line).collect();
            json!({"namespace": namespace, "name": name, "lines": lines})
        })
        .collect();
    output::json(&json!({"items": items}))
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
