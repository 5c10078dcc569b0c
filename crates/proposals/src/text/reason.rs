//! Reasons in plain words. JSON, objects and metrics keep the names of the API.

use netenf_api::{UncoveredReason, ViolationReason};

/// Why a connection has no rule, short enough for a column.
pub const fn uncovered_reason(reason: UncoveredReason) -> &'static str {
    match reason {
        UncoveredReason::External => "external",
        UncoveredReason::Node => "node",
        UncoveredReason::NodePort => "node port",
        UncoveredReason::HostNetwork => "host network",
        UncoveredReason::ApiServer => "API server",
        UncoveredReason::Dns => "unknown DNS",
        UncoveredReason::LinkLocal => "link-local",
        UncoveredReason::Monitoring => "unknown scraper",
        UncoveredReason::Unmanaged => "unmanaged pod",
        UncoveredReason::UnknownOwner => "unknown owner",
        UncoveredReason::NoAddress => "no address",
        UncoveredReason::Ambiguous => "uncertain",
        UncoveredReason::Unanswered => "never answered",
        UncoveredReason::NoSelector => "no own labels",
        UncoveredReason::Truncated => "over a limit",
        UncoveredReason::Protocol => "other protocol",
        UncoveredReason::Late => "found late",
    }
}

/// Why a connection is a violation.
pub const fn violation_reason(reason: ViolationReason) -> &'static str {
    match reason {
        ViolationReason::NoRule => "no rule",
        ViolationReason::DeniedByPolicy => "denied by another policy",
        ViolationReason::Unexpected => "denied although a rule allows it",
    }
}
