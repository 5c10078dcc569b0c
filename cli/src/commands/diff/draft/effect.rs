//! The effect of a draft as text, Markdown and JSON.

use netenf_api::PeerRef;
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_learn::wording::setting_name;
use netenf_overview::draft::Effect;
use netenf_overview::what_if::{Declared, Denial};
use netenf_proposals::render;
use serde::Serialize;

use crate::commands::diff::connectivity::{self, ChangeJson};
use crate::error::CommandError;
use crate::output::{self, Table};

/// The effect of a draft, for output.
pub(super) struct Report {
    pub(super) effect: Effect,
    /// Why the effect may be incomplete. Markdown and JSON have them, since these are passed on
    /// without standard error.
    pub(super) warnings: Vec<String>,
}

/// The output of `-o json`.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct EffectJson<'a> {
    recorded: u64,
    denied: Vec<DenialJson<'a>>,
    declared: Vec<DenialJson<'a>>,
    allowed: Vec<ChangeJson>,
    http_policies: Vec<String>,
    left_out: &'a [&'a str],
    warnings: &'a [String],
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct DenialJson<'a> {
    source: PeerRef,
    dest: PeerRef,
    protocol: &'static str,
    dst_port: u16,
    verdict: &'static str,
    reason: &'a str,
    /// Set for a recorded connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    count: Option<u64>,
    /// Set for a declared one.
    #[serde(skip_serializing_if = "Option::is_none")]
    declared_by: Option<&'a str>,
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
        let denied = self.effect.denied.iter().map(|(edge, denial)| DenialJson {
            count: Some(edge.count),
            ..denial_json(edge, &edge.destination.peer, denial)
        });
        let declared =
            self.effect.declared.iter().map(|(Declared { edge, place, .. }, denial)| DenialJson {
                declared_by: Some(place),
                ..denial_json(edge, &declared_peer(&edge.destination), denial)
            });
        output::json(&EffectJson {
            recorded: self.effect.recorded,
            denied: denied.collect(),
            declared: declared.collect(),
            allowed: self.effect.allowed.iter().map(connectivity::change_json).collect(),
            http_policies: self.effect.http_policies.iter().map(ToString::to_string).collect(),
            left_out,
            warnings: &self.warnings,
        })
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
            row(edge, &declared_peer(&edge.destination), setting_name(place), denial)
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

fn denial_json<'a>(edge: &ObservedEdge, dest: &Peer, denial: &'a Denial) -> DenialJson<'a> {
    DenialJson {
        source: render::peer(&edge.source.peer),
        dest: render::peer(dest),
        protocol: edge.protocol.name(),
        dst_port: edge.port,
        verdict: if denial.is_certain { "deny" } else { "unknown" },
        reason: &denial.reason,
        count: None,
        declared_by: None,
    }
}

/// The server of a declared connection, without the address that stands in for that of its name.
fn declared_peer(end: &ObservedEndpoint) -> Peer {
    Peer { address: end.peer.address.filter(|_| end.peer.names.is_empty()), ..end.peer.clone() }
}
