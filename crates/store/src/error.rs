//! Errors of a store, with a hint for each.

use std::io;

use netenf_proposals::lifecycle::ResourceKey;
use netenf_proposals::text::Advice;

use crate::diagnostic::Diagnostic;

/// An operation of a store that failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The folder does not exist.
    #[error("folder {location} not found")]
    NoFolder {
        /// The folder.
        location: String,
    },
    /// The path exists, but is not a folder.
    #[error("{location} is not a folder")]
    NotFolder {
        /// The path.
        location: String,
    },
    /// Another command holds the lock.
    #[error("{location} is locked by {holder}")]
    Locked {
        /// The lock file.
        location: String,
        /// The process and the command that hold it.
        holder: String,
    },
    /// The store was opened for reading.
    #[error("{location} was opened for reading only")]
    OpenedForReading {
        /// The folder.
        location: String,
    },
    /// A file or folder cannot be read.
    #[error("cannot read {location}")]
    Read {
        /// The file or folder.
        location: String,
        /// The cause.
        source: io::Error,
    },
    /// A file or folder cannot be written. Nothing of the batch was written.
    #[error("cannot {operation} {location}")]
    Write {
        /// The operation that failed, as a verb.
        operation: &'static str,
        /// The file or folder.
        location: String,
        /// The cause.
        source: io::Error,
    },
    /// A write failed, and the files that were already written could not be restored.
    #[error("{cause}; cannot restore {}", written.join(", "))]
    NotRestored {
        /// The write that failed.
        cause: Box<StoreError>,
        /// The files that keep their new content.
        written: Vec<String>,
    },
    /// A request to the API server failed.
    #[error("{message}")]
    Cluster {
        /// The HTTP status code, if the server answered.
        code: Option<u16>,
        /// The operation and the cause.
        message: String,
        /// What the user can do about it.
        next_step: Advice,
    },
    /// A write to a cluster failed after others of its batch were made.
    #[error("{cause}; already changed: {}", written.join(", "))]
    Partial {
        /// The write that failed.
        cause: Box<StoreError>,
        /// The objects that were changed.
        written: Vec<String>,
    },
    /// The file or object changed since it was read.
    #[error("{location} changed since it was read")]
    Changed {
        /// The file or object.
        location: String,
    },
    /// The object lists other undecided connections than when it was read, and has the same spec.
    #[error("the status of the {key} changed since it was read")]
    StatusChanged {
        /// The object.
        key: ResourceKey,
    },
    /// The proposal to change has other rules than when it was read, as after the agent learns one.
    #[error("the rules of the {key} changed since it was read")]
    ProposalChanged {
        /// The proposal.
        key: ResourceKey,
    },
    /// The object to create exists.
    #[error("the {key} already exists in {location}")]
    Exists {
        /// The object.
        key: ResourceKey,
        /// Where it is stored.
        location: String,
    },
    /// The path for a new object exists, and is not that object.
    #[error("cannot create the {key}: {location} already exists")]
    PathExists {
        /// The object.
        key: ResourceKey,
        /// The path.
        location: String,
    },
    /// The object is stored twice.
    #[error("the {key} exists twice: in {first} and in {second}")]
    Duplicate {
        /// The object.
        key: ResourceKey,
        /// One location.
        first: String,
        /// The other location.
        second: String,
    },
    /// The object is, or may be, in a file that cannot be read.
    #[error("{0}")]
    UnreadableObject(Box<Diagnostic>),
    /// A write would remove fields that this version does not know.
    #[error("cannot write {location} without losing its unknown fields {}", fields.join(", "))]
    UnknownFields {
        /// The file.
        location: String,
        /// The paths of the fields.
        fields: Vec<String>,
    },
    /// A name that Kubernetes does not allow.
    #[error("{name:?} is not a valid {what}")]
    InvalidName {
        /// What it names.
        what: &'static str,
        /// The name.
        name: String,
    },
    /// A symbolic link points out of the folder.
    #[error("{location} is a link to {target}, outside the folder")]
    LinkOutsideFolder {
        /// The link.
        location: String,
        /// The target of the link.
        target: String,
    },
    /// A symbolic link where none is allowed.
    #[error("{location} must not be a symbolic link (to {target})")]
    Link {
        /// The link.
        location: String,
        /// The target of the link.
        target: String,
    },
    /// The path exists, but is not a regular file.
    #[error("{location} is not a regular file")]
    NotFile {
        /// The path.
        location: String,
    },
    /// A batch has two changes of the same object or state.
    #[error("{what} is changed twice in one batch")]
    ChangedTwice {
        /// The object or the state.
        what: String,
    },
    /// A file would be too large to be read again.
    #[error("{location} would be larger than {limit} MiB")]
    TooLarge {
        /// The file.
        location: String,
        /// The maximum size, in MiB.
        limit: u64,
    },
    /// An object cannot be converted to YAML.
    #[error("cannot convert the {key} to YAML: {cause}")]
    Format {
        /// The object.
        key: ResourceKey,
        /// The cause.
        cause: String,
    },
}

// === impl StoreError ===

impl StoreError {
    /// Whether a write failed because another one came first.
    pub fn is_conflict(&self) -> bool {
        match self {
            Self::Partial { cause, .. } => cause.is_conflict(),
            Self::Changed { .. }
            | Self::StatusChanged { .. }
            | Self::ProposalChanged { .. }
            | Self::Cluster { code: Some(409), .. } => true,
            _ => false,
        }
    }

    /// Whether that other write is one that new traffic causes, and changed no policy's rules.
    pub fn is_traffic_conflict(&self) -> bool {
        match self {
            Self::Partial { cause, .. } => cause.is_traffic_conflict(),
            other => matches!(other, Self::StatusChanged { .. } | Self::ProposalChanged { .. }),
        }
    }

    /// What the user can do about the error.
    pub fn next_step(&self) -> Advice {
        let step = match self {
            Self::NoFolder { .. } => {
                "check --dir and NETENF_DIR; `learn --dir` creates a new folder"
            }
            Self::NotFolder { .. } => "use another path, or move that file away",
            Self::Locked { .. } => "wait for that command to end, then run this one again",

            Self::Read { source, .. } | Self::Write { source, .. } => io_step(source),
            Self::NotRestored { .. } => {
                "check `git status` for changed files, then run the command again"
            }
            Self::Cluster { next_step, .. } => return next_step.clone(),
            Self::Partial { cause, .. } => return cause.next_step(),
            Self::Changed { .. } | Self::StatusChanged { .. } | Self::ProposalChanged { .. } => {
                "check the change, then run the command again"
            }
            Self::Exists { .. } => "see it with `get`; delete or demote it first",
            Self::PathExists { .. } | Self::NotFile { .. } => {
                "move it away, then run the command again"
            }
            Self::Link { .. } => "replace the link with its target, or remove the link",
            Self::Duplicate { .. } => "delete one of the two",
            Self::UnreadableObject(diagnostic) => return diagnostic.next_step.as_str().into(),
            Self::UnknownFields { .. } => "remove those fields, or use a newer netenf",
            Self::InvalidName { .. } => "use lower-case letters, digits and hyphens",
            Self::TooLarge { .. } => {
                "split its objects into several files, or learn from fewer flows"
            }
            Self::LinkOutsideFolder { .. } => "replace the link with the file",
            Self::OpenedForReading { .. } | Self::ChangedTwice { .. } | Self::Format { .. } => {
                "this is a defect of netenf; please report it"
            }
        };
        step.into()
    }
}

fn io_step(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            "make the folder and its files readable and writable, or work on a copy"
        }
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "free some disk space",
        _ => "check the file and its folder",
    }
}
