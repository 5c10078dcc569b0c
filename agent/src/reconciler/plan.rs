//! Plans the next steps for a key from the cached objects.

use std::borrow::Cow;
use std::net::IpAddr;
use std::sync::{Arc, MutexGuard};

use kube::ResourceExt;
use netenf_analysis::root_policy::{Reach, has_root_namespace};
use netenf_api::metadata::{PROMOTE_LABEL, is_of_boundary};
use netenf_api::{Mode, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_learn::{self as learn, Limits};
use netenf_objects::Enforcer;
use netenf_objects::enforcer::ExtendedSupport;
use netenf_objects::istio::DryRunSupport;
use netenf_proposals::default_deny::DefaultDeny;
use netenf_proposals::native_policy::{ExtendedEnforcer, NativePolicyKind};
use netenf_proposals::waiting_counts::{WaitingCounts, key_of_learned};
use netenf_reconcile::{self as reconcile, LearnedChange, Learning, Step};

use super::Reconciler;
use super::events::unreadable_key;
use crate::clock::now_in_seconds;
use crate::object_cache::ObjectCache;
use crate::object_key::ObjectKey;
use crate::pending_changes::{Draft, DraftOutcome};

/// What to do next about a key.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    pub(crate) steps: Vec<Step>,
    /// The pending changes that the steps write, if any.
    pub(crate) draft: Option<Draft>,
}

/// The objects with one key.
#[derive(Clone, Copy)]
pub(crate) struct Stored<'a> {
    pub(crate) key: &'a ObjectKey,
    pub(crate) proposal: Option<&'a WorkloadNetworkPolicyProposal>,
    pub(crate) policy: Option<&'a WorkloadNetworkPolicy>,
}

/// What the objects of the cluster show about the enforcement of a policy.
struct ClusterState {
    enforcer: Enforcer,
    /// Why the enforcer would refuse the companion.
    companion_refusal: Option<String>,
    has_dns_proxy: bool,
    dry_run: DryRunSupport,
    /// What the policy selects in other namespaces.
    reach: Option<Reach>,
    /// Pods that the policy's selectors miss.
    missed_pods: Vec<String>,
    bypassed_by: Option<netenf_policy::PolicyObject>,
    /// The nodes that must acknowledge the policy.
    nodes: Option<reconcile::NodeVersions>,
    api_server: Vec<IpAddr>,
    api_server_with_tunnels: Vec<IpAddr>,
    extended_support: Option<ExtendedSupport>,
    lacks_deep_patterns: bool,
}

/// The locked cache, while the steps for one key are planned.
struct Cached<'a> {
    reconciler: &'a Reconciler,
    cache: MutexGuard<'a, ObjectCache>,
    stored: Stored<'a>,
    cluster: &'a ClusterState,
    namespace_creation: Option<learn::Timestamp>,
}

// === impl Reconciler ===

impl Reconciler {
    /// Plans the next steps, in the order of [`reconcile::next_steps`].
    pub(super) fn plan(&self, key: &ObjectKey) -> Plan {
        if let Some(step) = self.plan_application(key) {
            return Plan { steps: vec![step], draft: None };
        }
        let policy = self.policy(key);
        let cluster = self.cluster_state(policy.as_ref());
        let namespace_creation = self.enforcement.namespace_creation(&key.namespace);
        let mut cache = self.cache.lock();
        if let Some(object) = cache.unreadable(key) {
            let steps = vec![reconcile::report_unreadable(unreadable_key(object), &object.message)];
            cache.pending.give_up(key);
            return Plan { steps, draft: None };
        }
        // The policy may have changed while the cache was not locked.
        let is_current = |policy: &WorkloadNetworkPolicy| {
            cache.outline(key).is_some_and(|outline| outline.metadata == policy.metadata)
        };
        let policy = policy.filter(is_current).or_else(|| cache.policy(key));
        let proposal = cache.proposal(key);
        let stored = Stored { key, proposal: proposal.as_ref(), policy: policy.as_ref() };
        let refusal = self.refusals().get(key).cloned();
        let objects = reconcile::NamedObjects {
            proposal: stored.proposal,
            policy: stored.policy,
            refusal: refusal.as_deref(),
            is_learning_refused: cache.pending.is_refused(key),
            api_server: &cluster.api_server,
            now: &now_in_seconds(),
        };
        let cached =
            Cached { reconciler: self, cache, stored, cluster: &cluster, namespace_creation };
        let (steps, draft) = reconcile::next_steps(objects, cached);

        if proposal.is_none()
            && policy.is_none()
            && (draft.is_none() || objects.is_learning_refused)
        {
            self.refusals().remove(key);
        }
        Plan { steps, draft }
    }

