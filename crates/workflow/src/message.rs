//! Messages for the user.

use std::collections::BTreeMap;
use std::fmt;

use netenf_objects::Diagnostic;
use netenf_proposals::lifecycle::{self, Refusal, Resource, ResourceKey};
use netenf_proposals::text::{Advice, Command, Place, escaped, pluralize};

/// The most diagnostics that are shown; the others are counted.
const MAX_DIAGNOSTICS: usize = 10;

/// A message. It is displayed with its level and its hints, and without control characters.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserMessage {
    /// How serious it is.
    pub level: Level,
    text: Advice,
    hints: Vec<Advice>,
}

/// How serious a message is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// It reports what happens.
    Info,
    /// Nothing is wrong, but the user may not expect it.
    Note,
    /// Something may not work as the user wants.
    Warning,
    /// Something was not done.
    Error,
}

/// Why a request is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct RequestError {
    /// The object and the cause.
    pub message: String,
    /// The next step.
    pub hint: Advice,
}

/// The commands that apply `command` to these objects, one for each namespace.
pub(crate) fn commands_for(command: &Command, keys: &[ResourceKey]) -> Vec<Command> {
    let mut names: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for key in keys {
        names.entry(&key.namespace).or_default().push(&key.name);
    }
    names
        .into_iter()
        .map(|(namespace, names)| command.clone().with(names).in_namespace(namespace))
        .collect()
}

/// Applies `command` to one object.
pub fn command_for(command: impl Into<Command>, key: &ResourceKey) -> Command {
    command.into().with([&key.name]).in_namespace(&key.namespace)
}

/// Notes about the fields of `object` that API servers with strict validation refuse.
pub fn field_notes(object: &Resource) -> impl Iterator<Item = UserMessage> {
    let fields = lifecycle::validate(object).warnings.into_iter();
    fields.map(|field| Level::Note.message(format!("{}: {field}", object.key())))
}

impl Level {
    /// A message of this level.
    pub fn message(self, text: impl Into<Advice>) -> UserMessage {
        UserMessage { level: self, text: text.into(), hints: Vec::new() }
    }
}

impl UserMessage {
    /// Warnings for the first diagnostics, and one with the number of the others.
    pub fn of_diagnostics<'a>(mut diagnostics: impl Iterator<Item = &'a Diagnostic>) -> Vec<Self> {
        let shown = diagnostics.by_ref().take(MAX_DIAGNOSTICS);
        let mut texts: Vec<String> =
            shown.map(|problem| format!("{}: {}", problem.location, problem.message)).collect();
        if let more @ 1.. = diagnostics.count() {
            texts.push(format!("{} not shown", pluralize(more, "problem")));
        }
        texts.into_iter().map(|text| Level::Warning.message(text)).collect()
    }

    /// Adds a hint: what the user can do next.
    #[must_use]
    pub fn with_hint(mut self, hint: impl Into<Advice>) -> Self {
        self.hints.push(hint.into());
        self
    }

    /// The message, with commands that work at `place`.
    pub fn text(&self, place: &Place) -> String {
        let prefix = match self.level {
            Level::Info => "",
            Level::Note => "note: ",
            Level::Warning => "warning: ",
            Level::Error => "error: ",
        };
        let hints = self.hints.iter().map(|hint| format!("\nhint: {}", hint.text(place)));
        escaped(
            &[prefix.to_owned(), self.text.text(place)]
                .into_iter()
                .chain(hints)
                .collect::<String>(),
        )
    }
}

impl fmt::Display for UserMessage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text(&Place::default()))
    }
}

impl From<RequestError> for UserMessage {
    fn from(error: RequestError) -> Self {
        Level::Error.message(error.message).with_hint(error.hint)
    }
}

impl RequestError {
    pub(crate) fn new(message: impl Into<String>, hint: impl Into<Advice>) -> Self {
        Self { message: message.into(), hint: hint.into() }
    }
}

impl From<Refusal> for RequestError {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal.to_string(), refusal.next_step())
    }
}
