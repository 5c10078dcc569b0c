//! Label selectors, as `metav1.LabelSelector` defines them.

use std::sync::Arc;

use crate::label::Labels;

mod difference;

/// A label selector. All labels and all requirements must match. An empty selector matches
/// everything.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Selector {
    /// `matchLabels`.
    pub labels: Labels,
    /// `matchExpressions`.
    pub requirements: Vec<Requirement>,
}

/// An entry of `matchExpressions`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Requirement {
    /// Key of the label.
    pub key: Arc<str>,
    /// The condition for its value.
    pub operator: Operator,
}

/// An operator with its values.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Operator {
    /// The label exists, and its value is one of these.
    In(Vec<Arc<str>>),
    /// The label does not exist, or its value is none of these.
    NotIn(Vec<Arc<str>>),
    /// The label exists.
    Exists,
    /// The label does not exist.
    DoesNotExist,
}

impl Selector {
    /// A selector that requires these labels.
    pub fn of_labels(labels: Labels) -> Self {
        Self { labels, requirements: Vec::new() }
    }

    /// Whether the selector matches everything.
    pub fn is_empty(&self) -> bool {
        self.labels.is_empty() && self.requirements.is_empty()
    }

    /// Whether the selector matches an object with `labels`.
    pub fn matches(&self, labels: &Labels) -> bool {
        labels.contains_all(&self.labels)
            && self.requirements.iter().all(|requirement| requirement.matches(labels))
    }
}

impl Requirement {
    /// Whether `labels` meet the requirement.
    pub fn matches(&self, labels: &Labels) -> bool {
        self.matches_value(labels.value(&self.key))
    }

    fn matches_value(&self, value: Option<&str>) -> bool {
        match &self.operator {
            Operator::In(values) => value.is_some_and(|value| values.iter().any(|v| &**v == value)),
            Operator::NotIn(values) => {
                !value.is_some_and(|value| values.iter().any(|v| &**v == value))
            }
            Operator::Exists => value.is_some(),
            Operator::DoesNotExist => value.is_none(),
        }
    }
}
