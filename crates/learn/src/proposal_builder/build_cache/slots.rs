//! What is known about the proposal of each subject.

use std::mem;

use crate::observation::Direction;
use crate::proposal_builder::assignment::{Row, Subject};

/// One slot for each identity and direction.
#[derive(Default)]
pub(super) struct Slots(Vec<IdentitySlots>);

/// The slots of one identity.
#[derive(Default)]
struct IdentitySlots {
    /// The revision of the cluster's objects with which all its traffic was last assigned.
    revision: u64,
    egress: Slot,
    ingress: Slot,
}

#[derive(Default)]
pub(super) struct Slot {
    /// The number of traffic entries in its proposal.
    entries: usize,
    /// Whether more than counts have changed in this update.
    pub(super) is_outdated: bool,
    /// Whether there are too many proposals, and this one is left out.
    pub(super) is_over_limit: bool,
}

// === impl Slots ===

impl Slots {
    pub(super) fn resize(&mut self, identities: usize) {
        self.0.resize_with(identities, IdentitySlots::default);
    }

    pub(super) fn get(&self, subject: Subject) -> &Slot {
        let slots = &self.0[subject.identity as usize];
        subject.direction.subject_and_peer(&slots.egress, &slots.ingress).0
    }

    pub(super) fn get_mut(&mut self, subject: Subject) -> &mut Slot {
        let slots = &mut self.0[subject.identity as usize];
        subject.direction.subject_and_peer(&mut slots.egress, &mut slots.ingress).0
    }

    pub(super) fn subjects(&self) -> impl Iterator<Item = Subject> + use<> {
        let identities = (0..).take(self.0.len());
        identities
            .flat_map(|identity| Direction::BOTH.map(|direction| Subject { identity, direction }))
    }

    /// The subjects with a proposal, also those over the limit.
    pub(super) fn with_traffic(&self) -> impl Iterator<Item = Subject> {
        self.subjects().filter(|subject| self.get(*subject).entries > 0)
    }

    pub(super) fn add(&mut self, row: &Row) {
        for subject in row.drafted() {
            self.get_mut(subject).entries += 1;
        }
    }

    pub(super) fn remove(&mut self, row: &Row) {
        for subject in row.drafted() {
            self.get_mut(subject).entries -= 1;
        }
    }

    pub(super) fn mark_outdated(&mut self, subjects: impl IntoIterator<Item = Subject>) {
        for subject in subjects {
            self.get_mut(subject).is_outdated = true;
        }
    }

    /// Records that all traffic of the chosen identities is assigned again.
    pub(super) fn refresh(&mut self, is_chosen: &[bool], revision: u64) {
        for (slots, _) in self.0.iter_mut().zip(is_chosen).filter(|(_, is_chosen)| **is_chosen) {
            (slots.revision, slots.egress.is_outdated, slots.ingress.is_outdated) =
                (revision, true, true);
        }
    }

    /// Chooses some of the identities that were assigned with older objects, the oldest first,
    /// until they have `max_entries` traffic entries.
    pub(super) fn choose_oldest(&self, revision: u64, max_entries: usize, is_chosen: &mut [bool]) {
        let mut older: Vec<_> =
            self.0.iter().zip(is_chosen).filter(|(slots, _)| slots.revision != revision).collect();
        older.sort_by_key(|(slots, _)| slots.revision);
        let mut entries = 0;
        for (slots, is_chosen) in older {
            if entries >= max_entries {
                return;
            }
            entries += slots.egress.entries + slots.ingress.entries;
            *is_chosen = true;
        }
    }

    pub(super) fn has_older(&self, revision: u64) -> bool {
        self.0.iter().any(|slots| slots.revision != revision)
    }

    /// Leaves out the proposals of these subjects, and no others.
    pub(super) fn set_over_limit(&mut self, over_limit: &[Subject]) {
        let mut over_limit = over_limit.to_vec();
        over_limit.sort_unstable();
        for subject in self.subjects() {
            let (slot, is_over) =
                (self.get_mut(subject), over_limit.binary_search(&subject).is_ok());
            slot.is_outdated |= mem::replace(&mut slot.is_over_limit, is_over) != is_over;
        }
    }
}

// === impl Slot ===

impl Slot {
    pub(super) fn has_proposal(&self) -> bool {
        self.entries > 0 && !self.is_over_limit
    }
}
