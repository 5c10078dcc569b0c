//! The latest live flows.

use std::collections::VecDeque;

use super::link::Link;
use crate::list::List;
use crate::row::{Flow, Row, flow};

/// The most flows in the list, and the most that wait during a pause.
const MAX_FLOWS: usize = 5000;

#[derive(Debug)]
pub(crate) struct Flows {
    pub(crate) list: List,
    /// `None` until the user opens the tab, and for a folder.
    pub(crate) link: Option<Link>,
    pub(crate) received: i64,
    pub(crate) lost: u64,
    /// During a pause, the number of flows since it began.
    pub(crate) paused: Option<usize>,
    waiting: VecDeque<Row>,
}

impl Flows {
    pub(super) fn new() -> Self {
        let mut list = List::new(&flow::COLUMNS);
        list.toggle_following();
        Self { list, link: None, received: 0, lost: 0, paused: None, waiting: VecDeque::new() }
    }

    pub(crate) fn reset(&mut self) {
        *self = Self::new();
    }

    pub(crate) fn add(&mut self, flow: &Flow) {
        self.received += 1;
        if self.waiting.len() == MAX_FLOWS {
            self.waiting.pop_front();
        }
        self.waiting.push_back(flow::row(self.received, flow));
        match &mut self.paused {
            Some(count) => *count += 1,
            None => self.show_waiting(),
        }
    }

    pub(crate) fn toggle_pause(&mut self) {
        self.paused = self.paused.xor(Some(0));
        self.show_waiting();
    }

    fn show_waiting(&mut self) {
        self.waiting.drain(..).for_each(|row| self.list.insert(row));
        self.list.keep_last(MAX_FLOWS);
    }
}
