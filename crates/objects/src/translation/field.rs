//! Fields of a document with their paths, and the problems that are found in them.

use netenf_policy::PolicyObject;
use serde_json::Value;

use crate::diagnostic::{Diagnostic, Effect};

/// The problem of a member that a later version may know.
pub(super) const UNKNOWN_MEMBER: &str = "is not known";

/// A field of a document, with its path as the API writes it.
pub(super) struct Field<'a> {
    path: String,
    value: &'a Value,
}

/// What is wrong with a field.
#[derive(Debug, Clone)]
pub(super) struct Problem {
    pub(super) path: String,
    pub(super) what: String,
}

/// The diagnostics of one object.
pub(super) struct Diagnostics {
    object: PolicyObject,
    diagnostics: Vec<Diagnostic>,
}

impl<'a> Field<'a> {
    /// The member `name` of a document; an absent one is null.
    pub(super) fn of(document: &'a Value, name: &str) -> Self {
        Self { path: name.to_owned(), value: document.get(name).unwrap_or(&Value::Null) }
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }

    pub(super) fn value(&self) -> &'a Value {
        self.value
    }

    /// A problem with this field.
    pub(super) fn problem(&self, what: impl Into<String>) -> Problem {
        Problem { path: self.path.clone(), what: what.into() }
    }

    /// The member `name`; null counts as absent.
    pub(super) fn member(&self, name: &str) -> Option<Self> {
        let value = self.value.get(name).filter(|value| !value.is_null())?;
        Some(Self { path: format!("{}.{name}", self.path), value })
    }

    pub(super) fn required(&self, name: &str) -> Result<Self, Problem> {
        self.member(name).ok_or_else(|| Problem {
            path: format!("{}.{name}", self.path),
            what: "is missing".to_owned(),
        })
    }

    /// The members that are set, sorted by name.
    pub(super) fn members(&self) -> Result<Vec<(&'a str, Self)>, Problem> {
        let fields = self.value.as_object().ok_or_else(|| self.problem("is not an object"))?;
        let all = fields.keys().map(|name| (name.as_str(), self.member(name)));
        Ok(all.filter_map(|(name, member)| Some((name, member?))).collect())
    }

    /// The member of an object that must have exactly one.
    pub(super) fn only_member(&self) -> Result<(&'a str, Self), Problem> {
        let mut members = self.members()?;
        match (members.pop(), members.is_empty()) {
            (Some(member), true) => Ok(member),
            (Some(_), false) => Err(self.problem("has several members, and the API allows one")),
            (None, _) => Err(self.problem("is empty")),
        }
    }

    /// A problem for each member that is not in `known`; an error if this is not an object.
    pub(super) fn unknown_members(&self, known: &[&str]) -> Result<Vec<Problem>, Problem> {
        let unknown = self.members()?.into_iter().filter(|(name, _)| !known.contains(name));
        Ok(unknown.map(|(_, member)| member.problem(UNKNOWN_MEMBER)).collect())
    }

    /// Fails if this is not an object, or has a member that is not in `known`.
    pub(super) fn reject_unknown_members(&self, known: &[&str]) -> Result<(), Problem> {
        self.unknown_members(known)?.into_iter().next().map_or(Ok(()), Err)
    }

    pub(super) fn items(&self) -> Result<Vec<Self>, Problem> {
        let items = self.value.as_array().ok_or_else(|| self.problem("is not a list"))?;
        let item = |(index, value)| Self { path: format!("{}[{index}]", self.path), value };
        Ok(items.iter().enumerate().map(item).collect())
    }

    /// The items of the list `name`; none if it is absent.
    pub(super) fn list(&self, name: &str) -> Result<Vec<Self>, Problem> {
        self.member(name).map_or(Ok(Vec::new()), |list| list.items())
    }

    /// The strings in the list `name`; none if it is absent.
    pub(super) fn texts(&self, name: &str) -> Result<Vec<&'a str>, Problem> {
        self.list(name)?.iter().map(Self::text).collect()
    }

    /// The string `name`; empty if it is absent.
    pub(super) fn text_of(&self, name: &str) -> Result<&'a str, Problem> {
        self.member(name).map_or(Ok(""), |member| member.text())
    }

    /// The boolean `name`, if it is set.
    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, Problem> {
        let read = |member: Self| {
            member.value.as_bool().ok_or_else(|| member.problem("is not true or false"))
        };
        self.member(name).map(read).transpose()
    }

    pub(super) fn text(&self) -> Result<&'a str, Problem> {
        self.value.as_str().ok_or_else(|| self.problem("is not a string"))
    }

    pub(super) fn number(&self) -> Result<i64, Problem> {
        self.value.as_i64().ok_or_else(|| self.problem("is not an integer"))
    }
}

impl Diagnostics {
    /// No diagnostics yet for `object`.
    pub(super) fn new(object: PolicyObject) -> Self {
        Self { object, diagnostics: Vec::new() }
    }

    /// Adds a problem and its effect on verdicts.
    pub(super) fn report(&mut self, problem: &Problem, effect: &str) {
        self.add(problem, Effect::Other, effect);
    }

    pub(super) fn add(&mut self, Problem { path, what }: &Problem, effect: Effect, text: &str) {
        self.diagnostics.push(Diagnostic::of_policy(
            &self.object,
            Some(path),
            effect,
            format!("{what}: {text}"),
        ));
    }

    pub(super) fn into_diagnostics(self) -> Vec<Diagnostic> {
        self.diagnostics
    }
}
