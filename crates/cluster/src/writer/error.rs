//! Errors of writing an object, by what the caller can do about them.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use kube::core::Status;

/// A request that failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot {verb} {object}")]
pub struct WriteError {
    /// The operation.
    pub verb: Verb,
    /// Kind, namespace and name of the object.
    pub object: String,
    /// Why it failed.
    #[source]
    pub cause: Cause,
}

/// An operation on an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Verb {
    /// Patch or replace the status.
    PatchStatus,
    /// Create a new object.
    Create,
    /// Replace the whole object.
    Replace,
    /// Delete an object.
    Delete,
    /// Remove a scheduling gate of a pod.
    RemoveGate,
    /// Check that an object exists.
    Confirm,
}

/// Why a request failed, by what the caller can do about it.
#[derive(Debug, thiserror::Error, strum::IntoStaticStr)]
pub enum Cause {
    /// Another client changed the object or owns a field of it: read the object again.
    #[error("another client changed it: {0}")]
    Conflict(String),
    /// An object with that name exists.
    #[error("it already exists")]
    AlreadyExists,
    /// This replica lost the leadership, and another replica may write the object.
    #[error("this replica is not the leader")]
    NotLeading,
    /// The object, its namespace or its kind does not exist.
    #[error("not found: {0}")]
    NotFound(String),
    /// Nothing can be created in the namespace any more.
    #[error("its namespace is being deleted")]
    #[strum(serialize = "NotFound")]
    NamespaceTerminating,
    /// The agent has no permission for the request.
    #[error("missing permission: {0}")]
    Forbidden(String),
    /// The server rejects the object. A retry fails too, unless the object changes.
    #[error("the API server rejects it: {0}")]
    Invalid(String),
    /// The server limits the requests.
    #[error("the API server is busy; retry after {} s", after.as_secs())]
    TooManyRequests {
        /// The pause that the server asks for.
        after: Duration,
    },
    /// The server did not answer, or a proxy answered for it. The request may have been carried
    /// out.
    #[error("the API server is unavailable")]
    Unreachable(#[source] Box<dyn Error + Send + Sync>),
    /// The server answered with an internal error, such as a failing webhook or an object that is
    /// too large to store. Requests for other objects may succeed.
    #[error("the API server failed: {0}")]
    Failed(String),
}

impl fmt::Display for Verb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::PatchStatus => "write the status of",
            Self::Create => "create",
            Self::Replace => "replace",
            Self::Delete => "delete",
            Self::RemoveGate => "remove the scheduling gate of",
            Self::Confirm => "find",
        })
    }
}

// === impl Cause ===

impl Cause {
    /// The name in metrics.
    pub(super) fn name(&self) -> &'static str {
        self.into()
    }

    pub(super) fn from_error(error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) => Self::from_status(*status),
            other => Self::Unreachable(other.into()),
        }
    }

    /// Maps the HTTP status code and reason (Kubernetes API conventions, "HTTP Status codes").
    fn from_status(status: Status) -> Self {
        let mut causes = status.details.iter().flat_map(|details| &details.causes);
        if causes.any(|cause| cause.reason == "NamespaceTerminating") {
            return Self::NamespaceTerminating;
        }
        match status.code {
            409 if status.is_already_exists() => Self::AlreadyExists,
            409 => Self::Conflict(status.message),
            404 | 410 => Self::NotFound(status.message),
            401 | 403 => Self::Forbidden(status.message),
            400 | 405 | 413 | 415 | 422 => Self::Invalid(status.message),
            429 => {
                let after = status.details.as_ref().map_or(0, |it| it.retry_after_seconds);
                Self::TooManyRequests { after: Duration::from_secs(after.max(1).into()) }
            }
            // The server, or a proxy in front of it, reports that it is unavailable.
            502..=504 => Self::Unreachable(status.message.into()),
            _ => Self::Failed(status.message),
        }
    }
}
