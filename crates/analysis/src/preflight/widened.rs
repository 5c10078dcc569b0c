//! Finds the workloads that other policies have closed, and that a boundary would open.
//!
//! Policies add up, and a boundary selects every pod. So its rules also hold for these workloads.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Protocol};
use netenf_proposals::lifecycle::{Resource, RuleWithEvidence, SingleRule, rules_with_evidence};
use netenf_proposals::protection::{PodState, Protection};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};

use super::{Check, CheckName};
use crate::boundary::closing_policies;
use crate::evaluator::connection::{Call, CallEnds, Route, Via};
use crate::evaluator::reachability::Reachability;
use crate::query::{QueryContext, qualified_name};

/// The most workloads of one namespace that are tried as peers.
const MAX_PEERS: usize = 50;

/// It stands for a rule without ports.
const ANY_PORT: (Protocol, u16) = (Protocol::Tcp, 1);

/// The failed check, if `boundary` in protect mode allows what policies of others deny now.
pub fn find_widened(
    index: &Index,
    boundary: &Resource,
    protection: &Protection<'_>,
) -> Option<Check> {
    let (namespace, side) = (boundary.key().namespace, boundary.direction()?);
    let direction = render::learned_direction(side);
    let others = index.policies_with([]);
    closing_policies(&others, &namespace, direction).next()?;

    let mut model = boundary.translate()?.0;
    model.is_staged = false;
    let all = index.policies_with([&Arc::new(model)]);
    let [before, after] =
        [&others, &all].map(|policies| Reachability::of_direction(policies, direction));
    let context = QueryContext::new(index, &all);

    let mut calls = Vec::new();
    for (name, transport) in admitted(boundary) {
        let peers = workloads(index, &name).into_iter().take(MAX_PEERS);
        calls.extend(peers.map(|(peer, pods)| (peer, context.with_identities(pods), transport)));
    }

    let mut details = Vec::new();
    for (workload, pods) in workloads(index, &namespace) {
        let labels = pods.iter().find_map(Endpoint::as_pod).map(|pod| &pod.labels);
        if labels.is_none_or(|labels| protection.state(labels, side) == PodState::Protected) {
            continue;
        }

        let pods = context.with_identities(pods);
        let opened = calls.iter().find(|(_, peers, transport)| {
            let (clients, servers) = direction.subject_and_peer(&pods[..], &peers[..]);
            let is_denied = |reach| {
                let ways = Via::declared(index, CallEnds { clients, servers }, *transport, &[]);
                ways.iter().any(|via| {
                    let call = Call { clients, servers, transport: *transport, via };
                    Route::new(index, context.trust_domain, call).denial(reach).is_some()
                })
            };
            is_denied(&before) && !is_denied(&after)
        });
        details.extend(opened.map(|(peer, ..)| {
            format!("{}, for example for {}", qualified_name(&workload), qualified_name(peer))
        }));
    }

    let message = "workloads that other policies have closed, and that the boundary would open";
    let flag = ["--direction", direction.name()];
    let promote = Subcommand::Promote.with(["KIND/NAME"]).with(flag).in_namespace(&namespace);
    let hint = advice![
        "give each its own policy, which the boundary leaves out: run ",
        promote,
        ", and then again with --protect"
    ];
    Check::listing(CheckName::Open, message, details, hint)
}

/// The namespaces that the boundary admits, each with a port. Its own one is among them.
fn admitted(boundary: &Resource) -> BTreeSet<(String, (Protocol, u16))> {
    let rules = rules_with_evidence(boundary).into_iter();
    let others = rules.filter_map(|RuleWithEvidence { direction, peer, port, .. }| {
        let rule = SingleRule { direction, peer, port };
        let transport = render::port_protocol(rule.protocol()).zip(rule.port_number());
        Some((rule.peer.namespace()?.to_owned(), transport.unwrap_or(ANY_PORT)))
    });
    others.chain([(boundary.key().namespace, ANY_PORT)]).collect()
}

/// The workloads of a namespace that have pods. A pod may always reach itself, so these have no names.
fn workloads(index: &Index, namespace: &str) -> Vec<(Workload, Vec<Endpoint>)> {
    let own = index.top_workloads().filter(|workload| *workload.namespace == *namespace);
    let with_pods = own.filter_map(|workload| {
        let mut pod = index.endpoints_of(workload)?.first()?.as_pod()?.clone();
        pod.name = None;
        Some((workload.clone(), vec![Endpoint::Pod(pod)]))
    });
    with_pods.collect()
}
