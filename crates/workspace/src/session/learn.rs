//! Merges what a recording shows into the proposals and policies of the folder.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::coverage::RecordedInput;
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::unused::FlowTimes;
use netenf_analysis::violation_list::denials_by_others;
use netenf_api::metadata::is_of_workload;
use netenf_api::{Mode, Violation};
use netenf_learn::name::policy_name;
use netenf_learn::proposal::{LearningResult, Proposal};
use netenf_learn::{DenialKind, Limits, PeerKind, Proposals, Timestamp};
use netenf_objects::Index;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::merge;
use netenf_store::{ResourceKey, Verb};
use netenf_workflow::{Learning, Level, Successes, UncoveredConnections, UserMessage};

use super::Session;
use super::folder_changes::FolderChanges;
use crate::error::CommandError;
use crate::learned_state::{LearnedState, StateFiles};

/// How a recording is merged into the folder.
#[derive(Debug)]
pub struct LearnOptions {
    /// The only namespace that is learned.
    pub namespace: Option<String>,
    /// Whether to forget the counters and the evidence of earlier recordings.
    pub fresh: bool,
    /// The most entries of an object.
    pub limits: Limits,
    /// Whether the result contains the proposals, which use much memory.
    pub returns_proposals: bool,
    /// The recordings. The folder remembers each problem until that recording is learned again.
    pub inputs: Vec<RecordedInput>,
}

/// What learning changed in the folder.
#[derive(Debug, Default)]
pub struct LearnResult {
    /// The objects that the recording is about.
    pub changes: Vec<ObjectChange>,
    /// The proposals, if the options ask for them.
    pub proposals: Vec<Resource>,
    /// The times of the first and the last flow of earlier recordings, unless they were forgotten.
    pub earlier_window: Option<(Time, Time)>,
    /// Whether the folder has no other recordings.
    pub is_first: bool,
    proposal_count: usize,
    policy_count: usize,
    uncovered: UncoveredConnections,
}

/// The number of objects that a recording is about.
#[derive(Debug, Default, Clone, Copy)]
pub struct LearnTotals {
    /// The number of proposals.
    pub proposals: usize,
    /// The number of policies.
    pub policies: usize,
    /// Uncovered connections of the recording that these objects list, and nobody has decided.
    pub uncovered: usize,
}

/// One changed object.
#[derive(Debug)]
pub struct ObjectChange {
    /// The object.
    pub object: ResourceKey,
    /// What happened to it, such as `created`.
    pub verb: &'static str,
}

/// The flows of workloads that already have a policy in the folder.
struct PromotedFlows {
    /// Each policy, with what was learned about its workload.
    proposals: BTreeMap<ResourceKey, Option<Box<Proposal>>>,
    violations: BTreeMap<ResourceKey, Vec<Violation>>,
    last: Option<Timestamp>,
}

// === impl Session ===

impl Session {
    /// Merges `proposals` of flows from the time `recorded` into the folder, and records violations
    /// of its `policies`.
    pub fn learn(
        &self,
        mut proposals: Proposals<'_, Arc<Index>>,
        mut policies: Vec<MonitoredPolicy>,
        (recorded, times): (&RecordedTime, FlowTimes),
        index: &Index,
        options: &LearnOptions,
    ) -> Result<(LearningResult, LearnResult), CommandError> {
        let mut result = LearnResult::default();
        let mut changes = FolderChanges::start(self)?;
        let mut promoted: BTreeMap<_, _> =
            changes.policy_keys().into_iter().map(|key| (key, None)).collect();
        let last = proposals.window().map(|(_, last)| last);
        let mut peers = None;
        for proposal in proposals.by_ref() {
            peers = Some(proposal.backend.peers);
            let name = policy_name(&proposal.subject, proposal.direction);
            let key = ResourceKey::policy(&*proposal.subject.namespace, name);
            let learning = Learning {
                learned: Some(&proposal),
                limits: options.limits,
                last_observation: last,
            };
            // A policy is in the listing if a proposal has its name. Otherwise none is created.
            if !self.unloaded.contains_key(&key) {
                self.merge_proposal(&key, learning, options, &mut changes, &mut result)?;
            }
            if let Some(for_policy) = promoted.get_mut(&key) {
                *for_policy = Some(Box::new(Learning::for_policy(proposal)));
            }
        }
        let mut learned = proposals.finish();
        // The result must not depend on the names of the files.
        policies.sort_by(|left, right| {
            (&left.namespace, &left.name).cmp(&(&right.namespace, &right.name))
        });
        let violations = self.find_violations(&policies, &mut learned, index);
        let (denials, differences) = denials_by_others(&policies, &learned, index);
        self.report(UserMessage::of_diagnostics(differences.iter()));
        drop(policies);
        let flows = PromotedFlows { proposals: promoted, violations, last };
        Self::update_policies(flows, &learned, options, &mut changes, &mut result)?;
        let mut files = self.earlier_state(peers, options)?;
        (result.earlier_window, result.is_first) = (files.window(), files.is_empty());
        let mut state = LearnedState::default();
        state.add(&learned, recorded);
        state.extend_active(times.into_activity(&learned.edges, index));
        state.add_attempts(&learned, index);
        state.add_denials(with_known_cause(denials, &learned));
        state.add_unreadable(&options.inputs);
        files.forget_unreadable(&options.inputs);
        files.add(state, options.namespace.as_deref(), index);
        changes.apply(&files)?;
        Ok((learned, result))
    }

