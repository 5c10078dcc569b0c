//! The types and reasons of the conditions that controllers set.

use crate::string_enum::words;

words! {
    /// The type of a condition.
    "condition"
    pub enum ConditionType {
        /// On a policy: it is valid and does what its mode requires.
        Ready = "Ready",
        /// On a policy: the cluster blocks connections that the policy does not allow.
        Enforced = "Enforced",
        /// On a policy: another object has the name of its `NetworkPolicy` or
        /// `AuthorizationPolicy`.
        Conflict = "Conflict",
        /// On a proposal with the label `promote`: it was promoted to a policy.
        Promoted = "Promoted",
        /// On a policy in monitor mode: protect mode would deny observed connections.
        WouldDeny = "WouldDeny",
        /// On a policy in protect mode: its rules no longer fit the cluster.
        Stale = "Stale",
        /// On a policy: the enforcer denied connections that its rules allow.
        Degraded = "Degraded",
    }
}

words! {
    /// The reason of a condition or an Event.
    "reason"
    pub enum ConditionReason {
        /// The spec is valid.
        Valid = "Valid",
        /// The spec is not valid; the last valid one stays enforced.
        InvalidSpec = "InvalidSpec",
        /// Nothing in the cluster is known to enforce one of the extended rules.
        Unenforceable = "Unenforceable",
        /// The policy is for another backend than the agent's, which ignores it.
        OtherBackend = "OtherBackend",
        /// An object that netenf did not create has the name of the object to write.
        ForeignObject = "ForeignObject",
        /// The API server refused a write, for example because of an admission policy or a quota.
        Refused = "Refused",
        /// No other object has the name of the object to write.
        NameFree = "NameFree",
        /// The policy reports violations and blocks nothing.
        Monitoring = "Monitoring",
        /// The policy blocks nothing until its suspension ends.
        Suspended = "Suspended",
        /// The policy blocks violations.
        Protecting = "Protecting",
        /// Not every node agent has acknowledged that it enforces the policy.
        WaitingForNodes = "WaitingForNodes",
        /// Nothing in the cluster enforces policies.
        NoEnforcer = "NoEnforcer",
        /// It is unknown whether anything in the cluster enforces policies.
        EnforcerUnknown = "EnforcerUnknown",
        /// The `NetworkPolicy` or `AuthorizationPolicy` was changed by others, and the change was
        /// reverted.
        DriftReverted = "DriftReverted",
        /// The value of the label `promote` is not a mode.
        InvalidMode = "InvalidMode",
        /// A policy with the proposal's name exists and was not promoted from it.
        AlreadyExists = "AlreadyExists",
        /// The proposal has no rules: its policy would deny every connection.
        NoRules = "NoRules",
        /// Protect mode would deny nothing that was observed.
        NothingDenied = "NothingDenied",
        /// Protect mode would deny observed connections that a person neither allowed nor
        /// acknowledged.
        ActiveViolations = "ActiveViolations",
        /// Protect mode would deny observed connections that have no rule.
        UncoveredPeers = "UncoveredPeers",
        /// The selectors miss pods of the policy's workload, or of those that its rules are for.
        MissedPods = "MissedPods",
        /// Rules miss pods or endpoints that they were written for, or select no pod any more.
        StaleRules = "StaleRules",
        /// A default-deny or a boundary leaves some pods more open than intended.
        OpenPods = "OpenPods",
        /// The rules for the API server were moved to its current addresses.
        ApiServerMoved = "ApiServerMoved",
        /// No connection of the workload was observed.
        NothingObserved = "NothingObserved",
        /// A policy denies connections that were observed before it protected.
        DeniesObserved = "DeniesObserved",
        /// The enforcer denied connections that the policy's rules allow.
        UnexpectedDenials = "UnexpectedDenials",
        /// Another policy opens the pods to everyone.
        Bypassed = "Bypassed",
        /// The proposal was promoted to a policy.
        Promoted = "Promoted",
        /// Protect mode had a time limit, and nobody confirmed it or it had unexpected denials.
        Reverted = "Reverted",
        /// Connections were learned during the promotion.
        LearnedLate = "LearnedLate",
        /// An annotation does not acknowledge a violation, for example because of an unknown ID.
        AcknowledgementRejected = "AcknowledgementRejected",
        /// This version cannot read the object and ignores it.
        Unreadable = "Unreadable",
        /// The policy was changed to allow earlier violations.
        ViolationsCleared = "ViolationsCleared",
    }
}
