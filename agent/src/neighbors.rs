//! Tells each namespace about its neighbors, and announces the requests that wait for it.
//!
//! The object of a namespace is written only if something that it shows has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use std::time::{Duration, Instant};

use kube::ResourceExt as _;
use netenf_analysis::neighbors::{Contacts, Directory, Neighbors, ViewerCopy, Visible};
use netenf_analysis::recorded_traffic::DecodeError;
use netenf_analysis::recorded_traffic::request::Request;
use netenf_api::connection_table::NEIGHBORS;
use netenf_api::metadata::AGENT_VERSION_ANNOTATION;
use netenf_api::{ConnectionTable, ConnectionTableSpec};
use netenf_cluster::Kind;
use netenf_cluster::event::EventRecorder;
use netenf_cluster::lease::Leadership;
use netenf_cluster::writer::{Cause, Writer};
use netenf_derive::declared::shared_clients;
use netenf_objects::Index;
use netenf_proposals::lifecycle::{Decisions, Resource, ResourceKey, ResourceKind};
use tokio::sync::watch;
use tokio::task::block_in_place;
use tokio::time::sleep;

use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;

mod requests;

use requests::Announcements;

/// The shortest time between two comparisons.
const MIN_PAUSE: Duration = Duration::from_secs(1);

/// A pause is so many times as long as the computing before it, which limits its share of the CPU.
const PAUSE_FACTOR: u32 = 20;

/// The longest pause while the API server is unreachable. It starts with [`MIN_PAUSE`] and doubles each
/// time. A write that the API server has refused is repeated after this time too.
const MAX_PAUSE: Duration = Duration::from_mins(1);

/// How often the stored objects are read again, since a promoter may change them.
const RESYNC_INTERVAL: Duration = Duration::from_hours(1);

/// Writes the objects while this replica leads.
pub(crate) struct NeighborWriter {
    pub(crate) cache: SharedObjectCache,
    pub(crate) index: Arc<RwLock<Index>>,
    pub(crate) pending_kinds: watch::Receiver<BTreeSet<Kind>>,
    pub(crate) writer: Writer,
    pub(crate) events: EventRecorder,
    pub(crate) leadership: Leadership,
}

/// What the writer remembers between two comparisons.
#[derive(Default)]
struct State {
    directory: Directory,
    /// The version of what each namespace was told.
    written: BTreeMap<String, u64>,
    /// The namespaces in which the write was refused, each with the time of the next attempt.
    refused: BTreeMap<String, Instant>,
    announcements: Announcements,
    /// Whether something has changed since all namespaces were up to date.
    is_outdated: bool,
    /// The time that the last comparison has computed for.
    cost: Duration,
}

impl NeighborWriter {
    /// Runs until the task is dropped.
    pub(crate) async fn run(self) {
        let mut state = State::default();
        let mut last_resync = Instant::now();
        let mut retry_pause = MIN_PAUSE;
        loop {
            sleep(retry_pause.max(mem::take(&mut state.cost) * PAUSE_FACTOR)).await;
            block_in_place(|| self.read_changes(&mut state));

            // Another leader may have written anything meanwhile.
            let leads = self.leadership.is_held() && self.pending_kinds.borrow().is_empty();
            if !leads || last_resync.elapsed() > RESYNC_INTERVAL {
                state.written.clear();
                state.is_outdated = true;
                last_resync = Instant::now();
            }
            let now = Instant::now();
            for (namespace, _) in state.refused.extract_if(.., |_, retry_at| *retry_at <= now) {
                state.written.remove(&namespace);
                state.is_outdated = true;
            }
            if !leads || !state.is_outdated {
                continue;
            }

            state.is_outdated = !self.update_all(&mut state).await;
            retry_pause =
                if state.is_outdated { MAX_PAUSE.min(retry_pause * 2) } else { MIN_PAUSE };
        }
    }

    fn read_changes(&self, state: &mut State) {
        let changes = mem::take(&mut self.cache.lock().for_neighbors);
        state.is_outdated |= changes.has_outlines;
        for ObjectKey { namespace, name } in changes.keys {
            let proposal = ResourceKey::proposal(namespace, name);
            for key in [proposal.counterpart(), proposal] {
                let contacts = self.resource(&key).as_ref().map(Contacts::of);
                state.is_outdated |= state.directory.set(key, contacts);
            }
        }
    }

