//! Waits until the agent has acted on the changes of a command, and reports what it answers.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use netenf_api::metadata::{
    MANAGED_LABEL, NAMESPACE_POLICIES, REVERT_AT_ANNOTATION, REVERT_RULES_ANNOTATION,
    namespace_policy_of,
};
use netenf_api::{ConditionReason, ConditionType, Mode, WorkloadNetworkPolicy};
use netenf_client::{Answer, ClusterStore};
use netenf_proposals::lifecycle::has_time_limit;
use netenf_proposals::native_policy::NativePolicyKind;
use netenf_proposals::text::{Advice, Subcommand};
use netenf_proposals::{advice, boundary};
use netenf_reconcile::end_of_overlap;
use netenf_store::{Resource, ResourceKey, Store as _};
use netenf_workflow::{Level, StoreView as _, UserMessage, command_for};
use serde_json::Value;

use super::Session;
use crate::error::{CommandError, Exit};
use crate::reporter::Reporter;
use crate::workspace::Workspace;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// After this time without an answer, the user is told what the command waits for.
const QUIET_TIME: Duration = Duration::from_secs(3);

pub(super) const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

// === impl Session ===

impl Session {
    /// Waits for the agent's answer to what was written. Returns `exit`, or `Negative` if a change
    /// does not have its effect.
    pub fn await_agent(&self, exit: Exit) -> Result<Exit, CommandError> {
        self.await_answers(exit, |object| report_state(object, &self.workspace.reporter))
    }

    /// Like [`Self::await_agent`], and reports each problem once instead of each object. Also returns
    /// the first time at which a trial ends.
    pub fn await_agent_quietly(&self, exit: Exit) -> Result<(Exit, Option<String>), CommandError> {
        let (mut problems, mut ends) = (BTreeSet::new(), BTreeSet::new());
        let exit = self.await_answers(exit, |object| {
            let problem = enforcement(object).filter(|condition| condition.status != "True");
            problems.extend(problem.map(|condition| condition.message.clone()));
            ends.extend(object.annotation(REVERT_AT_ANNOTATION).map(str::to_owned));
        })?;
        self.report(problems.into_iter().map(|text| Level::Note.message(text)));
        Ok((exit, ends.pop_first()))
    }

    /// Passes each object that has its effect to `report`.
    fn await_answers(
        &self,
        exit: Exit,
        mut report: impl FnMut(&Resource),
    ) -> Result<Exit, CommandError> {
        let timeout = self.workspace.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let Some(store) = self.api_server().filter(|_| !timeout.is_zero()) else { return Ok(exit) };
        let mut exit = exit;
        let mut start_of_blocking = None;
        for key in self.written.take() {
            let Some(answer) = await_answer(store, &key, timeout, &self.workspace).transpose()
            else {
                self.report([Level::Note.message("the agent may not have acted yet")]);
                break;
            };
            if let Ok(object) = &answer {
                start_of_blocking = start_of_blocking.max(self.start_of_blocking(object));
            }
            match answer.and_then(|object| check_answer(&object).map(|()| report(&object))) {
                Err(error) if error.exit() == Exit::Negative => {
                    self.report([UserMessage::from(&error)]);
                    exit = Exit::Negative;
                }
                other => other?,
            }
        }
        self.report(start_of_blocking.map(|time| {
            Level::Info.message(format!(
                "blocking begins at {time}, and with it the trial; until then the boundary still admits these connections"
            ))
        }));
        Ok(exit)
    }

    /// When a policy on trial begins to block, if the boundary of its direction still delays that.
    pub(crate) fn start_of_blocking(&self, object: &Resource) -> Option<jiff::Timestamp> {
        let name = boundary::name(object.direction()?);
        let boundary = self.find(&ResourceKey::policy(object.key().namespace, name))?;
        if boundary.object.mode_in_force() != Some(Mode::Protect) || !has_time_limit(object) {
            return None;
        }

        let now = self.now();
        Some(end_of_overlap(object.as_policy()?, &now)).filter(|start| *start > now.0)
    }
}

