//! The steps that a person can take with proposals and policies, in a folder as well as in a
//! cluster.
//!
//! ```text
//! proposal --promote--> policy (monitor) --set_mode--> policy (protect)
//!     ^                     |  ^                           |
//!     +------- demote ------+  +--------- demote ----------+
//! ```
//!
//! [`allow()`], [`refuse()`] and [`accept_uncovered`] decide single rules of either kind;
//! [`acknowledge()`] marks a violation as known. Each function takes objects and returns new ones,
//! or a [`Refusal`] that names the object, the cause and the next step.

mod accept;
mod acknowledge;
mod allow;
mod allow_scope;
mod allowed;
mod api_server;
mod body;
pub mod boundary;
mod candidate;
mod clear;
mod decisions;
pub mod default_deny;
mod delivery;
mod demote;
mod edit;
mod history;
mod hop_rule;
mod identifier;
mod locate;
mod node_port;
pub mod peer;
mod portable;
mod promote;
pub mod protection;
mod prune;
mod refusal;
mod refuse;
mod resource;
mod revert;
mod rule_evidence;
#[cfg(test)]
pub(crate) mod sample;
mod single_rule;
mod state;
mod stored;
mod suggested_range;
mod validation;

pub use crate::backend::AllowedPeer;
pub use accept::{Selection, accept_uncovered};
pub use acknowledge::{
    Acknowledgement, ConsumedAcknowledgements, RejectedAcknowledgement, acknowledge,
    consume_acknowledgements, unacknowledge,
};
pub use allow::allow;
pub use allow_scope::AllowScope;
pub use allowed::{Allowed, Warning};
pub use api_server::{ApiServerChange, follow_api_server, is_rule_for_api_server};
pub(crate) use body::check_fields;
pub use body::has_rules;
pub use decisions::Decisions;
pub use delivery::{delivered_by, effect_of_delivery};
pub use demote::{Demoted, DemotionTarget, demote};
pub use edit::{InvalidEdit, RuleEdit, add_note, edit_rule, restore};
pub use history::{NewRevision, Revision, Verb, reopen, rollback};
pub use hop_rule::add_hop_rule;
pub use identifier::{MIN_ID_PREFIX, is_id_match};
pub use node_port::ServerBehindPort;
pub use portable::{Mapping, bind_to_cluster, is_for_dns, make_relative};
pub(crate) use promote::is_of_tool;
pub use promote::{DenyAll, is_leftover, promote, set_mode};
pub use prune::{prune, restore_pruned, with_pruned_rules};
pub use refusal::{Refusal, RefusalReason};
pub(crate) use refuse::remove_rule;
pub use refuse::{RuleKey, refuse};
pub use resource::{Resource, ResourceKey, ResourceKind};
pub use revert::{end_of_trial, has_time_limit, note_revert, set_time_limit, unrecorded_revert};
pub(crate) use rule_evidence::port_of;
pub use rule_evidence::{MatchedEvidence, RuleWithEvidence, count_rules, rules_with_evidence};
pub use single_rule::SingleRule;
pub use state::State;
pub use stored::{Change, Stored, Version};
pub use validation::validate;
