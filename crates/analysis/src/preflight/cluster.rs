//! Checks what the network plugin, the mesh and other policies of the cluster do to a policy. Each
//! check is only listed if it finds something.

use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use netenf_api::UncoveredReason;
use netenf_learn::ClusterLookup as _;
use netenf_objects::{Index, translation};
use netenf_policy::{Direction, Endpoint, Peer, PodSet, Policy, Rule};
use netenf_proposals::advice;
use netenf_proposals::backend::Body;
use netenf_proposals::connection::shown_id;
use netenf_proposals::lifecycle::{Resource, delivered_by};
use netenf_proposals::text::{NextStep, Subcommand};

use super::selectors::{missed_pods, target};
use super::workload::{KnownWorkload, Workloads};
use super::{Check, CheckName, CheckResult, Outlook, network_policy};

mod linkerd;
mod tunnel;
mod waypoint;

/// Checks policies with the cluster's objects.
pub struct ClusterChecks<'a> {
    index: &'a Index,
    outlook: &'a Outlook<'a>,
    peers: tunnel::PeerCache,
    workloads: Workloads<'a>,
    /// The addresses that the network plugin does not match, sorted, with what has them.
    unmatched: Vec<(IpAddr, &'static str)>,
}

// === impl ClusterChecks ===

impl<'a> ClusterChecks<'a> {
    /// Prepares the objects.
    pub fn new(index: &'a Index, outlook: &'a Outlook<'a>) -> Self {
        Self {
            index,
            outlook,
            peers: tunnel::PeerCache::default(),
            workloads: Workloads::new(index),
            unmatched: unmatched_addresses(index),
        }
    }

    /// The checks of `object`, which is among the promoted policies.
    pub fn run(&self, object: &Resource) -> Vec<Check> {
        let key = object.key();
        let policy = network_policy(object);
        let of_policy = policy.iter().flat_map(|policy| {
            [
                self.addresses(object, policy),
                self.host_network(policy),
                self.hidden_clients(policy),
                self.ambient(policy),
                self.linkerd(policy),
                self.synced_applications(policy),
            ]
        });
        let selectors = self.selectors(object, policy.as_ref());
        [selectors]
            .into_iter()
            .chain(of_policy)
            .chain([self.waypoints(object), self.other_policies(&key.namespace)])
            .flatten()
            .collect()
    }

    /// Selectors that miss pods which the policy is about, or that select pods of other workloads.
    fn selectors(&self, object: &Resource, policy: Option<&Policy>) -> Option<Check> {
        let mut details = missed_pods(self.index, object, policy);
        let missed = details.len();
        let others = self.also_selected(object);
        details.extend(others.iter().map(|name| format!("the policy also applies to {name}")));
        if missed == 0 {
            let message = "other workloads that the selector of the policy matches";
            return finding(CheckName::Selectors, message, details).map(Check::into_note);
        }
        let check =
            finding(CheckName::Selectors, "workloads whose pods the selectors miss", details)?;
        let hint = "correct the selectors, learn again with the current pods, or accept with \
                    --accept selectors";
        Some(Check {
            message: format!("workloads whose pods the selectors miss: {missed}"),
            hint: Some(hint.into()),
            ..check
        })
    }

    /// Other workloads of the namespace that the policy applies to.
    fn also_selected(&self, object: &Resource) -> Vec<String> {
        let target = target(object).filter(|target| self.index.has_workload(target));
        let (Some(target), Some(selector)) = (target, object.selector()) else {
            return Vec::new();
        };
        let selector = translation::selector(selector).0;
        let owner = self.index.top_owner(&target);
        let others = self.workloads.in_namespace(&target.namespace).filter(|own| {
            !own.is_on_host_network && !own.is(&owner) && selector.matches(&own.labels)
        });
        let is_other_run = |own: &KnownWorkload| {
            &*target.kind == "Job"
                && own.workload.kind == target.kind
                && netenf_learn::label::stable(&own.labels) == selector.labels
        };
        let others = others.filter(|own| !is_other_run(own));
        others.map(KnownWorkload::name).collect()
    }

