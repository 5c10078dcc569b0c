//! Decisions on single rules that are not written yet.

use std::collections::{BTreeMap, VecDeque};
use std::{fmt, mem};

use ipnet::IpNet;
use netenf_proposals::lifecycle::{
    self, AllowScope, InvalidEdit, Refusal, Resource, ResourceKey, RuleKey, Warning,
};
use serde::{Deserialize, Serialize};

mod migrate;

use migrate::ItemDecision;

/// The most steps that can be undone.
const MAX_UNDO: usize = 100;

/// The decisions for each object, oldest first.
pub type Pending = BTreeMap<ResourceKey, Vec<Decision>>;

/// What the user decided on a rule or a suggestion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Decision {
    /// Takes back a refusal.
    Accept(RuleKey),
    /// Removes a rule.
    Refuse(RuleKey),
    /// Gives a rule this port, port range or CIDR.
    Edit(RuleKey, String),
    /// Adds a note to a rule.
    Note(RuleKey, String),
    /// Adds the narrowest rule for the uncovered item or suggestion with this ID.
    Allow(String),
    /// A decision that only the files of earlier releases have.
    #[serde(untagged)]
    Earlier(ItemDecision),
}

/// Why a decision cannot be applied.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DecisionError {
    #[error("{}; {}", .0.reason, .0.next_step())]
    Refused(#[from] Refusal),
    #[error(transparent)]
    Edit(#[from] InvalidEdit),
    #[error("{0:?} is not a CIDR; write for example 203.0.113.0/24")]
    Network(String),
}

/// An object with decisions applied.
#[derive(Debug)]
pub(crate) struct Draft {
    pub(crate) object: Resource,
    pub(crate) decisions: Vec<Decision>,
    /// Warnings about new rules, and about decisions that no longer fit the object.
    pub(crate) warnings: Vec<String>,
    /// The decisions that no longer fit.
    pub(crate) skipped: Vec<Decision>,
    stored: Resource,
}

/// The pending decisions, and their earlier states.
#[derive(Debug, Default)]
pub(crate) struct Decisions {
    pending: Pending,
    undo: VecDeque<(ResourceKey, Vec<Decision>)>,
    redo: Vec<(ResourceKey, Vec<Decision>)>,
}

// === impl Decision ===

impl Decision {
    fn apply(&self, object: &Resource) -> Result<(Resource, Vec<Warning>), DecisionError> {
        let changed = match self {
            Self::Accept(rule) => lifecycle::restore(object, rule),
            Self::Refuse(rule) => lifecycle::refuse(object, rule),
            Self::Edit(rule, value) => lifecycle::edit_rule(object, rule, value.parse()?),
            Self::Note(rule, note) => lifecycle::add_note(object, rule, note),
            Self::Allow(id) => return allow(object, id, &AllowScope::narrowest(object, id)),
            Self::Earlier(decision) => return decision.apply(object),
        };
        Ok((changed?, Vec::new()))
    }

    /// Whether it leaves the rules as they are.
    pub(crate) const fn keeps_rules(&self) -> bool {
        matches!(self, Self::Note(..) | Self::Earlier(ItemDecision::Deny(_)))
    }

    fn is_opposite(&self, other: &Self) -> bool {
        matches!((self, other),
            (Self::Accept(one), Self::Refuse(other)) | (Self::Refuse(one), Self::Accept(other))
            if one == other)
    }
}

impl fmt::Display for Decision {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Accept(rule) => write!(formatter, "allow {rule}"),
            Self::Refuse(rule) => write!(formatter, "refuse {rule}"),
            Self::Edit(rule, value) => write!(formatter, "change {rule} to {value}"),
            Self::Note(rule, note) => write!(formatter, "note on {rule}: {note}"),
            Self::Allow(id) => write!(formatter, "allow {id}"),
            Self::Earlier(decision) => decision.fmt(formatter),
        }
    }
}

// === impl Draft ===

impl Draft {
    /// Applies `decisions`, and skips those that do not fit with a warning.
    pub(crate) fn new(stored: &Resource, decisions: &[Decision]) -> Self {
        let mut draft = Self {
            object: stored.clone(),
            decisions: decisions.to_vec(),
            warnings: Vec::new(),
            skipped: Vec::new(),
            stored: stored.clone(),
        };
        for decision in decisions {
            if let Err(error) = draft.apply(decision) {
                draft.skipped.push(decision.clone());
                draft.warnings.push(format!("skipped \"{decision}\": {error}"));
            }
        }
        draft
    }