    /// Returns false if it had to stop before the last namespace.
    async fn update_all(&self, state: &mut State) -> bool {
        let all = timed(&mut state.cost, || {
            let index = self.index();
            state.directory.visible(&index, &shared_clients(&index))
        });
        state.written.retain(|namespace, _| all.contains_key(namespace));
        state.announcements.retain(|namespace| all.contains_key(namespace));

        for (namespace, visible) in &all {
            if state.written.get(namespace) == Some(&visible.version) {
                continue;
            }

            let (spec, waiting) = self.build(namespace, visible, &mut state.cost);
            match self.write(namespace, spec).await {
                Ok(()) | Err(Cause::NamespaceTerminating) => {
                    state.written.insert(namespace.clone(), visible.version);
                    state.announcements.publish(namespace, &waiting, &self.cache, &self.events);
                }
                Err(Cause::NotLeading | Cause::Unreachable(_)) => return false,
                Err(cause) => {
                    // The writer of the connection tables reports that the role lacks this kind.
                    if !matches!(cause, Cause::Forbidden(_)) {
                        tracing::warn!(namespace, %cause, "cannot tell a namespace about its neighbors");
                    }
                    state.written.insert(namespace.clone(), visible.version);
                    state.refused.insert(namespace.clone(), Instant::now() + MAX_PAUSE);
                }
            }
        }
        true
    }

    /// What a namespace is told, and the requests that wait for it.
    fn build(
        &self,
        namespace: &str,
        visible: &Visible,
        cost: &mut Duration,
    ) -> (ConnectionTableSpec, Vec<Request>) {
        timed(cost, || {
            // Whole objects are large, so only one is decompressed at a time.
            // The index is not locked together with the cache.
            let objects = visible.objects.iter().filter_map(|key| self.resource(key));
            let copy = |object| ViewerCopy::new(&object, namespace, visible, &self.index());
            let copies: Vec<_> = objects.map(copy).collect();
            let policies =
                if visible.has_requests { self.policies_in(namespace) } else { Vec::new() };

            let index = self.index();
            let neighbors = Neighbors::new(namespace, visible, copies, &index);
            let waiting = requests::find_waiting(namespace, policies, &neighbors, &index);
            (neighbors.encode(), waiting)
        })
    }

    async fn write(&self, namespace: &str, spec: ConnectionTableSpec) -> Result<(), Cause> {
        let stored = self.writer.read::<ConnectionTable>(namespace, NEIGHBORS).await?;
        if !self.leadership.is_held() {
            return Err(Cause::NotLeading);
        }

        let mut table = stored
            .clone()
            .unwrap_or_else(|| ConnectionTable::new(NEIGHBORS, ConnectionTableSpec::default()));
        table.spec = spec;
        table.metadata.namespace = Some(namespace.to_owned());
        let version = env!("CARGO_PKG_VERSION").to_owned();
        table.annotations_mut().insert(AGENT_VERSION_ANNOTATION.to_owned(), version);

        let written = match stored {
            None => self.writer.create(&table).await,
            Some(stored) if stored.spec == table.spec && stored.metadata == table.metadata => {
                return Ok(());
            }
            Some(stored) if stored.spec.version > table.spec.version => {
                tracing::warn!(
                    namespace,
                    error = %DecodeError::Version(stored.spec.version),
                    "leaving the table of neighbors as it is; upgrade the agent, or delete the table"
                );
                return Ok(());
            }
            Some(_) => self.writer.replace(&table).await,
        };
        written.map(drop).map_err(|error| error.cause)
    }

    fn index(&self) -> RwLockReadGuard<'_, Index> {
        self.index.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// A request is announced only once, so it needs its reason before the status has it.
    fn resource(&self, key: &ResourceKey) -> Option<Resource> {
        let name = ObjectKey::new(&key.namespace, &key.name);
        let stored = match key.kind {
            ResourceKind::Policy => self.cache.lock().policy(&name).map(Resource::from),
            ResourceKind::Proposal => self.cache.lock().proposal(&name).map(Resource::from),
        };
        stored.map(Decisions::applied)
    }

    fn policies_in(&self, namespace: &str) -> Vec<Resource> {
        let cache = self.cache.lock();
        let keys = cache.outlines_in(namespace).map(|(key, _)| key);
        keys.filter_map(|key| cache.policy(key))
            .map(Resource::from)
            .map(Decisions::applied)
            .collect()
    }
}

/// Runs a long computation, and adds its time to `cost`.
fn timed<T>(cost: &mut Duration, compute: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = block_in_place(compute);
    *cost += start.elapsed();
    result
}
