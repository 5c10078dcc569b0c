//! Kubernetes Events, which `kubectl describe` shows.

use netenf_api::ConditionReason;

use netenf_proposals::lifecycle::ResourceKey;

/// The type of an Event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EventKind {
    /// Information.
    Normal,
    /// A problem that needs action.
    Warning,
}

/// Something that happened to an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// The object.
    pub object: ResourceKey,
    /// The type of the Event.
    pub kind: EventKind,
    /// The reason.
    pub reason: ConditionReason,
    /// The message.
    pub message: String,
}

// === impl EventKind ===

impl EventKind {
    pub(super) const fn of(reason: ConditionReason) -> Self {
        match reason {
            ConditionReason::Valid
            | ConditionReason::NameFree
            | ConditionReason::Monitoring
            | ConditionReason::Protecting
            | ConditionReason::WaitingForNodes
            | ConditionReason::ViolationsCleared
            | ConditionReason::NothingDenied
            | ConditionReason::ActiveViolations
            | ConditionReason::UncoveredPeers
            | ConditionReason::MissedPods
            | ConditionReason::ApiServerMoved
            | ConditionReason::NothingObserved
            | ConditionReason::Promoted => Self::Normal,
            ConditionReason::InvalidSpec
            | ConditionReason::Unenforceable
            | ConditionReason::OtherBackend
            | ConditionReason::ForeignObject
            | ConditionReason::Refused
            | ConditionReason::NoEnforcer
            | ConditionReason::EnforcerUnknown
            | ConditionReason::DriftReverted
            | ConditionReason::InvalidMode
            | ConditionReason::AlreadyExists
            | ConditionReason::NoRules
            | ConditionReason::Reverted
            | ConditionReason::Suspended
            | ConditionReason::LearnedLate
            | ConditionReason::StaleRules
            | ConditionReason::OpenPods
            | ConditionReason::DeniesObserved
            | ConditionReason::UnexpectedDenials
            | ConditionReason::Bypassed
            | ConditionReason::Unreadable
            | ConditionReason::AcknowledgementRejected => Self::Warning,
        }
    }
}

// === impl Event ===

impl Event {
    /// An Event of the type that belongs to its reason.
    pub fn new(about: ResourceKey, reason: ConditionReason, message: &str) -> Self {
        Self { object: about, kind: EventKind::of(reason), reason, message: message.to_owned() }
    }
}
