//! The rows of one object: its rules, uncovered connections and suggestions.

use std::collections::{BTreeMap, HashSet};
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use netenf_api::{Provenance, RuleEvidence, Suggestion};
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::lifecycle::{
    MatchedEvidence, Resource, RuleKey, RuleWithEvidence, rules_with_evidence,
};
use netenf_proposals::text::{PeerNames, port_text};
use netenf_workflow::is_essential_rule;

use super::{
    Cell, Columns, Item, Row, RowId, detail, direction_name, peer_name, port_name, port_range,
    uncovered,
};
use crate::filter::Fields;
use crate::line::Tone;

pub(crate) const COLUMNS: Columns = Columns {
    titles: &["STATE", "PEER", "PORT", "COUNT", "LAST", "WHY"],
    optional: &["LAST", "COUNT", "WHY"],
    sentence: None,
};

pub(super) const REFUSED: &str = "refused";

/// The rules that an object had when the review first listed it.
#[derive(Debug)]
pub(crate) struct Baseline(HashSet<u64>);

/// The rows of `draft`, marked where they differ from those of `stored`.
pub(crate) fn changed_rows(stored: &Resource, draft: &Resource, baseline: &Baseline) -> Vec<Row> {
    let mut new = rows(draft, baseline);
    if stored != draft {
        let old = rows(stored, baseline);
        let old: BTreeMap<_, _> = old.iter().map(|it| (&it.id, (&it.cells, &it.details))).collect();
        for row in &mut new {
            row.is_changed = old.get(&row.id) != Some(&(&row.cells, &row.details));
        }
    }
    new
}

/// The spec decides what counts as allowed, because evidence lags behind edits by hand.
pub(crate) fn rows(object: &Resource, baseline: &Baseline) -> Vec<Row> {
    let spec = rules_with_evidence(object);
    let allowed: HashSet<u64> = spec.iter().flat_map(entries).map(|it| fingerprint(it)).collect();
    let learned = object.evidence().iter().map(|entry| {
        match (allowed.contains(&fingerprint(entry)), baseline.is_new(entry)) {
            (false, _) => rule_row(entry, REFUSED, Tone::Bad),
            (true, true) => rule_row(entry, "new", Tone::Accent),
            (true, false) => rule_row(entry, "allowed", Tone::Plain),
        }
    });
    let mut rows: Vec<Row> = learned.collect();
    rows.extend(manual_rows(&spec, &object.key().namespace));
    rows.extend(uncovered::connections(object).iter().map(|group| uncovered::row(object, group)));
    rows.extend(object.suggestions().iter().map(suggestion_row));
    for (row, rank) in rows.iter_mut().zip(0..) {
        row.rank = rank;
        row.fields.direction = direction_name(object.direction());
    }
    rows
}

// === impl Baseline ===

impl Baseline {
    pub(crate) fn of(object: &Resource) -> Self {
        Self(object.evidence().iter().map(fingerprint).collect())
    }

    /// The number of rules that were learned since.
    pub(crate) fn count_new(&self, object: &Resource) -> usize {
        object.evidence().iter().filter(|entry| self.is_new(entry)).count()
    }

    fn is_new(&self, entry: &RuleEvidence) -> bool {
        !entry.refused
            && entry.provenance != Provenance::Manual
            && !self.0.contains(&fingerprint(entry))
    }
}

fn fingerprint(entry: &RuleEvidence) -> u64 {
    let RuleEvidence { peer, protocol, port, end_port, .. } = entry;
    let peer = [&peer.kind, &peer.namespace, &peer.name, &peer.identity, &peer.address];
    BuildHasherDefault::<DefaultHasher>::new().hash_one((peer, protocol, port, end_port))
}

fn entries<'a>(rule: &'a RuleWithEvidence<'a>) -> &'a [&'a RuleEvidence] {
    match &rule.evidence {
        MatchedEvidence::None => &[],
        MatchedEvidence::Certain(entries) | MatchedEvidence::Possible(entries) => entries,
    }
}

