//! What the review and a command that it runs know of each other.

use std::sync::{Mutex, MutexGuard, PoisonError};

use netenf_analysis::preflight::Check;
use netenf_store::{Change, Listing, Resource, ResourceKey, StoreError};

/// Limits a command to the change that the user saw, and collects its results.
#[derive(Debug, Default)]
pub(crate) struct ReviewedChange {
    /// The objects as the user saw them.
    pub(crate) before: Vec<Resource>,
    /// What the dry run made of them; empty until it has run.
    after: Vec<Resource>,
    results: Mutex<Results>,
}

/// What a command did.
#[derive(Debug, Default)]
pub(crate) struct Results {
    pub(crate) preflight: Vec<(ResourceKey, Vec<Check>)>,
    /// The objects that it wrote, or would write without a dry run.
    pub(crate) objects: Vec<Resource>,
    pub(crate) is_stored: bool,
}

// === impl ReviewedChange ===

impl ReviewedChange {
    pub(crate) fn new(before: Vec<Resource>, after: Vec<Resource>) -> Self {
        Self { before, after, results: Mutex::default() }
    }

    pub(crate) fn results(&self) -> MutexGuard<'_, Results> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Fails if the rules or the mode of an object are no longer those that the user saw.
    pub(crate) fn check_listing(&self, listing: &Listing) -> Result<(), StoreError> {
        require_same(&self.before, |key| Some(&listing.find(key)?.object))
    }

    /// Fails if the changes give other rules than the dry run did, for example because a peer has
    /// other labels by now.
    pub(crate) fn check_changes(&self, changes: &[Change]) -> Result<(), StoreError> {
        let objects = changes.iter().filter_map(Change::object);
        require_same(&self.after, |key| objects.clone().find(|object| object.key() == *key))?;
        self.results().objects = objects.cloned().collect();
        Ok(())
    }
}

fn require_same<'a>(
    shown: &[Resource],
    find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
) -> Result<(), StoreError> {
    let differs = |shown: &&Resource| find(&shown.key()).is_none_or(|it| !it.has_same_spec(shown));
    let Some(object) = shown.iter().find(differs) else { return Ok(()) };
    Err(StoreError::Changed { location: format!("the {}", object.key()) })
}
