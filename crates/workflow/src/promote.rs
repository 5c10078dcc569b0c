//! The request of a promotion, the policy that each object becomes, and its checks.

use netenf_analysis::preflight::{
    self, Check, CheckName, ClusterChecks, PreflightInput, RecordedWorkloads, Requirements,
};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_analysis::root_policy::find_reach;
use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_api::{Direction, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::connection::{ConnectionKey, shown_id};
use netenf_proposals::lifecycle::{
    self, DenyAll, Refusal, Resource, Selection, Stored, Verb, is_id_match,
};
use netenf_proposals::protection::Scope;
use netenf_proposals::text::{Command, Subcommand};

use crate::message::{Level, RequestError, UserMessage, field_notes};
use crate::plan::{Plan, UndoCommands};
use crate::store_view::StoreView;
use crate::table::{Connection, Evaluation};

/// How to promote, and what the user accepts.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct PromoteRequest {
    /// The limits of the preflight, and its checks that may fail.
    pub requirements: Requirements,
    /// The IDs of uncovered items that may be denied, or `all`.
    pub accept_uncovered: Vec<String>,
    /// The seconds after which the agent returns to monitor mode.
    pub revert_after: Option<i64>,
    /// The values of `--cluster-state`, which hints repeat.
    pub cluster_state: Vec<String>,
    /// The other flags about objects, such as `--enforcer`.
    pub object_flags: Vec<String>,
    /// The objects as the user saw them in the review. Accepted checks do not cover violations that
    /// came later.
    pub reviewed: Vec<Resource>,
    /// Whether the later workloads of a namespace with the scope `workload` stay open.
    pub skips_default_deny: bool,
    /// The scope that the user names for a namespace.
    pub scope: Option<Scope>,
    /// The direction that the user names for a namespace.
    pub direction: Option<Direction>,
}

/// The policy that an object becomes.
pub(crate) struct Promotion<'a> {
    pub(crate) stored: &'a Stored,
    /// The stored object, with the uncovered items that the user accepted.
    pub(crate) object: Resource,
    pub(crate) policy: Resource,
}

/// What a preflight checks.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    /// The proposal or policy, with what is known about its traffic.
    pub(crate) object: &'a Resource,
    /// The policy that it becomes.
    pub(crate) policy: &'a Resource,
}

/// Adds the changes of `promotions` to a plan, with the commands that undo them.
pub(crate) fn write(store: &impl StoreView, promotions: Vec<Promotion<'_>>, plan: &mut Plan) {
    let mut undo = UndoCommands::new();
    for Promotion { stored, policy, .. } in promotions {
        let demotion = match stored.object {
            Resource::Proposal(_) => Subcommand::Demote.with(["--to", "proposal"]),
            Resource::Policy(_) => Subcommand::Demote.into(),
        };
        undo.entry(demotion).or_default().push(policy.key());

        let mode = policy.mode().unwrap_or_default();
        plan.notes.extend(field_notes(&policy));
        plan.add_result(policy.key(), format!("promoted ({mode})"));
        plan.replace(store, stored, policy, Verb::Promote, format!("to {mode}"));
    }
    plan.add_undo(store, &undo);
}

/// Says so if the network plugin lets pods start before their rules are in force.
pub(crate) fn describe_first_connections(index: &Index) -> Option<UserMessage> {
    let plugin = index.network_plugins().find(|plugin| plugin.loads_rules_after_start)?;
    let text = format!(
        "{} loads a pod's rules after the pod has started, so its first connections can pass or fail whatever the rules are",
        plugin.title
    );
    let hint =
        "let Jobs and hooks retry their first connection, or wait 5 seconds in an init container";
    Some(Level::Info.message(text).with_hint(hint))
}

impl PromoteRequest {
    /// `command` with the flags by which this request names the cluster's objects.
    pub fn with_objects(&self, command: Command) -> Command {
        let files = self.cluster_state.iter().flat_map(|path| ["--cluster-state", path]);
        command.with(files).with(&self.object_flags)
    }

    /// `command` with the scope and the direction that this request names.
    pub fn with_scope(&self, mut command: Command) -> Command {
        if let Some(scope) = self.scope {
            command = command.with(["--scope", scope.name()]);
        }
        if let Some(direction) = self.direction {
            command = command.with(["--direction", &direction.as_str().to_lowercase()]);
        }
        command
    }

    /// Fails if an accepted ID is not among the uncovered items.
    pub fn check_ids(&self, selected: &[&Stored]) -> Result<(), RequestError> {
        let exists = |id: &str| {
            id == "all"
                || selected.iter().any(|stored| !uncovered_ids(&stored.object, id).is_empty())
        };
        let Some(id) = self.accept_uncovered.iter().find(|id| !exists(id)) else { return Ok(()) };
        Err(RequestError::new(
            format!("the selected policies have no uncovered connection with the id {id:?}"),
            advice![Subcommand::Diff, " shows the ids"],
        ))
    }

    /// Fails if a reviewed object has a violation that the user has not seen.
    pub fn refuse_new_violations(&self, store: &impl StoreView) -> Result<(), RequestError> {
        self.reviewed.iter().try_for_each(|seen| refuse_new_violations(store, seen))
    }

