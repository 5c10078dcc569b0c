//! What each verb changes in a folder or a cluster.
//!
//! ```text
//! request + StoreView ─ promote, demote, allow, … ─► Plan ─► the command line or the review
//! ```
//!
//! A verb is a function that reads a [`StoreView`] and returns a [`Plan`]. It writes and prints
//! nothing, so a dry run, the command line and the review cannot decide differently.
//! `netenf_proposals::lifecycle` changes single objects; a verb selects them, checks the change
//! against the other objects and the recorded traffic, and says what the user needs to know.

mod acknowledge;
mod allow;
mod boundary;
mod changes;
mod decide;
mod default_deny;
mod demote;
mod hops;
mod identifier;
mod ignore;
mod learning;
mod message;
mod migrate;
mod namespace;
mod new_policy;
mod own_policy;
mod peer_selector;
mod plan;
mod promote;
mod prune;
mod relearn;
mod release_policies;
mod rollback;
mod rule_difference;
mod selection;
mod store_view;
mod suspend;
mod table;
mod table_gap;
mod target;
mod timing;
mod unlisted;

pub use acknowledge::{AcknowledgeRequest, acknowledge, block};
pub use allow::{AllowBy, AllowRequest, NamespaceRule, PeerNamespaces, allow, allow_between};
pub use boundary::expect_admitted_calls;
pub use decide::decide;
pub use default_deny::opening_notes;
pub use demote::{demote, isolation_notes};
pub use identifier::find_denied_connection;
pub use ignore::{ignore, unignore};
pub use learning::Learning;
pub use message::{Level, RequestError, UserMessage, command_for, field_notes};
pub use migrate::warn_of_missed_workloads;
pub use namespace::{
    DEFAULT_TRIAL, NamespacePlan, NamespacePlans, NamespaceState, NamespaceStatus, NamespaceStep,
    Namespaces, ReleaseReport, UnnamedServers, allow_future_targets, ask_for_services,
    check_before_force, confirm, describe_scopes, is_system_namespace, minute_after,
    missing_services, monitor, prepare_release, protect, resume, service_named, turn_on_dns_proxy,
    undecided_in_namespace,
};
pub use netenf_proposals::connection::{
    ConnectionGroup, ConnectionKey, Opening, group_by_connection,
};
pub use plan::{ObjectResult, Plan};
pub use promote::PromoteRequest;
pub use prune::{PruneRequest, prune};
pub use relearn::relearn;
pub use rollback::rollback;
pub use rule_difference::describe_rules_missing_in;
pub use selection::ConnectionRef;
pub use store_view::StoreView;
pub use suspend::suspend;
pub use table::{
    Connection, ConnectionState, ConnectionStatus, CutViolations, Table, UncoveredConnections,
    allow_into, group_drops, is_essential_rule, workload_of,
};
pub use table_gap::table_warnings;
pub use target::Target;
pub use timing::{LOADING_TIME, Successes, is_before_its_rule};

#[cfg(test)]
mod tests;
