//! Changes of the store. All but the writing of decisions are verbs of the command line.

use std::collections::BTreeSet;

use ipnet::IpNet;
use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_api::{Direction, Mode};
use netenf_proposals::lifecycle::{
    DemotionTarget, Resource, ResourceKey, ResourceKind, rules_with_evidence,
};
use netenf_proposals::protection::Scope as NamespaceScope;
use netenf_proposals::text::pluralize;
use netenf_workflow::{AllowBy, ConnectionKey, ConnectionRef, NamespaceStep, PromoteRequest};

use crate::decision::parse_networks;
use crate::diff::Diff;
use crate::line::{Line, Tone};
use crate::row::uncovered;
use crate::write_plan::WritePlan;

/// A confirmed change.
#[derive(Debug, Clone, PartialEq)]
pub enum Job {
    /// Writes decisions.
    Write(WritePlan),
    /// Runs a command.
    Run(Command),
}

/// A verb and its request.
#[derive(Debug, Clone, PartialEq)]
pub struct Command {
    /// The objects that it changes, as the user saw them.
    pub objects: Vec<Resource>,
    /// The objects that its dry run gave. It must not write other rules.
    pub results: Vec<Resource>,
    pub(crate) verb: Verb,
    /// The namespace in whose table the user chose it. It then has no `objects`.
    table: Option<String>,
    /// IDs of connections. Without any, the command names the objects.
    pub(crate) connections: Vec<String>,
    /// The reason of an acknowledgement.
    pub(crate) reason: String,
    /// How the rules for connections name their peer.
    scope: Scope,
    /// The scope that it gives a namespace, in one direction or in all that are closed.
    choice: Option<(NamespaceScope, Option<Direction>)>,
    /// The limits of the preflight, and the failed checks that the user accepts.
    pub(crate) requirements: Requirements,
    /// Whether the user has confirmed it, and only its wait is left.
    pub(crate) is_agreed: bool,
}

/// What a command asks for.
#[derive(Debug, Clone)]
pub enum Request<'a> {
    /// A step of its namespace, with the limits of the preflight.
    Step(NamespaceStep, PromoteRequest),
    /// The promotion of its objects to this mode.
    Promote(Mode, PromoteRequest),
    /// The demotion of its objects.
    Demote(DemotionTarget),
    /// The previous revision of its objects.
    Rollback,
    /// Rules for its connections.
    Allow(AllowBy<'a>),
    /// That its connections stay blocked, for this reason.
    Acknowledge(&'a str),
    /// The same, and the removal of their rules.
    Block(&'a str),
}

/// How a job or a dry run ended.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Outcome {
    /// Whether it succeeded.
    pub status: Status,
    /// Its messages, its preflight and its results.
    pub lines: Vec<Line>,
    /// The names of the preflight's failed checks.
    pub failed_checks: BTreeSet<CheckName>,
    /// The objects that it wrote, or would write.
    pub objects: Vec<Resource>,
    /// Those of them to which `allow` adds rules.
    pub widened: Vec<ResourceKey>,
    /// The seconds that have to pass between a dry run and the change.
    pub wait: i64,
}

/// Whether a job or a dry run succeeded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Status {
    /// It did.
    Done,
    /// The change is stored, but something else failed, such as the agent's answer.
    Stored,
    /// It did not.
    #[default]
    Failed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verb {
    Promote(Mode),
    Demote(DemotionTarget),
    Acknowledge,
    /// Acknowledges connections, and removes their rules.
    Block,
    Allow,
    Rollback,
    Step(NamespaceStep),
}

/// The flags of `allow` that say how a rule names its peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Scope {
    Narrowest,
    Name,
    Addresses,
    Any,
    Networks(Vec<IpNet>),
}

impl Job {
    /// What the job does, in a few words.
    pub fn title(&self) -> &'static str {
        match self {
            Self::Write(_) => "Write decisions",
            Self::Run(command) => command.title(),
        }
    }
}