    /// Builds the policy in `mode`. One without rules denies everything, as the result says.
    pub(crate) fn promotion<'a>(
        &self,
        store: &impl StoreView,
        stored: &'a Stored,
        mode: Mode,
    ) -> Result<Promotion<'a>, RequestError> {
        refuse_unknown_fields(stored)?;
        let mut object = self.with_accepted(&stored.object)?;
        if object.as_proposal().is_some() {
            object = crate::boundary::with_answers(store, object)?;
        }

        let mut policy = Resource::from(match &object {
            Resource::Proposal(proposal) => {
                let existing = store.find(&object.key().counterpart());
                let existing = existing.and_then(|stored| stored.object.as_policy());
                lifecycle::promote(proposal, mode, existing, DenyAll::Accept)?
            }
            Resource::Policy(policy) => lifecycle::set_mode(policy, mode, DenyAll::Accept)?,
        });
        if object.mode() == Some(Mode::Monitor) {
            policy.set_annotation(SUSPENDED_ANNOTATION, None);
        }
        if mode == Mode::Protect && self.revert_after.is_some() {
            lifecycle::set_time_limit(&mut policy, self.revert_after);
        }
        Ok(Promotion { stored, object, policy })
    }

    /// Marks the uncovered items that the user accepted.
    fn with_accepted(&self, object: &Resource) -> Result<Resource, Refusal> {
        if self.accept_uncovered.iter().any(|id| id == "all") {
            return lifecycle::accept_uncovered(object, Selection::All);
        }
        // If several objects are selected, each has only some of the IDs.
        let ids: Vec<String> =
            self.accept_uncovered.iter().flat_map(|id| uncovered_ids(object, id)).collect();
        if ids.is_empty() {
            return Ok(object.clone());
        }
        lifecycle::accept_uncovered(object, Selection::Ids(&ids))
    }

    /// The checks of each of `candidates`, whose policies are among the evaluated ones.
    pub(crate) fn check(
        &self,
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        evaluation: &Evaluation<'_>,
        candidates: &[Candidate<'_>],
    ) -> Vec<Vec<Check>> {
        let RecordedTraffic { edges, index, .. } = traffic;
        let Evaluation { table, denied, outlook, conflicts } = evaluation;
        let dns = index.dns();

        let (workloads, cluster) =
            (RecordedWorkloads::new(edges), ClusterChecks::new(index, outlook));
        let mut checks = Vec::new();
        for &Candidate { object, policy } in candidates {
            let key = policy.key();
            let object_name = format!(" {}/{}", key.namespace, key.name);
            let denied = denied.get(&(key.namespace, key.name)).map_or(&[][..], Vec::as_slice);
            let reach = find_reach(index, policy, edges);
            let coverage = traffic.coverage_of(object);
            let input = PreflightInput {
                object,
                recorded: &coverage.time,
                // Without any recording, an empty list would pass as "nothing is denied".
                denied: if edges.is_empty() { None } else { Some(denied) },
                kept_blocked: &table.kept_blocked,
                // A full folder does not know the connections of all workloads.
                is_recorded: !traffic.is_complete || workloads.contain(object),
                index,
                dns: dns.as_ref(),
                egress: Some(outlook.egress()),
                has_files: !self.cluster_state.is_empty(),
                is_live: store.is_cluster(),
                enforcer: index.enforcer(None, object.backend()),
                reach: reach.as_ref(),
            };
            let mut found = preflight::run_checks(&input, &self.requirements);
            if store.is_cluster() {
                let window = self.requirements.min_window;
                found.extend(crate::table_gap::preflight_checks(store, object, traffic, window));
            }
            found.extend(cluster.run(object));
            found.extend(preflight::find_blind_spots(
                index,
                object,
                &coverage,
                traffic.source.as_ref(),
            ));
            found.extend(preflight::check_unread(&traffic.unread));
            found.extend(outlook.checks(object, denied, &table.kept_blocked));
            let conflict = conflicts.iter().find(|other| other.location.ends_with(&object_name));
            found.extend(conflict.map(|other| {
                let message = format!("{} has its name, and is not netenf's", other.location);
                Check::failed(CheckName::Name, message, "rename or delete that policy")
            }));
            preflight::accept_failures(&mut found, &self.requirements);
            checks.push(found);
        }
        checks
    }
}

/// `id` if it is that of an uncovered item of the object, or the items of the connection with this ID.
fn uncovered_ids(object: &Resource, id: &str) -> Vec<String> {
    let mut items = object.uncovered().iter();
    if !Connection::is_id(id) {
        let is_listed = items.any(|item| is_id_match(&item.id, id));
        return if is_listed { vec![id.to_owned()] } else { Vec::new() };
    }
    let own = items.filter(|item| is_id_match(&shown_id(object, item), id));
    own.map(|item| item.id.clone()).collect()
}

fn refuse_new_violations(store: &impl StoreView, seen: &Resource) -> Result<(), RequestError> {
    let mut current =
        store.find(&seen.key()).into_iter().flat_map(|stored| stored.object.violations());
    match current.find(|new| seen.violations().iter().all(|known| known.id != new.id)) {
        None => Ok(()),
        Some(new) => Err(RequestError::new(
            format!(
                "{} has the new violation {}",
                seen.key(),
                ConnectionKey::of_violation(seen, new).id()
            ),
            "check it, and promote again",
        )),
    }
}

/// Refuses an object with fields that would be lost. A misspelled selector would be missing, and the
/// rule would allow more.
fn refuse_unknown_fields(stored: &Stored) -> Result<(), RequestError> {
    let Some(field) = stored.unknown_fields_in_spec().next() else { return Ok(()) };
    Err(RequestError::new(
        format!("{} has the unknown field {field}", stored.object.key()),
        format!("correct it in {}", stored.location),
    ))
}
