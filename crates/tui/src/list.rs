//! A filtered and sorted list with a cursor and marks.
//!
//! A changed row is placed by binary search, so a busy cluster does not sort the list again.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::rc::Rc;

use crate::filter::Filter;
use crate::row::{Columns, Row, RowId};

#[derive(Debug)]
pub(crate) struct List {
    pub(crate) columns: &'static Columns,
    /// Whether the cursor stays on the first row.
    pub(crate) is_following: bool,
    rows: BTreeMap<RowId, Rc<Row>>,
    /// The rows that match the filter, in order.
    shown: VecDeque<Rc<Row>>,
    filter: Filter,
    order: Order,
    cursor: usize,
    /// The row that the user chose. The cursor returns to it when a filter no longer hides it.
    chosen: Option<RowId>,
    /// The position of the first visible row.
    offset: usize,
    marks: BTreeSet<RowId>,
    /// The start of a range that ends at the cursor.
    anchor: Option<RowId>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Order {
    /// `None` for the default order of the rows.
    pub(crate) column: Option<usize>,
    pub(crate) is_reversed: bool,
}

// === impl List ===

/// Rows.
impl List {
    pub(crate) fn new(columns: &'static Columns) -> Self {
        Self {
            columns,
            is_following: false,
            rows: BTreeMap::new(),
            shown: VecDeque::new(),
            filter: Filter::default(),
            order: Order::default(),
            cursor: 0,
            chosen: None,
            offset: 0,
            marks: BTreeSet::new(),
            anchor: None,
        }
    }

    pub(crate) fn total(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn shown(&self) -> &VecDeque<Rc<Row>> {
        &self.shown
    }

    pub(crate) fn filter(&self) -> &Filter {
        &self.filter
    }

    pub(crate) fn order(&self) -> Order {
        self.order
    }

    pub(crate) fn set_rows(&mut self, rows: impl IntoIterator<Item = Row>) {
        self.rows = rows.into_iter().map(|row| (row.id.clone(), Rc::new(row))).collect();
        self.arrange();
    }

    /// Adds a row, or replaces the one with its ID.
    pub(crate) fn insert(&mut self, row: Row) {
        self.change(&row.id.clone(), Some(Rc::new(row)));
    }

    pub(crate) fn remove(&mut self, id: &RowId) {
        self.marks.remove(id);
        self.change(id, None);
    }

    /// Removes the rows with the lowest IDs, until `limit` are left.
    pub(crate) fn keep_last(&mut self, limit: usize) {
        let excess = self.total().saturating_sub(limit);
        for id in self.rows.keys().take(excess).cloned().collect::<Vec<_>>() {
            self.remove(&id);
        }
    }

    pub(crate) fn set_filter(&mut self, filter: Filter) {
        self.filter = filter;
        self.cursor = 0;
        self.arrange();
    }

    pub(crate) fn sort_by_next_column(&mut self) {
        let next = self.order.column.map_or(0, |column| column + 1);
        self.order.column = (next < self.columns.titles.len()).then_some(next);
        self.arrange();
    }

    pub(crate) fn reverse(&mut self) {
        self.order.is_reversed ^= true;
        self.arrange();
    }

    fn change(&mut self, id: &RowId, new: Option<Rc<Row>>) {
        if let Some(position) = self.position(id) {
            self.shown.remove(position);
        }
        self.rows.remove(id);
        if let Some(row) = new {
            if row.matches(&self.filter) {
                let position =
                    self.shown.partition_point(|it| self.order.compare(it, &row).is_lt());
                self.shown.insert(position, Rc::clone(&row));
            }
            self.rows.insert(id.clone(), row);
        }
        self.place_cursor();
    }

    fn arrange(&mut self) {
        self.shown = self.rows.values().filter(|row| row.matches(&self.filter)).cloned().collect();
        self.shown.make_contiguous().sort_by(|one, other| self.order.compare(one, other));
        self.marks.retain(|id| self.rows.contains_key(id));
        self.place_cursor();
    }

    fn position(&self, id: &RowId) -> Option<usize> {
        let row = self.rows.get(id)?;
        self.shown.binary_search_by(|other| self.order.compare(other, row)).ok()
    }
}

/// The cursor.
impl List {
    pub(crate) fn cursor(&self) -> usize {
        self.cursor
    }