impl Command {
    pub(crate) fn new(verb: Verb, objects: Vec<Resource>, connections: Vec<String>) -> Self {
        Self {
            objects,
            results: Vec::new(),
            verb,
            table: None,
            connections,
            reason: String::new(),
            scope: Scope::Narrowest,
            choice: None,
            requirements: Requirements::default(),
            is_agreed: false,
        }
    }

    /// A step of a namespace, or a decision about these of its connections.
    pub(crate) fn in_namespace(verb: Verb, namespace: String, connections: Vec<String>) -> Self {
        Self { table: Some(namespace), ..Self::new(verb, Vec::new(), connections) }
    }

    /// Whether it is a step of a namespace, or a decision in its table of connections.
    pub fn is_for_namespace(&self) -> bool {
        self.table.is_some()
    }

    /// The namespace that it changes as a whole, and how.
    pub fn step(&self) -> Option<(&str, NamespaceStep)> {
        if let Verb::Step(step) = self.verb { Some((self.table.as_deref()?, step)) } else { None }
    }

    /// The same command with another scope of its rules.
    pub(crate) fn by(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    /// The same step with a scope for its namespace.
    pub(crate) fn choosing(self, scope: NamespaceScope, direction: Option<Direction>) -> Self {
        Self { choice: Some((scope, direction)), ..self }
    }

    /// The same command for the CIDRs in `list`, or what is wrong with them.
    pub(crate) fn by_networks(self, list: &str) -> Result<Self, String> {
        Ok(self.by(Scope::Networks(parse_networks(list).map_err(|error| error.to_string())?)))
    }

    /// Whether one of its objects lists one of its connections as uncovered. The rule for another
    /// connection may cover it by now.
    pub fn has_uncovered_connection(&self) -> bool {
        let mut listed = self.objects.iter().flat_map(uncovered::connections);
        listed.any(|connection| self.connections.contains(&connection.id))
    }

    /// The first of its objects that `find` returns with other rules or another mode. A decision
    /// about connections does not depend on the rules that a proposal has learned since.
    pub fn outdated_object<'a>(
        &self,
        find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
    ) -> Option<ResourceKey> {
        let is_current = |shown: &Resource| {
            let may_learn = self.decides_connections() && shown.as_proposal().is_some();
            find(&shown.key()).is_some_and(|found| may_learn || found.has_same_spec(shown))
        };
        self.objects.iter().find(|shown| !is_current(shown)).map(Resource::key)
    }

    /// Whether its dry run has shown what writing `after` over `stored` does to the rules and the mode.
    pub fn has_shown(&self, stored: Option<&Resource>, after: &Resource) -> bool {
        let shown = self.results.iter().find(|shown| shown.key() == after.key());
        if shown.is_some_and(|shown| shown.has_same_spec(after)) {
            return true;
        }
        let Some(stored) = stored.filter(|_| self.decides_connections()) else { return false };
        let Some(shown) = shown.filter(|_| after.as_proposal().is_some()) else {
            return stored.has_same_spec(after);
        };
        // The agent goes on learning, so only the rules that the decision changes are compared.
        let [old, new, shown] = [stored, after, shown].map(rules_with_evidence);
        new.iter().all(|rule| rule.is_in(&old) || rule.is_in(&shown))
            && old.iter().all(|rule| rule.is_in(&new) || !rule.is_in(&shown))
    }

    fn decides_connections(&self) -> bool {
        matches!(self.verb, Verb::Allow | Verb::Acknowledge | Verb::Block)
    }