    fn plan_application(&self, key: &ObjectKey) -> Option<Step> {
        let cache = self.cache.lock();
        if !cache.is_for_application(key) {
            return None;
        }

        // A foreign NetworkPolicy of that name, such as an exported one, stays in force.
        let ending = cache.outlines_in(&key.namespace).filter(|(other, policy)| {
            let native = cache.native_metadata(NativePolicyKind::NetworkPolicy, other);
            policy.mode_in_force() == Mode::Monitor
                && native.is_none_or(|native| native.owner_references.is_some())
        });
        let ending: Vec<String> = ending.map(|(other, _)| other.name.clone()).collect();
        drop(cache);
        self.enforcement.update_application(key, &ending)
    }

    /// Plans the native policy and the conditions.
    fn plan_enforcement(
        &self,
        cache: &ObjectCache,
        (key, policy): (&ObjectKey, &WorkloadNetworkPolicy),
        cluster: &ClusterState,
        refusal: Option<&str>,
    ) -> Vec<Step> {
        let enforcer = ExtendedEnforcer {
            support: cluster.extended_support,
            api_server: &cluster.api_server_with_tunnels,
            lacks_deep_patterns: cluster.lacks_deep_patterns,
        };
        // Without a kind for companions, any that is left over must still be found.
        let wanted = cluster.extended_support.and(enforcer.companion_kind());
        let mut kinds = NativePolicyKind::COMPANIONS
            .into_iter()
            .filter(|kind| wanted.is_none_or(|wanted| wanted == *kind));
        let (now, boundary) = (now_in_seconds(), cache.boundary_for(key));
        let (mut enforced, mut unenforced, mut recent) = (Vec::new(), Vec::new(), Vec::new());
        if DefaultDeny::of(policy).is_some() || boundary.is_some() {
            for (other, outline) in cache.outlines_in(&key.namespace) {
                let Some(native) = cache.enforced_metadata(other) else {
                    unenforced.push(outline);
                    continue;
                };
                enforced.push(outline);
                if reconcile::is_recent(native, &now) {
                    recent.push(&*other.name);
                }
            }
        }
        // No watch reports the end of an overlap.
        if is_of_boundary(&key.name) && !recent.is_empty() {
            self.enforcement.poll_again(key);
        }

        reconcile::reconcile_policy(&reconcile::PolicyState {
            policy,
            neighbors: reconcile::Neighbors {
                parts: &cache.namespace_parts(key),
                boundary: boundary.as_ref(),
                recent: &recent,
                enforced: &enforced,
                unenforced: &unenforced,
            },
            native: cache.native_policy(NativePolicyKind::of(policy.spec.backend), key).as_ref(),
            backend: self.backend,
            enforcer: cluster.enforcer,
            dry_run: cluster.dry_run,
            extended: reconcile::ExtendedState {
                enforcer,
                companion: kinds.find_map(|kind| cache.native_policy(kind, key)).as_ref(),
                companion_refusal: cluster.companion_refusal.as_deref(),
                has_dns_proxy: cluster.has_dns_proxy,
            },
            reach: cluster.reach.as_ref(),
            missed_pods: &cluster.missed_pods,
            bypassed_by: cluster.bypassed_by.as_ref(),
            nodes: cluster.nodes.as_ref(),
            refusal,
            now: &now,
        })
    }

    /// Reads what the index shows. The index is not locked together with the cache.
    fn cluster_state(&self, policy: Option<&WorkloadNetworkPolicy>) -> ClusterState {
        let missed_pods = policy.map(|policy| self.enforcement.missed_pods(policy));
        let (enforcer, companion_refusal) = policy.map_or_else(
            || (self.enforcement.enforcer(), None),
            |policy| self.enforcement.of_policy(policy),
        );
        let bypassed_by = policy.and_then(|policy| self.enforcement.bypassed_by(policy));
        let has_dns_proxy = policy.is_some_and(|policy| self.enforcement.has_dns_proxy(policy));
        let waiting = policy.filter(|_| self.enforcement.waits_for_nodes());
        let nodes = waiting.map(|policy| self.enforcement.node_versions(policy));
        let policy = policy.filter(|policy| has_root_namespace(policy.spec.backend));
        ClusterState {
            enforcer,
            companion_refusal,
            has_dns_proxy,
            dry_run: self.enforcement.dry_run_support(),
            missed_pods: missed_pods.unwrap_or_default(),
            api_server: self.enforcement.api_server_addresses(),
            api_server_with_tunnels: self.enforcement.api_server_with_tunnels(),
            extended_support: self.enforcement.extended_support(),
            lacks_deep_patterns: self.enforcement.lacks_deep_patterns(),
            nodes,
            bypassed_by,
            reach: policy.and_then(|policy| self.enforcement.reach(policy)),
        }
    }
}

