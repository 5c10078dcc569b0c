//! Parses templates and paths by recursive descent.

use std::cmp::Ordering;

use serde_json::Value;

use super::path::{Operator, Path, Step};

/// How deep ranges and brackets may be nested.
const MAX_DEPTH: usize = 32;

const OPERATORS: [(&str, Operator); 6] = [
    ("==", Ordering::is_eq),
    ("!=", Ordering::is_ne),
    ("<=", Ordering::is_le),
    (">=", Ordering::is_ge),
    ("<", Ordering::is_lt),
    (">", Ordering::is_gt),
];

/// A part of a template.
pub(super) enum TemplatePart {
    Text(String),
    Print(Path),
    Range(Path, Vec<TemplatePart>),
}

struct Parser<'a> {
    rest: &'a str,
    depth: usize,
}

pub(super) fn parse_template(text: &str) -> Result<Vec<TemplatePart>, String> {
    Parser { rest: text, depth: 0 }.nodes()
}

/// Parses one path without braces.
pub(in crate::output::template) fn parse_path(text: &str) -> Result<Path, String> {
    let mut parser = Parser { rest: text, depth: 0 };
    let path = parser.path()?;
    if parser.rest.is_empty() { Ok(path) } else { Err(parser.expected("the end of the path")) }
}

// === impl Parser ===

impl<'a> Parser<'a> {
    /// Parses up to `{end}`, which is optional at the end of the text.
    fn nodes(&mut self) -> Result<Vec<TemplatePart>, String> {
        let mut nodes = Vec::new();
        loop {
            nodes.push(TemplatePart::Text(self.take_while(|c| c != '{').to_owned()));
            if !self.accept("{") {
                return Ok(nodes);
            }
            if self.accept("end") {
                self.require("}")?;
                return if self.depth > 0 { Ok(nodes) } else { Err("{end} has no {range}".into()) };
            }
            let is_range = self.accept("range");
            let path = self.path()?;
            self.require("}")?;
            nodes.push(if is_range {
                TemplatePart::Range(path, self.nested(Self::nodes)?)
            } else {
                TemplatePart::Print(path)
            });
        }
    }

    fn path(&mut self) -> Result<Path, String> {
        if let Some(literal) = self.literal()? {
            return Ok(Path(vec![Step::Literal(literal)]));
        }
        let mut steps = Vec::new();
        loop {
            if self.accept("..") {
                steps.push(Step::Descendants);
                steps.extend(self.field());
            } else if self.accept(".") {
                steps.extend(self.field());
            } else if self.accept("[") {
                steps.push(self.nested(Self::brackets)?);
                self.require("]")?;
            } else if !self.accept("@") && !self.accept("$") {
                return Ok(Path(steps));
            }
        }
    }

    /// Parses a name, in which a backslash escapes the next character.
    fn field(&mut self) -> Option<Step> {
        match self.take_until_unescaped(" \t\r\n.,[]{}()$@=!<>&|") {
            "" => None,
            "*" => Some(Step::Children),
            name => Some(Step::Field(name.replace('\\', ""))),
        }
    }

    fn brackets(&mut self) -> Result<Step, String> {
        if self.accept("?(") {
            return self.filter();
        }
        let mut paths = vec![self.subscript()?];
        while self.accept(",") {
            paths.push(self.subscript()?);
        }
        Ok(Step::Union(paths))
    }

    fn filter(&mut self) -> Result<Step, String> {
        let left = self.path()?;
        let comparison = match OPERATORS.into_iter().find(|(token, _)| self.accept(token)) {
            Some((_, operator)) => Some((operator, self.path()?)),
            None => None,
        };
        if !self.accept(")") {
            return Err(self.expected("\")\"") + "; a filter has at most one of == != < <= > >=");
        }
        Ok(Step::Filter(left, comparison))
    }

    fn subscript(&mut self) -> Result<Path, String> {
        if self.accept("'") {
            // In kubectl, dots also separate fields within quotes.
            let mut steps = Vec::new();
            while steps.is_empty() || self.accept(".") {
                steps.push(Step::Field(self.take_until_unescaped("'.").replace('\\', "")));
            }
            self.require("'")?;
            return Ok(Path(steps));
        }
        Ok(Path(vec![self.index_or_slice()?]))
    }

    fn index_or_slice(&mut self) -> Result<Step, String> {
        if self.accept("*") {
            return Ok(Step::Slice { start: 0, end: None, stride: 1 });
        }
        let start = self.integer()?.unwrap_or(0);
        if !self.accept(":") {
            return Ok(Step::Index(start));
        }
        let end = self.integer()?;
        let stride = if self.accept(":") { self.integer()?.unwrap_or(1) } else { 1 };
        if stride < 1 {
            return Err("the step of a slice must be positive".to_owned());
        }
        Ok(Step::Slice { start, end, stride: stride.unsigned_abs() })
    }

    fn integer(&mut self) -> Result<Option<isize>, String> {
        match self.take_while(|c| c == '-' || c.is_ascii_digit()) {
            "" => Ok(None),
            digits => digits.parse().map(Some).map_err(|_| format!("{digits} is not an index")),
        }
    }

    fn literal(&mut self) -> Result<Option<Value>, String> {
        if let Some(quote) = ["\"", "'"].into_iter().find(|quote| self.accept(quote)) {
            let text = self.take_until_unescaped(quote);
            self.require(quote)?;
            return unescape(text).map(|text| Some(text.into()));
        }
        if !self.rest.starts_with(|c: char| c == '-' || c.is_alphanumeric()) {
            return Ok(None);
        }
        let word = self.take_while(|c| "-.".contains(c) || c.is_alphanumeric());
        word.parse().map(Some).map_err(|_| format!("{word} needs a dot before it, or quotes"))
    }

    fn nested<T>(&mut self, parse: fn(&mut Self) -> Result<T, String>) -> Result<T, String> {
        if self.depth == MAX_DEPTH {
            return Err(format!("more than {MAX_DEPTH} levels are nested"));
        }
        self.depth += 1;
        let parsed = parse(self);
        self.depth -= 1;
        parsed
    }

    /// Skips spaces, and then `token` if it follows.
    fn accept(&mut self, token: &str) -> bool {
        self.rest = self.rest.trim_start();
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    fn require(&mut self, token: &str) -> Result<(), String> {
        if self.accept(token) { Ok(()) } else { Err(self.expected(&format!("{token:?}"))) }
    }

    fn expected(&self, what: &str) -> String {
        match self.rest {
            "" => format!("expected {what} at the end"),
            rest => format!("expected {what} before {rest:.20}"),
        }
    }

    fn take_while(&mut self, mut is_taken: impl FnMut(char) -> bool) -> &'a str {
        let end = self.rest.find(|c| !is_taken(c)).unwrap_or(self.rest.len());
        let (taken, rest) = self.rest.split_at(end);
        self.rest = rest;
        taken
    }

    fn take_until_unescaped(&mut self, ends: &str) -> &'a str {
        let mut is_escaped = false;
        self.take_while(|c| {
            let is_taken = is_escaped || !ends.contains(c);
            is_escaped = !is_escaped && c == '\\';
            is_taken
        })
    }
}

fn unescape(text: &str) -> Result<String, String> {
    let mut plain = String::new();
    let mut characters = text.chars();
    while let Some(c) = characters.next() {
        plain.push(match (c == '\\').then(|| characters.next()).flatten() {
            None => c,
            Some('n') => '\n',
            Some('t') => '\t',
            Some(same @ ('\\' | '"' | '\'')) => same,
            Some(other) => return Err(format!("the escape \\{other} is not supported")),
        });
    }
    Ok(plain)
}
