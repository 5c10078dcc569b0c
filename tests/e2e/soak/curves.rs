//! The measurements of a soak test, and whether they are flat.
//!
//! The first third of a run is the warm-up. A curve rises if the median of its last third is above
//! that of the second by more than a tenth and the curve's noise. A curve that has dips is compared
//! with the highest value of the second third.

use std::time::Duration;

use rstest::rstest;

/// The agent after one round. Counters are totals since its start.
#[derive(Default)]
pub(super) struct Sample {
    seconds: u64,
    memory_kib: u64,
    edges: u64,
    queued: u64,
    flows: u64,
    /// Writes that happen at fixed intervals.
    periodic_writes: u64,
    other_writes: u64,
    /// Flows, violations, changes and packets that were dropped, and writes without permission.
    pub(super) losses: u64,
    node_agents: NodeAgents,
}

/// The sums of all node agents that enforce.
#[derive(Default)]
struct NodeAgents {
    memory_kib: u64,
    waiting_packets: u64,
    selected_addresses: u64,
}

pub(super) struct Curve {
    name: &'static str,
    noise: u64,
    /// Whether a round can be far below the usual value.
    has_dips: bool,
    /// Takes the samples before and after a round.
    value: fn(&Sample, &Sample) -> u64,
}

pub(super) const OF_CONTROLLER: [Curve; 4] = [
    Curve { name: "RSS in KiB", noise: 1024, has_dips: false, value: |_, now| now.memory_kib },
    Curve {
        name: "queued objects and log records",
        noise: 5,
        has_dips: false,
        value: |_, now| now.queued,
    },
    Curve {
        name: "API writes per round",
        noise: 15,
        has_dips: false,
        value: |old, now| now.other_writes - old.other_writes,
    },
    Curve {
        name: "periodic API writes per minute",
        noise: 30,
        // While Relay restarts, no flows arrive whose counts would be written.
        has_dips: true,
        value: |old, now| {
            (now.periodic_writes - old.periodic_writes) * 60 / (now.seconds - old.seconds).max(1)
        },
    },
];

pub(super) const OF_NODE_AGENTS: [Curve; 3] = [
    Curve {
        name: "RSS of both node agents in KiB",
        noise: 1024,
        has_dips: false,
        value: |_, now| now.node_agents.memory_kib,
    },
    Curve {
        name: "waiting packets",
        noise: 5,
        has_dips: false,
        value: |_, now| now.node_agents.waiting_packets,
    },
    Curve {
        name: "addresses in the kernel's sets",
        noise: 4,
        has_dips: false,
        value: |_, now| now.node_agents.selected_addresses,
    },
];

/// The names of the curves that rise.
pub(super) fn rising(curves: &[Curve], samples: &[Sample]) -> Vec<&'static str> {
    let rises = |curve: &&Curve| {
        let values = curve.values(samples);
        let [_, second, last] = thirds(&values);
        let usual = if curve.has_dips { *second.iter().max().unwrap() } else { median(second) };
        median(last) > usual + usual / 10 + curve.noise
    };
    curves.iter().filter(rises).map(|curve| curve.name).collect()
}

/// One line for each round.
pub(super) fn to_csv(curves: &[Curve], samples: &[Sample]) -> String {
    let line = |pair: &[Sample]| {
        let value = |curve: &Curve| (curve.value)(&pair[0], &pair[1]).to_string();
        let values: Vec<String> = curves.iter().map(value).collect();
        format!("{},{},{},{}\n", pair[1].seconds, pair[1].flows, pair[1].edges, values.join(","))
    };
    let lines: String = samples.windows(2).map(line).collect();
    let names: Vec<&str> = curves.iter().map(|curve| curve.name).collect();
    format!("seconds,flows,edges,{}\n{lines}", names.join(","))
}

/// A Markdown table with a row for each curve.
pub(super) fn to_table(curves: &[Curve], samples: &[Sample]) -> String {
    let rows = curves.iter().map(|curve| {
        let values = curve.values(samples);
        let ([first, second, last], maximum) =
            (thirds(&values).map(median), *values.iter().max().unwrap());
        let bar = |part| {
            "▁▂▃▄▅▆▇█".chars().nth((median(part) * 7).div_ceil(maximum.max(1)).try_into().unwrap())
        };
        let bars: String = values.chunks(values.len().div_ceil(30)).filter_map(bar).collect();
        format!("| {} | `{bars}` | {first} | {second} | {last} | {maximum} |\n", curve.name)
    });
    let (rounds, end) = (samples.len() - 1, samples.last().unwrap());
    format!(
        "{rounds} rounds, {} flows and {} new edges in {} s.\n\n\
         | | curve from 0 | median: first third | second | last | maximum |\n|---|---|---|---|---|---|\n{}",
        end.flows - samples[0].flows,
        end.edges - samples[0].edges,
        end.seconds,
        rows.collect::<String>()
    )
}

