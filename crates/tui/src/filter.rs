//! The filter of a list: words that must all match.

use std::str::{FromStr, SplitWhitespace};

use netenf_policy::{Labels, Selector};
use netenf_proposals::label_selector;
use regex_lite::{Regex, RegexBuilder};

/// The direction of a row for both ends of a connection.
pub(crate) const BOTH_DIRECTIONS: &str = "both";

/// Selects rows. The empty filter selects all.
#[derive(Debug, Clone, Default)]
pub struct Filter {
    text: String,
    terms: Vec<Term>,
}

/// Why a filter cannot be parsed.
#[derive(Debug, thiserror::Error)]
pub enum InvalidFilter {
    /// A word is not a regular expression.
    #[error("invalid regular expression: {0}")]
    Pattern(regex_lite::Error),
    /// The text after `-l` is not a label selector.
    #[error("{0}")]
    Selector(String),
}

/// The parts of a row that filters look at.
#[derive(Debug, Default)]
pub(crate) struct Fields {
    pub(crate) direction: &'static str,
    pub(crate) state: &'static str,
    /// Names, separated by spaces.
    pub(crate) peers: String,
    /// The first and last port of each range.
    pub(crate) ports: Vec<(u16, u16)>,
    pub(crate) labels: Labels,
}

#[derive(Debug, Clone)]
enum Term {
    Not(Box<Term>),
    /// A pattern without special characters, which is much faster to search for.
    Literal(String),
    Pattern(Regex),
    Fuzzy(String),
    Labels(Selector),
    Direction(String),
    State(String),
    Peer(String),
    Port(Option<u16>),
}

// === impl Filter ===

impl Filter {
    /// The filter as it was typed.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Whether it selects the row with this lower-case `text`.
    pub(crate) fn matches(&self, text: &str, fields: &Fields) -> bool {
        self.terms.iter().all(|term| term.matches(text, fields))
    }
}

impl FromStr for Filter {
    type Err = InvalidFilter;

    fn from_str(text: &str) -> Result<Self, InvalidFilter> {
        let mut words = text.split_whitespace();
        let mut terms = Vec::new();
        while let Some(word) = words.next() {
            let negated = word.strip_prefix('!');
            // An unfinished word selects everything, so that the list stays while it is typed.
            let term = match negated.unwrap_or(word) {
                "" | "port:" => None,
                "-l" => take_selector(&mut words)?.map(Term::Labels),
                "-f" => words.next().map(|letters| Term::Fuzzy(letters.to_lowercase())),
                word => Some(Term::parse(word)?),
            };
            terms.extend(term.map(|it| if negated.is_some() { Term::Not(it.into()) } else { it }));
        }
        Ok(Self { text: text.trim().to_owned(), terms })
    }
}

// === impl Term ===

impl Term {
    fn parse(word: &str) -> Result<Self, InvalidFilter> {
        let lower = word.to_lowercase();
        Ok(match lower.split_once(':') {
            Some(("dir", value)) => Self::Direction(value.to_owned()),
            Some(("state", value)) => Self::State(value.to_owned()),
            Some(("peer", value)) => Self::Peer(value.to_owned()),
            Some(("port", value)) => Self::Port(value.parse().ok()),
            _ if word.chars().all(|it| it.is_alphanumeric() || "-/".contains(it)) => {
                Self::Literal(lower)
            }
            _ => Self::Pattern(
                RegexBuilder::new(word)
                    .case_insensitive(true)
                    .build()
                    .map_err(InvalidFilter::Pattern)?,
            ),
        })
    }

    fn matches(&self, text: &str, fields: &Fields) -> bool {
        match self {
            Self::Not(term) => !term.matches(text, fields),
            Self::Literal(word) => text.contains(word),
            Self::Pattern(pattern) => text.split(' ').any(|word| pattern.is_match(word)),
            Self::Fuzzy(letters) => {
                let mut rest = text.chars();
                letters.chars().all(|letter| rest.any(|character| character == letter))
            }
            Self::Labels(selector) => selector.matches(&fields.labels),
            Self::Direction(prefix) => {
                let is_either = fields.direction == BOTH_DIRECTIONS
                    && ["ingress", "egress"].iter().any(|name| name.starts_with(prefix));
                is_either || fields.direction.starts_with(prefix)
            }
            Self::State(prefix) => fields.state.starts_with(prefix),
            Self::Peer(name) => fields.peers.contains(name),
            Self::Port(port) => port.is_some_and(|port| {
                fields.ports.iter().any(|(first, last)| (*first..=*last).contains(&port))
            }),
        }
    }
}

/// Takes as many words as make a selector, which may have spaces: `tier in (a, b)`.
fn take_selector(words: &mut SplitWhitespace<'_>) -> Result<Option<Selector>, InvalidFilter> {
    let rest: Vec<&str> = words.clone().collect();
    let mut result = Ok(None);
    for last in (0..rest.len()).rev() {
        result = label_selector::parse(&rest[..=last].join(" ")).map(Some);
        if result.is_ok() {
            words.nth(last);
            break;
        }
    }
    result.map_err(InvalidFilter::Selector)
}
