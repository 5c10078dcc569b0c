//! Enforces policies on the pods of this node, with nftables and NFQUEUE.
//!
//! ```text
//! packet ─► connection marked with this generation? ── yes ─► passes
//!              │ no
//!              ▼
//!           tuple in the set of known tuples? ──────── yes ─► marked, passes
//!              │ no
//!              ▼
//!           queue ─► worker: the engine's verdict ─► dropped, or marked and added to the set
//! ```
//!
//! A tuple is a client, a server, a protocol and the server's port. Each change of the cluster
//! starts a new generation, and removes the tuples that are now denied in the same transaction. So
//! the next packet of every open connection is checked again, mostly in the kernel.
//!
//! | module | content |
//! |---|---|
//! | `view` | the verdict on a packet, and which pods are diverted |
//! | `ruleset`, `mark` | the chains of the table, and the bits by which they talk to the workers |
//! | `table`, `nftables` | the table in the kernel, and the messages that change it |
//! | `worker`, `held_packets`, `queue`, `queue_plan`, `header` | packets that wait for a verdict |
//! | `answers`, `name_rules`, `saved_names` | DNS answers, for rules with domain names |
//! | `handover` | two agents on a node during an upgrade |
//! | `denials`, `fail_open`, `metrics` | what is reported |

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant, SystemTime};

use foldhash::HashSet;
use ipnet::IpNet;
use netenf_policy::dns::{CacheScope, CacheSettings};
use netenf_policy::{Cluster, DomainCache, Engine, Packet};

use crate::dns::Names;
use crate::host;

mod answers;
mod config;
mod denials;
mod fail_open;
#[doc(hidden)]
pub mod fuzzing;
mod handover;
mod header;
mod held_packets;
mod mark;
mod metrics;
mod name_rules;
mod queue;
mod queue_plan;
mod ruleset;
mod saved_names;
mod table;
mod view;
mod worker;

pub use config::{Config, Error, FailureMode};
pub use denials::Denials;
use handover::Handover;
use mark::Generation;
pub use mark::MarkMask;
pub use metrics::Metrics;
use queue::{Purpose, Queue};
use queue_plan::QueuePlan;
use table::Table;
use view::View;

/// The most tuples that the kernel knows. At the limit it forgets all, and learns them again.
const MAX_TUPLES: usize = 65_536;

/// The most tuples that are removed one by one. More are removed by emptying the sets.
const MAX_REVOKED: usize = 1000;

/// How long an expired domain name still counts for connections that are open.
const NAME_RETENTION: Duration = Duration::from_hours(1);

/// The most pairs of a domain name and an address that are cached.
const MAX_NAME_ENTRIES: usize = 32_768;

/// The time in which an agent that was replaced saves its last names.
const NAMES_DELAY: Duration = Duration::from_secs(3);

/// Keeps the node's rules and the verdicts of its workers up to date with an [`Engine`].
///
/// The rules stay in the kernel when it is dropped; see [`remove_rules`].
pub struct Enforcer {
    shared: Arc<Shared>,
    table: Table,
    /// `None` until the first call of [`Self::publish`].
    workers: Option<Workers>,
    kernel: Kernel,
    /// The networks of promiscuous bridges, if they fail open.
    unchecked: Vec<IpNet>,
    /// Another program's table with a flowtable.
    offloading_table: Option<String>,
}

/// A thread for each queue. They run until the process ends.
struct Workers {
    queues: QueuePlan,
    threads: Vec<JoinHandle<io::Error>>,
    handover: Handover,
}

/// When the kernel must check its open connections again.
///
/// Each transaction makes other users of nftables, such as kube-proxy, repeat the one that they have
/// begun. So the changes of pods all over the cluster must not cause one each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Urgency {
    /// At once.
    Now,
    /// At once if a known tuple or a pod of this node is affected, and otherwise after the next
    /// [`Enforcer::maintain`].
    Soon,
}

