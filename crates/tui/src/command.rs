//! Changes of the store. All but the writing of decisions are commands of the command line.

use std::collections::BTreeSet;

use netenf_api::Mode;
use netenf_proposals::lifecycle::{Resource, ResourceKind};

use crate::line::Line;
use crate::write_plan::WritePlan;

/// A confirmed change.
#[derive(Debug, Clone, PartialEq)]
pub enum Job {
    /// Writes decisions.
    Write(WritePlan),
    /// Runs a command.
    Run(Command),
}

/// A call of `kubectl netenf`.
#[derive(Debug, Clone, PartialEq)]
pub struct Command {
    /// The objects that it changes, as the user saw them.
    pub objects: Vec<Resource>,
    /// The objects that its dry run gave. It must not write other rules.
    pub results: Vec<Resource>,
    pub(crate) verb: Verb,
    /// IDs of violations. Without any, the command names the objects.
    pub(crate) violations: Vec<String>,
    flags: Vec<String>,
}

/// How a job or a dry run ended.
#[derive(Debug, Clone, PartialEq)]
pub struct Outcome {
    /// Whether it succeeded.
    pub status: Status,
    /// What it printed.
    pub lines: Vec<Line>,
    /// The names of the preflight's failed checks.
    pub failed_checks: BTreeSet<String>,
    /// The objects that it wrote, or would write.
    pub objects: Vec<Resource>,
}

/// Whether a job or a dry run succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// It did.
    Done,
    /// The change is stored, but something else failed, such as the agent's answer.
    Stored,
    /// It did not.
    Failed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verb {
    Promote(Mode),
    Demote,
    Acknowledge,
    Allow,
}

// === impl Job ===

impl Job {
    /// What the job does, in a few words.
    pub fn title(&self) -> &'static str {
        match self {
            Self::Write(_) => "Write decisions",
            Self::Run(command) => command.title(),
        }
    }
}

// === impl Command ===

impl Command {
    pub(crate) fn new(verb: Verb, objects: Vec<Resource>, violations: Vec<String>) -> Self {
        Self { objects, results: Vec::new(), verb, violations, flags: Vec::new() }
    }

    /// The arguments after `kubectl netenf`, without those that select the store.
    pub fn arguments(&self) -> Vec<String> {
        let verb: &[&str] = match self.verb {
            Verb::Promote(Mode::Monitor) => &["promote"],
            Verb::Promote(Mode::Protect) => &["promote", "--protect"],
            Verb::Demote => &["demote"],
            Verb::Acknowledge => &["ack"],
            Verb::Allow => &["allow"],
        };
        let scope = self.namespace().map_or(vec!["-A"], |namespace| vec!["-n", namespace]);
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        [owned(verb), self.names(), self.flags.clone(), owned(&scope)].concat()
    }

    /// The namespace of the objects; `None` if they are in several.
    pub fn namespace(&self) -> Option<&str> {
        let mut all = self.objects.iter().map(|object| object.metadata().namespace.as_deref());
        let first = all.next()?;
        first.filter(|_| all.all(|other| other == first))
    }

    /// Whether it promotes to protect mode, which has a preflight.
    pub(crate) fn protects(&self) -> bool {
        self.verb == Verb::Promote(Mode::Protect)
    }

    pub(crate) fn title(&self) -> &'static str {
        match self.verb {
            Verb::Promote(Mode::Monitor) => "Promote to monitor",
            Verb::Promote(Mode::Protect) => "Promote to protect",
            Verb::Demote => "Demote",
            Verb::Acknowledge => "Acknowledge",
            Verb::Allow => "Allow",
        }
    }

    pub(crate) fn with_flag(mut self, flag: impl Into<String>) -> Self {
        self.flags.push(flag.into());
        self
    }

    /// Accepts a failed check of the preflight. Of uncovered items, only those that the user could
    /// see are accepted.
    pub(crate) fn accepting(self, check: &str) -> Self {
        let flag = match check {
            "uncovered" => {
                let items = self.objects.iter().flat_map(Resource::uncovered);
                let ids: Vec<_> =
                    items.filter(|it| !it.accepted).map(|it| it.id.as_str()).collect();
                format!("--accept-uncovered={}", ids.join(","))
            }
            "rules" => "--deny-all".to_owned(),
            _ => format!("--accept={check}"),
        };
        self.with_flag(flag)
    }

    /// What the user types to confirm protect mode.
    pub(crate) fn confirmation(&self) -> String {
        match self.objects.as_slice() {
            [only] => only.target_ref().map_or(only.key().name, |target| target.name.clone()),
            several => format!("protect {}", several.len()),
        }
    }

    fn names(&self) -> Vec<String> {
        if !self.violations.is_empty() {
            return self.violations.iter().map(|id| format!("violation/{id}")).collect();
        }
        let has_namespace = self.namespace().is_some();
        let name = |object: &Resource| {
            let key = object.key();
            let name = match key.kind {
                ResourceKind::Proposal => format!("wnpp/{}", key.name),
                ResourceKind::Policy => format!("wnp/{}", key.name),
            };
            if has_namespace { name } else { format!("{}/{name}", key.namespace) }
        };
        self.objects.iter().map(name).collect()
    }
}
