//! Problems with objects, for users.

use netenf_policy::PolicyObject;

/// A part of an input that could not be used, and the effect.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Diagnostic {
    /// The file, document or object.
    pub location: String,
    /// What is wrong.
    pub message: String,
    /// The policy that it is about, if any.
    pub subject: Option<Box<Subject>>,
}

/// A policy with a problem.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject {
    /// The policy.
    pub object: PolicyObject,
    /// The path of the field, unless the problem is with the whole policy.
    pub field: Option<String>,
    /// What follows from the problem.
    pub effect: Effect,
}

/// What follows from the problem of a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// The enforcer ignores the policy.
    NotEnforced,
    /// The rules of a direction, or a peer, have no effect.
    IdleRules,
    /// Domain names match nothing, because the enforcer does not see their lookups.
    IdleNames,
    /// A rule names a Service that is not among the objects, so some verdicts are unknown.
    LacksService,
    /// Something else, which the message says.
    Other,
}

impl Diagnostic {
    /// A problem that is not about one policy.
    pub fn new(location: impl Into<String>, message: impl Into<String>) -> Self {
        Self { location: location.into(), message: message.into(), subject: None }
    }

    /// A problem of a policy, or of one of its fields.
    pub(crate) fn of_policy(
        object: &PolicyObject,
        field: Option<&str>,
        effect: Effect,
        message: impl Into<String>,
    ) -> Self {
        let location =
            field.map_or_else(|| object.to_string(), |field| format!("{object}: {field}"));
        let subject = Subject { object: object.whole(), field: field.map(str::to_owned), effect };
        Self { subject: Some(subject.into()), ..Self::new(location, message) }
    }

    /// The policy that it is about, if any.
    pub fn object(&self) -> Option<&PolicyObject> {
        self.subject.as_ref().map(|subject| &subject.object)
    }
}
