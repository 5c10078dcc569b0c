//! The body of a proposal or policy: its selector and rules, in the language of its backend.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{
    Backend, Direction, ExtendedRule, IstioPolicySpec, RuleEvidence,
    WorkloadNetworkPolicyProposalSpec, WorkloadNetworkPolicySpec,
};
use netenf_objects::{Diagnostic, translation};
use netenf_policy::Policy;
use serde_json::{Value, json};

use super::findings::Findings;
use super::rule::{self, Addition, Rule};
use super::{AllowedPeer, PeerAndPorts, authorization_policy, extended, network_policy};

/// The field of a spec that its backend names. A folder may hold a spec without it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Body<'a> {
    /// `spec.kubernetes` and `spec.extendedRules`.
    NetworkPolicy(&'a NetworkPolicySpec, &'a [ExtendedRule]),
    /// `spec.istio`.
    AuthorizationPolicy(&'a IstioPolicySpec),
}

/// A [`Body`] that can be changed.
#[derive(Debug)]
pub enum BodyMut<'a> {
    /// `spec.kubernetes` and `spec.extendedRules`.
    NetworkPolicy(&'a mut NetworkPolicySpec, &'a mut Vec<ExtendedRule>),
    /// `spec.istio`.
    AuthorizationPolicy(&'a mut IstioPolicySpec),
}

/// The body in either kind of spec, which have the same fields.
macro_rules! body_of {
    ($spec:ident, $borrow:ident) => {
        match $spec.backend {
            Backend::Kubernetes => {
                let extended = $spec.extended_rules.$borrow();
                $spec.kubernetes.$borrow().map(|spec| Self::NetworkPolicy(spec, extended))
            }
            Backend::Istio => $spec.istio.$borrow().map(Self::AuthorizationPolicy),
        }
    };
}

impl<'a> Body<'a> {
    /// The body of a proposal.
    pub fn of_proposal(spec: &'a WorkloadNetworkPolicyProposalSpec) -> Option<Self> {
        body_of!(spec, as_ref)
    }

    /// The body of a policy.
    pub fn of_policy(spec: &'a WorkloadNetworkPolicySpec) -> Option<Self> {
        body_of!(spec, as_ref)
    }

    /// Translates it to the model that decides about connections. `kind` is that of its object.
    pub fn translate(
        self,
        (kind, namespace, name): (&str, &str, &str),
    ) -> (Policy, Vec<Diagnostic>) {
        match self {
            Self::NetworkPolicy(spec, extended) => {
                let (mut policy, mut diagnostics) =
                    translation::network_policy(kind, namespace, name, spec);
                diagnostics.extend(translation::add_extended_rules(&mut policy, extended));
                (policy, diagnostics)
            }
            Self::AuthorizationPolicy(spec) => {
                (translation::authorization_policy(kind, namespace, name, spec), Vec::new())
            }
        }
    }

    /// The selector of the pods that it applies to.
    pub fn selector(self) -> Option<&'a LabelSelector> {
        match self {
            Self::NetworkPolicy(spec, _) => spec.pod_selector.as_ref(),
            Self::AuthorizationPolicy(spec) => Some(&spec.selector),
        }
    }

    /// Whether it allows anything.
    pub fn has_rules(self) -> bool {
        match self {
            Self::NetworkPolicy(spec, extended) => {
                !extended.is_empty()
                    || spec.ingress.iter().flatten().count() + spec.egress.iter().flatten().count()
                        > 0
            }
            Self::AuthorizationPolicy(spec) => !spec.rules.is_empty(),
        }
    }

    /// Its rules for peers that a `NetworkPolicy` cannot name.
    pub const fn extended_rules(self) -> &'a [ExtendedRule] {
        match self {
            Self::NetworkPolicy(_, rules) => rules,
            Self::AuthorizationPolicy(_) => &[],
        }
    }

    /// Its direction, if it has only one.
    pub(crate) fn direction(self) -> Option<Direction> {
        match self {
            Self::NetworkPolicy(spec, _) => network_policy::only_type(spec),
            Self::AuthorizationPolicy(_) => Some(Direction::Ingress),
        }
    }

    /// Checks it as the API server checks its native policy.
    pub(crate) fn validate(self, findings: &mut Findings) {
        match self {
            Self::NetworkPolicy(spec, rules) => {
                network_policy::validate(spec, "spec.kubernetes", findings);
                extended::validate(rules, self.direction(), findings);
            }
            Self::AuthorizationPolicy(spec) => {
                authorization_policy::validate(spec, "spec.istio", findings);
            }
        }
    }

    /// The spec of its native policy; `None` if that cannot hold the expressions of its selector.
    pub(crate) fn native_spec(self) -> Option<Value> {
        Some(match self {
            Self::NetworkPolicy(spec, _) => json!(spec),
            Self::AuthorizationPolicy(spec) => json!(authorization_policy::native_spec(spec)?),
        })
    }

    /// The peers and ports that it allows in `direction`; `namespace` is its own.
    pub(crate) fn allowed_peers(self, namespace: &str, direction: Direction) -> Vec<PeerAndPorts> {
        match self {
            Self::NetworkPolicy(_, more) => {
                let rules = self.network_rules(direction);
                let more = extended::targets(more).filter(|_| self.direction() == Some(direction));
                let more = more.map(|(target, ports)| {
                    let ports = ports.iter().map(|port| Some(network_policy::normalize_port(port)));
                    (AllowedPeer::Extended(target), ports.collect())
                });
                rules
                    .iter()
                    .flat_map(|rule| network_policy::allowed_peers(rule, namespace))
                    .chain(more)
                    .collect()
            }
            Self::AuthorizationPolicy(spec) => {
                let rules = spec.rules.iter().filter(|_| direction == Direction::Ingress);
                rules.flat_map(authorization_policy::allowed_peers).collect()
            }
        }
    }

    /// Every peer and port of its rules as an evidence entry without observations.
    pub(crate) fn rules_as_evidence(self, direction: Direction) -> Vec<RuleEvidence> {
        match self {
            Self::NetworkPolicy(spec, _) => network_policy::rules_as_evidence(spec, direction),
            Self::AuthorizationPolicy(spec) => authorization_policy::rules_as_evidence(spec),
        }
    }

    /// Its rules for pods and addresses.
    pub(crate) fn network_rules(self, direction: Direction) -> Vec<Rule> {
        match self {
            Self::NetworkPolicy(spec, _) => rule::take_rules(&mut spec.clone(), direction),
            Self::AuthorizationPolicy(_) => Vec::new(),
        }
    }

    /// The mesh identities in its rules, each with the number of ports in its rule.
    pub(crate) fn identities(self) -> Vec<(&'a String, usize)> {
        match self {
            Self::NetworkPolicy(..) => Vec::new(),
            Self::AuthorizationPolicy(spec) => authorization_policy::port_counts(spec).collect(),
        }
    }
}