/// What the kernel has of the last view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kernel {
    Current,
    /// Everything but a new generation.
    Behind,
    Unknown,
}

/// What the enforcer and its threads use. Locks are taken in the order of the fields.
struct Shared {
    config: Config,
    engine: Mutex<Engine>,
    /// A worker holds it until the kernel has its verdict. So no verdict of an older generation is
    /// on its way once it is replaced.
    view: RwLock<View>,
    /// Every tuple that the kernel may know.
    tuples: Mutex<HashSet<Packet>>,
    denials: Denials,
    metrics: Metrics,
    /// The start of the engine's time.
    started: Instant,
}

/// Removes all rules of an enforcer from this node. It is no error if there are none.
///
/// # Errors
/// If the kernel refuses it.
pub fn remove_rules() -> Result<(), Error> {
    table::remove()
}

/// Whether an enforcer has ended and left its rules on this node.
pub fn has_abandoned_rules() -> bool {
    has_rules() && !has_running_writer()
}

/// Whether an enforcer has rules on this node.
pub fn has_rules() -> bool {
    table::read_stamp().is_some()
}

impl Enforcer {
    /// Checks that the kernel has every feature that is needed. No packet is affected yet.
    ///
    /// # Errors
    /// Names the missing feature or privilege.
    pub fn new(
        config: Config,
        denials: Denials,
        names: Names,
        metrics: Metrics,
    ) -> Result<Self, Error> {
        let table = Table::open(&config)?;
        let unchecked = unchecked_networks(&config);
        let dns = DomainCache::new(CacheSettings {
            scope: CacheScope::Pod,
            max_entries: MAX_NAME_ENTRIES,
            resolvers: config.resolvers.iter().copied().collect(),
            ..CacheSettings::default()
        });
        let shared = Shared {
            engine: Mutex::new(Engine::new(Cluster { dns, ..Cluster::default() })),
            view: RwLock::new(View::empty(config.node.clone(), Generation::random(), names)),
            tuples: Mutex::default(),
            started: Instant::now(),
            config,
            denials,
            metrics,
        };
        Ok(Self {
            shared: Arc::new(shared),
            table,
            workers: None,
            offloading_table: None,
            kernel: Kernel::Unknown,
            unchecked,
        })
    }

    /// Changes the engine. DNS answers wait meanwhile.
    pub fn change<T>(&self, change: impl FnOnce(&mut Engine) -> T) -> T {
        change(&mut lock(&self.shared.engine))
    }

    /// Whether another agent may run on this node, so that [`Self::check_writer`] is urgent.
    pub fn is_handing_over(&self) -> bool {
        self.workers.as_ref().is_some_and(|workers| workers.handover.is_under_way())
    }

    /// Whether a newer agent had the rules at the last check.
    pub fn is_replaced(&self) -> bool {
        self.workers.as_ref().is_some_and(|workers| workers.handover.is_replaced)
    }

    /// Whether another agent that runs has the rules.
    pub fn is_on_standby(&self) -> bool {
        self.is_replaced() || (self.workers.is_none() && has_running_writer())
    }

    /// Looks who has last written the rules. Returns whether [`Self::publish`] must be called now.
    pub fn check_writer(&mut self) -> bool {
        let Some(Workers { handover, .. }) = &mut self.workers else { return false };
        // A missing table is restored by the maintenance.
        let Some(stamp) = table::read_stamp().or_else(|| self.table.written()) else {
            return false;
        };
        let was_replaced = handover.is_replaced;
        handover.update(stamp.writer, &queue::used_numbers());
        match (was_replaced, handover.is_replaced) {
            (false, true) => tracing::info!("a newer agent has taken over"),
            (true, false) => {
                tracing::warn!("the newer agent has ended; taking over again");
                self.shared.view_mut().generation = stamp.generation.far_ahead();
            }
            (false, false) | (true, true) => {}
        }
        let is_overwritten =
            was_replaced || self.table.written().is_some_and(|written| written != stamp);
        if is_overwritten {
            self.kernel = Kernel::Unknown;
        }
        is_overwritten && !handover.is_replaced
    }

