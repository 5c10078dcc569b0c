//! Known differences between our engine and kube-network-policies v1.1.1, the reference.
//!
//! An exception rewrites a document into an equivalent one that the reference reads correctly. The
//! reference must then give the same verdict as our engine. Three exceptions cannot be expressed by
//! other policies: for these, [`Exception::covers`] lists the decisions that may differ.

use netenf_policy::{
    Action, Cluster, DecisionReason, Direction, ExplainedDecision, Explanation, NamedPort, RuleId,
};
use serde::Deserialize;

use super::scenario::{Document, kind, rules};

mod rewrite;
mod unknown;

/// An expected difference. `cases.yaml` has at least one case for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub(crate) enum Exception {
    /// Baseline rules apply to a pod that no NetworkPolicy isolates *in that direction*.
    ///
    /// The reference skips them if a NetworkPolicy selects the pod in either direction. The text
    /// ("pods that are not selected by any NetworkPolicy") allows both readings; isolation by a
    /// NetworkPolicy is per direction, and policy-assistant reads the text in the same way.
    BaselinePerPod,
    /// `ingress: []` has no rules, and allows nothing; the reference allows everything.
    ///
    /// The API says: "If this field is empty then this NetworkPolicy does not allow any traffic".
    /// An API server stores the field as absent.
    EmptyRules,
    /// A `namedPort` of v1alpha1 means the number and protocol of that port of the destination.
    ///
    /// The reference only checks that the destination has a port of that name. The API says:
    /// "`NamedPort` selects a port on a pod(s) based on name".
    NamedPortByNameAlone,
    /// `nodes` of v1alpha1 select the addresses of nodes; the reference selects the pods on them.
    ///
    /// The API says: "by matching on the IPs present in the node.Status.Addresses field of the
    /// node". The reference does so for v1alpha2.
    NodesByPods,
    /// An invalid CIDR matches nothing; in the reference it matches everything.
    ///
    /// An API server refuses it.
    UnreadableBlock,
    /// A rule with an unknown field fails closed; the reference ignores the rule.
    ///
    /// The API says: "the deployed CRD is of an incompatible version with an unknown field. In that
    /// case it should fail closed". Invalid selectors and ranges that end before they start are
    /// treated in the same way.
    Unknown,
    /// A pod can always reach itself; the reference evaluates the policies.
    ///
    /// Kubernetes says: "a pod cannot block access to itself". The dataplane of the reference
    /// seldom receives such packets, as they do not leave the pod.
    Itself,
    /// A port name is not a number; the reference reads it as port 0.
    NameAsNumber,
    /// A finished pod has no address, as another pod may get it; in the reference it keeps the
    /// address.
    FinishedPod,
    /// `domainNames` have an effect only in Accept rules; the reference matches them in all rules.
    ///
    /// The API says: "`domainNames` is only supported for Accept rules".
    DeniedDomain,
    /// An invalid selector matches nothing; in peers of a NetworkPolicy the reference matches
    /// everything.
    ///
    /// An API server refuses it.
    RefusedSelector,
    /// A port without a protocol means TCP, and missing `policyTypes` are derived from the rules.
    ///
    /// The reference fails without a protocol, and ignores a policy without `policyTypes`. It can
    /// rely on the API server, which stores both defaults.
    Undefaulted,
    /// A node can always reach its own pods; the reference evaluates the policies.
    ///
    /// Kubernetes says: "traffic to and from the node where a Pod is running is always allowed".
    /// The reference ensures this in its packet filter instead.
    OwnNode,
}

/// One direction of a packet, with the explanation of our engine.
pub(crate) struct DirectionDecision<'a> {
    pub(crate) direction: Direction,
    pub(crate) explanation: &'a Explanation,
}

// === impl Exception ===