impl<'a> BodyMut<'a> {
    /// The body of a proposal.
    pub fn of_proposal(spec: &'a mut WorkloadNetworkPolicyProposalSpec) -> Option<Self> {
        body_of!(spec, as_mut)
    }

    /// The rules of a policy, if its spec has those of its backend.
    pub fn of_policy(spec: &'a mut WorkloadNetworkPolicySpec) -> Option<Self> {
        body_of!(spec, as_mut)
    }

    /// Removes all rules.
    pub fn clear_rules(self) {
        match self {
            Self::NetworkPolicy(spec, extended) => {
                (spec.ingress, spec.egress, *extended) = (None, None, Vec::new());
            }
            Self::AuthorizationPolicy(spec) => spec.rules = Vec::new(),
        }
    }

    pub(crate) fn set_selector(self, selector: LabelSelector) {
        match self {
            Self::NetworkPolicy(spec, _) => spec.pod_selector = Some(selector),
            Self::AuthorizationPolicy(spec) => spec.selector = selector,
        }
    }

    /// Changes its rules for pods and addresses; `None` if it cannot have any.
    pub(crate) fn edit_network_rules<T>(
        self,
        direction: Direction,
        edit: impl FnOnce(&mut Vec<Rule>) -> T,
    ) -> Option<T> {
        match self {
            Self::NetworkPolicy(spec, _) => {
                let mut rules = rule::take_rules(spec, direction);
                let result = edit(&mut rules);
                rule::put_rules(spec, direction, rules);
                Some(result)
            }
            Self::AuthorizationPolicy(_) => None,
        }
    }

    /// Its extended rules, to change them; `None` if it cannot have any.
    pub(crate) const fn extended_rules(self) -> Option<&'a mut Vec<ExtendedRule>> {
        match self {
            Self::NetworkPolicy(_, rules) => Some(rules),
            Self::AuthorizationPolicy(_) => None,
        }
    }

    /// Allows `port` from a mesh identity; `None` if it cannot have such rules.
    pub(crate) fn add_identity(self, identity: &str, port: u16) -> Option<Addition> {
        match self {
            Self::NetworkPolicy(..) => None,
            Self::AuthorizationPolicy(spec) => {
                Some(authorization_policy::add_principal(spec, identity, port))
            }
        }
    }

    /// Allows `port` from callers with any mesh identity or none; `None` if it cannot have such
    /// rules.
    pub(crate) fn add_everyone(self, port: u16) -> Option<Addition> {
        match self {
            Self::NetworkPolicy(..) => None,
            Self::AuthorizationPolicy(spec) => Some(authorization_policy::add_everyone(spec, port)),
        }
    }

    /// Removes `port` from the rule for a mesh identity. Returns whether there was such a rule.
    pub(crate) fn remove_identity(self, identity: &str, port: u16) -> bool {
        match self {
            Self::NetworkPolicy(..) => false,
            Self::AuthorizationPolicy(spec) => {
                authorization_policy::remove_principal(spec, identity, port)
            }
        }
    }
}