    /// Puts the state of the engine in force. `pod_ranges` are the address ranges of pods, each with
    /// the name of its node.
    ///
    /// # Errors
    /// If a queue cannot be read or the kernel refuses the rules. The next call then replaces all of
    /// them.
    pub fn publish(
        &mut self,
        pod_ranges: &[(Arc<str>, IpNet)],
        urgency: Urgency,
    ) -> Result<(), Error> {
        let (shared, started) = (Arc::clone(&self.shared), Instant::now());
        self.check_writer();
        let mut engine = lock(&shared.engine);
        let mut next = shared.view().next(&mut engine, pod_ranges);
        if self.workers.is_none() {
            shared.continue_earlier_rules(&mut next);
        }
        Arc::make_mut(&mut next.diverted).unchecked.clone_from(&self.unchecked);
        let previous = std::mem::replace(&mut *shared.view_mut(), next.clone());
        let nodes = shared.config.enforcing_nodes(engine.cluster());
        drop(engine);
        shared.denials.fail_open().set_policies(&next, nodes, &shared.metrics);
        for address in previous.released_addresses(&next) {
            next.names.release(address, SystemTime::now());
        }
        if self.is_replaced() {
            return Ok(());
        }
        let revoked = if self.kernel == Kernel::Unknown { None } else { shared.revoke(&next) };
        let can_wait = urgency == Urgency::Soon && next.diverted == previous.diverted;
        if can_wait && revoked.as_ref().is_some_and(Vec::is_empty) {
            self.kernel = Kernel::Behind;
            return Ok(());
        }
        next.generation = next.generation.next();
        let mut view = shared.view_mut();
        view.generation = next.generation;
        if revoked.is_none() {
            lock(&shared.tuples).clear();
        }
        drop(view);
        if std::mem::replace(&mut self.kernel, Kernel::Unknown) == Kernel::Unknown {
            self.table.forget();
        }
        let workers = match &mut self.workers {
            Some(workers) => workers,
            none => none.insert(Workers::start(&shared)?),
        };
        self.table.update(&next, &workers.queues, revoked.as_deref()).map_err(Error::Table)?;
        self.kernel = Kernel::Current;
        next.names.set_queued(next.diverted.has_names);
        shared.metrics.observe_update(started.elapsed(), next.diverted.count_selected());
        Ok(())
    }

    /// Does the periodic work. Returns whether [`Self::publish`] must be called now: a change waits,
    /// somebody changed the rules or a bridge, or the set of known tuples is full.
    ///
    /// # Errors
    /// If a worker has ended.
    pub fn maintain(&mut self) -> Result<bool, Error> {
        self.check_writer();
        self.check_offloading();
        let Some(Workers { queues, threads, handover }) = &mut self.workers else {
            return Ok(false);
        };
        if let Some(position) = threads.iter().position(JoinHandle::is_finished) {
            let cause = threads.swap_remove(position).join();
            return Err(Error::Worker(cause.unwrap_or_else(|_| io::Error::other("a panic"))));
        }
        let shared = &self.shared;
        let expired_by = shared.started.elapsed().saturating_sub(NAME_RETENTION);
        lock(&shared.engine).remove_expired_names(expired_by);
        let tuples = lock(&shared.tuples).len();
        shared.metrics.set_kernel_state(
            tuples,
            queue::statistics(&queues.packets().chain(queues.floods()).collect::<Vec<_>>()),
        );
        if handover.is_replaced {
            return Ok(false);
        }
        if self.kernel != Kernel::Unknown && !self.table.is_intact() {
            tracing::warn!("somebody changed the nftables table netenf; restoring it");
            shared.metrics.count_repair();
            self.kernel = Kernel::Unknown;
        }
        let before = std::mem::replace(&mut self.unchecked, unchecked_networks(&shared.config));
        Ok(before != self.unchecked || self.kernel != Kernel::Current || tuples >= MAX_TUPLES)
    }