    pub(crate) fn offset(&self) -> usize {
        self.offset
    }

    pub(crate) fn selected(&self) -> Option<&Row> {
        self.shown.get(self.cursor).map(Rc::as_ref)
    }

    pub(crate) fn select(&mut self, position: usize) {
        (self.cursor, self.chosen, self.is_following) = (position, None, false);
        self.place_cursor();
    }

    /// Makes the cursor follow the row that a filter has put it on.
    pub(crate) fn choose_selected(&mut self) {
        if let Some(row) = self.selected() {
            self.chosen = Some(row.id.clone());
        }
    }

    pub(crate) fn toggle_following(&mut self) {
        self.is_following ^= true;
        self.place_cursor();
    }

    /// Scrolls as little as needed to show the cursor among `height` rows.
    pub(crate) fn scroll_to_cursor(&mut self, height: usize) {
        let last = self.shown.len().saturating_sub(height).min(self.cursor);
        self.offset = self.offset.max((self.cursor + 1).saturating_sub(height)).min(last);
    }

    fn place_cursor(&mut self) {
        self.chosen.take_if(|id| self.is_following || !self.rows.contains_key(id));
        let nearest =
            if self.is_following { 0 } else { self.cursor.min(self.shown.len().saturating_sub(1)) };
        self.cursor = self.chosen.as_ref().and_then(|id| self.position(id)).unwrap_or(nearest);
        if self.chosen.is_none() {
            self.choose_selected();
        }
    }
}

/// Marks. Rows that the filter hides never count as marked.
impl List {
    pub(crate) fn has_marks(&self) -> bool {
        self.anchor.is_some() || !self.marks.is_empty()
    }

    pub(crate) fn is_marked(&self, position: usize) -> bool {
        self.range().contains(&position) || self.marks.contains(&self.shown[position].id)
    }

    pub(crate) fn marked(&self) -> Vec<&Row> {
        let range = self.range();
        let rows = self.shown.iter().map(Rc::as_ref).enumerate();
        let marked = rows.filter(|(at, row)| range.contains(at) || self.marks.contains(&row.id));
        marked.map(|(_, row)| row).collect()
    }

    /// The rows that an action applies to: the marked ones, else the selected one.
    pub(crate) fn targets(&self) -> Vec<&Row> {
        if self.has_marks() { self.marked() } else { self.selected().into_iter().collect() }
    }

    pub(crate) fn toggle_mark(&mut self) {
        if let Some(id) = self.selected().map(|row| row.id.clone())
            && !self.marks.remove(&id)
        {
            self.marks.insert(id);
        }
    }

    pub(crate) fn toggle_all_marks(&mut self) {
        if self.marked().len() == self.shown.len() {
            self.clear_marks();
        } else {
            self.marks = self.shown.iter().map(|row| row.id.clone()).collect();
        }
    }

    /// Starts a range, or ends it and keeps its rows marked.
    pub(crate) fn toggle_range(&mut self) {
        let rows = self.shown.range(self.range());
        self.marks.extend(rows.map(|row| row.id.clone()));
        if self.anchor.take().is_none() {
            self.anchor = self.selected().map(|row| row.id.clone());
        }
    }

    pub(crate) fn clear_marks(&mut self) {
        self.marks.clear();
        self.anchor = None;
    }

    fn range(&self) -> Range<usize> {
        let anchor = self.anchor.as_ref().and_then(|id| self.position(id));
        anchor.map_or(0..0, |anchor| anchor.min(self.cursor)..anchor.max(self.cursor) + 1)
    }
}

// === impl Order ===

impl Order {
    fn compare(self, one: &Row, other: &Row) -> Ordering {
        let [one, other] = [one, other]
            .map(|row| (self.column.and_then(|column| row.cells.get(column)), row.rank, &row.id));
        if self.is_reversed { other.cmp(&one) } else { one.cmp(&other) }
    }
}
