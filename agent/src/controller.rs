//! The loop that applies changes of the cluster, one after the other.
//!
//! Each change updates the index, which finds the workload of a pod or an address, and the object
//! cache, which the reconciler reads. The keys of the changed objects are then queued for the
//! reconciler. Only this loop changes the index.
//!
//! No change is lost between the API server and the index: the channel of changes is bounded, and a
//! slow loop slows the watches down. The first list of each kind ends with [`Change::Listed`], even
//! if the API server does not serve the kind. All kinds are therefore indexed once each was listed.

use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock, RwLockWriteGuard};
use std::time::Duration;

use netenf_api::Mode;
use netenf_cluster::Kind;
use netenf_cluster::lease::Leadership;
use netenf_cluster::queue::{Priority, Queue};
use netenf_cluster::watch::Change;
use netenf_learn::Timestamp;
use netenf_objects::{Index, Object};
use netenf_reconcile::{has_room_for_cut_violations, has_violations, is_trial_due};
use tokio::sync::{mpsc, watch};
use tokio::time::interval;

use crate::clock::{now, now_in_seconds};
use crate::enforcement::Enforcement;
use crate::neighbor_changes::NeighborChanges;
use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;
use crate::policy_metrics::Metrics;
use crate::verdicts::{ChangedObjects, Reach};

/// How often the index drops objects that were deleted a while ago.
const CLEANUP_INTERVAL: Duration = Duration::from_mins(1);

/// How often failed writes are repeated, and policies are compared with the objects around them.
const RESYNC_INTERVAL: Duration = Duration::from_mins(10);

/// How often everything is reconciled, even without a change.
const FULL_RESYNC_INTERVAL: Duration = Duration::from_hours(1);

/// The kinds that reconciling depends on.
const RECONCILED_KINDS: [Kind; 10] = [
    Kind::Proposal,
    Kind::Policy,
    Kind::NetworkPolicy,
    Kind::AuthorizationPolicy,
    // These show what enforces policies, and whether Istio supports dry runs.
    Kind::DaemonSet,
    Kind::Deployment,
    Kind::Node,
    Kind::Pod,
    // These show whether rules are stale.
    Kind::Service,
    Kind::EndpointSlice,
];

/// How often time limits of protect mode and the acknowledgements of nodes are checked.
const DEADLINE_INTERVAL: Duration = Duration::from_secs(1);

/// How often protecting policies are compared with the namespaces that changed.
const STALE_INTERVAL: Duration = Duration::from_secs(10);

/// The state of the loop.
pub(crate) struct Controller {
    changes: mpsc::Receiver<Change>,
    index: Arc<RwLock<Index>>,
    enforcement: Arc<Enforcement>,
    cache: SharedObjectCache,
    queue: Arc<Queue<ObjectKey>>,
    leadership: Leadership,
    metrics: Metrics,
    /// Kinds that are not indexed yet.
    pending_kinds: watch::Sender<BTreeSet<Kind>>,
    /// The namespaces whose pods or endpoints changed since policies were compared with them.
    changed_namespaces: BTreeSet<String>,
    /// The changes since the last resync.
    unsynced: ChangedObjects,
}

// === impl Controller ===

impl Controller {
    pub(crate) fn new(
        changes: mpsc::Receiver<Change>,
        (index, enforcement): (Arc<RwLock<Index>>, Arc<Enforcement>),
        (cache, queue): (SharedObjectCache, Arc<Queue<ObjectKey>>),
        (leadership, metrics): (Leadership, Metrics),
    ) -> Self {
        let pending_kinds = watch::Sender::new(Kind::all().collect());
        let changed_namespaces = BTreeSet::new();
        Self {
            changes,
            index,
            enforcement,
            cache,
            queue,
            leadership,
            metrics,
            pending_kinds,
            changed_namespaces,
            unsynced: ChangedObjects::default(),
        }
    }

    /// The kinds that are not indexed yet.
    pub(crate) fn pending_kinds(&self) -> watch::Receiver<BTreeSet<Kind>> {
        self.pending_kinds.subscribe()
    }