    /// The setting of this node by which packets between its pods do not get their verdict, if any.
    pub fn find_obstacle() -> Option<String> {
        let bypass = host::find_bypass().ok().flatten().map(|problem| problem.to_string());
        // Such a bridge passes a copy of each packet up to the node. The kernel queues no packet whose
        // new connection is shared with a copy.
        bypass.or_else(|| {
            let name = host::promiscuous_bridges().pop()?;
            Some(format!(
                "the bridge {name} is promiscuous, so new connections between its pods cannot be \
                 checked; set promiscMode to false in the CNI configuration, and give tcpdump -p"
            ))
        })
    }

    fn check_offloading(&mut self) {
        let found =
            crate::nftables::find_offloading_table().filter(|_| self.shared.config.is_strict);
        if found.is_some() && found != self.offloading_table {
            tracing::warn!(
                table = found,
                "a change of policies does not end offloaded connections; remove the flowtable"
            );
        }
        self.offloading_table = found;
    }
}

impl Workers {
    fn start(shared: &Arc<Shared>) -> Result<Self, Error> {
        let used = queue::used_numbers();
        let queues = QueuePlan::find(shared.config.first_queue, shared.config.queues, &used)
            .ok_or(Error::NoFreeQueues)?;
        let start = |number| {
            let (purpose, run): (_, fn(&Shared, Queue) -> io::Error) = if number == queues.answers()
            {
                (Purpose::Answers, answers::run)
            } else {
                (Purpose::Verdicts, worker::run)
            };
            let queue =
                Queue::open(number, purpose).map_err(|source| Error::Queue { number, source })?;
            let (shared, queues) = (Arc::clone(shared), queues.clone());
            let work = move || {
                queues.bind_thread(number);
                run(&shared, queue)
            };
            thread::Builder::new()
                .name(format!("queue-{number}"))
                .spawn(work)
                .map_err(Error::Worker)
        };
        let threads = queues.all().map(start).collect::<Result<_, _>>()?;
        Ok(Self { handover: Handover::new(queues.answers(), used), queues, threads })
    }
}

impl Shared {
    fn continue_earlier_rules(&self, view: &mut View) {
        let Some(stamp) = table::read_stamp() else { return };
        view.generation = stamp.generation.far_ahead();
        if has_running_writer() {
            self.denials.fail_open().follows_gap = false;
            view.names_due = self.started.elapsed() + NAMES_DELAY;
        }
    }

    /// Takes out the tuples that `view` denies; `None` if the kernel must forget all.
    fn revoke(&self, view: &View) -> Option<Vec<Packet>> {
        // Workers go on adding tuples meanwhile, all of which this view allows.
        let mut known = std::mem::take(&mut *lock(&self.tuples));
        let revoked: Vec<_> = known.extract_if(|tuple| !view.keeps(tuple)).collect();
        let mut tuples = lock(&self.tuples);
        known.extend(tuples.drain());
        *tuples = known;
        (tuples.len() < MAX_TUPLES && revoked.len() <= MAX_REVOKED).then_some(revoked)
    }

    fn view(&self) -> RwLockReadGuard<'_, View> {
        self.view.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn view_mut(&self) -> RwLockWriteGuard<'_, View> {
        self.view.write().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Only for an agent without queues.
fn has_running_writer() -> bool {
    table::read_stamp().is_some_and(|stamp| queue::used_numbers().contains(&stamp.writer))
}

fn unchecked_networks(config: &Config) -> Vec<IpNet> {
    if config.failure == FailureMode::Closed {
        return Vec::new();
    }
    let bridges = host::promiscuous_bridges();
    let networks = bridges.iter().flat_map(|bridge| host::networks_of(bridge));
    networks.filter(|network| !view::LINK_LOCAL.contains(network)).collect()
}

/// Ignores a panic of another thread: [`Enforcer::maintain`] reports it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
