//! Says where the rules of a namespace admit nobody, or more than their connections.

use std::collections::BTreeSet;

use netenf_analysis::fit::{admits_clients, workload_of};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::Direction;
use netenf_learn::mesh::{Tunnel, parse_service_account};
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Endpoint, Policy, Protocol, Transport};
use netenf_proposals::lifecycle::Resource;

use crate::message::{Level, UserMessage};

/// The most names in one line.
const MAX_NAMED: usize = 20;

/// A workload with its ingress policy.
struct Server {
    workload: Workload,
    pod: Endpoint,
    policy: Policy,
}

/// One warning for each kind of finding in the `policies` of a namespace.
pub(super) fn warnings(index: &Index, policies: &[&Resource]) -> Vec<UserMessage> {
    let servers: Vec<_> = policies.iter().filter_map(|policy| Server::of(index, policy)).collect();
    let names = |is_named: &dyn Fn(&Server) -> bool| -> BTreeSet<String> {
        let named = servers.iter().filter(|server| is_named(server));
        named.map(|server| qualified_name(&server.workload)).collect()
    };
    let findings = [
        (
            "these have a Service but no rule for a client, so protect mode closes them to everyone",
            names(&|server| server.has_closed_service(index, &servers)),
        ),
        (
            "a rule for a service account admits all of its workloads",
            shared_accounts(index, policies),
        ),
        (
            "the mesh's tunnel lets each allowed client reach every port of these",
            names(&|server| server.admits_tunnel(index)),
        ),
    ];
    let found = findings.into_iter().filter(|(_, names)| !names.is_empty());
    let lines = found.map(|(text, names)| format!("{text}: {}", list_some(names, MAX_NAMED)));
    lines.map(|line| Level::Warning.message(line)).collect()
}

impl Server {
    fn of(index: &Index, object: &Resource) -> Option<Self> {
        if object.direction() != Some(Direction::Ingress) {
            return None;
        }
        let workload = workload_of(&subject(object))?;
        let pod = index.endpoints_of(&workload)?.into_iter().next()?;
        Some(Self { workload, pod, policy: object.translate()?.0 })
    }

    /// Policies add up, so those of the `neighbors` and of the cluster count too.
    fn has_closed_service(&self, index: &Index, neighbors: &[Self]) -> bool {
        let Some(pod) = self.pod.as_pod() else { return false };
        let opens = |other: &Policy| {
            other.tier.layer == self.policy.tier.layer
                && !other.is_staged
                && other.selects(&self.pod)
                && admits_clients(other)
        };
        !admits_clients(&self.policy)
            && index.services_of(&pod.namespace, &pod.labels).next().is_some()
            && !neighbors.iter().any(|neighbor| opens(&neighbor.policy))
            && !index.policies().any(|other| opens(other))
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
    let describe = |principal: &String| {
        let (namespace, account) = parse_service_account(principal)?;
        let users = index.possible_users_of(&namespace.into(), account);
        let names = list_some(users.iter().map(|user| user.name.to_string()), MAX_NAMED);
        (users.len() > 1).then(|| format!("{namespace}/{account} ({names})"))
    };
    principals.into_iter().filter_map(describe).collect()
}
