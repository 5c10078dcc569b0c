//! Errors of queries, with hints that the command line and the agent can both show.

/// Why a query has no answer. The message may contain user input that is not escaped.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct QueryError {
    /// The kind of error.
    pub kind: QueryErrorKind,
    /// The message, without a final period.
    pub message: String,
    /// Next steps, the most likely one first.
    pub hints: Vec<Hint>,
}

/// The kind of a query error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QueryErrorKind {
    /// The text is not valid, or ambiguous.
    Malformed,
    /// It names something that does not exist in the objects.
    NotFound,
}

/// A next step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Hint {
    /// A hint that fits the command line and the agent.
    Text(String),
    /// Name the namespace: by an option of the command, or in this form.
    Namespace(Option<&'static str>),
    /// Provide these resources, or `None` for all objects of the cluster.
    Objects(Option<&'static str>),
}

impl QueryError {
    pub(crate) fn malformed(message: impl Into<String>) -> Self {
        Self { kind: QueryErrorKind::Malformed, message: message.into(), hints: Vec::new() }
    }

    pub(crate) fn not_found(message: impl Into<String>) -> Self {
        Self { kind: QueryErrorKind::NotFound, message: message.into(), hints: Vec::new() }
    }

    #[must_use]
    pub(crate) fn hint_text(self, hint: impl Into<String>) -> Self {
        self.hint(Hint::Text(hint.into()))
    }

    #[must_use]
    pub(crate) fn hint(mut self, hint: Hint) -> Self {
        self.hints.push(hint);
        self
    }
}
