//! Compares np-guard's list of workloads that are exposed to future pods, or not protected at all.
//!
//! Exposure to pods with certain labels is left out, because queries are about endpoints, not selectors.

use std::collections::BTreeSet;

use netenf_policy::{DecisionReason, Direction, Endpoint, PodEndpoint};

use super::{Input, line};

const EXPOSURE: &str = "Exposure Analysis Result:";
const ANY_POD: &str = " entire-cluster : ";
const UNPROTECTED: &str = " is not protected on ";

/// The part of the text that lists allowed connections.
pub(super) fn before(text: &str) -> &str {
    text.split_once(EXPOSURE).map_or(text, |(before, _)| before)
}

/// np-guard's lines about future pods and about unprotected workloads.
pub(super) fn theirs(text: &str) -> BTreeSet<String> {
    let lines = text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    lines.filter(|line| line.contains(ANY_POD) || line.contains(UNPROTECTED)).collect()
}

/// The same lines from our evaluation.
pub(super) fn ours(input: &Input) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    let reach = input.reach();
    let any = [Endpoint::Pod(PodEndpoint { namespace: "any".into(), ..PodEndpoint::default() })];
    for (workload, endpoints) in &input.workloads {
        let name = line::name(workload);
        let sides = [
            (Direction::Egress, "=>", reach.allowed_transports(&input.index, endpoints, &any)),
            (Direction::Ingress, "<=", reach.allowed_transports(&input.index, &any, endpoints)),
        ];
        for (side, arrow, passing) in sides {
            if !passing.is_empty() {
                lines.insert(format!(
                    "{name} {arrow}{ANY_POD}{}",
                    line::transports(&passing.any_pair)
                ));
            }
            if is_unprotected(input, endpoints, side) {
                lines.insert(format!("{name}{UNPROTECTED}{side:?}"));
            }
        }
    }
    lines
}

/// Whether no policy applies, whatever the peer.
fn is_unprotected(input: &Input, endpoints: &[Endpoint], side: Direction) -> bool {
    let reach = input.reach();
    let is_default = |endpoint: &Endpoint, other: &Endpoint| {
        let parts = match side {
            Direction::Egress => input.policies().transport_decisions(side, endpoint, other),
            Direction::Ingress => input.policies().transport_decisions(side, other, endpoint),
        };
        parts
            .iter()
            .all(|part| matches!(part.reason, DecisionReason::Default | DecisionReason::SamePod))
    };
    let world =
        reach.external_ranges(&input.index).into_iter().map(|range| Endpoint::Address(range.first));
    let pods = input.workloads.iter().flat_map(|(workload, endpoints)| {
        let neighbour = Endpoint::Pod(input.index.any_pod_in(&workload.namespace));
        endpoints.iter().cloned().chain([neighbour])
    });
    world.chain(pods).all(|other| endpoints.iter().all(|endpoint| is_default(endpoint, &other)))
}
