//! Compares the verdicts of our engine with those of kube-network-policies, the reference.
//!
//! ```text
//! objects and packets ─┬─ parser, index, compiled engine ─┐
//! from a seed or       ├─ parser, index, naive evaluator ─┼─ same verdict, or a named exception
//! a fixed case         └─ kube-network-policies ──────────┘
//! ```

use std::collections::BTreeMap;
use std::net::IpAddr;

use netenf_policy::{Direction, Explanation, Packet};

use self::exception::{DirectionDecision, Exception, rewritten};
use self::own_engine::{OwnEngine, allowed};
use self::reference::{Reference, Verdict};
use self::scenario::{Document, packet_text};

mod exception;
mod fixed_cases;
mod generate;
mod own_engine;
mod reference;
mod scenario;
mod shrink;

/// How many clusters a run generates, and how many packets it evaluates in each.
const CLUSTERS: u64 = 800;
const PACKETS: usize = 125;

/// A packet whose verdicts differ without a named exception.
struct Disagreement {
    packet: Packet,
    message: String,
}

/// A packet with the explanation of our engine.
type Explained = (Packet, Explanation);

/// `NETENF_ORACLE_SEED` starts with the cluster of that seed.
#[test]
fn agrees_with_kube_network_policies_on_generated_clusters() {
    let first = match std::env::var("NETENF_ORACLE_SEED") {
        Ok(seed) => seed.parse().expect("NETENF_ORACLE_SEED is a number"),
        Err(_) => 1,
    };
    eprintln!("NETENF_ORACLE_SEED={first}");
    let mut reference = Reference::start();
    let mut different = 0;
    for seed in first..first + CLUSTERS {
        let document = generate::document(seed, PACKETS);
        match compare(&mut reference, &document, &Exception::ALL) {
            Ok(differences) => different += differences,
            Err(found) => panic!("{}", report(&mut reference, seed, &document, &found)),
        }
    }
    eprintln!(
        "{CLUSTERS} clusters of {PACKETS} packets, {different} verdicts differ by named exceptions"
    );
}

/// Evaluates the packets of a document with each engine.
///
/// Returns how many verdicts of the reference differ, all of them because of `exceptions`.
fn compare(
    reference: &mut Reference,
    document: &Document,
    exceptions: &[Exception],
) -> Result<usize, Disagreement> {
    let engine = OwnEngine::read(document);
    let mut differences = 0;
    let mut by_destination: BTreeMap<IpAddr, Vec<Explained>> = BTreeMap::new();
    for (packet, verdict) in document.packets.iter().zip(reference.evaluate(document)) {
        let explanation =
            engine.explain(packet).map_err(|message| Disagreement { packet: *packet, message })?;
        let differs = verdict != Verdict::of(explanation.is_allowed());
        differences += usize::from(differs);
        // If one direction denies, the verdict does not show that of the other direction.
        if differs || verdict == Verdict::Deny {
            by_destination.entry(packet.destination).or_default().push((*packet, explanation));
        }
    }
    for explained in by_destination.values() {
        for direction in [Direction::Egress, Direction::Ingress] {
            check_direction(reference, document, exceptions, &engine, direction, explained)?;
        }
    }
    Ok(differences)
}

/// Checks one direction of packets to one destination.
///
/// The document is rewritten for `exceptions`, as [`exception`] describes. The reference must then
/// agree with our engine, and our engine must give the same verdicts as before.
fn check_direction(
    reference: &mut Reference,
    document: &Document,
    exceptions: &[Exception],
    engine: &OwnEngine,
    direction: Direction,
    explained: &[Explained],
) -> Result<(), Disagreement> {
    let packets: Vec<Packet> = explained.iter().map(|(packet, _)| *packet).collect();
    let ports = engine.cluster.pod_at(packets[0].destination).map(|pod| pod.ports.clone());
    let ports = ports.unwrap_or_default();
    let rewritten = rewritten(document, exceptions, direction, &engine.cluster, &ports);
    let verdicts = reference.evaluate(&rewritten.with_packets(&packets));
    let engine_after = OwnEngine::read(&rewritten);
    for ((packet, explanation), verdict) in explained.iter().zip(verdicts) {
        let disagreement = |message| Disagreement { packet: *packet, message };
        let decision = DirectionDecision { direction, explanation };
        if exceptions.iter().any(|exception| exception.covers(document, &decision)) {
            continue;
        }
        let is_allowed = allowed(explanation, direction);
        if verdict != Verdict::of(is_allowed) {
            return Err(disagreement(format!(
                "{direction:?}: the reference gives {verdict:?}, but our engine {explanation:?}"
            )));
        }
        let after = engine_after.explain(packet).map_err(disagreement)?;
        if allowed(&after, direction) != is_allowed {
            return Err(disagreement(format!(
                "{direction:?}: rewriting changed {explanation:?} to {after:?}"
            )));
        }
    }
    Ok(())
}

/// Describes a disagreement with the smallest document that still shows it.
fn report(
    reference: &mut Reference,
    seed: u64,
    document: &Document,
    found: &Disagreement,
) -> String {
    let smallest = shrink::shrink(document, found.packet, |smaller| {
        compare(reference, smaller, &Exception::ALL).is_err()
    });
    let message = match compare(reference, &smallest, &Exception::ALL) {
        Err(disagreement) => disagreement.message,
        Ok(_) => found.message.clone(),
    };
    format!(
        "{} with NETENF_ORACLE_SEED={seed}: {message}\n\nThe smallest document:\n{}",
        packet_text(&found.packet),
        smallest.to_text()
    )
}
