//! A sentence with commands in it. They stay values until it is known where the user works.

use std::fmt;

mod command;

pub use command::{Command, Namespaces, Place, Subcommand, shell_word};

/// Joins texts, commands and other advice to an [`Advice`].
#[macro_export]
macro_rules! advice {
    ($first:expr $(, $part:expr)* $(,)?) => {
        $crate::suggestion::Advice::from($first)$(.then($part))*
    };
}

/// A sentence that may suggest commands. It is displayed without a [`Place`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Advice {
    parts: Vec<Part>,
    /// The value of `--accept` with which the user goes on without following it.
    acceptance: Option<&'static str>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Text(String),
    Command(Command),
}

impl Advice {
    /// Continues the sentence.
    #[must_use]
    pub fn then(mut self, rest: impl Into<Self>) -> Self {
        let rest = rest.into();
        self.parts.extend(rest.parts);
        Self { acceptance: rest.acceptance.or(self.acceptance), ..self }
    }

    /// Offers `--accept` with this name instead.
    #[must_use]
    pub fn or_accept(self, name: &'static str) -> Self {
        Self { acceptance: Some(name), ..self }
    }

    /// The advice before [`Self::or_accept`]; `None` if it has no such offer.
    pub fn instead_of_accepting(&self) -> Option<Self> {
        self.acceptance.map(|_| Self { parts: self.parts.clone(), acceptance: None })
    }

    /// The sentence, with commands that work at `place`.
    pub fn text(&self, place: &Place) -> String {
        let parts = self.parts.iter().map(|part| match part {
            Part::Text(text) => text.clone(),
            Part::Command(command) => command.line(place),
        });
        parts
            .chain(self.acceptance.map(|name| format!("; or accept with --accept {name}")))
            .collect()
    }
}

impl fmt::Display for Advice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.text(&Place::default()))
    }
}

impl From<String> for Advice {
    fn from(text: String) -> Self {
        Self { parts: vec![Part::Text(text)], acceptance: None }
    }
}

impl From<&str> for Advice {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl From<&String> for Advice {
    fn from(text: &String) -> Self {
        text.clone().into()
    }
}

impl From<Command> for Advice {
    fn from(command: Command) -> Self {
        Self { parts: vec![Part::Command(command)], acceptance: None }
    }
}

impl From<Subcommand> for Advice {
    fn from(verb: Subcommand) -> Self {
        Command::from(verb).into()
    }
}

#[cfg(test)]
mod tests;