    /// Adds decisions, or none if one fails. Opposite decisions cancel each other.
    pub(crate) fn with(mut self, mut new: Vec<Decision>) -> Result<Self, DecisionError> {
        new.retain(|decision| {
            let opposite = self.decisions.iter().rposition(|old| old.is_opposite(decision));
            let cancelled = opposite.map(|position| self.decisions.remove(position));
            // Cancelling a decision that is stored already would not undo it.
            cancelled.is_none_or(|old| self.skipped.contains(&old))
        });
        let mut draft = Self::new(&self.stored, &self.decisions);
        for decision in new {
            draft.apply(&decision)?;
            draft.decisions.push(decision);
        }
        Ok(draft)
    }

    fn apply(&mut self, decision: &Decision) -> Result<(), DecisionError> {
        let (object, warnings) = decision.apply(&self.object)?;
        self.object = object;
        self.warnings.extend(warnings.iter().map(warning_text));
        Ok(())
    }
}

// === impl Decisions ===

impl Decisions {
    pub(crate) fn new(pending: Pending) -> Self {
        Self { pending, ..Self::default() }
    }

    pub(crate) fn pending(&self) -> &Pending {
        &self.pending
    }

    pub(crate) fn of(&self, key: &ResourceKey) -> &[Decision] {
        self.pending.get(key).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn count(&self) -> usize {
        self.pending.values().map(Vec::len).sum()
    }

    /// Replaces the decisions of an object, as one step.
    pub(crate) fn set(&mut self, key: &ResourceKey, decisions: Vec<Decision>) {
        let old = self.swap(key, decisions);
        if self.undo.len() >= MAX_UNDO {
            self.undo.pop_front();
        }
        self.undo.push_back((key.clone(), old));
        self.redo.clear();
    }

    /// Undoes a step, and returns its object. Decisions of an earlier run are undone one by one.
    pub(crate) fn undo(&mut self) -> Option<ResourceKey> {
        let (key, decisions) = self.undo.pop_back().or_else(|| {
            let (key, decisions) = self.pending.last_key_value()?;
            Some((key.clone(), decisions.split_last()?.1.to_vec()))
        })?;
        let newer = self.swap(&key, decisions);
        self.redo.push((key.clone(), newer));
        Some(key)
    }

    /// Repeats an undone step, and returns its object.
    pub(crate) fn redo(&mut self) -> Option<ResourceKey> {
        let (key, decisions) = self.redo.pop()?;
        let older = self.swap(&key, decisions);
        self.undo.push_back((key.clone(), older));
        Some(key)
    }

    /// Removes the decisions of an object after they were written. Nothing can be undone then.
    pub(crate) fn forget(&mut self, key: &ResourceKey) {
        self.pending.remove(key);
        *self = Self::new(mem::take(&mut self.pending));
    }

    fn swap(&mut self, key: &ResourceKey, decisions: Vec<Decision>) -> Vec<Decision> {
        let old = self.pending.remove(key).unwrap_or_default();
        if !decisions.is_empty() {
            self.pending.insert(key.clone(), decisions);
        }
        old
    }
}

/// Parses CIDRs that are separated by commas.
pub(crate) fn parse_networks(list: &str) -> Result<Vec<IpNet>, DecisionError> {
    let parse = |text: &str| text.trim().parse().map_err(|_| DecisionError::Network(text.into()));
    list.split(',').map(parse).collect()
}

fn allow(
    object: &Resource,
    id: &str,
    scope: &AllowScope,
) -> Result<(Resource, Vec<Warning>), DecisionError> {
    let allowed = lifecycle::allow(object, id, scope)?;
    Ok((allowed.object, allowed.warnings))
}

/// Replaces the advice that names flags of the command line.
fn warning_text(warning: &Warning) -> String {
    let Warning::DomainName { name } = warning else { return warning.to_string() };
    format!("{name} may get other addresses, which stay denied unless you allow the name or a CIDR")
}
