//! Finds the conditions that an endpoint may meet, without evaluating all of them.
//!
//! Most conditions only hold for pods with one of a few values, such as a label or an identity.

use std::sync::Arc;

use crate::candidate::value_of;
use crate::condition::{Condition, Property, ValueTest};
use crate::endpoint::Endpoint;
use crate::pod_set::Namespaces;

/// The numbers of conditions, by what they need of a pod.
#[derive(Debug, Default)]
pub(super) struct ConditionIndex {
    by_key: foldhash::HashMap<Key, Conditions>,
    /// Those that need nothing known.
    others: Vec<usize>,
}

/// A text that a pod may have.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Key {
    Property(Property),
    Identity,
}

#[derive(Debug, Default)]
struct Conditions {
    by_value: foldhash::HashMap<Arc<str>, Vec<usize>>,
    for_any_value: Vec<usize>,
}

/// A key that a pod must have, with this value or with any.
type Need = (Key, Option<Arc<str>>);

impl ConditionIndex {
    /// Numbers the conditions from 0.
    pub(super) fn new<'a>(conditions: impl Iterator<Item = &'a Condition>) -> Self {
        let mut index = Self::default();
        for (number, condition) in conditions.enumerate() {
            let Some(needs) = needs(condition) else {
                index.others.push(number);
                continue;
            };
            for (key, value) in needs {
                let Conditions { by_value, for_any_value } = index.by_key.entry(key).or_default();
                value
                    .map_or(for_any_value, |value| by_value.entry(value).or_default())
                    .push(number);
            }
        }
        index
    }

    /// The conditions that may hold for `endpoint`, each once. All others do not.
    pub(super) fn find(&self, endpoint: &Endpoint) -> Vec<usize> {
        let mut found = Vec::new();
        if let Some(pod) = endpoint.as_pod() {
            for (key, Conditions { by_value, for_any_value }) in &self.by_key {
                let known = match key {
                    Key::Property(property) => value_of(pod, property).ok(),
                    Key::Identity => pod.identity.as_deref().map(Some),
                };
                match known {
                    Some(None) => continue,
                    Some(Some(value)) => found.extend(by_value.get(value).into_iter().flatten()),
                    None => found.extend(by_value.values().flatten()),
                }
                found.extend(for_any_value);
            }
            found.sort_unstable();
            found.dedup();
        }
        found.extend(&self.others);
        found
    }
}

/// The needs of which a pod must meet one for the condition to hold; `None` if its form shows none.
fn needs(condition: &Condition) -> Option<Vec<Need>> {
    let need = |property, value: Option<&str>| (Key::Property(property), value.map(Arc::from));
    Some(match condition {
        Condition::All(parts) => {
            return parts.iter().filter_map(needs).max_by_key(|all| all.iter().map(rarity).min());
        }
        Condition::Any(parts) => parts.iter().map(needs).collect::<Option<Vec<_>>>()?.concat(),
        Condition::Property(property, ValueTest::In(values)) => {
            values.iter().map(|value| need(property.clone(), Some(value))).collect()
        }
        Condition::Property(property, _) => vec![need(property.clone(), None)],
        Condition::Pods(set) => vec![match (set.pods.labels.iter().next(), &set.namespaces) {
            (Some((key, value)), _) => need(Property::Label(key.into()), Some(value)),
            (None, Namespaces::Named(name)) => need(Property::Namespace, Some(name)),
            (None, Namespaces::Labels(_)) => need(Property::Namespace, None),
        }],
        Condition::Identity(principal) => {
            vec![(Key::Identity, (!principal.is_pattern()).then(|| principal.0.clone()))]
        }
        _ => return None,
    })
}

/// Higher for a need that fewer pods meet, by its form.
fn rarity((key, value): &Need) -> (bool, bool) {
    let is_common = matches!(key, Key::Property(Property::Namespace | Property::IdentityNamespace));
    (value.is_some(), !is_common && (value.is_some() || *key != Key::Identity))
}
