//! Why a step was refused, and what a person can do next.

use ipnet::IpNet;
use netenf_api::violation::MAX_REASON_LENGTH;
use netenf_api::{Backend, Mode, Protocol};

use super::resource::ResourceKey;
use crate::advice;
use crate::backend::InvalidField;
use crate::suggestion::{Advice, Subcommand};

/// The most invalid fields that a message lists.
const MAX_LISTED_FIELDS: usize = 5;

/// A step that was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot {operation} {object}: {reason}")]
pub struct Refusal {
    /// The step, as a verb.
    pub operation: &'static str,
    /// The object of the step.
    pub object: ResourceKey,
    /// Why it was refused.
    pub reason: Box<RefusalReason>,
}

/// Why a step was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RefusalReason {
    /// A policy with this name exists and was not promoted from this proposal.
    #[error("a policy with this name already exists")]
    PolicyExists,
    /// The policy of this proposal exists.
    #[error("it is already promoted")]
    AlreadyPromoted,
    /// A proposal with this name exists and differs from the policy.
    #[error("a proposal with this name already exists")]
    ProposalExists,
    /// The object has no body for its backend.
    #[error("it has no spec.{backend}, although its backend is {backend}")]
    NoBody {
        /// The backend of the object.
        backend: Backend,
    },
    /// The selector selects every pod of the namespace.
    #[error("its selector is empty and would select every pod of the namespace")]
    EmptySelector,
    /// Istio enforces inbound traffic only.
    #[error("the istio backend has no Egress: ztunnel enforces inbound traffic")]
    IstioEgress,
    /// The selector of an `AuthorizationPolicy` supports labels only.
    #[error("its selector has matchExpressions, which an AuthorizationPolicy does not support")]
    MatchExpressions,
    /// The API server would refuse these fields.
    #[error("{}", list_fields(fields))]
    InvalidFields {
        /// The fields with their values, and what is expected.
        fields: Vec<InvalidField>,
    },
    /// Without rules, protect mode would deny everything.
    #[error("it has no rules, so protect mode would deny everything")]
    NoRules,
    /// The policy is already in the wanted mode.
    #[error("it is already in {mode} mode")]
    AlreadyInMode {
        /// Mode of the policy.
        mode: Mode,
    },
    /// No entry has this id.
    #[error("no entry has the id {id}")]
    UnknownId {
        /// The id that was given.
        id: String,
    },
    /// The shortened id is too short.
    #[error("the id {id:?} is too short")]
    ShortId {
        /// The id that was given.
        id: String,
    },
    /// Several entries match the shortened id.
    #[error("the id {id:?} is ambiguous: it matches {}", candidates.join(" or "))]
    AmbiguousId {
        /// The id that was given.
        id: String,
        /// The full ids that match.
        candidates: Vec<String>,
    },
    /// A rule cannot have the protocol.
    #[error("a rule cannot have the protocol {protocol}")]
    ProtocolWithoutRule {
        /// Protocol of the entry.
        protocol: Protocol,
    },
    /// The client of a node port needs rules for the pods behind it.
    #[error("it goes to a node port, and needs a rule for the pods behind it")]
    NodePort,
    /// The peer has an identity of its own, which neither selectors nor addresses match.
    #[error("no selector or address of a NetworkPolicy matches this peer")]
    IsEntity,
    /// The entry has no domain name that a rule can have.
    #[error("no valid domain name of {id} is known")]
    NoName {
        /// Id of the entry.
        id: String,
    },
    /// Names are known of servers only.
    #[error("only an egress rule can have a domain name")]
    NameOfClient,
    /// The source did not report the port.
    #[error("the port of {id} is not known")]
    NoPort {
        /// Id of the entry.
        id: String,
    },
    /// The entry has no address.
    #[error("the address of {id} is not known")]
    NoAddress {
        /// Id of the entry.
        id: String,
    },
    /// The entry has no labels, and none were given.
    #[error("the labels of the pods of {id} are not known")]
    NoSelector {
        /// Id of the entry.
        id: String,
    },
    /// The entry has no mesh identity.
    #[error("the mesh identity of {id} is not known")]
    NoIdentity {
        /// Id of the entry.
        id: String,
    },
    /// A suggestion can only be accepted as a range.
    #[error("{id} is a suggested range, not a peer")]
    IsSuggestion {
        /// Id of the entry.
        id: String,
    },
    /// Only a suggestion can be accepted as a range.
    #[error("{id} is not a suggested range")]
    NoSuggestion {
        /// Id of the entry.
        id: String,
    },
    /// The rule would not allow the observed addresses.
    #[error("{} is not in {}", list(missing), list(blocks))]
    OutsideBlocks {
        /// The observed addresses that would stay denied.
        missing: Vec<IpNet>,
        /// The networks that the rule would allow.
        blocks: Vec<IpNet>,
    },
    /// The addresses are in an excluded network.
    #[error("{} is in an excluded network", list(missing))]
    LeftOut {
        /// The observed addresses that would stay denied.
        missing: Vec<IpNet>,
    },
    /// Istio's rules name identities.
    #[error("rules of the istio backend name identities, not addresses")]
    NamesIdentities,
    /// Another policy denies it, so a rule in this one would have no effect.
    #[error("it is denied by {by}, so a rule here would have no effect")]
    DeniedElsewhere {
        /// The policy that denies.
        by: String,
    },
    /// The direction of the object is unknown.
    #[error("its direction is not set")]
    NoDirection,
    /// Several rules of the spec fit the evidence.
    #[error("{count} rules of its spec match {rule}")]
    AmbiguousRule {
        /// The wanted rule.
        rule: String,
        /// Number of rules that fit.
        count: usize,
    },
    /// The rule is part of a wider one.
    #[error("a wider rule of its spec allows {rule}")]
    WiderRule {
        /// The wanted rule.
        rule: String,
    },
    /// The object has no such rule.
    #[error("it has no rule {rule}")]
    UnknownRule {
        /// The wanted rule.
        rule: String,
    },
    /// The rule is already refused.
    #[error("the rule {rule} is already refused")]
    AlreadyRefused {
        /// The wanted rule.
        rule: String,
    },
    /// The evidence does not show which pods or addresses a removed rule had.
    #[error("the exact peer of {rule} is not known")]
    UnknownPeer {
        /// The wanted rule.
        rule: String,
    },
    /// Only a rule for addresses has a CIDR.
    #[error("{rule} selects pods, not addresses")]
    SelectsPods {
        /// The wanted rule.
        rule: String,
    },
    /// Istio's rules list identities and single ports.
    #[error("rules of the istio backend have no port ranges or CIDRs")]
    NoRanges,
    /// The note is empty or too long, or the rule has too many.
    #[error("a rule has at most {count} notes of 1 to {length} characters")]
    NoteLimit {
        /// The most notes of a rule.
        count: usize,
        /// The most characters of a note.
        length: usize,
    },
    /// The violation is already acknowledged.
    #[error("{id} is already acknowledged")]
    AlreadyAcknowledged {
        /// Id of the violation.
        id: String,
    },
    /// The reason of the acknowledgement is longer than the API allows.
    #[error("the reason has {length} characters, and the limit is {MAX_REASON_LENGTH}")]
    LongReason {
        /// The length of the reason in characters.
        length: usize,
    },
    /// The revision is of another kind of object.
    #[error("revision {number} is a {kind}")]
    OtherKind {
        /// Number of the revision.
        number: u64,
        /// The kind of the revision's object, as a word.
        kind: &'static str,
    },
    /// The revision is of another backend, and the backend never changes.
    #[error("revision {number} is for the {backend} backend, and the backend never changes")]
    OtherBackend {
        /// Number of the revision.
        number: u64,
        /// Backend of the revision.
        backend: Backend,
    },
    /// The revision is of an object with another name.
    #[error("revision {number} is of {object}")]
    OtherObject {
        /// Number of the revision.
        number: u64,
        /// The object of the revision.
        object: ResourceKey,
    },
}