    /// Runs until `shutdown` is ready, or until all watches ended.
    pub(crate) async fn run(&mut self, shutdown: impl Future<Output = ()>) {
        tokio::pin!(shutdown);
        let (mut cleanup, mut resync) = (interval(CLEANUP_INTERVAL), interval(RESYNC_INTERVAL));
        let (mut deadlines, mut stale) = (interval(DEADLINE_INTERVAL), interval(STALE_INTERVAL));
        let mut full_resync = interval(FULL_RESYNC_INTERVAL);
        let mut leads = false;
        loop {
            tokio::select! {
                change = self.changes.recv() => match change {
                    Some(change) => self.apply(change, now()),
                    None => return,
                },
                _ = cleanup.tick() => self.index_mut().remove_expired(now()),
                _ = deadlines.tick() => self.enqueue_due(),
                _ = stale.tick() => self.enqueue_possibly_stale(),
                _ = resync.tick() => self.resync(),
                _ = full_resync.tick() => self.enqueue_all(),
                () = self.leadership.changed_from(leads) => {
                    leads = !leads;
                    if leads {
                        // A standby postpones every key.
                        self.queue.retry_soon();
                        self.enqueue_all();
                    }
                    let role = if leads { "the leader" } else { "a standby" };
                    tracing::info!(leads, "this replica is {role}");
                }
                () = &mut shutdown => return,
            }
        }
    }

    /// Applies a change that arrived at `time`, and queues the keys to reconcile.
    fn apply(&mut self, change: Change, time: Timestamp) {
        if matches!(&change, Change::Listed(kind, _) if RECONCILED_KINDS.contains(kind)) {
            // Writes may have failed because the API server did not serve the kind.
            self.queue.retry_soon();
        }
        let mut cache = self.cache.lock();
        let keys = cache.apply(&change);
        let dependents = keys.iter().flat_map(|key| cache.dependents(key)).collect();
        let may_unblock = keys.union(&dependents).any(|key| cache.may_block_too_much(key));
        let priority = if may_unblock { Priority::Urgent } else { Priority::Normal };
        drop(cache);
        let mut namespaces: BTreeSet<String> =
            keys.iter().map(|key| key.namespace.clone()).collect();
        if let Change::Applied(object) | Change::Deleted(object) = &change {
            self.changed_namespaces.extend(namespace_of_endpoints(object).cloned());
            namespaces.extend(namespace_of_endpoints(object).cloned());
        }
        let (could_reconcile, reach) = (self.can_reconcile(), Reach::of(&change));
        let affects_outlines = NeighborChanges::affects_outlines(&change);
        self.update_index(change, time);
        self.unsynced.add(reach.clone());
        let mut cache = self.cache.lock();
        cache.changed.add(reach);
        cache.for_neighbors.add(&keys, affects_outlines);
        drop(cache);
        self.enqueue_applications(&namespaces);
        for namespace in namespaces {
            self.unsynced.add(Reach::Namespace(namespace));
        }
        self.enqueue(keys, priority);
        self.enqueue(dependents, priority);
        let is_complete = !could_reconcile && self.can_reconcile();
        if self.enforcement.has_changed() || is_complete {
            self.enqueue_all();
        }
    }

    fn update_index(&mut self, change: Change, time: Timestamp) {
        match change {
            Change::Listed(kind, names) => {
                tracing::debug!(%kind, objects = names.iter().len(), "a kind was listed");
                match kind.object_name() {
                    Some(name) => {
                        self.index_mut().remove_unlisted_named((&kind.into(), name), &names, time);
                    }
                    None => self.index_mut().remove_unlisted(&kind.into(), &names, time),
                }
                self.pending_kinds.send_if_modified(|pending| pending.remove(&kind));
            }
            Change::Applied(object) => self.index_mut().apply(object),
            Change::Deleted(object) => self.index_mut().delete(&object, time),
            Change::Unreadable(object) if object.is_deleted => {}
            Change::Unreadable(object) => tracing::warn!(
                kind = %object.kind,
                namespace = object.namespace,
                name = object.name,
                message = object.message,
                "cannot read an object; another version of the agent may have written it"
            ),
        }
    }

