//! Merges what a recording shows into the proposals and policies of the folder.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::violation_list::denials_by_others;
use netenf_api::Violation;
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{Limits, Proposals, Timestamp};
use netenf_objects::Index;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::merge;
use netenf_store::{Batch, Change, NewRevision, ResourceKey, Staging, StateChange, Verb, Version};
use netenf_workflow::Learning;

use super::{STATE, Session, parse_state};
use crate::error::CommandError;
use crate::wiring::learned_state::LearnedState;

/// How a recording is merged into the folder.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LearnOptions {
    /// Whether to forget the counters and the evidence of earlier recordings.
    pub(crate) fresh: bool,
    /// The most entries of an object.
    pub(crate) limits: Limits,
    /// Whether the result contains the proposals, which use much memory.
    pub(crate) returns_proposals: bool,
}

/// What learning changed in the folder.
#[derive(Debug, Default)]
pub(crate) struct LearnResult {
    pub(crate) changes: Vec<ObjectChange>,
    pub(crate) proposals: Vec<Resource>,
    pub(crate) totals: LearnTotals,
    /// The times of the first and the last flow of earlier recordings, unless they were forgotten.
    pub(crate) earlier_window: Option<(Time, Time)>,
    /// Whether the folder has no other recordings.
    pub(crate) is_first: bool,
}

/// The number of objects that a recording is about.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct LearnTotals {
    pub(crate) proposals: usize,
    pub(crate) policies: usize,
    /// Uncovered items of the recording that are listed in these objects and not accepted.
    pub(crate) uncovered: usize,
}

/// One changed object.
#[derive(Debug)]
pub(crate) struct ObjectChange {
    pub(crate) object: ResourceKey,
    pub(crate) verb: &'static str,
}

/// How many changes are in memory before new objects are written to temporary files.
const MAX_CHANGES: usize = 64;

/// The changes of the folder. It does not change until all of them are known.
#[derive(Default)]
struct Changes<'a> {
    batch: Batch,
    /// New objects that are neither in `batch` nor in `staging` yet, as their first revisions.
    created: Vec<NewRevision>,
    /// Holds the new objects, if there are many changes.
    staging: Option<Staging<'a>>,
}

/// The flows of workloads that already have a policy in the folder.
struct PromotedFlows {
    /// What learning would propose for them.
    proposals: BTreeMap<ResourceKey, Proposal>,
    violations: BTreeMap<ResourceKey, Vec<Violation>>,
    last: Option<Timestamp>,
}

// === impl Session ===

impl Session {
    /// Merges `proposals` of flows from the time `recorded` into the folder, and records violations
    /// of its policies.
    pub(crate) fn learn(
        &self,
        mut proposals: Proposals<'_, Arc<Index>>,
        recorded: &RecordedTime,
        index: &Index,
        options: &LearnOptions,
    ) -> Result<(LearningResult, LearnResult), CommandError> {
        let mut result = LearnResult::default();
        let mut changes = Changes::default();
        let mut promoted = BTreeMap::new();
        let last = proposals.window().map(|(_, last)| last);
        for proposal in proposals.by_ref() {
            let name = policy_name(&proposal.subject, proposal.direction);
            let key = ResourceKey::policy(&*proposal.subject.namespace, name);
            let learning = Learning {
                learned: Some(&proposal),
                limits: options.limits,
                last_observation: last,
            };
            self.merge_proposal(&key, learning, options, &mut changes, &mut result);
            self.stage_new_objects(&mut changes)?;
            if self.listing.find(&key).is_some() {
                promoted.insert(key, proposal);
            }
        }
        let mut learned = proposals.finish();
        let violations = self.find_violations(&mut learned, index);
        let flows = PromotedFlows { proposals: promoted, violations, last };
        self.update_policies(flows, options, &mut changes.batch, &mut result);
        let stored = self.blob()?;
        let mut state = parse_state(stored.as_ref().filter(|_| !options.fresh))?;
        if options.fresh
            && let Ok(earlier) = parse_state(stored.as_ref())
        {
            // The recordings are forgotten, and the cluster is still the same.
            state.keep_enforcement(earlier);
        }
        state.add_enforcement(index);
        let expected = stored.map(|blob| blob.version);
        result.earlier_window = state.first.clone().zip(state.last.clone());
        result.is_first = state.is_empty();
        state.add(&learned, recorded);
        state.add_denials(denials_by_others(&self.listing.objects, &learned));
        self.apply_changes(changes, &state, expected)?;
        Ok((learned, result))
    }

