//! The result of a verb.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_analysis::preflight::{Check, CheckResult};
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{
    Change, Decisions, NewRevision, Resource, ResourceKey, Stored, Verb, delivered_by,
    effect_of_delivery,
};
use netenf_proposals::text::{Advice, Command, Subcommand, pluralize};

use crate::message::{Level, UserMessage, command_for, commands_for};
use crate::store_view::StoreView;

/// What a verb changes, and what it reports. The fields are in the order in which the command
/// line handles them.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Plan {
    /// What was noticed about the objects before their preflight.
    pub notes: Vec<UserMessage>,
    /// The preflight of each object. An object with a failed check is not changed.
    pub checks: Vec<(ResourceKey, Vec<Check>)>,
    /// What the user should know before the change, including the objects that are refused.
    pub warnings: Vec<UserMessage>,
    /// Whether a cluster would enforce rules that it never monitored, and the user has not accepted that.
    pub skips_monitor_mode: bool,
    /// The changes, which are made together.
    pub operations: Vec<Change>,
    /// The new revisions for the history. Their author is set when they are written.
    pub revisions: Vec<NewRevision>,
    /// The objects to which `allow` adds rules. Their rollback undoes it.
    pub widened: Vec<ResourceKey>,
    /// Whether `allow` has opened only one end of some connection.
    pub opens_single_ends: bool,
    /// What has happened to each object after the change.
    pub results: Vec<ObjectResult>,
    /// What the user should know after the change, such as how to undo it.
    pub follow_ups: Vec<UserMessage>,
}

/// What has happened to an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectResult {
    /// The object.
    pub object: ResourceKey,
    /// The ID of its violation, if the result is about one.
    pub violation: Option<String>,
    /// The words after the name, such as `promoted (monitor)`.
    pub text: String,
}

/// For each verb that undoes a part of a plan, the objects to run it on.
pub(crate) type UndoCommands = BTreeMap<Command, Vec<ResourceKey>>;

impl Plan {
    /// The objects that are written.
    pub fn objects(&self) -> impl Iterator<Item = &Resource> {
        self.operations.iter().filter_map(Change::object)
    }

    /// The checks that failed, each with its object.
    pub fn failed_checks(&self) -> impl Iterator<Item = (&ResourceKey, &Check)> {
        let all = self
            .checks
            .iter()
            .flat_map(|(key, checks)| checks.iter().map(move |check| (key, check)));
        all.filter(|(_, check)| check.result == CheckResult::Fail)
    }

    /// An error that sums up the failed checks, if there are any.
    pub fn preflight_error(&self) -> Option<UserMessage> {
        let mut keys: Vec<&ResourceKey> = self.failed_checks().map(|(key, _)| key).collect();
        if keys.is_empty() {
            return None;
        }
        let checks = pluralize(keys.len(), "check");
        keys.dedup();
        let names: Vec<&str> = keys.iter().map(|key| key.name.as_str()).collect();
        let text = format!("not promoted: {checks} failed ({})", names.join(", "));
        Some(Level::Error.message(text))
    }

    /// An error for each check that failed, with its objects.
    pub fn failures_by_cause(&self) -> Vec<UserMessage> {
        let mut causes = BTreeMap::<_, Vec<String>>::new();
        for (key, check) in self.failed_checks() {
            causes.entry(check.name).or_default().push(format!("{}/{}", key.namespace, key.name));
        }
        let error = |(name, keys): (_, Vec<String>)| {
            Level::Error.message(format!(
                "the check {name} failed for {}: {}",
                pluralize(keys.len(), "object"),
                netenf_learn::wording::list_some(keys, 5)
            ))
        };
        causes.into_iter().map(error).collect()
    }

    /// Whether some or all of the request is refused.
    pub fn has_errors(&self) -> bool {
        let mut messages = self.warnings.iter().chain(&self.follow_ups);
        messages.any(|message| message.level == Level::Error)
            || self.failed_checks().next().is_some()
    }

    /// Replaces `stored` with `object`, and records that in the history.
    pub(crate) fn replace(
        &mut self,
        store: &impl StoreView,
        stored: &Stored,
        object: Resource,
        verb: Verb,
        summary: impl Into<String>,
    ) {
        if store.is_cluster() {
            self.warnings.extend(
                warn_of_sync(&stored.object, &object).filter(|_| !store.writes_manifests()),
            );
        }
        self.record(store, object.clone(), verb, summary);
        self.operations.push(stored.replace(object));
    }

    /// Creates the policy or replaces the stored one, and records that in the history.
    pub(crate) fn write(
        &mut self,
        store: &impl StoreView,
        mut policy: Resource,
        verb: Verb,
        summary: impl Into<String>,
    ) {
        if let Some(stored) = store.find(&policy.key()) {
            return self.replace(store, stored, policy, verb, summary);
        }
        // Only the agent writes the status of a policy, so a decision goes into an annotation.
        let decided = policy.clone();
        if let (Resource::Policy(policy), true) = (&mut policy, store.is_cluster()) {
            Arc::make_mut(policy).status = None;
        }
        self.record(store, policy.clone(), verb, summary);
        let is_decided = decided.evidence().iter().any(|rule| rule.effective_at.is_some())
            || (store.is_cluster() && decided.uncovered().iter().any(|item| item.accepted));
        if is_decided {
            Decisions::between(&policy, &decided).annotate(&mut policy);
        }
        self.operations.push(Change::Create(policy));
    }

    pub(crate) fn record(
        &mut self,
        store: &impl StoreView,
        object: Resource,
        verb: Verb,
        summary: impl Into<String>,
    ) {
        // A rollback finds the other revisions of a command by their time.
        let time = self.revisions.first().map_or_else(|| store.now(), |first| first.time.clone());
        let summary = summary.into();
        self.revisions.push(NewRevision { time, verb, author: None, summary, object });
    }

    pub(crate) fn add_result(&mut self, object: ResourceKey, text: impl Into<String>) {
        self.results.push(ObjectResult { object, violation: None, text: text.into() });
    }

    pub(crate) fn add_undo(&mut self, store: &impl StoreView, undo: &UndoCommands) {
        if !store.is_dry_run() && !store.writes_manifests() {
            let commands = undo.iter().flat_map(|(verb, keys)| commands_for(verb, keys));
            let texts = commands.map(|command| advice!["undo with ", command]);
            self.follow_ups.extend(texts.map(|text| Level::Info.message(text)));
        }
    }
}

/// Says what to change in Git, if a tool would undo the change of a spec.
fn warn_of_sync(before: &Resource, after: &Resource) -> Option<UserMessage> {
    let tool = delivered_by(before.metadata())?;
    if before.has_same_spec(after) {
        return None;
    }
    let key = before.key();
    let command = |command: Command| command_for(command, &key);
    let change: Advice = match after.mode() {
        _ if before.kind() != after.kind() => "remove its manifest".into(),
        Some(mode) if before.body() == after.body() => format!("set spec.mode to {mode}").into(),
        Some(_) => {
            advice!["copy the spec from ", command(Subcommand::Export.with(["--form", "wnp"]))]
        }
        None => advice!["copy the spec from ", command(Subcommand::Get.with(["-o", "yaml"]))],
    };
    let warning = Level::Warning
        .message(format!("{tool} manages the {key}, and {}", effect_of_delivery(before.metadata())))
        .with_hint(advice!["in Git, ", change]);
    Some(if after.mode() < before.mode() {
        warning.with_hint(advice!["until then: ", command(Subcommand::Demote.with(["--suspend"]))])
    } else {
        warning
    })
}
