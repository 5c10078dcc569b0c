//! The result of a verb.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_analysis::preflight::{self, Check, CheckResult, Requirements};
use netenf_api::Mode;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{
    Change, Decisions, NewRevision, Resource, ResourceKey, Stored, Verb, delivered_by,
    effect_of_delivery,
};
use netenf_proposals::text::{Advice, Command, Subcommand};

use crate::message::{Level, UserMessage, command_for, commands_for};
use crate::new_policy;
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
    /// What else the changed policies open and close. It belongs to the result.
    pub effects: Vec<UserMessage>,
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

    /// Adds `checks` that are about a namespace, and not about one policy. If one fails and is not
    /// accepted, the plan loses its changes.
    pub fn add_checks(
        &mut self,
        namespace: &str,
        checks: impl IntoIterator<Item = Check>,
        requirements: &Requirements,
    ) {
        let mut checks = Vec::from_iter(checks);
        if checks.is_empty() {
            return;
        }

        preflight::accept_failures(&mut checks, requirements);
        if checks.iter().any(|check| check.result == CheckResult::Fail) {
            self.discard_changes();
        }
        self.checks
            .push((ResourceKey::policy(namespace, format!("namespace/{namespace}")), checks));
    }

    /// Removes the messages about single objects, for the result of a whole namespace.
    pub fn remove_details(&mut self) {
        for messages in [&mut self.notes, &mut self.follow_ups] {
            messages.retain(|message| message.level != Level::Info);
        }
    }

    /// Removes the changes, and all that reports them.
    pub fn discard_changes(&mut self) {
        self.operations.clear();
        self.revisions.clear();
        self.results.clear();
        self.follow_ups.clear();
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
                describe_sync(&stored.object, &object).filter(|_| !store.writes_manifests()),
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

    /// Deletes a policy. A folder's history then shows that its file is not lost.
    pub(crate) fn delete(&mut self, store: &impl StoreView, stored: &Stored, verb: Verb) {
        if !store.is_cluster() {
            let ended = new_policy::in_mode(stored.object.clone(), Mode::Monitor);
            self.record(store, ended, verb, "deleted");
        }
        self.operations.push(stored.delete());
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
fn describe_sync(before: &Resource, after: &Resource) -> Option<UserMessage> {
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
    let note = Level::Note
        .message(format!("{tool} manages the {key}, and {}", effect_of_delivery(before.metadata())))
        .with_hint(advice!["in Git, ", change]);
    Some(if after.mode() < before.mode() {
        note.with_hint(advice!["until then: ", command(Subcommand::Demote.with(["--suspend"]))])
    } else {
        note
    })
}
