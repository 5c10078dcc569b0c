//! Says where the rules of a namespace admit nobody, or more than their connections.

use std::collections::BTreeSet;

use netenf_analysis::fit::{admits_clients, workload_of};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::Direction;
use netenf_api::metadata::is_of_boundary;
use netenf_learn::mesh::{Tunnel, parse_service_account};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_objects::index::ServedPort;
use netenf_policy::{Endpoint, Peer, Policy, Protocol, Transport};
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;

use crate::allow::allow_between;
use crate::boundary;
use crate::message::{Level, UserMessage};
use crate::own_policy::describe_shared_labels;
use crate::store_view::StoreView;
use crate::table::Connection;

/// The most names in one line.
const MAX_NAMED: usize = 20;

/// A workload with its ingress policy.
struct Server {
    workload: Workload,
    pod: Endpoint,
    policy: Policy,
}

/// One line for each kind of finding in the `policies` of a namespace.
pub(super) fn effects(
    index: &Index,
    policies: &[&Resource],
    undecided: &[Connection],
) -> Vec<UserMessage> {
    let allow = allow_between("CLIENT", "SERVER", "PORT");
    let text =
        "these Service ports have no rule for a client, so protect mode closes them to everyone";
    let closed = describe(text, closed_ports(index, policies, undecided))
        .map(|effect| effect.with_hint(advice!["if one has a client, run ", allow]));
    closed.into_iter().chain(describe_wide_rules(index, policies)).collect()
}

/// The Service ports that no client may call.
pub(super) fn closed_ports(
    index: &Index,
    policies: &[&Resource],
    undecided: &[Connection],
) -> BTreeSet<String> {
    let servers: Vec<_> = policies.iter().filter_map(|policy| Server::of(index, policy)).collect();
    let mut closed: BTreeSet<_> =
        servers.iter().flat_map(|server| server.closed_ports(index, &servers)).collect();
    // If the guess is wrong, the real client of the port is still unknown.
    for question in undecided.iter().filter(|question| !question.is_guess()) {
        closed.remove(&format!("{} {}", question.server(), question.ports()));
    }
    closed
}

/// Names the rules that admit more than their peer and their port.
pub(super) fn describe_wide_rules(index: &Index, policies: &[&Resource]) -> Vec<UserMessage> {
    let servers = policies.iter().filter_map(|policy| Server::of(index, policy));
    let behind_tunnel = servers.filter(|server| server.admits_tunnel(index));
    let findings = [
        describe(
            "a rule for a service account admits all of its workloads",
            shared_accounts(index, policies),
        ),
        describe(
            "the mesh's tunnel lets each allowed client reach every port of these",
            behind_tunnel.map(|server| qualified_name(&server.workload)).collect(),
        ),
    ];
    findings.into_iter().flatten().collect()
}

fn describe(text: &str, names: BTreeSet<String>) -> Option<UserMessage> {
    if names.is_empty() {
        return None;
    }
    Some(Level::Info.message(format!("{text}: {}", list_some(names, MAX_NAMED))))
}

/// Names the `new` policies whose labels are also those of other workloads.
pub(super) fn shared_labels(
    store: &impl StoreView,
    index: &Index,
    new: &[Resource],
) -> Vec<UserMessage> {
    let workloads: BTreeSet<_> =
        new.iter().filter_map(|policy| workload_of(&subject(policy))).collect();
    workloads.iter().filter_map(|workload| describe_shared_labels(store, index, workload)).collect()
}

impl Server {
    fn of(index: &Index, object: &Resource) -> Option<Self> {
        if object.direction() != Some(Direction::Ingress) || boundary::is_member(object) {
            return None;
        }
        let workload = workload_of(&subject(object))?;
        let pod = index.endpoints_of(&workload)?.into_iter().next()?;
        Some(Self { workload, pod, policy: object.translate()?.0 })
    }

    /// Policies add up, so those of the `neighbors` and of the cluster count too. Replicas are clients
    /// only of a headless Service.
    fn closed_ports(&self, index: &Index, neighbors: &[Self]) -> Vec<String> {
        let Some(pod) = self.pod.as_pod().filter(|_| !self.workload.is_short_lived()) else {
            return Vec::new();
        };
        let is_replica = |peer: &Peer| {
            let Peer::Pods(set) = peer else { return false };
            set.pods == self.policy.subject.pods && set.only_namespace() == Some(&pod.namespace)
        };
        let mut closed = Vec::new();
        for ServedPort { protocol, target: port, is_headless, .. } in
            index.served_ports(&self.workload)
        {
            let (layer, transport) = (self.policy.tier.layer, Transport::Port(protocol, port));
            let others = neighbors
                .iter()
                .map(|neighbor| &neighbor.policy)
                .chain(index.policies().map(|other| &**other));
            let own = [&self.policy].into_iter().chain(others).filter(|other| {
                other.tier.layer == layer
                    && !other.is_staged
                    && !is_of_boundary(&other.object.name)
                    && other.selects(&self.pod)
                    && admits_clients(other)
            });
            let is_open = own.flat_map(|other| other.ingress.iter().flatten()).any(|rule| {
                rule.transports(&pod.ports).contains(transport)
                    && (is_headless || !rule.peers.iter().all(is_replica))
            });
            if !is_open && layer.restricts(transport) {
                closed.push(format!(
                    "{} {port}/{}",
                    qualified_name(&self.workload),
                    protocol.name()
                ));
            }
        }
        closed
    }

    fn admits_tunnel(&self, index: &Index) -> bool {
        let Some(pod) = self.pod.as_pod() else { return false };
        let tunnel = if index.is_ambient(&pod.namespace, &pod.labels) == Some(true) {
            Tunnel::Ambient
        } else if index.linkerd_namespace(&self.workload).is_some() {
            Tunnel::Linkerd
        } else {
            return false;
        };
        let port = Transport::Port(Protocol::Tcp, tunnel.port());
        self.policy.ingress.iter().flatten().any(|rule| rule.transports(&[]).contains(port))
    }
}

/// The service accounts in Istio's rules that several workloads use, each with these workloads.
fn shared_accounts(index: &Index, policies: &[&Resource]) -> BTreeSet<String> {
    let specs = policies.iter().filter_map(|policy| policy.as_policy()?.spec.istio.as_ref());
    let clients = specs.flat_map(|spec| &spec.rules).flat_map(|rule| &rule.from);
    let principals: BTreeSet<_> = clients.flat_map(|from| &from.source.principals).collect();
    let with_users = |principal: &String| {
        let (namespace, account) = parse_service_account(principal)?;
        let users = index.possible_users_of(&namespace.into(), account);
        let names = list_some(users.iter().map(|user| user.name.to_string()), MAX_NAMED);
        (users.len() > 1).then(|| format!("{namespace}/{account} ({names})"))
    };
    principals.into_iter().filter_map(with_users).collect()
}