fn rule_row(entry: &RuleEvidence, state: &'static str, tone: Tone) -> Row {
    let cells = [
        Cell::text(port_name(entry.port, entry.end_port, entry.protocol)),
        Cell::Count(entry.count),
        Cell::Age(entry.last_seen.as_ref().map(|time| time.0)),
        Cell::text(entry.provenance.as_str()),
    ];
    let mut row = row(Item::Rule(RuleKey::of(entry)), state, tone, rule_peer(entry), cells);
    row.is_essential = is_essential_rule(entry);
    row.fields.ports.extend(port_range(entry.port, entry.end_port));
    let example = entry.example.iter().map(|it| format!("{} -> {}", it.source, it.destination));
    row.details.extend(entry.first_seen.iter().map(|time| detail("FIRST", time.0)));
    row.details.extend(address_blocks(&entry.peer).iter().map(|it| detail("ADDRESS", it)));
    row.details.extend(entry.services.iter().map(|service| detail("VIA", service)));
    row.details.extend(entry.declared_by.iter().map(|place| detail("DECLARED", place)));
    row.details.extend(example.map(|pods| detail("EXAMPLE", pods)));
    row.details.extend(entry.notes.iter().map(|note| detail("NOTE", note)));
    row
}

/// A rule allows an address, and a domain name may have several.
fn rule_peer(entry: &RuleEvidence) -> String {
    match (&entry.peer.name, entry.peer.names.first(), &entry.peer.address) {
        (None, Some(domain), Some(address)) => format!("{domain} {address}"),
        _ => peer_name(&entry.peer),
    }
}

/// The rules of the spec that have no evidence, or allow more than their evidence shows.
fn manual_rows(spec: &[RuleWithEvidence<'_>], namespace: &str) -> Vec<Row> {
    let names = PeerNames::new(spec.iter(), namespace);
    let mut rows = Vec::new();
    for rule in spec {
        let (peer, port) = (names.get(&rule.peer), port_text(rule.port.as_ref()));
        if !entries(rule).iter().any(|entry| is_exactly(entry, &peer, &port)) {
            let cells = [Cell::text(port), Cell::Count(0), Cell::Age(None), Cell::text("spec")];
            rows.push(row(Item::Manual(rows.len()), "manual", Tone::Plain, peer, cells));
        }
    }
    rows
}

fn is_exactly(entry: &RuleEvidence, peer: &str, port: &str) -> bool {
    port_name(entry.port, entry.end_port, entry.protocol) == port
        && (peer.contains(&peer_name(&entry.peer))
            || entry.peer.identity.as_deref() == Some(peer)
            || address_blocks(&entry.peer).iter().any(|block| block.to_string() == peer))
}

fn suggestion_row(suggestion: &Suggestion) -> Row {
    let Suggestion { id, peer, protocol, port, end_port, port_count, reason } = suggestion;
    let ports = port_name(*port, *end_port, *protocol);
    let form = if end_port.is_some() { "range" } else { "pattern" };
    let cells = [Cell::text(ports), Cell::Count(*port_count), Cell::Age(None), Cell::text(form)];
    let mut row =
        row(Item::Suggestion(id.clone()), "suggested", Tone::Faint, peer_name(peer), cells);
    row.fields.ports.extend(port_range(*port, *end_port));
    row.details = vec![detail("ID", id), detail("NOTE", reason)];
    row
}

pub(super) fn row(
    item: Item,
    state: &'static str,
    tone: Tone,
    peer: String,
    rest: [Cell; 4],
) -> Row {
    let cells = [Cell::text(state), Cell::text(&peer)].into_iter().chain(rest).collect();
    let fields = Fields { state, peers: peer, ..Fields::default() };
    Row::new(RowId::Item(item.into()), tone, cells, fields)
}
