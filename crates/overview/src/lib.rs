//! The whole cluster at once: how exposed its workloads are, what is wrong with its policies, and
//! who talks to whom. `audit` and `map` are views of the one [`Overview`].
//!
//! ```text
//! Input -> Cluster (workloads, compiled policies) ─┬─ Traffic ─┬─ findings ─┐
//!                                                  │           └─ graph ────┼─ Overview
//!                                                  └─ posture ──────────────┘
//! ```
//!
//! Every verdict comes from the engine. The cost grows with the workloads, rules and recorded
//! connections, and never with the pairs of workloads. The crate is pure: no I/O and no clock.

mod cluster;
mod command;
pub mod draft;
mod findings;
mod graph;
mod input;
mod lookups;
mod markdown;
mod posture;
mod report;
mod rule;
mod sarif;
mod traffic;
pub mod what_if;

pub use input::{ACCEPT_ANNOTATION_PREFIX, Completeness, Input, Source};
pub use markdown::{markdown, markdown_text};
pub use report::{
    Base, Change, Changes, Check, Connection, Counts, Decision, Edge, EdgeState, Exposure, Finding,
    Group, Listing, NamespaceSummary, NextStep, Node, NodeKind, NotJudged, ObjectName, Overview,
    Posture, Postures, Releases, Severity, Window,
};
pub use sarif::sarif;

use cluster::Cluster;
use traffic::Traffic;

/// The namespaces and the findings, without nodes and edges.
pub fn audit(input: &Input<'_>) -> Overview {
    analyze(input, |_, _, _, _| {})
}

/// The audit with the nodes and edges of the map.
pub fn map(input: &Input<'_>) -> Overview {
    analyze(input, graph::build)
}

fn analyze(
    input: &Input<'_>,
    finish: impl FnOnce(&Cluster<'_>, &Traffic<'_>, &[posture::Status], &mut Overview),
) -> Overview {
    let cluster = Cluster::new(input);
    let traffic = Traffic::new(&cluster);
    let statuses = posture::statuses(&cluster, &traffic);
    let (findings, notes) = findings::find(&cluster, &traffic);
    let mut overview = Overview {
        platform: cluster.index.describe_platform(),
        releases: None,
        window: traffic.window,
        unread: input.unread.clone(),
        notes,
        namespaces: posture::namespaces(&cluster, &statuses),
        findings,
        base: None,
        nodes: Vec::new(),
        edges: Vec::new(),
        exposures: posture::exposures(&cluster, &statuses),
    };
    finish(&cluster, &traffic, &statuses, &mut overview);
    overview
}