/// Returns `None` if the user has stopped the wait.
fn await_answer(
    store: &ClusterStore,
    key: &ResourceKey,
    timeout: Duration,
    workspace: &Workspace,
) -> Result<Option<Resource>, CommandError> {
    let (started, mut is_reported) = (Instant::now(), false);
    loop {
        if workspace.stops_waiting.load(Ordering::Relaxed) {
            return Ok(None);
        }
        match store.answer(key)? {
            Answer::Done(object) if waits_for_nodes(&object) && started.elapsed() < timeout => {}
            Answer::Done(object) => return Ok(Some(object)),
            Answer::Rejected => {
                let ResourceKey { namespace, name, kind } = key;
                return Err(CommandError::negative(format!(
                    "the status of the {key} lacks your decisions"
                ))
                .with_hint(format!(
                    "kubectl events -n {namespace} --for {}/{name} shows why",
                    kind.as_str()
                )));
            }
            Answer::Deleted => {
                return Err(CommandError::negative(format!(
                    "the {key} was deleted after the change"
                ))
                .with_hint(advice![Subcommand::Get, " shows what exists now"]));
            }
            Answer::Pending if started.elapsed() >= timeout => return Err(unanswered(store, key)),
            Answer::Pending => {}
        }
        if started.elapsed() >= QUIET_TIME && !std::mem::replace(&mut is_reported, true) {
            let problem = store.connection().agent_problem().map(|problem| format!(": {problem}"));
            let (seconds, problem) = (timeout.as_secs(), problem.unwrap_or_default());
            let text = format!("waiting up to {seconds}s for the agent{problem}");
            workspace.reporter.send([Level::Info.message(text)]);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn unanswered(store: &ClusterStore, key: &ResourceKey) -> CommandError {
    let problem = store.connection().agent_problem();
    let error = CommandError::failed(format!(
        "the change of the {key} is stored, but the agent has not acted on it"
    ))
    .with_hint(
        problem.map_or_else(|| advice!["check the agent with ", Subcommand::Status], Advice::from),
    );
    match store.get(key) {
        Ok(Some(stored)) if is_still_enforced(&stored.object) => {
            let kind = NativePolicyKind::of(stored.object.backend()).as_str().to_lowercase();
            let ResourceKey { namespace, name, .. } = key;
            // A default-deny would block all that the deleted policies have allowed.
            let default_deny = default_deny_names(store, &stored.object);
            let all = format!("kubectl delete {kind} -l {MANAGED_LABEL} -n {namespace}");
            let (step, all) = if default_deny.is_empty() {
                (format!("; end that now with kubectl delete {kind} {name} -n {namespace}"), all)
            } else {
                let names = Vec::from_iter(default_deny).join(" ");
                let first = format!("kubectl delete {kind} {names} --ignore-not-found");
                (String::new(), format!("{first} -n {namespace}; {all}"))
            };
            error
                .with_hint(format!("connections are still denied{step}"))
                .with_hint(format!("to end all of netenf's policies there, run {all}"))
        }
        Ok(_) | Err(_) => error,
    }
}

/// The names of the NetworkPolicies of the default-deny and the boundary in the namespace of `policy`.
fn default_deny_names(store: &ClusterStore, policy: &Resource) -> BTreeSet<String> {
    let namespace = policy.key().namespace;
    let is_stored = |name: &&str| {
        store.get(&ResourceKey::policy(&*namespace, *name)).is_ok_and(|stored| stored.is_some())
    };
    let stored = NAMESPACE_POLICIES.into_iter().filter(is_stored);
    let mut names: BTreeSet<String> = stored.map(str::to_owned).collect();
    if names.is_empty() {
        return names;
    }

    // Only the cluster knows the further parts. A user who may not list them gets the first ones.
    let add_parts = |page: &str| {
        let page: Value = page.parse().unwrap_or_default();
        let items = page["items"].as_array().into_iter().flatten();
        let listed = items.filter_map(|item| item["metadata"]["name"].as_str());
        names.extend(listed.filter(|name| namespace_policy_of(name).is_some()).map(str::to_owned));
    };
    let cluster = store.connection();
    let _ = cluster.list_resource(
        "networking.k8s.io/v1",
        "networkpolicies",
        Some(&namespace),
        add_parts,
    );
    names
}

fn waits_for_nodes(object: &Resource) -> bool {
    object.as_policy().is_some_and(WorkloadNetworkPolicy::waits_for_nodes)
}

/// Whether the policy was demoted, and its native policy may still exist.
fn is_still_enforced(object: &Resource) -> bool {
    let enforced = object.condition(ConditionType::Enforced.as_str());
    object.mode_in_force() == Some(Mode::Monitor) && enforced.is_some_and(|it| it.status != "False")
}

fn check_answer(object: &Resource) -> Result<(), CommandError> {
    let key = object.key();
    if let Some(ready) =
        object.condition(ConditionType::Ready.as_str()).filter(|it| it.status == "False")
    {
        return Err(CommandError::negative(format!("the {key} is not ready: {}", ready.message))
            .with_hint(format!("see kubectl describe wnp {} -n {}", key.name, key.namespace)));
    }
    let enforced = object.condition(ConditionType::Enforced.as_str());
    if let Some(enforced) = enforced.filter(|_| waits_for_nodes(object)) {
        let text = format!("the {key} is stored, but {}", enforced.message);
        return Err(CommandError::negative(text)
            .with_hint(advice!["check the node agents with ", Subcommand::Status]));
    }
    Ok(())
}

/// The condition `Enforced` of a policy that does not only monitor.
fn enforcement(object: &Resource) -> Option<&Condition> {
    let enforced = object.condition(ConditionType::Enforced.as_str());
    enforced.filter(|condition| condition.reason != ConditionReason::Monitoring.as_str())
}

fn report_state(object: &Resource, reporter: &Reporter) {
    let key = object.key();
    if let Some(enforced) = enforcement(object) {
        let level = if enforced.status == "True" { Level::Info } else { Level::Note };
        reporter.send([level.message(format!("{key}: {}", enforced.message))]);
    }
    if let Some(time) = object.annotation(REVERT_AT_ANNOTATION) {
        let command = command_for(Subcommand::Confirm, &object.key());
        let effect = object
            .annotation(REVERT_RULES_ANNOTATION)
            .map_or("returns to monitor mode", |_| "gets its rules back");
        let text = advice![format!("it {effect} at {time} unless you run "), command];
        reporter.send([Level::Info.message(text)]);
    }
}
