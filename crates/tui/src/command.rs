//! Changes of the store. All but the writing of decisions are verbs of the command line.

use std::collections::BTreeSet;

use ipnet::IpNet;
use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_proposals::lifecycle::{
    DemotionTarget, DenyAll, Resource, ResourceKey, ResourceKind, Stored,
};
use netenf_proposals::text::pluralize;
use netenf_workflow::{
    self as workflow, AcknowledgeRequest, AllowBy, AllowRequest, ConnectionKey, ConnectionRef,
    Plan, PromoteRequest, StoreView,
};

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
    /// IDs of connections. Without any, the command names the objects.
    pub(crate) connections: Vec<String>,
    /// The reason of an acknowledgement.
    pub(crate) reason: String,
    /// How the rules for connections name their peer.
    scope: Scope,
    /// The failed checks that the user accepts.
    accepted: Vec<CheckName>,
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
    Demote(Option<DemotionTarget>),
    Acknowledge,
    Allow,
}

/// The flags of `allow` that say how a rule names its peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Scope {
    Narrowest,
    Name,
    Addresses,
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
            connections,
            reason: String::new(),
            scope: Scope::Narrowest,
            accepted: Vec::new(),
        }
    }

    /// The same command with another scope of its rules.
    pub(crate) fn by(self, scope: Scope) -> Self {
        Self { scope, ..self }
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

    /// The rules that its dry run added to the objects that `find` returns.
    pub fn added_rules<'a>(
        &self,
        find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
    ) -> Vec<Line> {
        let mut lines = Vec::new();
        for after in self.results.iter().filter(|_| self.verb == Verb::Allow) {
            let key = after.key();
            // It is new, or in a namespace that is not shown.
            let Some(before) = find(&key) else {
                lines.push(Tone::Warning.line(format!("! also writes {key}")));
                continue;
            };
            let added = Diff::new(Some(before), after).added;
            if !added.is_empty() {
                let count = pluralize(added.len(), "rule");
                lines.push(Tone::Warning.line(format!("! widens {key} by {count}")));
                lines.extend(added);
            }
        }
        lines
    }

    /// Plans the change of the selected objects, with the request of [`Self::arguments`].
    pub fn plan<S: StoreView>(
        &self,
        store: &S,
        read_traffic: impl FnOnce() -> Result<RecordedTraffic, S::Error>,
    ) -> Result<Plan, S::Error> {
        let selected: Vec<&Stored> =
            self.objects.iter().filter_map(|object| store.find(&object.key())).collect();
        let connections: Vec<_> = self.connections.iter().cloned().map(ConnectionRef::Id).collect();
        match self.verb {
            Verb::Promote(mode) => {
                workflow::promote(store, &selected, &self.promotion(mode), read_traffic)
            }
            Verb::Demote(target) => workflow::demote(store, &selected, target),
            Verb::Allow => {
                let by = match &self.scope {
                    Scope::Narrowest => AllowBy::Narrowest,
                    Scope::Name => AllowBy::Name,
                    Scope::Addresses => AllowBy::Addresses,
                    Scope::Networks(networks) => AllowBy::Networks(networks),
                };
                let request = AllowRequest { connections: &connections, by, namespace: None };
                workflow::allow(store, Some(&read_traffic()?), request)
            }
            Verb::Acknowledge => {
                let request = AcknowledgeRequest {
                    connections: Some(&connections),
                    reason: Some(&self.reason),
                    ..AcknowledgeRequest::default()
                };
                Ok(workflow::acknowledge(store, Some(&read_traffic()?), &request)?)
            }
        }
    }

    /// The arguments after `kubectl netenf` that make the same change, without those that select
    /// the store.
    pub fn arguments(&self) -> Vec<String> {
        let verb: &[&str] = match self.verb {
            Verb::Promote(Mode::Monitor) => &["promote"],
            Verb::Promote(Mode::Protect) => &["promote", "--protect"],
            Verb::Demote(_) => &["demote"],
            Verb::Acknowledge => &["ack"],
            Verb::Allow => &["allow"],
        };
        let scope = self.namespace().map_or(vec!["-A"], |namespace| vec!["-n", namespace]);
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        [owned(verb), self.names(), self.flags(), owned(&scope)].concat()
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
            Verb::Demote(_) => "Demote",
            Verb::Acknowledge => "Acknowledge",
            Verb::Allow => "Allow",
        }
    }

    /// Accepts a failed check of the preflight, if a flag of the command line can.
    pub(crate) fn accepting(mut self, check: CheckName) -> Result<Self, String> {
        let has_own_flag = matches!(check, CheckName::Uncovered | CheckName::Rules);
        if !has_own_flag && !CheckName::ACCEPTED_BY_NAME.contains(&check) {
            return Err(format!("the check {check} cannot be accepted"));
        }
        self.accepted.push(check);
        Ok(self)
    }

    /// What the user types to confirm protect mode.
    pub(crate) fn confirmation(&self) -> String {
        match self.objects.as_slice() {
            [only] => only.target_ref().map_or(only.key().name, |target| target.name.clone()),
            several => format!("protect {}", several.len()),
        }
    }

    fn promotion(&self, mode: Mode) -> PromoteRequest {
        let accepts_no_rules = self.accepted.contains(&CheckName::Rules);
        PromoteRequest {
            mode,
            is_by_name: true,
            requirements: Requirements { accept: self.accepted.clone(), ..Requirements::default() },
            accept_uncovered: self.accepted_items(),
            deny_all: if accepts_no_rules { DenyAll::Accept } else { DenyAll::Refuse },
            reviewed: self.objects.clone(),
            ..PromoteRequest::default()
        }
    }

    /// Of uncovered items, only those that the user could see are accepted.
    fn accepted_items(&self) -> Vec<String> {
        let is_accepted = self.accepted.contains(&CheckName::Uncovered);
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
            CheckName::Rules => "--deny-all".to_owned(),
            by_name => format!("--accept={by_name}"),
        };
        match self.verb {
            Verb::Promote(_) => self.accepted.iter().map(accept).collect(),
            Verb::Demote(Some(DemotionTarget::Monitor)) => vec!["--to=monitor".to_owned()],
            Verb::Demote(Some(DemotionTarget::Proposal)) => vec!["--to=proposal".to_owned()],
            Verb::Acknowledge => vec![format!("--reason={}", self.reason)],
            Verb::Demote(None) => Vec::new(),
            Verb::Allow => match &self.scope {
                Scope::Narrowest => Vec::new(),
                Scope::Name => vec!["--name".to_owned()],
                Scope::Addresses => vec!["--addresses".to_owned()],
                Scope::Networks(all) => all.iter().map(|cidr| format!("--cidr={cidr}")).collect(),
            },
        }
    }

    fn names(&self) -> Vec<String> {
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
