//! Metrics of the enforcer. `docs/reference/enforcer.md` describes them.

use std::time::Duration;

use netenf_policy::Protocol;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use super::header::Header;
use super::queue::Statistics;

/// The metrics of an [`Enforcer`](super::Enforcer).
#[derive(Debug, Clone)]
pub struct Metrics {
    packets: Family<PacketLabels, Counter>,
    packet_duration: Histogram,
    pub(super) held: Gauge,
    queued: Gauge,
    queue_drops: Counter,
    tuples: Gauge,
    selected: Gauge,
    update_duration: Histogram,
    repairs: Counter,
    answers: Counter,
    damaged_names: Counter,
    unenforced: Counter,
}

/// What became of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Accepted,
    Denied,
    /// It was dropped since it may belong to a pod that is not known.
    UnknownPod,
    Malformed,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PacketLabels {
    protocol: &'static str,
    family: &'static str,
    verdict: &'static str,
}

impl Outcome {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Accepted => "accepted",
            Self::Denied => "denied",
            Self::UnknownPod => "unknown_pod",
            Self::Malformed => "malformed",
        }
    }
}

impl Metrics {
    /// Registers the metrics.
    pub fn new(registry: &mut Registry) -> Self {
        let registry = registry.sub_registry_with_prefix("node");
        let metrics = Self {
            packets: Family::default(),
            packet_duration: Histogram::new(exponential_buckets(0.000_005, 2.0, 12)),
            held: Gauge::default(),
            queued: Gauge::default(),
            queue_drops: Counter::default(),
            tuples: Gauge::default(),
            selected: Gauge::default(),
            update_duration: Histogram::new(exponential_buckets(0.001, 2.0, 12)),
            repairs: Counter::default(),
            answers: Counter::default(),
            damaged_names: Counter::default(),
            unenforced: Counter::default(),
        };
        registry.register("packets", "Packets that got a verdict", metrics.packets.clone());
        for (name, help, histogram) in [
            ("packet_duration_seconds", "Time to handle a packet", &metrics.packet_duration),
            ("update_duration_seconds", "Time to put a change in force", &metrics.update_duration),
        ] {
            registry.register(name, help, histogram.clone());
        }
        for (name, help, gauge) in [
            ("held_packets", "Packets that wait for the address of a new pod", &metrics.held),
            ("queued_packets", "Packets that wait for a verdict", &metrics.queued),
            ("known_tuples", "Tuples that the kernel accepts by itself", &metrics.tuples),
            (
                "selected_addresses",
                "Addresses of pods whose packets are checked",
                &metrics.selected,
            ),
        ] {
            registry.register(name, help, gauge.clone());
        }
        for (name, help, counter) in [
            ("queue_drops", "Packets that a full queue dropped", &metrics.queue_drops),
            ("repairs", "Times that changed rules were restored", &metrics.repairs),
            ("dns_answers", "DNS answers that were cached", &metrics.answers),
            ("damaged_names", "Lines of saved names that were discarded", &metrics.damaged_names),
            ("unenforced_connections", "Denied connections that passed", &metrics.unenforced),
        ] {
            registry.register(name, help, counter.clone());
        }
        metrics
    }

    /// Counts lines of saved names that could not be restored.
    pub(super) fn count_damaged_names(&self, lines: usize) {
        self.damaged_names.inc_by(lines.try_into().unwrap_or(u64::MAX));
    }

    /// Counts a packet; `header` is `None` if it cannot be read.
    pub(super) fn count(&self, header: Option<Header>, outcome: Outcome) {
        let protocol = header.and_then(Header::policy_protocol).map_or("other", Protocol::name);
        let family = match header {
            Some(header) if header.source.is_ipv4() => "IPv4",
            Some(_) => "IPv6",
            None => "unknown",
        };
        self.packets
            .get_or_create(&PacketLabels { protocol, family, verdict: outcome.name() })
            .inc();
    }

    pub(super) fn observe_packet(&self, duration: Duration) {
        self.packet_duration.observe(duration.as_secs_f64());
    }

    pub(super) fn observe_update(&self, duration: Duration, selected: usize) {
        self.update_duration.observe(duration.as_secs_f64());
        self.selected.set(selected.try_into().unwrap_or(i64::MAX));
    }

    pub(super) fn set_kernel_state(&self, tuples: usize, queues: Statistics) {
        self.tuples.set(tuples.try_into().unwrap_or(i64::MAX));
        self.queued.set(queues.waiting.try_into().unwrap_or(i64::MAX));
        self.queue_drops.inc_by(queues.dropped.saturating_sub(self.queue_drops.get()));
    }

    pub(super) fn count_unenforced(&self, connections: u64) {
        self.unenforced.inc_by(connections);
    }

    pub(super) fn count_repair(&self) {
        self.repairs.inc();
    }

    pub(super) fn count_answer(&self) {
        self.answers.inc();
    }
}
