//! The active violations of all shown policies.

use jiff::Timestamp;
use netenf_proposals::lifecycle::{Resource, ResourceKey};

use crate::list::List;
use crate::row::{Row, RowId, violation};

#[derive(Debug)]
pub(crate) struct Violations {
    pub(crate) list: List,
    /// During a pause, how often a violation was added or changed since it began.
    pub(crate) paused: Option<usize>,
    /// Violations that were last seen until this time are hidden.
    pub(crate) cleared_at: Option<Timestamp>,
}

impl Violations {
    pub(super) fn new() -> Self {
        Self { list: List::new(&violation::COLUMNS), paused: None, cleared_at: None }
    }

    pub(super) fn set_all<'a>(&mut self, objects: impl Iterator<Item = &'a Resource>) {
        if self.paused.is_none() {
            let rows: Vec<Row> = objects.flat_map(|object| self.rows(object)).collect();
            self.list.set_rows(rows);
        }
    }

    /// Follows the change of one object.
    pub(super) fn change(
        &mut self,
        key: &ResourceKey,
        old: Option<&Resource>,
        new: Option<&Resource>,
    ) {
        let [before, after] = [old, new].map(|it| it.map(Resource::violations).unwrap_or_default());
        if let Some(count) = &mut self.paused {
            *count += after.iter().filter(|violation| !before.contains(violation)).count();
            return;
        }
        for gone in before.iter().filter(|old| after.iter().all(|new| new.id != old.id)) {
            self.list.remove(&RowId::Violation(key.clone(), gone.id.clone()));
        }
        for row in new.map(|object| self.rows(object)).unwrap_or_default() {
            self.list.insert(row);
        }
    }

    pub(crate) fn clear(&mut self, now: Timestamp) {
        self.cleared_at = Some(now);
        self.list.set_rows([]);
    }

    fn rows(&self, object: &Resource) -> Vec<Row> {
        let shown = object.violations().iter().filter(|it| Some(it.last_seen.0) > self.cleared_at);
        shown.map(|it| violation::row(&object.key(), it)).collect()
    }
}
