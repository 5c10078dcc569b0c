//! Reads the learned state of earlier releases.
//!
//! In version 1, `learned.json` holds everything. The next write splits it into parts and replaces it
//! last, so an interrupted migration leaves version 1, beside parts that are not read.

use std::collections::{BTreeMap, HashSet};

use netenf_analysis::recorded_traffic::SavedEdge;
use netenf_analysis::unused::activity;
use netenf_api::Violation;
use netenf_api::violation::MAX_VIOLATIONS;
use netenf_objects::index::Enforcement;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::{LearnedState, Unassigned};

/// Stands where version 1 has a list, so that its readers fail with this text and see no empty folder.
pub(super) const MOVED: &str =
    "now in the folder learned; upgrade kubectl netenf, and do not use --fresh";

/// `learned.json` in version 1.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct FirstVersion {
    #[serde(flatten)]
    totals: LearnedState,
    nodes: BTreeMap<String, String>,
    edges: Vec<SavedEdge>,
    unplaced: Vec<Unassigned>,
    denied_by_others: Vec<Violation>,
    attempts: Vec<SavedEdge>,
}

/// The version of a `learned.json` that names none.
pub(super) const fn first_version() -> u32 {
    1
}

/// The parts that hold the same as a state of version 1.
pub(super) fn into_parts(old: FirstVersion) -> BTreeMap<String, LearnedState> {
    let FirstVersion { totals, nodes, mut edges, unplaced, denied_by_others, attempts } = old;
    let mut endpoints = HashSet::new();
    for edge in &mut edges {
        edge.share_endpoints(&mut endpoints);
    }
    let mut whole =
        LearnedState { nodes, edges, unassigned: unplaced, denied_by_others, attempts, ..totals };

    let recorded = whole.recorded();
    whole.active = activity(&whole.edges(), |_| Some(&recorded));
    // The first release kept no periods, only the times of the first and the last flow.
    if whole.recorded.is_empty()
        && let Some((first, last)) = whole.first.as_ref().zip(whole.last.as_ref())
    {
        whole.recorded.push((first.0.as_second(), last.0.as_second()));
    }
    whole.split()
}

/// Reads the stored plugins. Earlier releases listed our node agent, which enforces nothing.
pub(super) fn read_enforcement<'de, D: Deserializer<'de>>(
    stored: D,
) -> Result<Option<Enforcement>, D::Error> {
    let mut stored = Value::deserialize(stored)?;
    if let Some(Value::Array(titles)) = stored.get_mut("enforcing") {
        titles.retain(|title| title != "Network Enforcer");
    }
    serde_json::from_value(stored).map_err(D::Error::custom)
}

/// Earlier releases kept no more attempts than a status lists, and did not count the others.
pub(super) const fn may_lack_attempts(state: &LearnedState) -> bool {
    state.attempts.len() <= MAX_VIOLATIONS
}
