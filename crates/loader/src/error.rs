//! Why objects cannot be loaded.

use std::io;

use netenf_client::ClientError;

/// Why no objects were loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// A request to the API server failed.
    #[error(transparent)]
    Cluster(#[from] ClientError),
    /// What the user named cannot be used.
    #[error(transparent)]
    Input(InputError),
}

/// A problem with a file, a folder, a namespace or a flag.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct InputError {
    /// What kind of problem it is.
    pub kind: InputErrorKind,
    /// The input, and what is wrong with it.
    pub message: String,
    /// The error of the operating system.
    pub source: Option<io::Error>,
    /// The next step.
    pub hint: Option<String>,
}

/// The kinds of [`InputError`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InputErrorKind {
    /// The flags do not fit the input.
    Usage,
    /// The input cannot be read.
    Unreadable,
    /// The namespaces have no workloads.
    NoWorkloads,
}

impl LoadError {
    pub(crate) fn new(kind: InputErrorKind, message: impl Into<String>) -> Self {
        Self::Input(InputError { kind, message: message.into(), source: None, hint: None })
    }

    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self::new(InputErrorKind::Usage, message)
    }

    pub(crate) fn failed(message: impl Into<String>) -> Self {
        Self::new(InputErrorKind::Unreadable, message)
    }

    pub(crate) fn with_cause(mut self, source: io::Error) -> Self {
        if let Self::Input(error) = &mut self {
            error.source = Some(source);
        }
        self
    }

    pub(crate) fn with_hint(mut self, hint: impl Into<String>) -> Self {
        if let Self::Input(error) = &mut self {
            error.hint = Some(hint.into());
        }
        self
    }
}
