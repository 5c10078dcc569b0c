//! Changes of the store. All but the writing of decisions are verbs of the command line.

use std::collections::BTreeSet;

use netenf_analysis::preflight::{CheckName, Requirements};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Mode;
use netenf_proposals::lifecycle::{DemotionTarget, DenyAll, Resource, ResourceKind, Stored};
use netenf_workflow::{self as workflow, AllowBy, ConnectionRef, Plan, PromoteRequest, StoreView};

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

/// A verb and its request.
#[derive(Debug, Clone, PartialEq)]
pub struct Command {
    /// The objects that it changes, as the user saw them.
    pub objects: Vec<Resource>,
    /// The objects that its dry run gave. It must not write other rules.
    pub results: Vec<Resource>,
    pub(crate) verb: Verb,
    /// IDs of connections. Without any, the command names the objects.
    pub(crate) violations: Vec<String>,
    /// The reason of an acknowledgement.
    pub(crate) reason: String,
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
    pub(crate) fn new(verb: Verb, objects: Vec<Resource>, violations: Vec<String>) -> Self {
        Self {
            objects,
            results: Vec::new(),
            verb,
            violations,
            reason: String::new(),
            accepted: Vec::new(),
        }
    }

    /// Plans the change of the selected objects, with the request of [`Self::arguments`].
    pub fn plan<S: StoreView>(
        &self,
        store: &S,
        read_traffic: impl FnOnce() -> Result<RecordedTraffic, S::Error>,
    ) -> Result<Plan, S::Error> {
        let selected: Vec<&Stored> =
            self.objects.iter().filter_map(|object| store.find(&object.key())).collect();
        let connections: Vec<_> = self.violations.iter().cloned().map(ConnectionRef::Id).collect();
        match self.verb {
            Verb::Promote(mode) => {
                workflow::promote(store, &selected, &self.promotion(mode), read_traffic)
            }
            Verb::Demote(target) => workflow::demote(store, &selected, target),
            Verb::Allow => workflow::allow_connections(
                store,
                &read_traffic()?,
                &connections,
                AllowBy::Narrowest,
            ),
            Verb::Acknowledge => {
                let reason = Some(&*self.reason);
                workflow::block_connections(store, &read_traffic()?, &connections, reason)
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
        let items = self.objects.iter().flat_map(Resource::uncovered);
        items.filter(|item| is_accepted && !item.accepted).map(|item| item.id.clone()).collect()
    }

    fn flags(&self) -> Vec<String> {
        let accept = |check: &CheckName| match check {
            CheckName::Uncovered => {
                format!("--accept-uncovered={}", self.accepted_items().join(","))
            }
            CheckName::Rules => "--deny-all".to_owned(),
            by_name => format!("--accept={by_name}"),
        };
        match self.verb {
            Verb::Promote(_) => self.accepted.iter().map(accept).collect(),
            Verb::Demote(Some(DemotionTarget::Monitor)) => vec!["--to=monitor".to_owned()],
            Verb::Demote(Some(DemotionTarget::Proposal)) => vec!["--to=proposal".to_owned()],
            Verb::Acknowledge => vec![format!("--reason={}", self.reason)],
            Verb::Demote(None) | Verb::Allow => Vec::new(),
        }
    }

    fn names(&self) -> Vec<String> {
        if !self.violations.is_empty() {
            return self.violations.clone();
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
