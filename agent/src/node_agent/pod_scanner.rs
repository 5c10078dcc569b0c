//! Decides when this node's pods are looked up in `/proc`, and which of them the other nodes learn of.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use netenf_node::LocalPods;
use netenf_policy::cluster::PodAddresses;
use tokio::time::Instant;

/// The pauses while a pod lacks its address, and otherwise. A runtime needs longer than the first from
/// a pod's sandbox to its first container.
const SHORT_PAUSE: Duration = Duration::from_millis(10);
const LONG_PAUSE: Duration = Duration::from_secs(2);

/// A pause is this multiple of a scan, so that a pod that never starts costs little.
const PAUSE_FACTOR: u32 = 30;

/// How long a pod stays announced after the API server has its address, since other watches may lag.
const LINGER: Duration = Duration::from_secs(10);

/// Does nothing without a folder.
pub(super) struct PodScanner {
    pods: Option<LocalPods>,
    scanned: Instant,
    /// Of the last two scans. The shorter counts, since one may have been interrupted.
    durations: [Duration; 2],
    starting: PodAddresses,
    /// What the other nodes get.
    pub(super) announced: PodAddresses,
    last_starting: BTreeMap<String, Instant>,
    has_failed: bool,
}

impl PodScanner {
    pub(super) fn new(proc: Option<PathBuf>) -> Self {
        Self {
            pods: proc.map(LocalPods::new),
            scanned: Instant::now(),
            durations: [Duration::ZERO; 2],
            starting: PodAddresses::new(),
            announced: PodAddresses::new(),
            last_starting: BTreeMap::new(),
            has_failed: false,
        }
    }

    /// When [`Self::scan`] is due.
    pub(super) fn due(&self) -> Instant {
        let duration = self.durations[0].min(self.durations[1]);
        let is_urgent = self.pods.is_some() && self.starting.values().any(Vec::is_empty);
        self.scanned
            + if is_urgent {
                (duration * PAUSE_FACTOR).clamp(SHORT_PAUSE, LONG_PAUSE)
            } else {
                LONG_PAUSE
            }
    }

    /// Only the first of several failures in a row is logged.
    pub(super) fn scan(&mut self) -> PodAddresses {
        let start = Instant::now();
        let found = self
            .pods
            .as_mut()
            .map(|pods| pods.scan(|uid| self.starting.contains_key(uid)))
            .transpose();
        (self.scanned, self.durations) = (Instant::now(), [start.elapsed(), self.durations[0]]);
        if let (Err(error), false) = (&found, self.has_failed) {
            tracing::warn!(%error, "cannot read --proc-root, so new pods wait for the API server");
        }
        self.has_failed = found.is_err();
        self.announce();
        found.ok().flatten().unwrap_or_default()
    }

    /// Takes the pods for which the API server has no address, with those that were found.
    pub(super) fn set_starting(&mut self, starting: PodAddresses) {
        self.starting = starting;
        self.announce();
    }

    fn announce(&mut self) {
        self.announced.extend(self.starting.clone());
        self.last_starting.extend(self.starting.keys().map(|uid| (uid.clone(), Instant::now())));
        self.last_starting.retain(|_, time| time.elapsed() < LINGER);
        self.announced
            .retain(|uid, addresses| !addresses.is_empty() && self.last_starting.contains_key(uid));
    }
}
