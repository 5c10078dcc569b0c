//! The effect of a draft as text, Markdown and JSON.

use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_overview::draft::Effect;
use netenf_overview::what_if::{Declared, Denial};
use netenf_proposals::render;
use serde_json::{Value, json};

use crate::commands::diff::connectivity;
use crate::error::CommandError;
use crate::output::{self, Table};

/// The effect of a draft, for output.
pub(super) struct Report {
    pub(super) effect: Effect,
    /// Why the effect may be incomplete. Markdown and JSON have them, since these are passed on
    /// without standard error.
    pub(super) warnings: Vec<String>,
}

/// Denied connections, and the line that counts them.
struct Section {
    titles: [&'static str; 5],
    rows: Vec<Vec<String>>,
    summary: String,
}

impl Report {
    pub(super) fn text(&self) -> String {
        let section = |Section { titles, rows, summary }| {
            let mut table = Table::new(&titles);
            for row in rows {
                table.row(row);
            }
            if table.is_empty() { summary } else { table.text(true) + &summary }
        };
        let denied: String = self.sections().map(section).collect();
        let requests = self.requests_summary(output::escaped).unwrap_or_default();
        format!(
            "{denied}{}{}{requests}",
            connectivity::text(&self.effect.allowed),
            self.allowed_summary()
        )
    }

    pub(super) fn markdown(&self) -> String {
        let warning =
            |text: &String| format!("**Warning:** {}\n", netenf_overview::markdown_text(text));
        let mut parts: Vec<String> = self.warnings.iter().map(warning).collect();
        for Section { titles, rows, summary } in self.sections() {
            parts.push(summary);
            let line = |row: &Vec<String>| {
                let cells: Vec<String> =
                    row.iter().map(|cell| netenf_overview::markdown_text(cell)).collect();
                format!("| {} |\n", cells.join(" | "))
            };
            let rows: String = rows.iter().map(line).collect();
            if !rows.is_empty() {
                let titles = titles.map(|title| title[..1].to_owned() + &title[1..].to_lowercase());
                parts.push(format!("| {} |\n|---|---|---|---|---|\n{rows}", titles.join(" | ")));
            }
        }
        parts.push(self.allowed_summary());
        if !self.effect.allowed.is_empty() {
            parts.push(connectivity::markdown(&self.effect.allowed));
        }
        parts.extend(self.requests_summary(netenf_overview::markdown_text));
        parts.join("\n")
    }

    pub(super) fn json(&self, left_out: &[&str]) -> Result<String, CommandError> {
        let item = |edge: &ObservedEdge, dest: &Peer, denial: &Denial, (key, value): (&str, _)| {
            let mut item = json!({
                "source": render::peer(&edge.source.peer),
                "dest": render::peer(dest),
                "protocol": edge.protocol.name(),
                "dstPort": edge.port,
                "verdict": if denial.is_certain { "deny" } else { "unknown" },
                "reason": denial.reason,
            });
            item[key] = value;
            item
        };
        let denied = self.effect.denied.iter().map(|(edge, denial)| {
            item(edge, &edge.destination.peer, denial, ("count", json!(edge.count)))
        });
        let declared = self.effect.declared.iter().map(|(Declared { edge, place, .. }, denial)| {
            item(edge, &declared_peer(&edge.destination), denial, ("declaredBy", json!(place)))
        });
        output::json(&json!({
            "recorded": self.effect.recorded,
            "denied": denied.collect::<Vec<Value>>(),
            "declared": declared.collect::<Vec<Value>>(),
            "allowed": self.effect.allowed.iter().map(connectivity::change_json).collect::<Vec<Value>>(),
            "httpPolicies": self.effect.http_policies.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "leftOut": left_out,
            "warnings": self.warnings,
        }))
    }

    fn sections(&self) -> impl Iterator<Item = Section> {
        let count = |is_certain: bool| -> u64 {
            let found =
                self.effect.denied.iter().filter(|(_, denial)| denial.is_certain == is_certain);
            found.map(|(edge, _)| edge.count).sum()
        };
        let unknown = match count(false) {
            0 => String::new(),
            count => format!(", and {count} more may be"),
        };
        let rows = self.effect.denied.iter().map(|(edge, denial)| {
            row(edge, &edge.destination.peer, edge.count.to_string(), denial)
        });
        let recorded = Section {
            titles: ["FROM", "TO", "PORT", "COUNT", "REASON"],
            rows: rows.collect(),
            summary: format!(
                "recorded connections that would be denied: {} of {}{unknown}\n",
                count(true),
                self.effect.recorded
            ),
        };
        let rows = self.effect.declared.iter().map(|(Declared { edge, place, .. }, denial)| {
            row(edge, &declared_peer(&edge.destination), place.clone(), denial)
        });
        let declared = Section {
            titles: ["FROM", "TO", "PORT", "DECLARED BY", "REASON"],
            rows: rows.collect(),
            summary: format!(
                "declared connections that were not recorded and would or may be denied: {}\n",
                self.effect.declared.len()
            ),
        };
        std::iter::once(recorded).chain(Some(declared).filter(|section| !section.rows.is_empty()))
    }

    fn requests_summary(&self, escape: fn(&str) -> String) -> Option<String> {
        let names: Vec<String> =
            self.effect.http_policies.iter().map(|object| escape(&object.to_string())).collect();
        let summary = "changed policies with HTTP rules, which may allow more or fewer requests";
        (!names.is_empty()).then(|| format!("{summary}: {}\n", names.join(", ")))
    }

    fn allowed_summary(&self) -> String {
        format!("pairs that would be newly allowed: {}\n", self.effect.allowed.len())
    }
}

fn row(edge: &ObservedEdge, server: &Peer, evidence: String, denial: &Denial) -> Vec<String> {
    let [from, to] =
        [&edge.source.peer, server].map(|peer| output::peer_with_address(&render::peer(peer)));
    let doubt = if denial.is_certain { "" } else { "unknown: " };
    let port = format!("{}/{}", edge.port, edge.protocol.name());
    vec![from, to, port, evidence, format!("{doubt}{}", denial.reason)]
}

/// The server of a declared connection, without the address that stands in for that of its name.
fn declared_peer(end: &ObservedEndpoint) -> Peer {
    Peer { address: end.peer.address.filter(|_| end.peer.names.is_empty()), ..end.peer.clone() }
}
