//! Calico's language of selectors (Calico's documentation, "Selectors").

use std::sync::Arc;

use netenf_policy::{Condition, ValueTest};

/// The label with the namespace of an endpoint.
pub(super) const NAMESPACE: &str = "projectcalico.org/namespace";
/// The label with the service account of a pod.
pub(super) const ACCOUNT: &str = "projectcalico.org/serviceaccount";
/// What the labels of its namespace begin with on an endpoint.
pub(super) const OF_NAMESPACE: &str = "pcns.";
/// What the labels of its service account begin with on a pod.
pub(super) const OF_ACCOUNT: &str = "pcsa.";

/// The most parentheses that are open at once. Calico has no limit; the stack has.
const MAX_DEPTH: usize = 64;
const MAX_KEY_LENGTH: usize = 512;

/// A selector, on the labels of endpoints.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Expression {
    All(Vec<Expression>),
    Any(Vec<Expression>),
    Not(Box<Expression>),
    Label(String, ValueTest),
    /// A selector that cannot be evaluated, with the condition that stands for it.
    Unknown(Condition),
}

/// What a selector selects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    Endpoints,
    Accounts,
    Namespaces,
    /// Only here `global()` is allowed.
    NamespacesOfPeers,
}

/// Why a selector is not read.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SelectorError {
    /// Calico refuses it, for this reason.
    Invalid(String),
    TooDeep,
}

struct Parser<'a> {
    length: usize,
    rest: &'a str,
    target: Target,
}

/// Parses a selector. An empty one selects everything.
pub(super) fn parse(text: &str, target: Target) -> Result<Expression, SelectorError> {
    let mut parser = Parser { length: text.len(), rest: text, target };
    if parser.is_at_end() {
        return Ok(parser.everything());
    }
    let expression = parser.disjunction(0)?;
    if parser.is_at_end() { Ok(expression) } else { Err(parser.expected("&& or ||")) }
}

impl Expression {
    /// The condition with `label` in place of each test of a label.
    pub(super) fn to_condition(&self, label: &impl Fn(&str, &ValueTest) -> Condition) -> Condition {
        match self {
            Self::All(parts) => Condition::all(parts.iter().map(|part| part.to_condition(label))),
            Self::Any(parts) => Condition::any(parts.iter().map(|part| part.to_condition(label))),
            Self::Not(inner) => inner.to_condition(label).negated(),
            Self::Label(key, test) => label(key, test),
            Self::Unknown(condition) => condition.clone(),
        }
    }

    fn negated(self) -> Self {
        Self::Not(Box::new(self))
    }
}

impl<'a> Parser<'a> {
    fn disjunction(&mut self, depth: usize) -> Result<Expression, SelectorError> {
        let mut alternatives = Vec::new();
        loop {
            let mut terms = vec![self.term(depth)?];
            while self.take("&&") {
                terms.push(self.term(depth)?);
            }
            alternatives.push(Expression::All(terms));
            if !self.take("||") {
                return Ok(Expression::Any(alternatives));
            }
        }
    }

    fn term(&mut self, depth: usize) -> Result<Expression, SelectorError> {
        let mut is_negated = false;
        while self.take("!") {
            is_negated = !is_negated;
        }
        let term = if !self.take("(") {
            self.comparison()?
        } else if depth == MAX_DEPTH {
            return Err(SelectorError::TooDeep);
        } else {
            let inner = self.disjunction(depth + 1)?;
            self.require(")")?;
            inner
        };
        Ok(if is_negated { term.negated() } else { term })
    }

    fn comparison(&mut self) -> Result<Expression, SelectorError> {
        let key = self.key()?;
        if self.rest.starts_with('(') {
            return self.call(key);
        }
        let (is_negated, test) = if self.take("==") {
            (false, ValueTest::In(vec![self.string()?]))
        } else if self.take("!=") {
            (true, ValueTest::In(vec![self.string()?]))
        } else if self.take_words(&["in"]) {
            (false, ValueTest::In(self.set()?))
        } else if self.take_words(&["not", "in"]) {
            (true, ValueTest::In(self.set()?))
        } else if self.take_words(&["contains"]) {
            (false, ValueTest::Contains(self.string()?))
        } else if self.take_words(&["starts", "with"]) {
            (false, ValueTest::StartsWith(self.string()?))
        } else if self.take_words(&["ends", "with"]) {
            (false, ValueTest::EndsWith(self.string()?))
        } else {
            return Err(self.expected("an operator"));
        };
        let label = self.label(key, test);
        Ok(if is_negated { label.negated() } else { label })
    }

