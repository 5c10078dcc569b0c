//! A part of the state as text: sorted, with one JSON record a line. Repeated records add up.

use std::borrow::Cow;
use std::collections::HashSet;
use std::io::BufRead;

use netenf_api::Violation;
use serde::{Deserialize, Serialize};

use super::{LearnedState, SavedEdge, Unassigned};
use crate::error::CommandError;

/// How the lines begin that Git writes into a file with a conflict.
const CONFLICT_MARKERS: [&str; 4] = ["<<<<<<<", "|||||||", "=======", ">>>>>>>"];

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
enum Record<'a> {
    /// A state with nothing but counters and times.
    Totals(LearnedState),
    /// A namespace, and the first and last second of a period in which its calls were recorded.
    Active(Cow<'a, str>, i64, i64),
    /// A node and its state.
    Node(Cow<'a, str>, Cow<'a, str>),
    Edge(Cow<'a, SavedEdge>),
    Attempt(Cow<'a, SavedEdge>),
    Unassigned(Cow<'a, Unassigned>),
    Denial(Cow<'a, Violation>),
}

pub(super) fn write(part: &LearnedState) -> serde_json::Result<String> {
    let LearnedState { received, learned, uncovered, violations, errors, lost, dropped, .. } =
        *part;
    let totals = LearnedState {
        received,
        learned,
        uncovered,
        violations,
        errors,
        lost,
        dropped,
        skipped: part.skipped.clone(),
        first: part.first.clone(),
        last: part.last.clone(),
        recorded: part.recorded.clone(),
        unreadable: part.unreadable.clone(),
        ..LearnedState::default()
    };
    let active = part.active.iter().flat_map(|(name, time)| {
        time.periods().iter().map(move |(first, last)| Record::Active(name.into(), *first, *last))
    });
    let records = [Record::Totals(totals)]
        .into_iter()
        .chain(active)
        .chain(part.nodes.iter().map(|(name, state)| Record::Node(name.into(), state.into())))
        .chain(part.edges.iter().map(Cow::Borrowed).map(Record::Edge))
        .chain(part.attempts.iter().map(Cow::Borrowed).map(Record::Attempt))
        .chain(part.unassigned.iter().map(Cow::Borrowed).map(Record::Unassigned))
        .chain(part.denied_by_others.iter().map(Cow::Borrowed).map(Record::Denial));
    records.map(|record| Ok(serde_json::to_string(&record)? + "\n")).collect()
}

pub(super) fn read(location: &str, text: impl BufRead) -> Result<LearnedState, CommandError> {
    let (mut part, mut endpoints) = (LearnedState::default(), HashSet::new());
    for (line, number) in text.lines().zip(1..) {
        let unreadable = || {
            CommandError::failed(format!("cannot read {location}:{number}"))
                .with_hint("restore the file from Git, as UTF-8 with one record a line")
        };
        let line = line.map_err(|error| unreadable().with_cause(error))?;
        let line = line.trim_start_matches('\u{feff}').trim();
        refuse_conflict(
            location,
            number,
            line,
            "delete the marker lines and keep both sides; their records add up",
        )?;
        if line.is_empty() {
            continue;
        }
        match serde_json::from_str(line).map_err(|error| unreadable().with_cause(error))? {
            Record::Totals(totals) => part.append(totals),
            Record::Active(name, first, last) => {
                part.active.entry(name.into()).or_default().add_period((first, last));
            }
            Record::Node(name, state) => drop(part.nodes.insert(name.into(), state.into())),
            Record::Edge(edge) => {
                part.edges.push_mut(edge.into_owned()).share_endpoints(&mut endpoints);
            }
            Record::Attempt(edge) => part.attempts.push(edge.into_owned()),
            Record::Unassigned(item) => part.unassigned.push(item.into_owned()),
            Record::Denial(denial) => part.denied_by_others.push(denial.into_owned()),
        }
    }
    Ok(part)
}

/// Fails with `hint` if the line is a conflict marker.
pub(super) fn refuse_conflict(
    location: &str,
    number: usize,
    line: &str,
    hint: &str,
) -> Result<(), CommandError> {
    if CONFLICT_MARKERS.iter().any(|marker| line.starts_with(marker)) {
        return Err(CommandError::failed(format!(
            "{location}:{number}: a conflict of Git is not resolved"
        ))
        .with_hint(hint));
    }
    Ok(())
}