pub(super) fn list(blocks: &[IpNet]) -> String {
    blocks.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

fn list_fields(fields: &[InvalidField]) -> String {
    let listed: Vec<String> =
        fields.iter().take(MAX_LISTED_FIELDS).map(ToString::to_string).collect();
    let more = match fields.len().saturating_sub(MAX_LISTED_FIELDS) {
        0 => String::new(),
        more => format!("; and {more} more"),
    };
    listed.join("; ") + &more
}

// === impl Refusal ===

impl Refusal {
    pub(crate) fn new(step: &'static str, object: ResourceKey, reason: RefusalReason) -> Self {
        Self { operation: step, object, reason: Box::new(reason) }
    }

    /// What a person can do next.
    pub fn next_step(&self) -> Advice {
        self.reason.next_step()
    }
}

// === impl RefusalReason ===

impl RefusalReason {
    /// What a person can do next.
    pub fn next_step(&self) -> Advice {
        match self {
            Self::PolicyExists => {
                advice!["compare both with ", Subcommand::Diff, "; demote or delete the policy, or delete the proposal"]
            }
            Self::AlreadyPromoted => "delete the proposal; the policy holds its rules".into(),
            Self::ProposalExists => {
                advice!["compare both with ", Subcommand::Diff, "; delete the proposal or the policy"]
            }
            Self::NoBody { .. } => "write the body that the backend names, or learn again".into(),
            Self::EmptySelector => "name the workload's labels in the selector".into(),
            Self::IstioEgress => "use the kubernetes backend for outbound traffic".into(),
            Self::MatchExpressions => {
                "give the workload a selector of labels only; leaving the expressions out would widen the policy".into()
            }
            Self::InvalidFields { .. } => "correct the object, and run the command again".into(),
            Self::NoRules => {
                "learn longer, allow what is uncovered, or set spec.mode of the policy".into()
            }
            Self::AlreadyInMode { .. } => advice![Subcommand::Get, " shows its mode"],
            Self::UnknownId { .. } => advice![Subcommand::Get.with(["-o", "yaml"]), " shows the ids"],
            Self::ShortId { .. } => "give at least 4 characters of the id".into(),
            Self::AmbiguousId { .. } => "give more characters of the id".into(),
            Self::ProtocolWithoutRule { .. } => {
                "leave it denied with promote --deny-uncovered, or allow it in a policy of the network plugin".into()
            }
            Self::NodePort => {
                "let the client call the Service by its name, or add a rule for the pods of the Service to the spec".into()
            }
            Self::IsEntity => "allow it without a flag".into(),
            Self::NoName { .. } => {
                "allow it with --cidr; only Cilium and the provider node report names, once you turn them on with export --dns-proxy or nodeAgent.dnsNames".into()
            }
            Self::NoPort { .. } => "write the rule into the spec by hand, with its port".into(),
            Self::NoAddress { .. } => "find out its network, and allow that with --cidr".into(),
            Self::NoSelector { .. } => {
                "give the pods a label that does not change and let them connect again, or write the rule by hand".into()
            }
            Self::NoIdentity { .. } => {
                "bring the peer into the mesh and learn again, or allow its port for everyone with --any".into()
            }
            Self::IsSuggestion { .. } => "allow the suggestion as a range, or leave the list".into(),
            Self::NoSuggestion { .. } => "allow it as a peer, as addresses, as a CIDR, or as any".into(),
            Self::OutsideBlocks { .. } => {
                "give a wider CIDR or more of them, or allow the addresses themselves".into()
            }
            Self::NameOfClient | Self::LeftOut { .. } => "allow it as addresses, or as a CIDR".into(),
            Self::NamesIdentities => "allow it as a peer, or its port for everyone with --any".into(),
            Self::DeniedElsewhere { .. } => "change that policy; status.violations names it".into(),
            Self::NoDirection => "set spec.direction".into(),
            Self::AmbiguousRule { .. } | Self::WiderRule { .. } | Self::NoRanges => {
                "edit the spec by hand".into()
            }
            Self::UnknownPeer { .. } => advice!["use ", Subcommand::Rollback, ", or edit the spec by hand"],
            Self::SelectsPods { .. } => "give a port or a port range".into(),
            Self::UnknownRule { .. } | Self::AlreadyRefused { .. } => {
                advice![Subcommand::Get.with(["-o", "yaml"]), " shows the rules in status.rules"]
            }
            Self::AlreadyAcknowledged { .. } => "status.acknowledgedViolations shows the reason".into(),
            Self::LongReason { .. } | Self::NoteLimit { .. } => {
                "shorten it, or link to a longer text".into()
            }
            Self::OtherKind { .. } => "promote or demote first, then roll back".into(),
            Self::OtherBackend { .. } | Self::OtherObject { .. } => {
                advice!["choose another revision; ", Subcommand::History, " lists them"]
            }
        }
    }
}
