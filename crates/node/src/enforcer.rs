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
//! | `worker`, `held_packets`, `queue`, `header` | packets that wait for a verdict |
//! | `answers`, `name_rules` | DNS answers, for rules with domain names |
//! | `denials`, `metrics` | what is reported |

use std::io;
use std::net::IpAddr;
use std::ops::Range;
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
mod denials;
#[doc(hidden)]
pub mod fuzzing;
mod header;
mod held_packets;
mod mark;
mod metrics;
mod name_rules;
mod nftables;
mod queue;
mod ruleset;
mod table;
mod view;
mod worker;

pub use denials::Denials;
use mark::Generation;
pub use metrics::Metrics;
use queue::{Purpose, Queue};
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

/// The settings of an [`Enforcer`].
#[derive(Debug, Clone)]
pub struct Config {
    /// The name of this node. Only the policies of its pods are enforced.
    pub node: Arc<str>,
    /// What happens to packets that get no verdict.
    pub failure: FailureMode,
    /// Whether a change also applies to connections that are open.
    pub is_strict: bool,
    /// The numbers of the queues for packets. The next two are for DNS answers and for floods.
    pub queues: Range<u16>,
    /// The longest time that a packet waits for the address of a starting pod.
    pub new_pod_timeout: Duration,
    /// The DNS servers whose answers count for rules with domain names.
    pub resolvers: Vec<IpAddr>,
}

/// What happens to a packet while no agent runs, or while its pod is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureMode {
    /// It passes.
    Open,
    /// It is dropped.
    Closed,
}

/// Why policies cannot be enforced.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The process may not change rules.
    #[error("cannot change the node's rules; the agent needs the capability NET_ADMIN")]
    Privilege,
    /// The self-test failed.
    #[error("the kernel lacks {0}; load its module, or use another kernel")]
    MissingFeature(&'static str),
    /// A bridge would make the kernel drop packets instead of queueing them.
    #[error(
        "the bridge {0} is promiscuous, so new connections between its pods cannot be checked; set \
         promiscMode to false in the CNI configuration, and give tcpdump -p"
    )]
    PromiscuousBridge(String),
    /// A queue cannot be opened.
    #[error(
        "cannot read the queue {number}; if another program reads it, set another --nfqueue-id"
    )]
    Queue {
        /// The number of the queue.
        number: u16,
        /// The kernel's answer.
        source: io::Error,
    },
    /// The kernel refused a request.
    #[error("cannot update the nftables table netenf")]
    Table(#[source] io::Error),
    /// A thread that reads a queue cannot start, or has ended.
    #[error("cannot read packets")]
    Worker(#[source] io::Error),
}

/// Keeps the node's rules and the verdicts of its workers up to date with an [`Engine`].
///
/// The rules stay in the kernel when it is dropped; see [`remove_rules`].
pub struct Enforcer {
    shared: Arc<Shared>,
    table: Table,
    /// Empty until the first call of [`Self::publish`].
    workers: Vec<JoinHandle<io::Error>>,
    kernel: Kernel,
    /// The networks of promiscuous bridges, if they fail open.
    unchecked: Vec<IpNet>,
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

impl Config {
    fn dns_queue(&self) -> u16 {
        self.queues.end
    }

    fn flood_queue(&self) -> u16 {
        self.queues.end + 1
    }

    /// The numbers of the queues whose packets get a verdict.
    fn verdict_queues(&self) -> impl Iterator<Item = u16> {
        self.queues.clone().chain([self.flood_queue()])
    }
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
            view: RwLock::new(View::empty(
                config.node.clone(),
                table.earlier_generation.unwrap_or_else(Generation::random),
                names,
            )),
            tuples: Mutex::default(),
            started: Instant::now(),
            config,
            denials,
            metrics,
        };
        Ok(Self {
            shared: Arc::new(shared),
            table,
            workers: Vec::new(),
            kernel: Kernel::Unknown,
            unchecked,
        })
    }

    /// Changes the engine. DNS answers wait meanwhile.
    pub fn change<T>(&self, change: impl FnOnce(&mut Engine) -> T) -> T {
        change(&mut lock(&self.shared.engine))
    }

    /// Whether an earlier process left its rules on this node.
    pub fn has_earlier_rules(&self) -> bool {
        self.table.earlier_generation.is_some()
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
        let mut engine = lock(&shared.engine);
        let mut next = shared.view().next(&mut engine, pod_ranges);
        Arc::make_mut(&mut next.diverted).unchecked.clone_from(&self.unchecked);
        let previous = std::mem::replace(&mut *shared.view_mut(), next.clone());
        drop(engine);
        for address in previous.released_addresses(&next) {
            next.names.release(address, SystemTime::now());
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
        if self.workers.is_empty() {
            self.workers = start_workers(&shared)?;
        }
        self.table.update(&next, revoked.as_deref()).map_err(Error::Table)?;
        self.kernel = Kernel::Current;
        next.names.set_queued(next.diverted.has_names);
        shared.metrics.observe_update(started.elapsed(), next.diverted.selected.len());
        Ok(())
    }

    /// Does the periodic work. Returns whether [`Self::publish`] must be called now: a change waits,
    /// somebody changed the rules or a bridge, or the set of known tuples is full.
    ///
    /// # Errors
    /// If a worker has ended.
    pub fn maintain(&mut self) -> Result<bool, Error> {
        if let Some(position) = self.workers.iter().position(JoinHandle::is_finished) {
            let cause = self.workers.swap_remove(position).join();
            return Err(Error::Worker(cause.unwrap_or_else(|_| io::Error::other("a panic"))));
        }
        let shared = &self.shared;
        let expired_by = shared.started.elapsed().saturating_sub(NAME_RETENTION);
        lock(&shared.engine).remove_expired_names(expired_by);
        let tuples = lock(&shared.tuples).len();
        shared.metrics.set_kernel_state(
            tuples,
            queue::statistics(&shared.config.verdict_queues().collect::<Vec<_>>()),
        );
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
        bypass.or_else(|| check_bridges().err().map(|error| error.to_string()))
    }
}

impl Shared {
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

/// A promiscuous bridge passes a copy of each packet up to the node. The kernel queues no packet whose
/// new connection is shared with a copy.
fn check_bridges() -> Result<(), Error> {
    host::promiscuous_bridges().pop().map_or(Ok(()), |name| Err(Error::PromiscuousBridge(name)))
}

fn unchecked_networks(config: &Config) -> Vec<IpNet> {
    if config.failure == FailureMode::Closed {
        return Vec::new();
    }
    let bridges = host::promiscuous_bridges();
    let networks = bridges.iter().flat_map(|bridge| host::networks_of(bridge));
    networks.filter(|network| !view::LINK_LOCAL.contains(network)).collect()
}

/// Starts a thread for each queue. They run until the process ends.
fn start_workers(shared: &Arc<Shared>) -> Result<Vec<JoinHandle<io::Error>>, Error> {
    let config = &shared.config;
    let start = |number| {
        let (purpose, run): (_, fn(&Shared, Queue) -> io::Error) = if number == config.dns_queue() {
            (Purpose::Answers, answers::run)
        } else {
            (Purpose::Verdicts, worker::run)
        };
        let queue =
            Queue::open(number, purpose).map_err(|source| Error::Queue { number, source })?;
        let (shared, name) = (Arc::clone(shared), format!("queue-{number}"));
        thread::Builder::new().name(name).spawn(move || run(&shared, queue)).map_err(Error::Worker)
    };
    config.verdict_queues().chain([config.dns_queue()]).map(start).collect()
}

/// Ignores a panic of another thread: [`Enforcer::maintain`] reports it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
