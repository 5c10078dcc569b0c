//! The proposals and policies that a command works on, by workload or name.

use std::collections::BTreeSet;

use netenf_analysis::endpoint::parse_workload;
use netenf_analysis::suggestion::similar_names;
use netenf_api::{Direction, Violation};
use netenf_policy::Selector;
use netenf_proposals::lifecycle::peer::violation_subject;
use netenf_proposals::text::{Command, Subcommand};
use netenf_proposals::{advice, label_selector};
use netenf_store::{Resource, Stored};
use netenf_workspace::Session;

use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output;

mod namespaces;
mod object_reference;

pub(crate) use namespaces::{allow_namespaces, describe_namespaces};
use object_reference::ObjectReference;
pub(crate) use object_reference::parse_namespace;

/// The flags that select objects. Without names, all objects of the namespace are selected.
#[derive(Debug, Clone, Default, clap::Args)]
pub(crate) struct Selection {
    /// Workloads (KIND/NAME or NAMESPACE/KIND/NAME), namespace/NAME, or names of proposals and policies
    #[arg(value_name = "WORKLOAD")]
    pub(crate) names: Vec<String>,
    /// Select by the labels of the objects and of their pod selectors, such as app=web
    #[arg(short = 'l', long, value_name = "SELECTOR", conflicts_with = "names", value_parser = SelectorFlag::parse)]
    selector: Option<SelectorFlag>,
    /// Select only this direction
    #[arg(long, value_enum, value_name = "DIRECTION")]
    pub(crate) direction: Option<DirectionName>,
}

/// A label selector, with its text for a suggested command.
#[derive(Debug, Clone)]
pub(crate) struct SelectorFlag {
    pub(crate) selector: Selector,
    pub(crate) text: String,
}

/// Values of `--direction`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DirectionName {
    /// Into the workload
    Ingress,
    /// Out of the workload
    Egress,
}

/// The result of a search.
#[derive(Debug, Default)]
pub(crate) struct SearchResult<'a> {
    pub(crate) objects: Vec<&'a Stored>,
    /// An error for each name that was not found.
    pub(crate) missing: Vec<CommandError>,
}

// === impl Selection ===

impl Selection {
    /// Whether names or labels select the objects.
    pub(crate) fn is_given(&self) -> bool {
        !self.names.is_empty() || self.selector.is_some()
    }

    /// Whether a name includes its namespace, which need not be the selected one.
    pub(crate) fn names_a_namespace(&self) -> bool {
        self.names
            .iter()
            .any(|name| name.matches('/').count() > 1 || parse_namespace(name).is_some())
    }

    /// Whether it selects all objects of a namespace in which it has found some.
    pub(crate) fn has_all_of(&self, namespace: &str) -> bool {
        let is_named = self.names.iter().any(|name| parse_namespace(name) == Some(namespace));
        (is_named || self.has_word_namespaces()) && self.direction.is_none()
    }

    /// The name, if it is one `namespace/NAME` in both directions.
    pub(crate) fn namespace(&self) -> Option<&str> {
        let [name] = &*self.names else { return None };
        parse_namespace(name).filter(|_| self.direction.is_none())
    }

    /// Whether the flags select an object.
    pub(crate) fn matches(&self, stored: &Stored, global: &GlobalArgs) -> bool {
        let is_named = |name: &String| {
            ObjectReference::find(name, global.selected_namespace(), [stored])
                .is_ok_and(|reference| reference.matches(stored))
        };
        let has_labels =
            |flag: &SelectorFlag| flag.selector.matches(&label_selector::labels(&stored.object));
        let is_listed =
            self.names.is_empty() && global.scope().contains(&stored.object.key().namespace);
        (is_listed || self.names.iter().any(is_named))
            && self.selector.as_ref().is_none_or(has_labels)
            && self.has_direction(stored)
    }

    /// Whether the names select the workload of a violation, whichever policy lists it.
    pub(crate) fn names_subject_of(&self, violation: &Violation, global: &GlobalArgs) -> bool {
        let is_named = |name: &String| {
            ObjectReference::find(name, global.selected_namespace(), [])
                .is_ok_and(|reference| reference.names_workload(violation_subject(violation)))
        };
        self.names.iter().any(is_named)
            && self.direction.is_none_or(|wanted| wanted.direction() == violation.direction)
    }