    /// Peers that the network plugin does not match by address: pods and nodes in rules for address
    /// ranges, and the API server.
    fn addresses(&self, object: &Resource, policy: &Policy) -> Option<Check> {
        let matching = self.index.address_matching()?;
        let mut details = Vec::new();
        for (direction, rule) in rules(policy) {
            for (cidr, except) in blocks(rule) {
                for kind in ["pods", "nodes"] {
                    let count = self.count_unmatched(kind, cidr, except);
                    if count > 0 {
                        let direction = direction_name(direction);
                        details.push(format!(
                            "the {direction} rule for {cidr} does not match the {kind} in it ({count})"
                        ));
                    }
                }
            }
        }
        let open = object.uncovered().iter().filter(|item| !matching.nodes && !item.accepted);
        let api_server = open.filter(|item| item.reason == UncoveredReason::ApiServer);
        details.extend(api_server.map(|item| {
            format!("the API server [{}]: {}", shown_id(object, item), NextStep::of(object, item))
        }));
        // The connections that this cuts are questions of their own.
        let message = "peers that Cilium does not match by address";
        finding(CheckName::Addresses, message, details).map(Check::into_note)
    }

    fn count_unmatched(&self, kind: &str, cidr: &IpNet, except: &[IpNet]) -> usize {
        let first = self.unmatched.partition_point(|(address, _)| *address < cidr.network());
        let inside = self.unmatched[first..].iter().take_while(|(one, _)| cidr.contains(one));
        inside
            .filter(|(one, of)| *of == kind && !except.iter().any(|out| out.contains(one)))
            .count()
    }

    /// Selectors that only match pods on the host's network, which policies treat as their nodes.
    fn host_network(&self, policy: &Policy) -> Option<Check> {
        let subjects = self.workloads.in_namespace(policy.object.key().0);
        let subjects = subjects.filter(|own| policy.subject.pods.matches(&own.labels));
        let mut details: Vec<String> = only_on_hosts(subjects)
            .into_iter()
            .map(|name| format!("the policy does not apply to {name}"))
            .collect();
        for (direction, rule) in rules(policy) {
            for pods in pod_peers(rule) {
                let selected = self.workloads.selected(pods);
                details.extend(only_on_hosts(selected).into_iter().map(|name| {
                    let direction = direction_name(direction);
                    format!("the {direction} rule for {name} does not match it: allow its nodes")
                }));
            }
        }
        let message = "selected workloads on the host's network";
        let hint = "policies treat these pods as their nodes, so use rules for the nodes";
        Check::listing(CheckName::HostNetwork, message, details, hint)
    }

    /// Rules for clients outside the cluster whose addresses a Service may hide.
    fn hidden_clients(&self, policy: &Policy) -> Option<Check> {
        let blocks = policy.ingress.iter().flatten().flat_map(blocks);
        let blocks: Vec<String> = blocks
            .filter(|(block, except)| block.prefix_len() > 0 || !except.is_empty())
            .map(|(block, _)| block.to_string())
            .collect();
        // If the addresses of the nodes are known, their calls are evaluated instead.
        if blocks.is_empty() || self.index.has_node_tunnels() {
            return None;
        }
        let services = self
            .index
            .services_hiding_clients_of(policy.object.namespace.as_ref()?, &policy.subject.pods);
        let details = services.into_iter().map(|service| {
            format!(
                "{service}: set externalTrafficPolicy: Local, or allow the nodes besides {}",
                blocks.join(", ")
            )
        });
        let message = "Services that may replace the address of a client by that of a node";
        Check::listing(CheckName::Clients, message, details.collect(), "do what each line says")
    }

    /// Waypoints in front of the pods of an Istio policy that none of its rules allows.
    fn waypoints(&self, object: &Resource) -> Option<Check> {
        let (policy, namespace) = match object.body()? {
            Body::AuthorizationPolicy(policy) => (policy, object.key().namespace),
            Body::NetworkPolicy(..) => return None,
        };
        let selector = translation::selector(&policy.selector).0;
        let labels = self.index.namespace_labels(&namespace);
        let subjects = self.workloads.in_namespace(&namespace);
        let subjects = subjects.filter(|own| own.is_ambient && selector.matches(&own.labels));
        let details = subjects.filter_map(|own| {
            let waypoint = waypoint::locked_out(policy, &namespace, [&own.labels, &labels])?;
            Some(format!("calls of {} through {waypoint} would be denied", own.name()))
        });
        let message = "workloads whose waypoint has no rule";
        let hint = "allow the service account of the waypoint";
        Check::listing(CheckName::Waypoint, message, details.collect(), hint)
    }