    /// The rules that its dry run added to the objects that `find` returns, or removed from them.
    pub fn changed_rules<'a>(
        &self,
        find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
    ) -> Vec<Line> {
        let mut lines = Vec::new();
        for after in self.results.iter().filter(|_| matches!(self.verb, Verb::Allow | Verb::Block))
        {
            let key = after.key();
            // It is new, or in a namespace that is not shown.
            let Some(before) = find(&key) else {
                lines.push(Tone::Warning.line(format!("! also writes {key}")));
                continue;
            };
            let Diff { added, removed, .. } = Diff::new(Some(before), after);
            if self.verb == Verb::Block && !removed.is_empty() {
                let count = pluralize(removed.len(), "rule");
                lines.push(Tone::Warning.line(format!("! removes {count} from {key}")));
                lines.extend(removed);
            }
            if !added.is_empty() {
                let count = pluralize(added.len(), "rule");
                lines.push(Tone::Warning.line(format!("! widens {key} by {count}")));
                lines.extend(added);
            }
        }
        lines
    }

    /// What it asks for, as [`Self::arguments`] do.
    pub fn request(&self) -> Request<'_> {
        match self.verb {
            Verb::Step(step) => Request::Step(step, self.promotion()),
            Verb::Promote(mode) => Request::Promote(mode, self.promotion()),
            Verb::Demote(target) => Request::Demote(target),
            Verb::Rollback => Request::Rollback,
            Verb::Block => Request::Block(&self.reason),
            Verb::Acknowledge => Request::Acknowledge(&self.reason),
            Verb::Allow => Request::Allow(match &self.scope {
                Scope::Narrowest => AllowBy::Narrowest,
                Scope::Name => AllowBy::Name,
                Scope::Addresses => AllowBy::Addresses,
                Scope::Any => AllowBy::Any(&[]),
                Scope::Networks(networks) => AllowBy::Networks(networks),
            }),
        }
    }

    /// The connections that it decides about.
    pub fn connection_ids(&self) -> Vec<ConnectionRef> {
        self.connections.iter().cloned().map(ConnectionRef::Id).collect()
    }

    /// The arguments after `kubectl netenf` that make the same change, without those that select
    /// the store.
    pub fn arguments(&self) -> Vec<String> {
        let verb: &[&str] = match self.verb {
            Verb::Promote(Mode::Monitor) | Verb::Step(NamespaceStep::Monitor) => &["promote"],
            Verb::Promote(Mode::Protect) | Verb::Step(NamespaceStep::Protect) => {
                &["promote", "--protect"]
            }
            Verb::Step(NamespaceStep::Confirm) => &["confirm"],
            Verb::Step(NamespaceStep::Suspend) => &["demote", "--suspend"],
            Verb::Step(NamespaceStep::Resume) => &["promote", "--resume"],
            Verb::Block => &["ack", "--remove-rules"],
            Verb::Demote(_) => &["demote"],
            Verb::Acknowledge => &["ack"],
            Verb::Allow => &["allow"],
            Verb::Rollback => &["rollback"],
        };
        let scope = match (self.step(), self.namespace()) {
            (Some(_), _) => Vec::new(),
            (None, Some(namespace)) => vec!["-n", namespace],
            (None, None) => vec!["-A"],
        };
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        [owned(verb), self.names(), self.flags(), owned(&scope)].concat()
    }

    /// The namespace of the objects; `None` if they are in several.
    pub fn namespace(&self) -> Option<&str> {
        if self.is_for_namespace() {
            return self.table.as_deref();
        }
        let mut all = self.objects.iter().map(|object| object.metadata().namespace.as_deref());
        let first = all.next()?;
        first.filter(|_| all.all(|other| other == first))
    }

    /// Whether it promotes to protect mode, which has a preflight.
    pub(crate) fn protects(&self) -> bool {
        matches!(self.verb, Verb::Promote(Mode::Protect) | Verb::Step(NamespaceStep::Protect))
    }

    pub(crate) fn title(&self) -> &'static str {
        match self.verb {
            Verb::Promote(Mode::Monitor) => "Promote to monitor",
            Verb::Promote(Mode::Protect) => "Promote to protect",
            Verb::Demote(_) => "Demote",
            Verb::Step(_) if self.choice.is_some() => "Change the scope",
            Verb::Step(NamespaceStep::Monitor) => "Monitor the namespace",
            Verb::Step(NamespaceStep::Protect) => "Protect the namespace",
            Verb::Step(NamespaceStep::Confirm) => "Confirm the trial",
            Verb::Step(NamespaceStep::Suspend) => "Suspend the namespace",
            Verb::Step(NamespaceStep::Resume) => "Resume the namespace",
            Verb::Acknowledge if !self.is_for_namespace() => "Acknowledge",
            Verb::Acknowledge | Verb::Block => "Block",
            Verb::Allow => "Allow",
            Verb::Rollback => "Undo the allow",
        }
    }

    /// Accepts a failed check of the preflight, if a flag of the command line can.
    pub(crate) fn accepting(mut self, check: CheckName) -> Result<Self, String> {
        let has_own_flag = !self.is_for_namespace() && check == CheckName::Uncovered;
        if !has_own_flag && !CheckName::ACCEPTED_BY_NAME.contains(&check) {
            return Err(format!("the check {check} cannot be accepted"));
        }
        self.requirements.accept.push(check);
        Ok(self)
    }

    /// What the user types to confirm protect mode.
    pub(crate) fn confirmation(&self) -> String {
        match self.objects.as_slice() {
            [only] => only.target_ref().map_or(only.key().name, |target| target.name.clone()),
            several => format!("protect {}", several.len()),
        }
    }

    fn promotion(&self) -> PromoteRequest {
        PromoteRequest {
            scope: self.choice.map(|(scope, _)| scope),
            direction: self.choice.and_then(|(_, direction)| direction),
            requirements: self.requirements.clone(),
            accept_uncovered: self.accepted_items(),
            reviewed: self.objects.clone(),
            ..PromoteRequest::default()
        }
    }

    /// Of uncovered items, only those that the user could see are accepted.
    fn accepted_items(&self) -> Vec<String> {
        let is_accepted = self.requirements.accept.contains(&CheckName::Uncovered);
        let mut ids = Vec::new();
        for object in self.objects.iter().filter(|_| is_accepted) {
            for item in object.uncovered().iter().filter(|item| !item.accepted) {
                let connection = ConnectionKey::of_item(object, item);
                ids.push(connection.map_or_else(|| item.id.clone(), |key| key.id()));
            }
        }
        ids.sort();
        ids.dedup();
        ids
    }

    fn flags(&self) -> Vec<String> {
        let accept = |check: &CheckName| match check {
            CheckName::Uncovered => {
                format!("--deny-uncovered={}", self.accepted_items().join(","))
            }
            by_name => format!("--accept={by_name}"),
        };
        let (own, usual) = (&self.requirements, Requirements::default());
        let limits = [
            ("--min-window", own.min_window, usual.min_window),
            ("--quiet-period", own.quiet_period, usual.quiet_period),
        ];
        let limits = limits.into_iter().filter(|(_, seconds, usual)| seconds != usual);
        let limits = limits.map(|(flag, seconds, _)| format!("{flag}={seconds}s"));
        let choice = self.choice.into_iter().flat_map(|(scope, direction)| {
            let direction = direction.map(|own| own.as_str().to_lowercase());
            let direction = direction.map(|name| format!("--direction={name}"));
            [format!("--scope={}", scope.name())].into_iter().chain(direction)
        });
        match self.verb {
            Verb::Promote(_) | Verb::Step(NamespaceStep::Protect) => {
                choice.chain(limits).chain(own.accept.iter().map(accept)).collect()
            }
            Verb::Step(NamespaceStep::Confirm | NamespaceStep::Resume) => {
                own.accept.iter().map(accept).collect()
            }
            Verb::Demote(DemotionTarget::Monitor) => vec!["--to=monitor".to_owned()],
            Verb::Demote(DemotionTarget::Proposal) => vec!["--to=proposal".to_owned()],
            Verb::Acknowledge | Verb::Block => vec![format!("--reason={}", self.reason)],
            Verb::Step(_) => choice.collect(),
            Verb::Rollback => Vec::new(),
            Verb::Allow => match &self.scope {
                Scope::Narrowest => Vec::new(),
                Scope::Name => vec!["--name".to_owned()],
                Scope::Addresses => vec!["--addresses".to_owned()],
                Scope::Any => vec!["--any".to_owned()],
                Scope::Networks(all) => all.iter().map(|cidr| format!("--cidr={cidr}")).collect(),
            },
        }
    }

    fn names(&self) -> Vec<String> {
        if let Some((namespace, _)) = self.step() {
            return vec![format!("namespace/{namespace}")];
        }
        if !self.connections.is_empty() {
            return self.connections.clone();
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
