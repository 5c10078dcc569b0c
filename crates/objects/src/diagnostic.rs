//! Problems with objects, for users.

/// A part of an input that could not be used, and the effect.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Diagnostic {
    /// The file, document or object.
    pub location: String,
    /// What is wrong.
    pub message: String,
}