    /// The state to which a recording is added whose rules name their peers as `peers`.
    fn earlier_state(
        &self,
        peers: Option<PeerKind>,
        options: &LearnOptions,
    ) -> Result<StateFiles, CommandError> {
        let Some(folder) = self.folder() else { return Ok(StateFiles::default()) };
        if options.fresh {
            return StateFiles::fresh(folder);
        }
        let files = StateFiles::read(folder)?;

        // A folder takes another backend only after all its objects were deleted. No rule of that
        // backend could allow the earlier connections.
        let has_objects = !self.listing.objects.is_empty() || !self.unloaded.is_empty();
        let is_other =
            |peers: PeerKind| (peers == PeerKind::Identity) != files.has_service_accounts();
        if has_objects || files.is_empty() || !peers.is_some_and(is_other) {
            return Ok(files);
        }
        let text = "the folder's earlier recordings were for another backend, and are forgotten";
        self.report([Level::Note.message(text)]);
        StateFiles::fresh(folder)
    }

    /// Adds a proposal to the changes, merged with the stored one if there is one.
    fn merge_proposal(
        &self,
        policy_key: &ResourceKey,
        learning: Learning<'_>,
        options: &LearnOptions,
        changes: &mut FolderChanges<'_>,
        result: &mut LearnResult,
    ) -> Result<(), CommandError> {
        let key = policy_key.counterpart();
        let policy = self.listing.find(policy_key).and_then(|stored| stored.object.as_policy());
        let stored = changes.get(&key)?;
        let old = stored.as_ref().and_then(|stored| stored.object.as_proposal());
        let cleared = old.filter(|_| options.fresh).map(merge::clear_learned);
        let Some(merged) = learning.proposal(cleared.as_ref().or(old), policy) else {
            return Ok(());
        };
        let (object, verb) =
            (Resource::from(merged), if old.is_some() { "updated" } else { "created" });
        let is_changed = stored.as_ref().is_none_or(|stored| stored.object != object);
        let verb = if is_changed { verb } else { "unchanged" };
        let record = || {
            let summary = format!("{verb} from a recording");
            self.history_record(Verb::Learn, &object, summary)
        };
        match stored {
            None => changes.write(|staging| staging.create(record()))?,
            Some(stored) if is_changed => {
                if !stored.object.has_same_spec(&object) {
                    changes.write(|staging| staging.record(record()))?;
                }
                changes.write(|staging| staging.replace(object.clone(), stored.version))?;
            }
            Some(_) => {}
        }
        result.changes.push(ObjectChange { object: key, verb });
        result.proposal_count += 1;
        if let Some(learned) = learning.learned {
            result.count_uncovered(learned, &object);
        }
        result.proposals.extend(options.returns_proposals.then_some(object));
        Ok(())
    }

    /// Adds violations and uncovered items to the policies of promoted workloads.
    fn update_policies(
        mut flows: PromotedFlows,
        learned: &LearningResult,
        options: &LearnOptions,
        changes: &mut FolderChanges<'_>,
        result: &mut LearnResult,
    ) -> Result<(), CommandError> {
        for (key, proposal) in flows.proposals {
            let violations = flows.violations.remove(&key).unwrap_or_default();
            let proposal = proposal.as_deref();
            // A shared policy has no proposal, and a call that works may still clear one of its denials.
            if proposal.is_none() && violations.is_empty() && is_of_workload(&key.name) {
                continue;
            }
            let Some(stored) = changes.get(&key)? else { continue };
            let Some(policy) = stored.object.as_policy() else { continue };
            let verb = if violations.is_empty() { "updated" } else { "has violations" };
            let learning = Learning {
                learned: proposal,
                limits: options.limits,
                last_observation: flows.last,
            };
            let successes =
                Successes::of(learned, stored.object.listed_violations().chain(&violations));
            let object = Resource::from(learning.policy(policy, violations, &successes));
            if let Some(proposal) = proposal {
                result.policy_count += 1;
                result.count_uncovered(proposal, &object);
            }
            if object != stored.object {
                changes.write(|staging| staging.replace(object, stored.version))?;
                result.changes.push(ObjectChange { object: key, verb });
            }
        }
        Ok(())
    }
}

// === impl LearnResult ===

impl LearnResult {
    /// Counts the objects.
    pub fn totals(&self) -> LearnTotals {
        LearnTotals {
            proposals: self.proposal_count,
            policies: self.policy_count,
            uncovered: self.uncovered.count(),
        }
    }

    /// Counts the uncovered connections of `learned` that `object` lists.
    fn count_uncovered(&mut self, learned: &Proposal, object: &Resource) {
        let is_learned = |id: &str| learned.uncovered.iter().any(|item| item.id == id);
        self.uncovered.add(object, object.uncovered().iter().filter(|item| is_learned(&item.id)));
    }
}

/// Leaves out the drops of which neither the policy nor a deny rule is known. Their proposals have
/// the condition `Blocked`, and nothing that the folder keeps could explain them.
fn with_known_cause(mut drops: Vec<Violation>, learned: &LearningResult) -> Vec<Violation> {
    let by_rule = learned.denials.iter().filter(|denial| denial.kind == Some(DenialKind::Rule));
    let ports: BTreeSet<_> = by_rule.map(|denial| denial.port).collect();
    drops.retain(|drop| {
        drop.decided_by.is_some()
            || drop.is_unexplained()
            || drop.action == Mode::Monitor
            || ports.contains(&drop.dst_port)
    });
    drops
}
