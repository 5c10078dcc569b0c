//! Whether the peers or ports of one rule contain those of another.
//!
//! They are compared by their form, so `true` also holds for pods that come later, and `false` means
//! only that containment is not certain.

use crate::{
    Condition, Entity, NAMESPACE_NAME, Namespaces, Operator, Peer, PodSet, Port, PortMatch,
    PortRange, Requirement, Rule, Selector,
};

/// Whether each port or range of `narrow` is in one of the rules of `wide`.
pub fn covers_ports(wide: &[&Rule], narrow: &Rule) -> bool {
    let is_covered = |port: &Port| {
        wide.iter().flat_map(|rule| rule.ports.iter().flatten()).any(|wide| covers_port(wide, port))
    };
    wide.iter().any(|rule| rule.ports.is_none())
        || narrow.ports.as_ref().is_some_and(|ports| ports.iter().all(is_covered))
}

fn covers_port(wide: &Port, narrow: &Port) -> bool {
    let (Port::Protocol(PortMatch { protocol, range }), Port::Protocol(narrow)) = (wide, narrow)
    else {
        return wide == narrow;
    };
    *protocol == narrow.protocol
        && match (range, &narrow.range) {
            (PortRange::Any, _) => true,
            (PortRange::Numbers(first, last), PortRange::Numbers(from, to)) => {
                first <= from && to <= last
            }
            (wide, narrow) => wide == narrow,
        }
}

/// Whether `wide` matches every endpoint that `narrow` matches.
pub fn covers_peer(wide: &Peer, narrow: &Peer) -> bool {
    match (wide, narrow) {
        (Peer::Entity(Entity::All), _)
        | (Peer::Entity(Entity::Cluster), Peer::Pods(_) | Peer::Nodes(_)) => true,
        (Peer::Pods(wide), Peer::Pods(narrow)) => covers_pods(wide, narrow),
        (Peer::Networks { blocks, except }, Peer::Networks { blocks: inner, .. })
            if wide != narrow =>
        {
            inner.iter().all(|inner| {
                blocks.iter().any(|block| block.contains(inner))
                    && !except.iter().any(|hole| hole.contains(inner) || inner.contains(hole))
            })
        }
        // What cannot be evaluated may differ although it looks the same.
        _ => wide == narrow && !wide.conditions().any(|leaf| matches!(leaf, Condition::Unknown(_))),
    }
}

/// Whether `wide` contains every pod that `narrow` contains.
pub fn covers_pods(wide: &PodSet, narrow: &PodSet) -> bool {
    let of_namespaces = |namespaces: &Namespaces| match namespaces {
        Namespaces::Named(name) => {
            Selector::of_labels([(NAMESPACE_NAME, &**name)].into_iter().collect())
        }
        Namespaces::Labels(selector) => selector.clone(),
    };
    covers_selector(&wide.pods, &narrow.pods)
        && (wide.namespaces == narrow.namespaces
            || covers_selector(
                &of_namespaces(&wide.namespaces),
                &of_namespaces(&narrow.namespaces),
            ))
}

fn covers_selector(wide: &Selector, narrow: &Selector) -> bool {
    narrow.labels.contains_all(&wide.labels)
        && wide.requirements.iter().all(|requirement| {
            let is_implied = narrow.labels.value(&requirement.key).is_some()
                && requirement.matches(&narrow.labels);
            is_implied
                || narrow.requirements.iter().any(|narrow| covers_requirement(requirement, narrow))
        })
}

fn covers_requirement(wide: &Requirement, narrow: &Requirement) -> bool {
    wide.key == narrow.key
        && match (&wide.operator, &narrow.operator) {
            (Operator::In(more), Operator::In(fewer))
            | (Operator::NotIn(fewer), Operator::NotIn(more)) => {
                fewer.iter().all(|value| more.contains(value))
            }
            (Operator::Exists, Operator::In(_)) | (Operator::NotIn(_), Operator::DoesNotExist) => {
                true
            }
            (wide, narrow) => wide == narrow,
        }
}
