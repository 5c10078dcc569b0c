//! The progress of an object from learning to enforcement.

use netenf_api::Mode;

use super::resource::Resource;
use crate::condition::STABLE;

/// The state of a proposal or policy, as lists show it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum State {
    /// A proposal without rules, or with new ones.
    Learning,
    /// A proposal without new rules.
    Stable,
    /// A proposal that a user set aside.
    Ignored,
    /// A policy.
    Promoted(Mode),
    /// A policy that is not enforced until a person resumes it.
    Suspended,
}

// === impl State ===

impl State {
    /// All states.
    pub const ALL: [Self; 6] = [
        Self::Learning,
        Self::Stable,
        Self::Ignored,
        Self::Promoted(Mode::Monitor),
        Self::Promoted(Mode::Protect),
        Self::Suspended,
    ];

    /// The state of `object`.
    pub fn of(object: &Resource) -> Self {
        let stable = object.condition(STABLE);
        match object.mode() {
            Some(_) if object.suspension().is_some() => Self::Suspended,
            Some(mode) => Self::Promoted(mode),
            None if object.is_ignored() => Self::Ignored,
            None if stable.is_some_and(|it| it.status == "True") => Self::Stable,
            None => Self::Learning,
        }
    }

    /// The name of the state.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Learning => "learning",
            Self::Stable => "stable",
            Self::Ignored => "ignored",
            Self::Suspended => "suspended",
            Self::Promoted(mode) => mode.as_str(),
        }
    }
}
