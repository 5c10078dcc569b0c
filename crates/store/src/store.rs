//! The interface of a store, independent of where it keeps the objects.

use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
pub use netenf_proposals::lifecycle::{Change, Stored, Version};
use netenf_proposals::lifecycle::{NewRevision, ResourceKey, Revision};

use crate::diagnostic::Diagnostic;
use crate::error::StoreError;

/// Stores proposals, policies, their history, and named state of the command line.
pub trait Store {
    /// Lists the objects in `scope`, sorted by namespace, name and kind.
    ///
    /// Objects that cannot be read are reported in the diagnostics and do not affect others.
    fn list(&self, scope: Scope<'_>) -> Result<Listing, StoreError>;

    /// Returns the object with this key, if it exists.
    fn get(&self, key: &ResourceKey) -> Result<Option<Stored>, StoreError>;

    /// Makes all changes of `batch`, or none if one of them is refused.
    fn apply(&self, batch: &Batch) -> Result<Applied, StoreError>;

    /// Returns the revisions of the objects with this name, oldest first.
    fn history(&self, namespace: &str, name: &str) -> Result<History, StoreError>;

    /// Returns the state that is stored under `name`, if it exists.
    fn state(&self, name: &str) -> Result<Option<SavedState>, StoreError>;
}

/// Which objects to list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope<'a> {
    /// Objects of all namespaces.
    All,
    /// Objects of one namespace.
    Namespace(&'a str),
}

/// The listed objects, and the problems of reading them.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Listing {
    /// The objects, sorted by namespace, name and kind.
    pub objects: Vec<Stored>,
    /// Problems with files and objects, sorted by location.
    pub diagnostics: Vec<Diagnostic>,
}

/// Changes that are made together.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Batch {
    /// Changes of objects, at most one per object.
    pub changes: Vec<Change>,
    /// New revisions for the history.
    pub records: Vec<NewRevision>,
    /// Changes of state, at most one per name.
    pub states: Vec<StateChange>,
}

/// The result of a batch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Applied {
    /// The objects that were written, with their new versions.
    pub written: Vec<(ResourceKey, Version)>,
    /// The revisions that were recorded.
    pub revisions: Vec<(ResourceKey, u64)>,
    /// Proposals that an earlier, interrupted promotion left behind, and that were deleted.
    pub finished: Vec<ResourceKey>,
    /// Problems that did not prevent the changes.
    pub diagnostics: Vec<Diagnostic>,
}

/// The history of the objects with one name.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct History {
    /// The revisions, oldest first.
    pub revisions: Vec<Revision>,
    /// Problems with revisions that cannot be read.
    pub diagnostics: Vec<Diagnostic>,
}

/// Stored state of the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SavedState {
    /// The content, as JSON.
    pub text: String,
    /// The version to pass to a change of the state.
    pub version: Version,
}

/// A change of state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StateChange {
    /// The name of the state: lower-case letters, digits and hyphens.
    pub name: String,
    /// The new content; `None` deletes the state.
    pub text: Option<String>,
    /// The version that was read; `None` if the state did not exist.
    pub expected: Option<Version>,
}

// === impl Scope ===

impl<'a> Scope<'a> {
    /// The namespace; `None` for all.
    pub fn namespace(self) -> Option<&'a str> {
        match self {
            Self::All => None,
            Self::Namespace(namespace) => Some(namespace),
        }
    }

    /// Whether objects of `namespace` are in scope.
    pub fn contains(self, namespace: &str) -> bool {
        match self {
            Self::All => true,
            Self::Namespace(listed) => listed == namespace,
        }
    }
}

// === impl Listing ===

impl Listing {
    /// The proposals, sorted by namespace and name.
    pub fn proposals(&self) -> impl Iterator<Item = &WorkloadNetworkPolicyProposal> {
        self.objects.iter().filter_map(|stored| stored.object.as_proposal())
    }

    /// The policies, sorted by namespace and name.
    pub fn policies(&self) -> impl Iterator<Item = &WorkloadNetworkPolicy> {
        self.objects.iter().filter_map(|stored| stored.object.as_policy())
    }

    /// The object with this key.
    pub fn find(&self, key: &ResourceKey) -> Option<&Stored> {
        Stored::find(&self.objects, key)
    }
}

// === impl Batch ===

impl Batch {
    /// Whether the batch changes nothing.
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.records.is_empty() && self.states.is_empty()
    }
}
