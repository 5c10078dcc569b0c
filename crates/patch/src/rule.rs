//! Writes a missing rule, or a new policy for it, as a NetworkPolicy or in Cilium's words.

use netenf_analysis::query::MissingRule;
use netenf_objects::{Language, NAMESPACE_NAME};
use netenf_policy::{Direction, Operator, PolicyObject, Requirement};
use netenf_proposals::backend::{self, CILIUM_NAMESPACE, Target, TargetRule};
use netenf_proposals::render;
use serde_json::{Value, json};

/// A kind of policy whose files can be changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    NetworkPolicy,
    Cilium,
    CiliumClusterwide,
}

impl Kind {
    pub(crate) fn of(object: &PolicyObject) -> Option<Self> {
        let all = [Self::NetworkPolicy, Self::Cilium, Self::CiliumClusterwide];
        all.into_iter().find(|kind| kind.name() == &*object.kind)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::NetworkPolicy => "NetworkPolicy",
            Self::Cilium => "CiliumNetworkPolicy",
            Self::CiliumClusterwide => "CiliumClusterwideNetworkPolicy",
        }
    }

    /// The kind of the same language for one namespace.
    pub(crate) fn namespaced(self) -> Self {
        if self == Self::CiliumClusterwide { Self::Cilium } else { self }
    }

    /// Itself, or Cilium's kind for a rule that a NetworkPolicy cannot hold.
    pub(crate) fn for_rule(self, rule: &MissingRule) -> Self {
        let needs_cilium = rule.lookups.is_some() || backend::target_peers(&rule.peer).is_none();
        if self == Self::NetworkPolicy && needs_cilium { Self::Cilium } else { self }
    }

    /// The entry for the list `ingress` or `egress`.
    pub(crate) fn rule(self, rule: &MissingRule) -> Value {
        self.spec(rule)[rule.direction.name()][0].take()
    }

    /// A policy for the subject with only this rule. Without a `namespace`, it gets that of its file.
    pub(crate) fn policy(self, rule: &MissingRule, name: &str, namespace: Option<&str>) -> Value {
        let (api_version, _) = backend::api_version_and_kind(self.language());
        let mut metadata = json!({"name": name});
        if let Some(namespace) = namespace.filter(|_| self != Self::CiliumClusterwide) {
            metadata["namespace"] = json!(namespace);
        }
        json!({"apiVersion": api_version, "kind": self.name(), "metadata": metadata, "spec": self.spec(rule)})
    }

    const fn language(self) -> Language {
        match self {
            Self::NetworkPolicy => Language::NetworkPolicy,
            Self::Cilium | Self::CiliumClusterwide => Language::Cilium,
        }
    }

    fn spec(self, rule: &MissingRule) -> Value {
        let is_world = matches!(rule.peer, Target::Block(block) if block.prefix_len() == 0);
        let world = Target::Entity("world");
        let target = if is_world && self != Self::NetworkPolicy { &world } else { &rule.peer };
        let port = |(protocol, port): &(_, u16)| {
            backend::port(render::protocol(*protocol), Some(*port), None)
        };
        let rules = [TargetRule {
            target,
            ports: rule.ports.iter().map(port).collect(),
            dns_ports: Vec::new(),
        }];
        let direction = render::direction(rule.direction);
        let mut spec =
            backend::policy_spec(self.language(), &rule.subject.selector, direction, &rules);
        let namespace = &*rule.subject.namespace;
        let written = &mut spec[rule.direction.name()][0];
        if let Some(name) = &rule.lookups {
            let field = if name == "*" { "matchPattern" } else { "matchName" };
            written["toPorts"][0]["rules"] = json!({"dns": [{field: name}]});
        }
        if self == Self::CiliumClusterwide {
            spec["endpointSelector"]["matchLabels"][CILIUM_NAMESPACE] = json!(namespace);
        } else {
            leave_out_namespace(written, rule.direction, namespace);
        }
        spec
    }
}

/// The rule with `matchExpressions` for the pods of another namespace, which Kustomize leaves as they are.
pub(crate) fn with_expressions(rule: &MissingRule) -> MissingRule {
    let mut rule = rule.clone();
    if let Target::Pods(namespace, selector) = &mut rule.peer
        && *namespace != rule.subject.namespace
    {
        let labels = std::mem::take(&mut selector.labels);
        selector.requirements.extend(labels.iter().map(|(key, value)| Requirement {
            key: key.into(),
            operator: Operator::In([value.into()].into()),
        }));
    }
    rule
}

/// Removes the policy's own namespace from the peers of a rule, so that the file works in any namespace.
pub(crate) fn leave_out_namespace(rule: &mut Value, direction: Direction, namespace: &str) {
    let (prefix, _) = direction.subject_and_peer("to", "from");
    let own = json!({"matchLabels": {NAMESPACE_NAME: namespace}});
    for peer in objects_in(rule, prefix) {
        if peer.get("namespaceSelector") == Some(&own) && peer.contains_key("podSelector") {
            peer.remove("namespaceSelector");
        }
    }
    for selector in objects_in(rule, &format!("{prefix}Endpoints")) {
        let Some(labels) = selector.get_mut("matchLabels").and_then(Value::as_object_mut) else {
            continue;
        };
        labels.retain(|key, value| {
            without_source(key) != without_source(CILIUM_NAMESPACE) || value != namespace
        });
        if labels.is_empty() {
            selector.remove("matchLabels");
        }
    }
}

/// The key of a label without the source that Cilium allows before it.
pub(crate) fn without_source(key: &str) -> &str {
    key.strip_prefix("k8s:").or_else(|| key.strip_prefix("any:")).unwrap_or(key)
}

fn objects_in<'a>(
    rule: &'a mut Value,
    list: &str,
) -> impl Iterator<Item = &'a mut serde_json::Map<String, Value>> + use<'a> {
    rule.get_mut(list)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
        .filter_map(Value::as_object_mut)
}
