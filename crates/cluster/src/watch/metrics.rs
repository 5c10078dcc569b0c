//! Metrics of the watches.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use crate::kind::Kind;

/// The metrics of [`Watches`](super::Watches). Each has a series for every kind from the start, so
/// that none is missing instead of zero.
#[derive(Debug, Clone, Default)]
pub struct Metrics {
    /// The kinds that are watched.
    pub(super) kinds: Vec<Kind>,
    pub(super) changes: Family<KindLabel, Counter>,
    pub(super) lists: Family<KindLabel, Counter>,
    pub(super) errors: Family<KindLabel, Counter>,
    pub(super) unreadable: Family<KindLabel, Counter>,
    pub(super) synced: Family<KindLabel, Gauge>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(super) struct KindLabel {
    resource: String,
}

// === impl KindLabel ===

impl KindLabel {
    pub(super) fn new(kind: Kind) -> Self {
        Self { resource: kind.to_string() }
    }
}

// === impl Metrics ===

impl Metrics {
    /// Registers the metrics for watches of all kinds.
    pub fn new(registry: &mut Registry) -> Self {
        Self::for_kinds(registry, Kind::all().collect())
    }

    /// Registers the metrics for watches of only these kinds.
    pub fn for_kinds(registry: &mut Registry, kinds: Vec<Kind>) -> Self {
        let metrics = Self { kinds, ..Self::default() };
        for kind in metrics.kinds.iter().copied().map(KindLabel::new) {
            for family in [&metrics.changes, &metrics.lists, &metrics.errors, &metrics.unreadable] {
                drop(family.get_or_create(&kind));
            }
            drop(metrics.synced.get_or_create(&kind));
        }
        registry.register(
            "watch_changes",
            "Objects that watches reported as new, changed or deleted",
            metrics.changes.clone(),
        );
        registry.register(
            "watch_lists",
            "Complete lists of a kind, at the start and when a watch could not be resumed",
            metrics.lists.clone(),
        );
        registry.register(
            "watch_errors",
            "Failed requests to list or watch a kind; each is retried",
            metrics.errors.clone(),
        );
        registry.register(
            "watch_unreadable_objects",
            "Objects of a kind that could not be parsed, each time one was reported",
            metrics.unreadable.clone(),
        );
        registry.register(
            "watch_synced",
            "1 while all objects of the kind were received and the watch works",
            metrics.synced.clone(),
        );
        metrics
    }
}
