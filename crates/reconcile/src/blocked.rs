//! Describes the connections that a policy has blocked, for Events on their workloads.
//!
//! The owner of a workload sees only timeouts, and looks at the workload first.

use std::sync::Arc;

use netenf_analysis::monitor::unacknowledged_violations;
use netenf_api::{Mode, Violation, ViolationReason, WorkloadNetworkPolicy};
use netenf_learn::Workload;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::Subcommand;
use netenf_workflow::{ConnectionGroup, ConnectionKey, group_by_connection, workload_of};

/// A connection that was blocked, and that nobody has decided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockedConnection {
    /// The client; or the server, if the client is no workload.
    pub workload: Option<Workload>,
    /// The connection and the command. It is the same for each attempt, so that Events are merged.
    pub message: String,
}

/// The connections among the violations that were just `written` to `policy`.
pub fn blocked_connections(
    policy: &Arc<WorkloadNetworkPolicy>,
    written: &[Violation],
) -> Vec<BlockedConnection> {
    let blocked = written.iter().filter(|violation| violation.action == Mode::Protect);
    let blocked = unacknowledged_violations(policy, blocked.cloned().collect());
    let object = Resource::Policy(Arc::clone(policy));
    let key = object.key();
    let keyed = blocked.iter().map(|entry| (ConnectionKey::of_violation(&object, entry), entry));
    let connections = group_by_connection(keyed).into_iter();
    let describe = |connection: ConnectionGroup<&Violation>| {
        let first = connection.members[0];
        let (purpose, command) = if connection.is_scan() || first.reason != ViolationReason::NoRule
        {
            ("to see why, run ", Subcommand::Violations.into())
        } else {
            ("if it is needed, run ", Subcommand::Allow.with([&connection.id]))
        };
        let text = format!("the {key} blocks {connection}; {purpose}");
        BlockedConnection {
            workload: workload_of(&first.source).or_else(|| workload_of(&first.dest)),
            message: advice![text, command.in_namespace(&key.namespace)].to_string(),
        }
    };
    connections.map(describe).collect()
}