// === impl Sample ===

impl Sample {
    pub(super) fn new(elapsed: Duration, memory_kib: u64, metrics: &str) -> Self {
        let total = |name| sum(metrics, name, "");
        let writes = |kind| sum(metrics, "api_writes_total", &format!("kind=\"{kind}\""));
        let periodic_writes = ["Lease", "FlowSource", "ConfigMap"].into_iter().map(writes).sum();
        Self {
            seconds: elapsed.as_secs(),
            memory_kib,
            edges: total("edges"),
            queued: total("queue_depth") + total("telemetry_records_waiting"),
            flows: total("flows_received"),
            periodic_writes,
            other_writes: total("api_writes_total") - periodic_writes,
            losses: total("flows_lost")
                + total("violations_dropped")
                + total("queue_refused_total")
                + sum(metrics, "api_writes_total", "Forbidden"),
            node_agents: NodeAgents::default(),
        }
    }

    pub(super) fn with_node_agent(mut self, memory_kib: u64, metrics: &str) -> Self {
        let total = |name| sum(metrics, name, "");
        self.node_agents.memory_kib += memory_kib;
        self.node_agents.waiting_packets +=
            total("node_queued_packets") + total("node_held_packets");
        self.node_agents.selected_addresses += total("node_selected_addresses");
        self.losses += total("node_queue_drops_total");
        self
    }
}

// === impl Curve ===

impl Curve {
    fn values(&self, samples: &[Sample]) -> Vec<u64> {
        samples.windows(2).map(|pair| (self.value)(&pair[0], &pair[1])).collect()
    }
}

/// Adds up the series of `netenf_NAME` that have `label`.
fn sum(metrics: &str, name: &str, label: &str) -> u64 {
    let name = format!("netenf_{name}");
    let series = metrics.lines().filter(|line| line.split(['{', ' ']).next() == Some(&name));
    assert!(series.clone().next().is_some(), "there is no metric {name}");
    let value = |line: &str| line.rsplit(' ').next().unwrap().parse::<u64>().unwrap();
    series.filter(|line| line.contains(label)).map(value).sum()
}

fn thirds(values: &[u64]) -> [&[u64]; 3] {
    [0, 1, 2].map(|third| &values[values.len() * third / 3..values.len() * (third + 1) / 3])
}

fn median(values: &[u64]) -> u64 {
    let mut sorted = values.to_vec();
    sorted.sort_unstable();
    sorted[(sorted.len() - 1) / 2]
}

#[rstest]
#[case::flat([30, 30, 30, 30, 30, 30, 30], &[])]
#[case::warm_up([10, 15, 25, 30, 30, 31, 31], &[])]
#[case::one_peak([30, 30, 30, 30, 30, 60, 30], &[])]
#[case::leak([30, 33, 36, 39, 42, 45, 48], &["RSS in KiB"])]
fn only_lasting_growth_is_rising(#[case] mebibytes: [u64; 7], #[case] expected: &[&str]) {
    let samples = mebibytes.map(|size| Sample { memory_kib: size * 1024, ..Sample::default() });
    assert_eq!(rising(&OF_CONTROLLER, &samples), expected);
}

#[rstest]
#[case::one_dip([68, 70, 75, 35, 73, 79], &[])]
#[case::two_dips([35, 70, 35, 70, 73, 79], &[])]
#[case::second_writer([68, 70, 75, 35, 140, 140], &["periodic API writes per minute"])]
fn the_end_of_a_dip_is_no_growth(#[case] per_minute: [u64; 6], #[case] expected: &[&str]) {
    let after = |minutes: usize| Sample {
        seconds: 60 * minutes as u64,
        periodic_writes: per_minute[..minutes].iter().sum(),
        ..Sample::default()
    };
    assert_eq!(rising(&OF_CONTROLLER, &[0, 1, 2, 3, 4, 5, 6].map(after)), expected);
}