    fn call(&mut self, function: &str) -> Result<Expression, SelectorError> {
        self.require("(")?;
        let expression = match function {
            "has" => {
                let key = self.key()?;
                self.label(key, ValueTest::Exists)
            }
            "all" => self.everything(),
            "global" if self.target == Target::NamespacesOfPeers => self.everything().negated(),
            "global" => {
                return Err(SelectorError::Invalid(
                    "global() is only for the namespaceSelector of a rule".to_owned(),
                ));
            }
            _ => return Err(self.expected("has, all or global before the parenthesis")),
        };
        self.require(")")?;
        Ok(expression)
    }

    fn everything(&self) -> Expression {
        match self.target {
            Target::Endpoints => Expression::All(Vec::new()),
            Target::Accounts => Expression::Label(ACCOUNT.to_owned(), ValueTest::Exists),
            Target::Namespaces | Target::NamespacesOfPeers => {
                Expression::Label(NAMESPACE.to_owned(), ValueTest::Exists)
            }
        }
    }

    fn label(&self, key: &str, test: ValueTest) -> Expression {
        let prefix = match self.target {
            Target::Endpoints => "",
            Target::Accounts => OF_ACCOUNT,
            Target::Namespaces | Target::NamespacesOfPeers => OF_NAMESPACE,
        };
        Expression::Label(format!("{prefix}{key}"), test)
    }

    fn key(&mut self) -> Result<&'a str, SelectorError> {
        self.skip_spaces();
        let length = self.rest.bytes().take_while(|byte| is_in_key(*byte)).count();
        if !(1..=MAX_KEY_LENGTH).contains(&length) {
            return Err(self.expected("a label of at most 512 characters"));
        }
        let (key, rest) = self.rest.split_at(length);
        self.rest = rest;
        Ok(key)
    }

    fn string(&mut self) -> Result<Arc<str>, SelectorError> {
        self.skip_spaces();
        let quoted = ['\'', '"']
            .into_iter()
            .find_map(|quote| self.rest.strip_prefix(quote)?.split_once(quote));
        let (text, rest) = quoted.ok_or_else(|| self.expected("a text in quotes"))?;
        self.rest = rest;
        Ok(text.into())
    }

    fn set(&mut self) -> Result<Vec<Arc<str>>, SelectorError> {
        self.require("{")?;
        let mut values = Vec::new();
        while !self.take("}") {
            values.push(self.string()?);
            if !self.take(",") {
                self.require("}")?;
                break;
            }
        }
        Ok(values)
    }

    /// Takes an operator of words, between which spaces are optional.
    fn take_words(&mut self, words: &[&str]) -> bool {
        let start = self.rest;
        let is_taken = words.iter().all(|word| self.take(word))
            && !self.rest.bytes().next().is_some_and(is_in_key);
        if !is_taken {
            self.rest = start;
        }
        is_taken
    }

    fn take(&mut self, token: &str) -> bool {
        self.skip_spaces();
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn require(&mut self, token: &str) -> Result<(), SelectorError> {
        if self.take(token) { Ok(()) } else { Err(self.expected(token)) }
    }

    fn is_at_end(&mut self) -> bool {
        self.skip_spaces();
        self.rest.is_empty()
    }

    fn skip_spaces(&mut self) {
        self.rest = self.rest.trim_ascii_start();
    }

    fn expected(&self, what: &str) -> SelectorError {
        SelectorError::Invalid(format!(
            "expected {what} at character {}",
            self.length - self.rest.len() + 1
        ))
    }
}

fn is_in_key(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"_./-".contains(&byte)
}
