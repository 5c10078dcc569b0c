//! Accepts uncovered items, so that they stay without a rule.

use super::identifier;
use super::refusal::Refusal;
use super::resource::Resource;

/// The selected entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Selection<'a> {
    /// All entries.
    All,
    /// Entries with these ids, which may be shortened.
    Ids(&'a [String]),
}

/// Marks uncovered items of `resource` as accepted, so that they do not prevent a promotion.
pub fn accept_uncovered(
    resource: &Resource,
    selection: Selection<'_>,
) -> Result<Resource, Refusal> {
    let mut object = resource.clone();
    let positions: Vec<usize> = match selection {
        Selection::All => (0..object.uncovered().len()).collect(),
        Selection::Ids(ids) => ids
            .iter()
            .map(|id| {
                identifier::find(object.uncovered().iter().map(|entry| entry.id.as_str()), id)
            })
            .collect::<Result<_, _>>()
            .map_err(|reason| {
                Refusal::new("block the uncovered connections of", resource.key(), reason)
            })?,
    };
    if positions.is_empty() {
        return Ok(object);
    }
    let uncovered = object.uncovered_mut();
    for position in positions {
        if let Some(entry) = uncovered.get_mut(position) {
            entry.accepted = true;
        }
    }
    object.recount();
    Ok(object)
}

#[cfg(test)]
mod tests;
