//! The namespaces that a step is for.

use std::collections::{BTreeMap, BTreeSet};

use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_workflow::{Level, NamespacePlan, StoreView as _, is_system_namespace};

use crate::error::CommandError;
use crate::session::Session;

/// What a step has found for each namespace.
pub type Outcomes<T = NamespacePlan> = BTreeMap<String, Result<T, CommandError>>;

/// One namespace, or several.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NamespaceSet {
    /// Those with these names.
    Named(BTreeSet<String>),
    /// Those whose labels match. An empty selector needs no Namespace objects.
    Selected(Selector),
}

impl NamespaceSet {
    /// The namespaces with these names.
    pub fn named(names: impl IntoIterator<Item: Into<String>>) -> Self {
        Self::Named(names.into_iter().map(Into::into).collect())
    }

    /// The names for a step that changes policies. A selector finds only namespaces that have some.
    pub fn with_policies<'a>(
        &self,
        session: &Session,
        read_index: impl FnOnce() -> Result<&'a Index, CommandError>,
    ) -> Result<Vec<String>, CommandError> {
        let selector = match self {
            Self::Named(names) => return Ok(names.iter().cloned().collect()),
            Self::Selected(selector) => selector,
        };
        let objects = session.objects().iter().map(|stored| &stored.object);
        let policies = objects.filter(|object| object.as_policy().is_some());
        let mut names = policies.map(|policy| policy.key().namespace).collect();
        if !selector.is_empty() {
            retain_matching(&mut names, selector, read_index()?)?;
        }
        require_some(names, "no selected namespace has a policy")
    }

    /// The name, if exactly one is given.
    pub(super) fn only(&self) -> Option<&str> {
        match self {
            Self::Named(names) if names.len() == 1 => names.first().map(String::as_str),
            Self::Named(_) | Self::Selected(_) => None,
        }
    }

    /// The names for a promotion. A selector finds the namespaces with workloads, and says which of
    /// them it leaves out.
    pub(super) fn to_promote(
        &self,
        session: &Session,
        index: &Index,
    ) -> Result<Vec<String>, CommandError> {
        let selector = match self {
            Self::Named(names) => return Ok(names.iter().cloned().collect()),
            Self::Selected(selector) => selector,
        };
        let stored = session.objects().iter().map(|stored| stored.object.key().namespace);
        let running = index.top_workloads().map(|workload| workload.namespace.to_string());
        let mut names = stored.chain(running).collect();
        if !selector.is_empty() {
            retain_matching(&mut names, selector, index)?;
        }

        let system: Vec<_> =
            names.extract_if(.., |name| is_system_namespace(index, name)).collect();
        if !system.is_empty() {
            let names = system.join(", ");
            let text = format!("left out, because the cluster's DNS or netenf runs there: {names}");
            session.report([Level::Note.message(text)]);
        }
        require_some(names, "no selected namespace has a workload")
    }
}

impl From<&str> for NamespaceSet {
    fn from(name: &str) -> Self {
        Self::named([name])
    }
}

/// The outcome of a step for one namespace.
pub(super) fn only<T>(outcomes: Outcomes<T>) -> Result<T, CommandError> {
    let first = outcomes.into_values().next();
    first.unwrap_or_else(|| Err(CommandError::usage("no namespace is given")))
}

/// Keeps the `names` whose labels match. Fails if the labels of none are known.
fn retain_matching(
    names: &mut BTreeSet<String>,
    selector: &Selector,
    index: &Index,
) -> Result<(), CommandError> {
    if !names.is_empty() && !names.iter().any(|name| index.has_namespace(name)) {
        return Err(CommandError::usage("a selector of namespaces needs the Namespaces")
            .with_hint("add the output of kubectl get namespaces -o yaml with --cluster-state"));
    }
    names.retain(|name| {
        index.has_namespace(name) && selector.matches(&index.namespace_labels(name))
    });
    Ok(())
}

fn require_some(names: BTreeSet<String>, problem: &str) -> Result<Vec<String>, CommandError> {
    if names.is_empty() {
        return Err(CommandError::negative(problem)
            .with_hint("kubectl get namespaces --show-labels shows the labels"));
    }
    Ok(names.into_iter().collect())
}