    /// Like [`Self::search`], but a name of a workload in one of the `listed` violations is not missing.
    pub(crate) fn search_beside<'a>(
        &self,
        objects: &'a [Stored],
        listed: &[&Violation],
        global: &GlobalArgs,
    ) -> Result<SearchResult<'a>, CommandError> {
        let mut rest = self.clone();
        rest.names.retain(|name| {
            let only = Self { names: vec![name.clone()], ..self.clone() };
            objects.iter().any(|stored| only.matches(stored, global))
                || !listed.iter().any(|violation| only.names_subject_of(violation, global))
        });
        if rest.names.is_empty() && !self.names.is_empty() {
            return Ok(SearchResult::default());
        }
        rest.search([objects], global)
    }

    /// Finds the selected objects, sorted by name. Fails if one is not found.
    pub(crate) fn find<'a>(
        &self,
        session: &'a Session,
        global: &GlobalArgs,
    ) -> Result<Vec<&'a Stored>, CommandError> {
        let found = self.search([&*session.listing().objects], global)?;
        match found.missing.into_iter().next() {
            Some(error) => Err(error),
            None => Ok(found.objects),
        }
    }

    /// Reports the names that are not among `objects`. Fails if that is the only name.
    pub(crate) fn check_names(
        &self,
        objects: &[Stored],
        global: &GlobalArgs,
    ) -> Result<(), CommandError> {
        self.search([objects], global)?.report_missing(Exit::Done);
        Ok(())
    }

    /// Whether the user gave the name of this object, and nothing else.
    pub(crate) fn is_name_of(&self, stored: &Stored) -> bool {
        matches!(&*self.names, [name] if name.rsplit('/').next() == Some(&stored.object.key().name))
    }

    /// Finds the selected objects for a change, which needs names, labels or `--all`.
    pub(crate) fn find_for_change<'a>(
        &self,
        session: &'a Session,
        global: &GlobalArgs,
        all: bool,
    ) -> Result<Vec<&'a Stored>, CommandError> {
        self.require_some(all)?;
        self.find(session, global)
    }

    /// Fails without names, labels and `--all`.
    pub(crate) fn require_some(&self, all: bool) -> Result<(), CommandError> {
        if !self.is_given() && !all {
            return Err(CommandError::usage("no workloads are given").with_hint(
                "name namespace/NAME or workloads such as deployment/web, or add --all",
            ));
        }
        Ok(())
    }

    /// Finds the selected proposals for a change. Fails if there are none.
    pub(crate) fn find_proposals<'a>(
        &self,
        session: &'a Session,
        global: &GlobalArgs,
        all: bool,
    ) -> Result<Vec<&'a Stored>, CommandError> {
        let mut found = self.find_for_change(session, global, all)?;
        found.retain(|stored| stored.object.as_proposal().is_some());
        if found.is_empty() {
            return Err(CommandError::negative("no proposal is selected").with_hint(advice![
                Subcommand::Demote.with(["--to", "proposal"]),
                " turns a policy into one"
            ]));
        }
        Ok(found)
    }

    /// Finds the selected objects in several listings. A name may be missing in all but one of
    /// them. Fails if the only name is not found.
    pub(crate) fn search<'a, const N: usize>(
        &self,
        listings: [&'a [Stored]; N],
        global: &GlobalArgs,
    ) -> Result<SearchResult<'a>, CommandError> {
        let namespace = global.selected_namespace();
        let objects = || listings.into_iter().flatten();
        let mut found = SearchResult::default();
        if self.names.is_empty() {
            found.objects = objects().filter(|stored| self.matches(stored, global)).collect();
            report_empty_namespace(global, objects());
            return Ok(found);
        }
        for name in &self.names {
            let reference = ObjectReference::find(name, namespace, objects())?;
            let named: Vec<&Stored> =
                objects().filter(|stored| reference.matches(stored)).collect();
            let mut matching = named.iter().filter(|stored| self.has_direction(stored)).peekable();
            if matching.peek().is_none() {
                found.missing.push(match named.first() {
                    Some(other) => self.only_other_direction(name, other),
                    None => not_found(name, global, objects()),
                });
            }
            for one in matching {
                if !found.objects.iter().any(|known| std::ptr::eq(*known, *one)) {
                    found.objects.push(one);
                }
            }
        }
        found.objects.sort_by_key(|stored| stored.object.key());
        if found.objects.is_empty() && found.missing.len() == 1 {
            return Err(found.missing.remove(0));
        }
        Ok(found)
    }

    fn has_direction(&self, stored: &Stored) -> bool {
        let direction = stored.object.direction();
        self.direction.is_none_or(|wanted| direction == Some(wanted.direction()))
    }

    /// The error for a workload that has objects only for the other direction, such as `other`.
    fn only_other_direction(&self, name: &str, other: &Stored) -> CommandError {
        let direction = match self.direction {
            Some(DirectionName::Ingress) => "ingress",
            Some(DirectionName::Egress) | None => "egress",
        };
        let key = other.object.key();
        CommandError::negative(format!("{name:?} has no proposal or policy for {direction}"))
            .with_hint(format!("run without --direction to get the {key}"))
    }
}

