//! Warns of connections that a draft's Services and workloads send elsewhere, or nowhere.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::connection::{CallEnds, Via};
use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::Host;
use netenf_analysis::query::qualified_name;
use netenf_analysis::unchecked::UnroutableCall;
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Peer, Policy, Protocol};
use netenf_proposals::advice;
use netenf_proposals::text::{Advice, Subcommand};

use crate::input::Input;

/// The Services that connections pass.
#[derive(Default)]
pub(super) struct UsedServices {
    /// The port that each declared client calls.
    declared: BTreeMap<(String, Workload), (Protocol, u16)>,
    /// Those of these calls whose port is only a guess, which follows the Service.
    guessed: BTreeSet<(String, Workload)>,
    /// Each Service and its port, with the server and the port that were recorded.
    recorded: BTreeSet<((Workload, u16), (Workload, u16))>,
}

impl UsedServices {
    pub(super) fn new(input: &Input<'_>, workloads: &[(Workload, Vec<Endpoint>)]) -> Self {
        let pods: BTreeMap<_, _> =
            workloads.iter().map(|(workload, pods)| (workload, &pods[..])).collect();
        let services = |server: &Workload, host: &Host, transport| {
            let namespace = server.namespace.clone();
            let servers = pods.get(server).copied().unwrap_or_default();
            host.ways(input.context.index, CallEnds { clients: &[], servers }, transport)
                .into_iter()
                .filter_map(move |via| {
                    let Via::Service { name, port } = via else { return None };
                    Some((Workload::new(namespace.clone(), "Service", name), port))
                })
        };
        let mut used = Self::default();
        for call in input.declared {
            let EndpointPattern::Workload { namespace: Some(namespace), kind, name } = &call.server
            else {
                continue;
            };
            for (service, port) in
                services(&Workload::new(&**namespace, &**kind, &**name), &call.host, call.transport)
            {
                let key = (call.client.to_string(), service);
                if call.is_port_guessed {
                    used.guessed.insert(key.clone());
                }
                used.declared.insert(key, (call.transport.0, port));
            }
        }
        let servers = input
            .edges
            .iter()
            .filter_map(|edge| Some((edge.destination.peer.workload()?, edge.protocol, edge.port)));
        for (server, protocol, port) in servers.collect::<BTreeSet<_>>() {
            used.recorded.extend(
                services(&server, &Host::Unknown, (protocol, port))
                    .map(|service| (service, (server.clone(), port))),
            );
        }
        used
    }

    /// A warning for each way that is missing `after` the draft.
    pub(super) fn warnings(&self, after: &Self, index: &Index) -> Vec<String> {
        let broken = self.declared.iter().filter(|(call @ (_, service), transport)| {
            let is_new_guess = |now| now != *transport && after.guessed.contains(call);
            after.declared.get(call).is_none_or(is_new_guess)
                && matches!(
                    index.route_to_service((&service.namespace, &service.name), **transport),
                    Some(Err(_))
                )
        });
        let broken =
            broken.map(|((client, service), (_, port))| leads_nowhere(client, service, *port));
        let moved = self.recorded.difference(&after.recorded).map(|((service, called), (server, port))| {
            format!(
                "port {called} of {} would no longer lead to port {port} of {}, where traffic was recorded; {}",
                qualified_name(service), qualified_name(server), next_step()
            )
        });
        broken.chain(moved).collect()
    }
}

pub(super) fn unroutable_call(call: &UnroutableCall) -> String {
    let client = EndpointPattern::from_workload(&call.client).to_string();
    leads_nowhere(&client, &call.service, call.transport.1)
}

fn leads_nowhere(client: &str, service: &Workload, port: u16) -> String {
    let service = qualified_name(service);
    format!(
        "{client} calls {service} on port {port}, which would lead to no pod; check its selector and ports"
    )
}

/// A warning for each `changed` workload whose recorded traffic says nothing about its new pods.
pub(super) fn changed_pods(
    input: &Input<'_>,
    changed: &BTreeSet<Workload>,
    workloads: [&[(Workload, Vec<Endpoint>)]; 2],
    policies: &[Arc<Policy>],
) -> Vec<String> {
    let ends = input.edges.iter().flat_map(|edge| [&edge.source, &edge.destination]);
    let recorded: BTreeSet<_> =
        ends.filter_map(|end| end.peer.workload()).filter(|end| changed.contains(end)).collect();
    let [old, new] = workloads.map(|side| {
        side.iter()
            .filter(|(workload, _)| recorded.contains(workload))
            .cloned()
            .collect::<BTreeMap<_, _>>()
    });
    let differing = old.iter().filter(|(workload, before)| {
        new[workload]
            .iter()
            .any(|pod| !before.iter().any(|former| is_treated_alike([former, pod], policies)))
    });
    let warning = |(workload, _)| {
        format!(
            "policies may treat the new pods of {} differently from the recorded ones; {}",
            qualified_name(workload),
            next_step()
        )
    };
    differing.map(warning).collect()
}

fn is_treated_alike([old, new]: [&Endpoint; 2], policies: &[Arc<Policy>]) -> bool {
    let matches_alike = |peer: &Peer| {
        peer.to_pod_condition()
            .is_none_or(|condition| condition.evaluate(old) == condition.evaluate(new))
    };
    let mesh = |end: &Endpoint| end.as_pod().map(|pod| pod.traits.mesh);
    mesh(old) == mesh(new)
        && old.proxy_settings() == new.proxy_settings()
        && old.named_ports().iter().all(|port| new.named_ports().contains(port))
        && policies.iter().all(|policy| {
            policy.selects(old) == policy.selects(new) && policy.all_peers().all(matches_alike)
        })
}

fn next_step() -> Advice {
    advice!["try its connections with ", Subcommand::Check.with(["-f"])]
}
