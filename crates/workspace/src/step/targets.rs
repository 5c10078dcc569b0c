//! What a step is for: whole namespaces, or single proposals and policies.

use std::collections::{BTreeMap, BTreeSet};

use netenf_objects::Index;
use netenf_policy::Selector;
use netenf_store::ResourceKey;
use netenf_workflow::{Level, NamespacePlan, StoreView as _, Target, is_system_namespace};

use crate::error::CommandError;
use crate::session::Session;

/// What a step has found for each namespace.
pub type Outcomes<T = NamespacePlan> = BTreeMap<String, Result<T, CommandError>>;

/// What a step is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Targets {
    /// The namespaces with these names.
    Named(BTreeSet<String>),
    /// The namespaces whose labels match. An empty selector needs no Namespace objects.
    Selected(Selector),
    /// The proposals and policies with these names, by namespace.
    Objects(BTreeMap<String, BTreeSet<String>>),
}

impl Targets {
    /// The namespaces with these names.
    pub fn named(names: impl IntoIterator<Item: Into<String>>) -> Self {
        Self::Named(names.into_iter().map(Into::into).collect())
    }

    /// The proposals and policies with these keys.
    pub fn objects(keys: impl IntoIterator<Item = ResourceKey>) -> Self {
        let mut names = BTreeMap::<_, BTreeSet<_>>::new();
        for key in keys {
            names.entry(key.namespace).or_default().insert(key.name);
        }
        Self::Objects(names)
    }

    /// Whether they are whole namespaces.
    pub const fn are_whole(&self) -> bool {
        !matches!(self, Self::Objects(_))
    }

    /// Selected policies go into force together or not at all. A whole namespace waits for no other.
    pub(super) fn hold_back(&self, mut outcomes: super::Outcomes) -> super::Outcomes {
        let is_ready = |outcome: &Result<NamespacePlan, _>| {
            outcome.as_ref().is_ok_and(|outcome| !outcome.is_refused())
        };
        if self.are_whole() || outcomes.values().all(is_ready) {
            return outcomes;
        }

        for outcome in outcomes.values_mut().flatten().filter(|outcome| !outcome.is_refused()) {
            outcome.plan.discard_changes();
            outcome.is_held_back = true;
        }
        outcomes
    }

    /// The part of them that is in one of their namespaces.
    pub fn in_namespace<'a>(&'a self, namespace: &'a str) -> Target<'a> {
        match self {
            Self::Objects(names) => Target { namespace, names: names.get(namespace) },
            Self::Named(_) | Self::Selected(_) => Target::whole(namespace),
        }
    }

    /// The same for several of their `namespaces`.
    pub fn in_each<'a>(&'a self, namespaces: &'a [String]) -> Vec<Target<'a>> {
        namespaces.iter().map(|namespace| self.in_namespace(namespace)).collect()
    }

    /// The part of them that is in these of their `namespaces`.
    #[must_use]
    pub fn narrowed(mut self, namespaces: &BTreeSet<String>) -> Self {
        let Self::Objects(names) = &mut self else { return Self::Named(namespaces.clone()) };
        names.retain(|namespace, _| namespaces.contains(namespace));
        self
    }

    /// The namespaces for a step that changes policies. Those without any count only if they are named,
    /// or if no other has one.
    pub fn with_policies<'a>(
        &self,
        session: &Session,
        read_index: impl FnOnce() -> Result<&'a Index, CommandError>,
    ) -> Result<Vec<String>, CommandError> {
        let selector = match self {
            Self::Named(names) => return Ok(names.iter().cloned().collect()),
            Self::Objects(names) => {
                let has_policy = |namespace: &&String| {
                    let selected = self.in_namespace(namespace).stored(session);
                    selected.iter().any(|stored| stored.object.as_policy().is_some())
                };
                let mut found: Vec<_> = names.keys().filter(has_policy).cloned().collect();
                if found.is_empty() {
                    found.extend(names.keys().next().cloned());
                }
                return Ok(found);
            }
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

    /// The namespace, if they are known to have exactly one.
    pub(super) fn only(&self) -> Option<&str> {
        match self {
            Self::Named(names) if names.len() == 1 => names.first().map(String::as_str),
            Self::Objects(names) if names.len() == 1 => names.keys().next().map(String::as_str),
            Self::Named(_) | Self::Selected(_) | Self::Objects(_) => None,
        }
    }

    /// The namespaces for a promotion. A selector finds the namespaces with workloads, and says which of
    /// them it leaves out.
    pub(super) fn to_promote(
        &self,
        session: &Session,
        index: &Index,
    ) -> Result<Vec<String>, CommandError> {
        let selector = match self {
            Self::Named(names) => return Ok(names.iter().cloned().collect()),
            Self::Objects(names) => return Ok(names.keys().cloned().collect()),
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

impl From<&str> for Targets {
    fn from(name: &str) -> Self {
        Self::named([name])
    }
}

/// The outcome of a step for one namespace.
pub fn only<T>(outcomes: Outcomes<T>) -> Result<T, CommandError> {
    let first = outcomes.into_values().next();
    first.unwrap_or_else(|| Err(CommandError::usage("nothing is selected")))
}

/// Keeps the `names` whose labels match. Fails if the labels of none are known.
pub fn retain_matching(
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