    /// Queues the policies whose time in protect mode has passed, those that wait for nodes, and
    /// those of applications that a workload leaves now.
    fn enqueue_due(&self) {
        let mut others = self.enforcement.take_due();
        let (cache, now, mut trials) = (self.cache.lock(), now_in_seconds(), BTreeSet::new());
        for (key, policy) in cache.policies.iter().filter(|(_, policy)| policy.is_polled) {
            if is_trial_due(&policy.outline, &now) {
                trials.insert(key.clone());
            } else if policy.outline.waits_for_nodes() {
                others.insert(key.clone());
            }
        }
        drop(cache);
        self.enqueue(trials, Priority::Urgent);
        self.enqueue(others, Priority::Normal);
    }

    /// Queues the protecting policies that have their pods or a peer in a namespace that changed.
    /// Also updates the metrics of policies.
    fn enqueue_possibly_stale(&mut self) {
        let changed = std::mem::take(&mut self.changed_namespaces);
        let cache = self.cache.lock();
        self.metrics.update(&cache.policies.values().map(|policy| &policy.outline));
        let affected = cache.policies.iter().filter(|(_, policy)| {
            policy.outline.mode_in_force() == Mode::Protect
                && policy.namespaces.iter().any(|namespace| changed.contains(namespace))
        });
        let keys = affected.map(|(key, _)| key.clone()).collect();
        drop(cache);
        self.enqueue(keys, Priority::Normal);
    }

    /// Queues the policies that have violations, or their pods or a peer in a namespace that changed.
    /// After a failure it queues everything.
    fn resync(&mut self) {
        let mut cache = self.cache.lock();
        if cache.pending.has_given_up() || self.queue.has_parked_keys() {
            cache.pending.retry_given_up();
            drop(cache);
            return self.enqueue_all();
        }
        let changed = std::mem::take(&mut self.unsynced);
        let affected = cache.policies.iter().filter(|(_, policy)| {
            has_violations(&policy.outline)
                || has_room_for_cut_violations(&policy.outline)
                || policy.namespaces.iter().any(|namespace| changed.affect(namespace))
        });
        let keys = affected.map(|(key, _)| key.clone()).collect();
        drop(cache);
        self.enqueue(keys, Priority::Normal);
    }

    fn enqueue_all(&mut self) {
        self.unsynced = ChangedObjects::default();
        let cache = self.cache.lock();
        let (urgent, others): (BTreeSet<_>, _) =
            cache.keys().into_iter().partition(|key| cache.may_block_too_much(key));
        drop(cache);
        self.enqueue_applications(&urgent.iter().map(|key| key.namespace.clone()).collect());
        self.enqueue(urgent, Priority::Urgent);
        self.enqueue(others, Priority::Normal);
    }

    /// Queues the policies of these namespaces' applications. They come before all other keys, so
    /// that a demoted workload returns to them before it loses its own policy.
    fn enqueue_applications(&self, namespaces: &BTreeSet<String>) {
        for namespace in namespaces {
            self.enqueue(self.enforcement.application_keys(namespace), Priority::Urgent);
        }
    }

    fn enqueue(&self, keys: BTreeSet<ObjectKey>, priority: Priority) {
        if !self.can_reconcile() {
            return;
        }
        for key in keys {
            if let Err(error) = self.queue.add(key, priority) {
                tracing::warn!(%error, "an object is reconciled later, within an hour");
            }
        }
    }

    /// Whether all kinds that reconciling depends on are indexed. Before that, objects that are not
    /// listed yet would be taken for missing.
    fn can_reconcile(&self) -> bool {
        !self.pending_kinds.borrow().iter().any(|kind| RECONCILED_KINDS.contains(kind))
    }

    /// Locks the index. A reader that panicked did not change it.
    fn index_mut(&self) -> RwLockWriteGuard<'_, Index> {
        self.index.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The namespace of an object that decides which pods rules select, or where Services lead.
fn namespace_of_endpoints(object: &Object) -> Option<&String> {
    match object {
        Object::Pod(pod) => pod.metadata.namespace.as_ref(),
        Object::Deployment(deployment) => deployment.metadata.namespace.as_ref(),
        Object::StatefulSet(set) => set.metadata.namespace.as_ref(),
        Object::CronJob(job) => job.metadata.namespace.as_ref(),
        Object::Service(service) => service.metadata.namespace.as_ref(),
        Object::EndpointSlice(slice) => slice.metadata.namespace.as_ref(),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