    /// Writes the new objects to temporary files if there are many, so that they need not all be in
    /// memory. A dry run drops them.
    fn stage_new_objects<'a>(&'a self, changes: &mut Changes<'a>) -> Result<(), CommandError> {
        let Changes { batch, created, staging } = changes;
        let Some(store) = self.writable_store() else {
            *changes = Changes::default();
            return Ok(());
        };
        let staging = match staging {
            Some(staging) => staging,
            None if batch.changes.len() + created.len() < MAX_CHANGES => return Ok(()),
            None => staging.insert(store.stage()?),
        };
        created.drain(..).try_for_each(|record| staging.create(record))?;
        Ok(())
    }

    /// Makes all changes together with the new state.
    fn apply_changes(
        &self,
        Changes { mut batch, created, staging }: Changes<'_>,
        state: &LearnedState,
        expected: Option<Version>,
    ) -> Result<(), CommandError> {
        let failed =
            |error| CommandError::failed("cannot write the folder's counters").with_cause(error);
        let Some(mut staging) = staging else {
            let text = Some(serde_json::to_string(state).map_err(failed)?);
            batch.states.push(StateChange { name: STATE.to_owned(), text, expected });
            batch.changes.extend(created.iter().map(|new| Change::Create(new.object.clone())));
            batch.records.extend(created);
            return self.apply(&batch);
        };
        staging.add_state(STATE, expected.as_ref(), |writer| {
            serde_json::to_writer(writer, state).map_err(Into::into)
        })?;
        staging.apply(&batch)?;
        Ok(())
    }

    /// Adds a proposal to the changes, merged with the stored one if there is one.
    fn merge_proposal(
        &self,
        policy_key: &ResourceKey,
        learning: Learning<'_>,
        options: &LearnOptions,
        changes: &mut Changes<'_>,
        result: &mut LearnResult,
    ) {
        let key = policy_key.counterpart();
        let policy = self.listing.find(policy_key).and_then(|stored| stored.object.as_policy());
        let stored = self.listing.find(&key);
        let old = stored.and_then(|stored| stored.object.as_proposal());
        let cleared = old.filter(|_| options.fresh).map(merge::clear_learned);
        let Some(merged) = learning.proposal(cleared.as_ref().or(old), policy) else { return };
        let (object, verb) =
            (Resource::from(merged), if old.is_some() { "updated" } else { "created" });
        let is_changed = stored.is_none_or(|stored| stored.object != object);
        let verb = if is_changed { verb } else { "unchanged" };
        let record = || {
            let summary = format!("{verb} from a recording");
            Self::history_record(Verb::Learn, &object, summary)
        };
        match stored {
            None => changes.created.push(record()),
            Some(stored) if is_changed => {
                if !has_same_spec(&stored.object, &object) {
                    changes.batch.records.push(record());
                }
                changes.batch.changes.push(stored.replace(object.clone()));
            }
            Some(_) => {}
        }
        result.changes.push(ObjectChange { object: key, verb });
        result.totals.proposals += 1;
        // A policy of the same name lists the same items.
        if let (Some(learned), None) = (learning.learned, policy) {
            result.totals.uncovered += count_open(learned, &object);
        }
        result.proposals.extend(options.returns_proposals.then_some(object));
    }

    /// Adds violations and uncovered items to the policies of promoted workloads.
    fn update_policies(
        &self,
        mut flows: PromotedFlows,
        options: &LearnOptions,
        batch: &mut Batch,
        result: &mut LearnResult,
    ) {
        for stored in &self.listing.objects {
            let Some(policy) = stored.object.as_policy() else { continue };
            let key = stored.object.key();
            let violations = flows.violations.remove(&key).unwrap_or_default();
            let proposal = flows.proposals.get(&key);
            let verb = if violations.is_empty() { "updated" } else { "has violations" };
            let learning = Learning {
                learned: proposal,
                limits: options.limits,
                last_observation: flows.last,
            };
            let object = Resource::from(learning.policy(policy, violations));
            if let Some(proposal) = proposal {
                result.totals.policies += 1;
                result.totals.uncovered += count_open(proposal, &object);
            }
            if object != stored.object {
                batch.changes.push(stored.replace(object));
                result.changes.push(ObjectChange { object: key, verb });
            }
        }
    }
}

/// The number of uncovered items of `proposal` that `object` lists and that are not accepted.
fn count_open(proposal: &Proposal, object: &Resource) -> usize {
    let is_open = |id: &str| object.uncovered().iter().any(|one| one.id == id && !one.accepted);
    proposal.uncovered.iter().filter(|item| is_open(&item.id)).count()
}

/// Whether both are proposals with the same spec.
fn has_same_spec(old: &Resource, new: &Resource) -> bool {
    old.as_proposal().map(|old| &old.spec) == new.as_proposal().map(|new| &new.spec)
}
