//! Errors of requests to a cluster, with a hint for each.

/// An operation on a cluster that failed.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// There is no kubeconfig, and the program does not run in a pod.
    #[error("no cluster is configured")]
    NoCluster,
    /// The API server answered with an error.
    #[error("cannot {operation}: {message}")]
    Refused {
        /// The operation, as a verb and its object.
        operation: String,
        /// The HTTP status code.
        code: u16,
        /// The server's message.
        message: String,
    },
    /// There was no answer. A write may have been carried out.
    #[error("cannot {operation}: {cause}")]
    Unanswered {
        /// The operation, as a verb and its object.
        operation: String,
        /// What happened instead.
        cause: String,
    },
}

// === impl ClientError ===

impl ClientError {
    /// The HTTP status code, if the API server answered.
    pub fn code(&self) -> Option<u16> {
        if let Self::Refused { code, .. } = self { Some(*code) } else { None }
    }

    /// What the user can do about the error.
    pub fn next_step(&self) -> String {
        "check the connection with kubectl version".to_owned()
    }
}
