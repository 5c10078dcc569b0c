//! Stores proposals and policies: the [`Store`] trait, and [`DirStore`], which keeps them in a
//! folder.
//!
//! [`DirStore`] writes one YAML file per object, into a folder that is meant for Git. It keeps the
//! comments that people wrote into the files.
//!
//! **No file is half written.** A file is always replaced as a whole, by a rename. A lock keeps a
//! second command from writing at the same time, and a file that changed since it was read is not
//! overwritten. A batch is written in an order that loses no object if the process is killed: a
//! promotion writes the policy before it removes the proposal.
//!
//! **No file outside the folder is changed.** The folder may be a checkout of an unknown
//! repository. Files of objects may be symbolic links as long as they stay in the folder. The state
//! in `.netenf` must not contain any links, and only regular files are opened.
//!
//! This crate does not decide what can be done with an object; `netenf_proposals::lifecycle` does.

mod comment;
mod diagnostic;
mod dir;
mod error;
mod store;
mod yaml;

pub use comment::keep_comments;
pub use diagnostic::{Diagnostic, Severity};
pub use dir::{DirStore, FileChange, MissingFolder, PlainFolder, Staging, UnloadedObjects, Writer};
pub use error::StoreError;
pub use netenf_proposals::lifecycle::{
    NewRevision, Resource, ResourceKey, ResourceKind, Revision, Verb,
};
pub use store::{
    Applied, Batch, Change, History, Listing, SavedState, Scope, StateChange, Store, Stored,
    Version,
};
pub use yaml::to_neat_yaml;