// === impl Cached ===

impl reconcile::Surroundings for Cached<'_> {
    type Draft = Draft;

    fn mode_of(&self, name: &str) -> Option<Mode> {
        let key = ObjectKey::new(&self.stored.key.namespace, name);
        Some(self.cache.outline(&key)?.mode_in_force())
    }

    fn policy(&self, name: &str) -> Option<WorkloadNetworkPolicy> {
        self.cache.policy(&ObjectKey::new(&self.stored.key.namespace, name))
    }

    fn has_application_policy(&self) -> bool {
        self.cache.has_application_policy(&self.stored.key.namespace)
    }

    fn plan_learned(&mut self) -> Option<(Vec<Step>, Draft)> {
        let Plan { steps, draft } =
            plan_learned(&mut self.cache, self.stored, self.namespace_creation)?;
        Some((steps, draft?))
    }

    /// A policy's rules are not counted any more, so a promotion takes the counts along.
    fn with_waiting_counts<'a>(
        &self,
        proposal: &'a WorkloadNetworkPolicyProposal,
    ) -> Cow<'a, WorkloadNetworkPolicyProposal> {
        let mut proposal = Cow::Borrowed(proposal);
        if proposal.labels().contains_key(PROMOTE_LABEL)
            && let Some(counts) = self.cache.pending.waiting_counts(self.stored.key)
            && let Some(status) = &mut proposal.to_mut().status
        {
            counts.add_to(&mut status.rules, &mut []);
        }
        proposal
    }

    fn awaits_learning(&mut self) -> bool {
        self.cache.pending.awaits_flush(self.stored.key)
    }

    fn plan_enforcement(&self, policy: &WorkloadNetworkPolicy, refusal: Option<&str>) -> Vec<Step> {
        let named = (self.stored.key, policy);
        self.reconciler.plan_enforcement(&self.cache, named, self.cluster, refusal)
    }

    fn clear_violations(self, policy: &WorkloadNetworkPolicy) -> Vec<Step> {
        let names = reconcile::names_of_successors(policy);
        let successors: Vec<_> = names.iter().filter_map(|name| self.policy(name)).collect();
        let successes = Arc::clone(&self.cache.successes);

        // The index is not locked together with the cache.
        drop(self.cache);
        let state =
            reconcile::ViolationState { policy, successors: &successors, successes: &successes };
        self.reconciler.enforcement.clear_allowed_violations(state)
    }
}

/// Plans to write the pending changes of a key. Returns `None` if there are none, or only counts
/// that may wait.
pub(crate) fn plan_learned(
    cache: &mut ObjectCache,
    Stored { key, proposal, policy }: Stored<'_>,
    namespace_creation: Option<learn::Timestamp>,
) -> Option<Plan> {
    let mut draft = cache.pending.draft(key);
    if draft.is_empty() {
        return None;
    }
    if let Some((_, unwritten)) = &mut draft.learned {
        let stored = proposal.and_then(|proposal| proposal.status.as_ref());
        let pruned = stored.map(|status| WaitingCounts::keys_of_pruned(unwritten, &status.rules));
        let mut pruned = pruned.unwrap_or_default();
        // Like pruned rules, those of an earlier namespace return with their next connection.
        if let Some(end) = namespace_creation.and_then(|time| cache.pending.repeated_before(time)) {
            pruned.extend(unwritten.remove_rules_until(end).iter().map(key_of_learned));
        }
        cache.pending.set_pruned_rules(key, pruned);
    }
    let learned = draft.learned.as_ref();
    let (change, steps) = reconcile::reconcile_learned(&reconcile::LearnedInput {
        proposal,
        policy,
        violations: [&draft.repeats[..], &draft.violations].concat(),
        successes: &cache.successes,
        learning: Learning {
            learned: learned.map(|(_, unwritten)| unwritten),
            limits: learned.map_or_else(Limits::default, |(learned, _)| learned.limits),
            last_observation: draft.until,
        },
    });
    if !steps.is_empty() && (change == LearnedChange::Rules || draft.is_due) {
        return Some(Plan { steps, draft: Some(draft) });
    }
    let outcome = DraftOutcome::Skipped {
        keep_counts: change == LearnedChange::Counts,
        is_absent: proposal.is_none() && policy.is_none(),
    };
    cache.pending.finish_draft(key, &draft, outcome);
    None
}
