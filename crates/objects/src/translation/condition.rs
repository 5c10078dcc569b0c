//! Turns conditions into the selectors and peers that the engine finds by index, where it can.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_policy::{
    Condition, Entity, NAMESPACE_NAME, Namespaces, Operator, Peer, PodSet, Policy, PolicyObject,
    Port, PortMatch, PortRange, Property, Protocol, Requirement, Selector, Tier, TransportSet,
    ValueTest,
};

/// Holds for every pod.
pub(super) fn any_pod() -> Condition {
    Condition::Pods(PodSet::default())
}

/// Holds for every node.
pub(super) fn any_node() -> Condition {
    Condition::Nodes(Selector::default())
}

/// Holds for the pods with this value of a property.
pub(super) fn equals(property: Property, value: &str) -> Condition {
    Condition::Property(property, ValueTest::In(vec![value.into()]))
}

/// Holds for the pods that `selector` matches, if `test` is the condition for the value of a key.
pub(super) fn of_selector(
    selector: &Selector,
    test: impl Fn(&str, ValueTest) -> Condition,
) -> Condition {
    let labels =
        selector.labels.iter().map(|(key, value)| test(key, ValueTest::In(vec![value.into()])));
    let requirements =
        selector.requirements.iter().map(|Requirement { key, operator }| match operator {
            Operator::In(values) => test(key, ValueTest::In(values.clone())),
            Operator::NotIn(values) => test(key, ValueTest::In(values.clone())).negated(),
            Operator::Exists => test(key, ValueTest::Exists),
            Operator::DoesNotExist => test(key, ValueTest::Exists).negated(),
        });
    Condition::all(labels.chain(requirements))
}

/// Holds for the pods of any namespace that `selector` matches.
pub(super) fn with_labels(selector: &Selector) -> Condition {
    of_selector(selector, |key, test| Condition::Property(Property::Label(key.into()), test))
}

/// A policy without rules for the pods that meet `subject`.
pub(super) fn policy(object: PolicyObject, tier: Tier, subject: Condition) -> Policy {
    let (pods, rest) = split(subject);
    Policy { condition: optional(rest).map(Arc::new), ..Policy::new(object, tier, pods) }
}

/// `None` for a condition that always holds.
pub(super) fn optional(condition: Condition) -> Option<Condition> {
    Some(condition).filter(|condition| *condition != Condition::ALWAYS)
}

/// Peers of which one matches if `condition` holds.
pub(super) fn peers(condition: Condition) -> Vec<Peer> {
    vec![match condition {
        Condition::Any(parts) => return parts.into_iter().flat_map(peers).collect(),
        Condition::World => Peer::Entity(Entity::World),
        Condition::Nodes(selector) => Peer::Nodes(selector),
        condition if condition == Condition::ALWAYS => Peer::Entity(Entity::All),
        condition if is_only_for_pods(&condition) => match split(condition) {
            (pods, rest) if rest == Condition::ALWAYS => Peer::Pods(pods),
            (pods, rest) => Peer::Matching(Condition::all([Condition::Pods(pods), rest]).into()),
        },
        condition => Peer::Matching(condition.into()),
    }]
}

/// The ports of a set, in ranges.
pub(super) fn ports(transports: &TransportSet) -> Vec<Port> {
    let mut ports = Vec::new();
    for protocol in Protocol::ALL {
        if transports.has_all_ports(protocol) {
            ports.push(Port::Protocol(PortMatch { protocol, range: PortRange::Any }));
        } else {
            ports.extend(
                transports
                    .ports(protocol)
                    .map(|range| Port::numbers(protocol, *range.start(), *range.end())),
            );
        }
    }
    ports
}

/// Whether the form of a condition shows that only pods meet it.
pub(super) fn is_only_for_pods(condition: &Condition) -> bool {
    match condition {
        Condition::All(parts) => parts.iter().any(is_only_for_pods),
        Condition::Any(parts) => parts.iter().all(is_only_for_pods),
        leaf => matches!(leaf, Condition::Pods(_) | Condition::Property(..)),
    }
}

/// Splits a condition on pods into what selectors can say, and the rest.
fn split(condition: Condition) -> (PodSet, Condition) {
    let parts = if let Condition::All(parts) = condition { parts } else { vec![condition] };
    let (mut of_pods, mut of_namespaces, mut rest) = (Vec::new(), Vec::new(), Vec::new());
    for part in parts {
        match requirement(&part) {
            Some((Property::Label(key), operator)) => of_pods.push((key.clone(), operator)),
            Some((Property::NamespaceLabel(key), operator)) => {
                of_namespaces.push((key.clone(), operator));
            }
            Some((Property::Namespace, Operator::Exists)) => {}
            Some((Property::Namespace, operator)) => {
                of_namespaces.push((NAMESPACE_NAME.into(), operator));
            }
            None if part == any_pod() => {}
            Some((
                Property::IdentityNamespace | Property::Account | Property::AccountLabel(_),
                _,
            ))
            | None => rest.push(part),
        }
    }
    let namespaces = match &of_namespaces[..] {
        [(key, Operator::In(names))] if **key == *NAMESPACE_NAME && names.len() == 1 => {
            Namespaces::Named(names[0].clone())
        }
        _ => Namespaces::Labels(selector(of_namespaces)),
    };
    (PodSet { namespaces, pods: selector(of_pods) }, Condition::all(rest))
}

/// The requirement of a label selector that says the same, if there is one.
fn requirement(condition: &Condition) -> Option<(&Property, Operator)> {
    let (is_negated, inner) =
        if let Condition::Not(inner) = condition { (true, &**inner) } else { (false, condition) };
    let Condition::Property(property, test) = inner else { return None };
    let operator = match (test, is_negated) {
        (ValueTest::In(values), false) => Operator::In(values.clone()),
        (ValueTest::In(values), true) => Operator::NotIn(values.clone()),
        (ValueTest::Exists, false) => Operator::Exists,
        (ValueTest::Exists, true) => Operator::DoesNotExist,
        (ValueTest::Contains(_) | ValueTest::StartsWith(_) | ValueTest::EndsWith(_), _) => {
            return None;
        }
    };
    Some((property, operator))
}

fn selector(all: Vec<(Arc<str>, Operator)>) -> Selector {
    let (mut labels, mut requirements) = (BTreeMap::new(), Vec::new());
    for (key, operator) in all {
        match operator {
            Operator::In(values) if values.len() == 1 && !labels.contains_key(&key) => {
                labels.insert(key, values[0].clone());
            }
            operator => requirements.push(Requirement { key, operator }),
        }
    }
    Selector { labels: labels.into_iter().collect(), requirements }
}