impl Exception {
    /// All exceptions, in the order in which they rewrite a document: defaults first.
    pub(crate) const ALL: [Self; 13] = [
        Self::Undefaulted,
        Self::EmptyRules,
        Self::UnreadableBlock,
        Self::RefusedSelector,
        Self::Unknown,
        Self::NamedPortByNameAlone,
        Self::NameAsNumber,
        Self::NodesByPods,
        Self::DeniedDomain,
        Self::FinishedPod,
        Self::Itself,
        Self::OwnNode,
        Self::BaselinePerPod,
    ];

    /// Rewrites the document so that the reference reads it correctly.
    ///
    /// `ports` are the named ports of the packets' destination.
    fn rewrite(
        self,
        document: &mut Document,
        direction: Direction,
        cluster: &Cluster,
        ports: &[NamedPort],
    ) {
        match self {
            Self::Undefaulted => rewrite::fill_defaults(document),
            Self::EmptyRules => rewrite::drop_empty_rules(document),
            Self::UnreadableBlock => rewrite::close_unreadable_blocks(document),
            Self::RefusedSelector => rewrite::close_refused_selectors(document),
            Self::Unknown => unknown::close(document, direction),
            Self::NamedPortByNameAlone => rewrite::resolve_admin_names(document, direction, ports),
            Self::NameAsNumber => rewrite::resolve_policy_names(document, direction, ports),
            Self::NodesByPods => rewrite::replace_nodes_by_networks(document, cluster),
            Self::DeniedDomain => rewrite::close_denied_domains(document),
            Self::FinishedPod => rewrite::drop_finished_pods(document),
            Self::BaselinePerPod => rewrite::drop_policies_of_other_direction(document, direction),
            Self::Itself | Self::OwnNode => {}
        }
    }

    /// Whether the verdict for this direction may differ although the document was rewritten.
    pub(crate) fn covers(self, document: &Document, explained: &DirectionDecision<'_>) -> bool {
        let decision = explained.decision();
        match self {
            Self::Itself => decision.reason == DecisionReason::SamePod,
            Self::OwnNode => decision.reason == DecisionReason::OwnNode,
            // Ingress rules have no peers for external addresses, so no rewritten rule denies them.
            Self::Unknown => match &decision.reason {
                DecisionReason::Rule(rule) => {
                    explained.direction == Direction::Ingress
                        && rule.action == Action::Deny
                        && is_unknown(document, rule)
                }
                DecisionReason::NotAPod
                | DecisionReason::SamePod
                | DecisionReason::OwnNode
                | DecisionReason::Isolated(_)
                | DecisionReason::Default => false,
            },
            Self::BaselinePerPod
            | Self::EmptyRules
            | Self::NamedPortByNameAlone
            | Self::NodesByPods
            | Self::UnreadableBlock
            | Self::NameAsNumber
            | Self::FinishedPod
            | Self::DeniedDomain
            | Self::RefusedSelector
            | Self::Undefaulted => false,
        }
    }
}

// === impl DirectionDecision ===

impl DirectionDecision<'_> {
    fn decision(&self) -> &ExplainedDecision {
        match self.direction {
            Direction::Egress => &self.explanation.egress,
            Direction::Ingress => &self.explanation.ingress,
        }
    }
}

/// Rewrites a document for these exceptions, and allows everything in the other direction.
pub(crate) fn rewritten(
    document: &Document,
    exceptions: &[Exception],
    direction: Direction,
    cluster: &Cluster,
    ports: &[NamedPort],
) -> Document {
    let mut rewritten = document.clone();
    for exception in exceptions {
        exception.rewrite(&mut rewritten, direction, cluster, ports);
    }
    rewrite::allow_other_direction(&mut rewritten, direction);
    rewritten
}

/// Whether this ingress rule has an unknown field.
fn is_unknown(document: &Document, id: &RuleId) -> bool {
    let policy = document.objects.iter().find(|object| {
        object["metadata"]["name"] == *id.policy.name && kind(object) == &*id.policy.kind
    });
    policy.is_some_and(|policy| {
        let rules = rules(&mut policy.clone(), Direction::Ingress).to_vec();
        rules.get(id.index).is_some_and(|rule| unknown::is_in(rule, Direction::Ingress))
    })
}
