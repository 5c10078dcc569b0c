//! Which policies changed lately, for readers that keep them compiled.

use std::collections::VecDeque;

use netenf_policy::PolicyObject;

/// How many changes are kept. A reader that is further behind reads all policies again.
const CAPACITY: usize = 1024;

/// A state of the policies of one index. The default is that of an empty index.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Revision(usize);

/// The objects of the latest changes, the oldest first.
#[derive(Debug, Default)]
pub(super) struct ChangeLog {
    objects: VecDeque<PolicyObject>,
    /// How many earlier changes were dropped.
    dropped: usize,
}

impl ChangeLog {
    pub(super) fn push(&mut self, object: PolicyObject) {
        if self.objects.len() == CAPACITY {
            self.objects.pop_front();
            self.dropped += 1;
        }
        self.objects.push_back(object);
    }

    /// Records a change of any policy.
    pub(super) fn forget_all(&mut self) {
        self.dropped += self.objects.len() + 1;
        self.objects.clear();
    }

    pub(super) fn revision(&self) -> Revision {
        Revision(self.dropped + self.objects.len())
    }

    /// The objects that changed after `revision`; `None` if some of these changes were dropped.
    pub(super) fn since(&self, revision: Revision) -> Option<impl Iterator<Item = &PolicyObject>> {
        Some(self.objects.iter().skip(revision.0.checked_sub(self.dropped)?))
    }
}

#[cfg(test)]
mod tests;