// === impl SelectorFlag ===

impl SelectorFlag {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        Ok(Self { selector: label_selector::parse(text)?, text: text.to_owned() })
    }
}

// === impl DirectionName ===

impl DirectionName {
    /// The direction with this name.
    pub(crate) const fn direction(self) -> Direction {
        match self {
            Self::Ingress => Direction::Ingress,
            Self::Egress => Direction::Egress,
        }
    }
}

// === impl SearchResult ===

impl SearchResult<'_> {
    /// Reports the names that were not found. Returns `exit`, or `Negative` if there are some.
    pub(crate) fn report_missing(&self, exit: Exit) -> Exit {
        self.missing.iter().for_each(output::report_error);
        if self.missing.is_empty() { exit } else { Exit::Negative }
    }
}

/// Notes that only other namespaces have objects. The namespace may be misspelled, and an empty
/// result would look like a success.
pub(crate) fn report_empty_namespace<'a>(
    global: &GlobalArgs,
    objects: impl Iterator<Item = &'a Stored>,
) {
    let Some(namespace) = global.selected_namespace() else { return };
    let namespaces: BTreeSet<String> =
        objects.map(|stored| stored.object.key().namespace).collect();
    if namespaces.is_empty() || namespaces.contains(namespace) {
        return;
    }
    let similar = similar_names(namespace, namespaces.iter().map(String::as_str));
    let hint = match similar.as_slice() {
        [] if global.cluster.is_some() => "; add -n NAMESPACE, or -A for all".to_owned(),
        [] => String::new(),
        similar => format!("; did you mean {}?", similar.join(" or ")),
    };
    output::report(&output::escaped(&format!(
        "note: {} has no proposals or policies in namespace {namespace}{hint}",
        global.store_name()
    )));
}

/// The error for a name that no object has, with similar names as a hint.
fn not_found<'a>(
    name: &str,
    global: &GlobalArgs,
    objects: impl Iterator<Item = &'a Stored>,
) -> CommandError {
    let namespace = global.selected_namespace();
    let place = namespace
        .map_or(global.store_name().to_owned(), |namespace| format!("namespace {namespace}"));
    let error = CommandError::negative(format!("{name:?} not found in {place}"));
    if is_kind(name) {
        return error
            .with_hint("write KIND/NAME, for example sts/db, or no name to select all objects");
    }
    let slashes = name.matches('/').count();
    let (own, others): (Vec<&Stored>, Vec<&Stored>) = objects
        .partition(|stored| namespace.is_none_or(|own| stored.object.key().namespace == own));
    let names_of = |objects: &[&Stored]| -> BTreeSet<String> {
        objects.iter().flat_map(|stored| names(&stored.object, slashes)).collect()
    };
    let (own, elsewhere) = (names_of(&own), names_of(&others));
    let similar = similar_names(name, own.iter().map(String::as_str));
    if !similar.is_empty() && !elsewhere.contains(name) {
        return error.with_hint(format!("did you mean {}?", similar.join(" or ")));
    }
    let similar = similar_names(name, elsewhere.iter().map(String::as_str));
    let place = similar.first().and_then(|similar| {
        let is_of =
            |stored: &&&Stored| names(&stored.object, slashes).iter().any(|it| it == similar);
        Some((similar, others.iter().find(is_of)?.object.key().namespace))
    });
    match place {
        // A name with its namespace needs no flag.
        Some((similar, _)) if slashes > 1 => error.with_hint(format!("did you mean {similar}?")),
        Some((similar, namespace)) => {
            error.with_hint(format!("did you mean {similar} -n {namespace}?"))
        }
        None => error.with_hint(advice![
            "list all objects with ",
            Command::from(Subcommand::Get).in_all_namespaces()
        ]),
    }
}

/// The names with this number of slashes that select an object.
fn names(object: &Resource, slashes: usize) -> Vec<String> {
    let workload = object.target_ref().map(output::workload);
    match slashes {
        0 => vec![object.key().name],
        1 => workload.into_iter().collect(),
        _ => workload.map(|own| format!("{}/{own}", object.key().namespace)).into_iter().collect(),
    }
}

/// Whether `word` is a kind or type, and not a name.
fn is_kind(word: &str) -> bool {
    const TYPES: [&str; 8] = [
        "wnpp",
        "wnp",
        "proposal",
        "proposals",
        "policy",
        "policies",
        "workloadnetworkpolicyproposals",
        "workloadnetworkpolicies",
    ];
    TYPES.contains(&word) || parse_workload(&format!("{word}/x"), Some("x")).is_ok()
}
