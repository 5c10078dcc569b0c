//! Finds policies that nothing enforces, and rules that allow everything.

use std::collections::BTreeMap;
use std::net::IpAddr;

use netenf_api::{Backend, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Enforcer;
use netenf_objects::diagnostic::{Effect, Subject};
use netenf_policy::{
    Action, Condition, Direction, Endpoint, Entity, Layer, MeshMode, Peer, Policy, PolicyObject,
    Protocol, Rule, Truth, WrittenAs,
};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::unenforceable_targets;
use netenf_proposals::text::Subcommand;

use super::Audit;
use super::selectors::{Outcome, judge_subject};
use crate::command::command;
use crate::input::Completeness;
use crate::posture::{PUBLIC_IPV4, PUBLIC_IPV6, are_protected};
use crate::report::{Check, Severity};
use crate::rule::{Breadth, WrittenRule, breadth};

pub(super) const NOT_ENFORCED: (Check, Severity) = (Check::NotEnforced, Severity::High);

/// The rules of each policy that deny every port.
type Denials<'a> = BTreeMap<(PolicyObject, Direction), Vec<&'a Rule>>;

pub(super) fn check(audit: &mut Audit<'_>) {
    let (cluster, input) = (audit.cluster, audit.cluster.input);
    for (Subject { object, field, effect }, why) in
        input.idle.iter().filter(|(subject, _)| input.reports(subject.object.namespace.as_deref()))
    {
        let fix = match effect {
            Effect::IdleNames => {
                "allow the names under toPorts.rules.dns in an egress rule for the DNS pods"
            }
            Effect::IdleRules | Effect::Other => "correct it",
            Effect::NotEnforced => {
                "correct it, or write it in a kind that the cluster's network plugin enforces"
            }
        };
        audit.add(
            NOT_ENFORCED,
            object,
            (format!("{} {why}", field.as_deref().unwrap_or("it")), fix.to_owned()),
        );
    }
    for policy in audit.policies().filter(|policy| !policy.is_staged) {
        check_policy(audit, policy);
    }
    if input.completeness == Completeness::Cluster {
        super::proxies::check(audit);
    }
    for resource in
        input.context.resources.iter().filter(|resource| resource.mode() == Some(Mode::Protect))
    {
        let key = resource.key();
        let object = PolicyObject::namespaced("WorkloadNetworkPolicy", &key.namespace, &key.name);
        check_suspension(audit, resource, &object);
        let support =
            cluster.index.extended_support().filter(|_| input.reports(Some(&key.namespace)));
        let ignored =
            support.map(|support| unenforceable_targets(resource.extended_rules(), support));
        if let Some(target) = ignored.iter().flatten().next() {
            let message = format!(
                "the cluster's enforcer cannot enforce its rule for {target}, so the agent does not write it"
            );
            audit.add(
                NOT_ENFORCED,
                &object,
                (message, "allow addresses or a CIDR instead".to_owned()),
            );
        } else if let Some(condition) = resource.condition("Enforced")
            && condition.status == "False"
            && cluster.no_enforcer.is_none()
            && input.reports(Some(&key.namespace))
        {
            let message =
                format!("the agent reports that it is not enforced: {}", condition.message);
            audit.add(
                NOT_ENFORCED,
                &object,
                (message, "see its conditions with kubectl describe".to_owned()),
            );
        }
    }
    let is_unknown = cluster.index.enforcer(None, Backend::Kubernetes) == Enforcer::Unknown;
    if is_unknown
        && input.completeness == Completeness::Cluster
        && audit.policies().next().is_some()
    {
        audit.notes.push(
            "no known network plugin is among the objects; the policies are taken to be enforced"
                .to_owned(),
        );
    }
    if input.completeness != Completeness::Cluster
        && audit.policies().any(|policy| policy.tier.layer == Layer::Mesh)
    {
        audit.notes.push(
            "not checked: whether the pods of Istio's policies are in the mesh; only a cluster shows that"
                .to_owned(),
        );
    }
    // Cilium's denials are a policy of their own in the model, and come before all that it allows.
    let mut denying = Denials::new();
    for rule in audit.rules().filter(|rule| denies_every_port(rule.parts[0])) {
        denying
            .entry((rule.policy.object.whole(), rule.direction))
            .or_default()
            .extend(&rule.parts);
    }
    for rule in audit.rules() {
        let is_idle = cluster.select(&rule.policy.subject).is_empty()
            && !cluster.with_labels(&rule.policy.subject).is_empty();
        if !is_idle {
            check_breadth(audit, rule, &denying);
        }
    }
}

fn check_policy(audit: &mut Audit<'_>, policy: &Policy) {
    let cluster = audit.cluster;
    let (labelled, selected) =
        (cluster.with_labels(&policy.subject), cluster.select(&policy.subject));
    let is_outside_mesh = |position: &usize| {
        let mut pods = cluster.members[*position].selectable();
        pods.all(|pod| cluster.index.mesh_mode(pod) == Some(MeshMode::Outside))
    };
    let (message, fix) = match (policy.tier.layer, cluster.no_enforcer) {
        (Layer::Network, None)
            if !cluster.index.unenforced_nodes().is_empty()
                && cluster
                    .pods(&policy.subject)
                    .any(|(_, pod)| Condition::Enforced.evaluate(&pod.endpoint) == Truth::No)
                && policy.object.namespace.is_some() =>
        {
            (
                "it selects pods on nodes without the network plugin".to_owned(),
                "run the plugin on all nodes, or move the pods",
            )
        }
        (Layer::Network, None) if cluster.index.selects_uncovered_pod(policy) => (
            "it selects pods without an owner, which the network plugin may leave out".to_owned(),
            "run them in a Deployment",
        ),
        (Layer::Network, Some(why)) => (
            format!("nothing enforces it: {why}"),
            "turn on policies in the network plugin, or let netenf's node agents enforce them",
        ),
        (Layer::Network, None)
            if selected.is_empty() && !labelled.is_empty() && !policy.subject.pods.is_empty() =>
        {
            (
                format!(
                    "it selects only {}, on the host's network, where it has no effect",
                    cluster.names(&labelled)
                ),
                "protect the ports with a firewall of the nodes, or take the pods off the host's network",
            )
        }
        (Layer::Mesh, _)
            if cluster.input.completeness == Completeness::Cluster
                && !cluster.index.has_waypoint_policies()
                && !selected.is_empty()
                && selected.iter().all(is_outside_mesh) =>
        {
            (
                format!("it selects only pods outside the mesh: {}", cluster.names(&selected)),
                "add the pods to the mesh, or write a NetworkPolicy",
            )
        }
        (Layer::Network | Layer::Mesh, _) => return,
    };
    audit.add(NOT_ENFORCED, &policy.object, (message, fix.to_owned())).workloads =
        labelled.to_vec();
}

fn denies_every_port(rule: &Rule) -> bool {
    rule.action == Action::Deny && rule.transports(&[]).has_all_ports(Protocol::Tcp)
}

/// Whether a peer of the rule may have an address outside the cluster.
fn may_match(rule: &Rule, address: IpAddr) -> bool {
    rule.peers.iter().any(|peer| match peer {
        Peer::Entity(entity) => *entity != Entity::Cluster,
        Peer::Networks { blocks, except } => {
            blocks.iter().any(|block| block.contains(&address))
                && !except.iter().any(|block| block.contains(&address))
        }
        Peer::Matching(condition) => condition.evaluate(&Endpoint::Address(address)) != Truth::No,
        _ => false,
    })
}

/// Whether a rule allows every port with half of all addresses or more, whatever it excepts.
fn allows_the_internet(rule: &Rule) -> bool {
    let is_huge = |peer: &Peer| matches!(peer, Peer::Networks { blocks, .. } if blocks.iter().any(|block| block.prefix_len() <= 1));
    rule.action == Action::Accept
        && rule.transports(&[]).has_all_ports(Protocol::Tcp)
        && rule.peers.iter().any(is_huge)
}

fn check_breadth(audit: &mut Audit<'_>, rule: &WrittenRule<'_>, denying: &Denials<'_>) {
    // In a mesh, the condition on the pod only says which proxy it has.
    let is_for_all = |part: &&&netenf_policy::Rule| {
        part.subject_condition().is_none()
            || (rule.policy.tier.layer == Layer::Mesh && rule.parts.len() == 1)
    };
    let parts = || rule.parts.iter().filter(is_for_all);
    let whole = parts().filter_map(|part| breadth(part)).max();
    let is_public =
        rule.direction == Direction::Ingress && parts().any(|part| allows_the_internet(part));
    let Some(breadth) = whole.or(is_public.then_some(Breadth::AllAddresses)) else { return };
    let peers = match breadth {
        _ if whole.is_none() => "most of the internet",
        Breadth::Everyone => "everyone",
        Breadth::AllAddresses => "every address",
        Breadth::AllPods => "all pods of all namespaces",
    };
    let (severity, preposition, fix) = match (rule.direction, breadth) {
        (Direction::Ingress, Breadth::AllPods) => (Severity::Medium, "from", "clients"),
        (Direction::Ingress, _) => (Severity::High, "from", "clients"),
        (Direction::Egress, _) => (Severity::Medium, "to", "servers"),
    };
    let rules = rule.policy.rules(rule.direction).unwrap_or_default();
    let earlier = rules.iter().take_while(|other| !std::ptr::eq(*other, rule.parts[0]));
    let denials = if rule.policy.object.written_as() == WrittenAs::Cilium {
        denying.get(&(rule.policy.object.whole(), rule.direction)).cloned().unwrap_or_default()
    } else {
        earlier.filter(|other| denies_every_port(other)).collect()
    };
    let is_allowed = |address: &IpAddr| parts().any(|part| may_match(part, *address));
    let public = [PUBLIC_IPV4, PUBLIC_IPV6].into_iter().find(is_allowed).unwrap_or(PUBLIC_IPV4);
    // A list of blocked clients leaves a pod open to the rest of the internet.
    let is_limited =
        denials.iter().any(|denial| severity != Severity::High || may_match(denial, public));
    let is_for_nobody = matches!(judge_subject(audit.cluster, rule.policy), Outcome::Empty(_));
    let (severity, rest) = if is_for_nobody {
        (Severity::Low, ", as soon as it selects a pod")
    } else if rule.policy.tier.layer == Layer::Mesh
        && !is_limited
        && are_protected(audit.cluster, rule.policy)
    {
        (Severity::Low, ", as far as other policies do")
    } else if is_limited {
        (Severity::Low, ", unless another of its rules denies it")
    } else if (rule.direction, breadth) == (Direction::Egress, Breadth::Everyone) {
        (severity, ", including the cloud's metadata address")
    } else {
        (severity, "")
    };
    let message = format!("it allows every port {preposition} {peers}{rest}");
    let fix = format!("name the {fix} and ports that are needed");
    audit.add_for_rule((Check::AllowsEverything, severity), rule, (message, fix));
}

fn check_suspension(audit: &mut Audit<'_>, resource: &Resource, object: &PolicyObject) {
    let (input, (namespace, name)) = (audit.cluster.input, object.key());
    if let Some(suspension) = resource.suspension().filter(|_| input.reports(Some(namespace))) {
        let fix = command(
            Subcommand::Promote,
            &["--resume", name, "-n", namespace],
            &[&input.store_flags],
        );
        audit.add(
            (Check::NotEnforced, Severity::High),
            object,
            (format!("it was suspended {suspension}"), fix),
        );
    }
}