    /// The policies of applications that would keep the pods open, since a sync restores their selectors.
    fn synced_applications(&self, policy: &Policy) -> Option<Check> {
        let namespace = policy.object.key().0;
        let details = self.index.application_policies(namespace).filter_map(|object| {
            let tool = delivered_by(self.index.application_metadata(object)?)?;
            let own = Arc::new(policy.clone());
            let others = || {
                self.index
                    .promoted_policies(namespace)
                    .filter(|native| native.object.key() != policy.object.key())
            };
            let wanted = self.index.updated_application_policy(object, others().chain([&own]))?;
            (self.index.updated_application_policy(object, others()) != Some(wanted))
                .then(|| format!("{object}, which {tool} manages"))
        });
        let check = finding(
            CheckName::Open,
            "policies that keep these pods open after each sync",
            details.collect(),
        )?;
        let hint = advice![
            "in Git, give them the podSelector that ",
            Subcommand::Export,
            " prints, or accept with --accept open"
        ];
        Some(Check { hint: Some(hint), ..check })
    }

    /// Policies of other APIs that apply in the namespace.
    fn other_policies(&self, namespace: &str) -> Option<Check> {
        let policies = self.index.unsupported_policies();
        let policies =
            policies.filter(|one| one.namespace.as_deref().is_none_or(|own| own == namespace));
        let details = policies.map(ToString::to_string).collect();
        let message = "other policies that also decide and are not evaluated";
        let hint = "check yourself what they allow and deny";
        Check::listing(CheckName::Policies, message, details, hint)
    }
}

/// The addresses of pods and nodes that the network plugin does not match.
fn unmatched_addresses(index: &Index) -> Vec<(IpAddr, &'static str)> {
    let Some(matching) = index.address_matching().filter(|it| !it.pods || !it.nodes) else {
        return Vec::new();
    };
    let addresses = index.current_addresses().into_iter();
    let unmatched = addresses.filter_map(|address| match index.endpoint_at(address) {
        Endpoint::Pod(_) if !matching.pods => Some((address, "pods")),
        Endpoint::Node { .. } if !matching.nodes => Some((address, "nodes")),
        _ => None,
    });
    unmatched.collect()
}

/// The names of the workloads, if all of them are on the host's network.
fn only_on_hosts<'w>(workloads: impl Iterator<Item = &'w KnownWorkload<'w>>) -> Vec<String> {
    let names = workloads.map(|own| own.is_on_host_network.then(|| own.name()));
    names.collect::<Option<_>>().unwrap_or_default()
}

/// The pods among a rule's peers.
fn pod_peers(rule: &Rule) -> impl Iterator<Item = &PodSet> {
    rule.peers.iter().filter_map(|peer| if let Peer::Pods(pods) = peer { Some(pods) } else { None })
}

/// The address blocks among a rule's peers, each with its exceptions.
fn blocks(rule: &Rule) -> impl Iterator<Item = (&IpNet, &[IpNet])> {
    let networks = rule.peers.iter().filter_map(|peer| {
        let Peer::Networks { blocks, except } = peer else { return None };
        Some(blocks.iter().map(|block| (block, except.as_slice())))
    });
    networks.flatten()
}

/// All rules of the policy, each with its direction.
fn rules(policy: &Policy) -> impl Iterator<Item = (Direction, &Rule)> {
    [Direction::Ingress, Direction::Egress].into_iter().flat_map(|side| {
        let rules = policy.rules(side).into_iter().flatten();
        rules.map(move |rule| (side, rule))
    })
}

fn direction_name(direction: Direction) -> &'static str {
    match direction {
        Direction::Ingress => "ingress",
        Direction::Egress => "egress",
    }
}

/// A failed check with its details and their number; `None` without any.
pub(super) fn finding(name: CheckName, message: &str, details: Vec<String>) -> Option<Check> {
    let message = format!("{message}: {}", details.len());
    if details.is_empty() {
        return None;
    }
    Some(Check { name, result: CheckResult::Fail, message, hint: None, details })
}

#[cfg(test)]
mod tests;
