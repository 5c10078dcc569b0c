//! The decisions of the review as questions and answers of one line each.

use jiff::Timestamp;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::NextStep;
use netenf_proposals::text::escaped;

use crate::decision::{Decision, Draft};
use crate::filter::Filter;
use crate::row::rule::{self, Baseline};
use crate::row::{Item, Row, RowId, object};

/// Goes through the rules, uncovered items and suggestions of one object.
#[derive(Debug)]
pub struct Questions {
    stored: Resource,
    decisions: Vec<Decision>,
    /// The rows with the decisions applied.
    rows: Vec<Row>,
    /// The rows that have no answer yet.
    open: Vec<RowId>,
}

/// Whether `filter` selects `object`, as in the list of `namespace`.
pub fn is_selected(object: &Resource, namespace: Option<&str>, filter: &Filter) -> bool {
    object::row(object, namespace, 0).matches(filter)
}

impl Questions {
    /// Starts with the `decisions` of an earlier review.
    pub fn new(stored: &Resource, decisions: Vec<Decision>) -> Self {
        let rows = rows(&Draft::new(stored, &decisions).object);
        let open = rows.iter().map(|row| row.id.clone()).collect();
        Self { stored: stored.clone(), decisions, rows, open }
    }

    /// The decisions so far.
    pub fn decisions(&self) -> &[Decision] {
        &self.decisions
    }

    /// The current row in words, and the possible answers; `None` after the last row.
    pub fn current(&self, now: Timestamp) -> Option<(String, &'static str)> {
        let row = self.row()?;
        let cells: Vec<_> = row.cells.iter().map(|cell| cell.format(now)).collect();
        let [state, peer, port, count, last, why] = cells.as_slice() else { return None };
        let step = rule::next_step(&self.stored, row);
        let answers = match row.item()? {
            Item::Rule(_) if row.is_refused() => "accept, note TEXT",
            Item::Rule(_) => "refuse, edit PORTS or CIDR, note TEXT",
            Item::Uncovered(_) if step.as_ref().is_some_and(|step| !step.takes_networks) => {
                if step.as_ref().is_some_and(|step| step.can_allow) {
                    "allow, deny"
                } else {
                    "deny"
                }
            }
            Item::Uncovered(_) if step.as_ref().is_some_and(|step| !step.can_allow) => {
                "allow CIDR, deny"
            }
            Item::Uncovered(_) if step.as_ref().is_some_and(NextStep::is_by_name) => {
                "allow name, allow, allow CIDR, deny"
            }
            Item::Uncovered(_) => "allow, allow CIDR, deny",
            Item::Suggestion(_) => "allow",
            Item::Manual(_) => "only Enter",
        };
        let step =
            step.map(|step| format!("\n  {}", escaped(&step.to_string()))).unwrap_or_default();
        Some((format!("{state}: {peer} {port}, {why}, count {count}, last {last}{step}"), answers))
    }

    /// Answers the current question, or returns why it cannot. The empty answer changes nothing.
    /// After a note, the question stays.
    pub fn answer(&mut self, answer: &str) -> Result<(), String> {
        let Some(row) = self.row() else { return Ok(()) };
        let (id, decision) = (row.id.clone(), parse(row, answer.trim())?);
        let is_note = matches!(decision, Some(Decision::Note(..)));
        if let Some(decision) = decision {
            let draft = Draft::new(&self.stored, &self.decisions).with(vec![decision]);
            let draft = draft.map_err(|error| error.to_string())?;
            (self.rows, self.decisions) = (rows(&draft.object), draft.decisions);
        }
        self.open.retain(|open| is_note || *open != id);
        Ok(())
    }

    fn row(&self) -> Option<&Row> {
        self.open.iter().find_map(|id| self.rows.iter().find(|row| row.id == *id))
    }
}

fn rows(object: &Resource) -> Vec<Row> {
    rule::rows(object, &Baseline::of(object))
}

fn parse(row: &Row, answer: &str) -> Result<Option<Decision>, String> {
    let (word, rest) = answer.split_once(' ').unwrap_or((answer, ""));
    Ok(match (word, rest.trim(), row.item().cloned()) {
        ("", ..) => None,
        ("accept", "", Some(Item::Rule(rule))) => {
            row.is_refused().then_some(Decision::Accept(rule))
        }
        ("refuse", "", Some(Item::Rule(rule))) => {
            (!row.is_refused()).then_some(Decision::Refuse(rule))
        }
        ("edit", value, Some(Item::Rule(rule))) => Some(Decision::Edit(rule, value.to_owned())),
        ("note", text, Some(Item::Rule(rule))) => Some(Decision::Note(rule, text.to_owned())),
        ("allow", "", Some(Item::Uncovered(id) | Item::Suggestion(id))) => {
            Some(Decision::Allow(id))
        }
        ("allow", "name", Some(Item::Uncovered(id))) => Some(Decision::AllowName(id)),
        ("allow", list, Some(Item::Uncovered(id))) => {
            Some(Decision::AllowNetworks(id, list.to_owned()))
        }
        ("deny", "", Some(Item::Uncovered(id))) => Some(Decision::Deny(id)),
        _ => return Err(format!("{answer:?} is not one of the answers")),
    })
}
