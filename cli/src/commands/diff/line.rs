//! One line of a comparison: a rule or an item without a rule, with its evidence.

use k8s_openapi::api::networking::v1::{NetworkPolicyPeer, NetworkPolicyPort};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{Direction, ExtendedPeer, Provenance, RuleEvidence};
use netenf_proposals::lifecycle::{AllowedPeer, MatchedEvidence};
use netenf_proposals::text::Advice;
use serde::Serialize;

use crate::output::colored;
use crate::{clock, output};

/// One line of a comparison.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Line {
    pub(super) change: Change,
    /// `allow`, `state`, `uncovered`, `accepted`, `violation`, `refused` or `suggest`.
    pub(super) kind: &'static str,
    pub(super) direction: Direction,
    pub(super) peer: String,
    pub(super) port: String,
    /// The rule of the spec, if the line is about one.
    pub(super) rule: Option<Rule>,
    pub(super) evidence: Evidence,
}

/// How a line differs between the two sides.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Added,
    Removed,
    Changed,
    Uncovered,
    Same,
}

/// One peer and port of a spec.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Rule {
    pub(super) peer: AllowedPeer,
    pub(super) port: Option<NetworkPolicyPort>,
}

/// A [`Rule`] in `-o json`.
#[derive(Serialize)]
pub(super) struct RuleJson<'a> {
    /// Null for everyone.
    peer: Option<PeerJson<'a>>,
    port: Option<&'a NetworkPolicyPort>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum PeerJson<'a> {
    Native(&'a NetworkPolicyPeer),
    Extended(ExtendedPeer),
    Principal { principal: &'a str },
}

/// The recorded traffic behind a line.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Evidence {
    /// The id that the commands `allow` and `ack` take.
    pub(super) id: Option<String>,
    /// The id of its connection, which they take for both ends.
    pub(super) connection: Option<String>,
    /// Why the item has no rule, or why the rule is suggested.
    pub(super) reason: Option<String>,
    /// The reason in plain words, if `reason` is a name of the API.
    pub(super) reason_text: Option<&'static str>,
    pub(super) count: Option<i64>,
    pub(super) last_seen: Option<Time>,
    pub(super) provenance: Option<Provenance>,
    /// Where manifests declare the rule.
    pub(super) declared_by: Vec<String>,
    /// Whether manifests were read for its object.
    pub(super) is_derived: bool,
    pub(super) notes: Vec<String>,
    /// What to do about an open uncovered item.
    pub(super) next_step: Option<Advice>,
    /// The same for both ends.
    pub(super) connection_step: Option<Advice>,
}

// === impl Line ===

impl Line {
    /// The kind for people, to whom "accepted" would mean allowed.
    pub(super) fn kind_text(&self) -> &'static str {
        if self.kind == "accepted" { "kept-blocked" } else { self.kind }
    }
}

// === impl Change ===

impl Change {
    pub(super) const fn symbol(self) -> &'static str {
        match self {
            Self::Added => "+",
            Self::Removed => "-",
            Self::Changed => "~",
            Self::Uncovered => "?",
            Self::Same => " ",
        }
    }

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Added => "added",
            Self::Removed => "removed",
            Self::Changed => "changed",
            Self::Uncovered => "uncovered",
            Self::Same => "same",
        }
    }

    /// A line of text in the colour of the change.
    pub(super) fn colored(self, text: &str) -> String {
        match self {
            Self::Added => colored(32, text),
            Self::Removed => colored(31, text),
            Self::Changed | Self::Uncovered => colored(33, text),
            Self::Same => text.to_owned(),
        }
    }
}

// === impl Rule ===

impl Rule {
    /// The peer and port as in the spec.
    pub(super) fn json(&self) -> RuleJson<'_> {
        let peer = match &self.peer {
            AllowedPeer::Any => None,
            AllowedPeer::Peer(peer) => Some(PeerJson::Native(peer)),
            AllowedPeer::Extended(target) => {
                Some(PeerJson::Extended(netenf_proposals::backend::extended::render_peer(target)))
            }
            AllowedPeer::Principal(principal) => Some(PeerJson::Principal { principal }),
        };
        RuleJson { peer, port: self.port.as_ref() }
    }
}

// === impl Evidence ===

impl Evidence {
    /// Sums up the evidence of one rule.
    pub(super) fn merge(all: &[&RuleEvidence]) -> Self {
        let mut notes: Vec<String> = all.iter().flat_map(|one| one.notes.clone()).collect();
        notes.dedup();
        Self {
            count: Some(all.iter().fold(0, |sum, one| one.count.saturating_add(sum))),
            last_seen: all.iter().filter_map(|one| one.last_seen.clone()).max_by_key(|time| time.0),
            provenance: all.iter().map(|one| one.provenance).min(),
            declared_by: all.iter().flat_map(|one| one.declared_by.clone()).collect(),
            notes,
            ..Self::default()
        }
    }

    /// The evidence of a rule of a spec. A rule without evidence was written by hand.
    pub(super) fn of_rule(evidence: &MatchedEvidence<'_>) -> Self {
        match evidence {
            MatchedEvidence::None => {
                Self { provenance: Some(Provenance::Manual), ..Self::default() }
            }
            MatchedEvidence::Certain(all) => Self::merge(all),
            MatchedEvidence::Possible(all) => {
                let mut names: Vec<String> =
                    all.iter().map(|one| output::peer(&one.peer)).collect();
                names.sort();
                names.dedup();
                let more = names.len().saturating_sub(3);
                names.truncate(3);
                let rest = if more > 0 { format!(" or {more} more") } else { String::new() };
                let note = format!("possibly seen as {}{rest}", names.join(" or "));
                Self { notes: vec![note], ..Self::default() }
            }
        }
    }

    /// The evidence on one line, for people.
    pub(super) fn text(&self) -> String {
        let mut words = Vec::new();
        let is_declared =
            self.provenance == Some(Provenance::Declared) && !self.declared_by.is_empty();
        match self.count {
            // For a declared rule, the words below say that it was not seen.
            Some(0) if !is_declared => words.push("not seen".to_owned()),
            Some(0) | None => {}
            Some(count) => words.push(output::times(count)),
        }
        words.extend(
            self.last_seen.as_ref().map(|time| format!("last {} ago", clock::age(Some(time)))),
        );
        words.extend(match (self.provenance, self.declared_by.is_empty()) {
            (Some(Provenance::Observed), true) => {
                self.is_derived.then(|| "seen, not declared".to_owned())
            }
            (Some(Provenance::Observed), false) => Some("seen and declared".to_owned()),
            (Some(Provenance::Declared), false) if self.count == Some(0) => {
                Some("declared, not seen".to_owned())
            }
            (Some(Provenance::Declared), false) if self.count.is_some() => {
                Some("seen and declared".to_owned())
            }
            (provenance, _) => provenance.map(|one| one.to_string()),
        });
        words.extend(self.reason_text.or(self.reason.as_deref()).map(str::to_owned));
        words.extend(self.connection.as_ref().or(self.id.as_ref()).map(|id| format!("[{id}]")));
        let facts = (!words.is_empty()).then(|| words.join("  "));
        facts.into_iter().chain(self.notes.iter().cloned()).collect::<Vec<_>>().join("; ")
    }
}
