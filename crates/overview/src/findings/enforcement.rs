//! Finds policies that nothing enforces.

use netenf_api::{Backend, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Enforcer;
use netenf_objects::diagnostic::{Effect, Subject};
use netenf_policy::{Condition, Layer, MeshMode, Policy, PolicyObject, Truth};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::native_policy::unenforceable_targets;
use netenf_proposals::text::Subcommand;

use super::Audit;
use crate::command::command;
use crate::input::Completeness;
use crate::report::{Check, Severity};

pub(super) const NOT_ENFORCED: (Check, Severity) = (Check::NotEnforced, Severity::High);

const TURN_ON: &str =
    "turn on policies in the network plugin, or let netenf's node agents enforce them";

pub(super) fn check(audit: &mut Audit<'_>) {
    let (cluster, input) = (audit.cluster, audit.cluster.input);
    for (Subject { object, field, effect }, why) in
        input.idle.iter().filter(|(subject, _)| input.reports(subject.object.namespace.as_deref()))
    {
        let fix = match effect {
            Effect::IdleNames => {
                "allow the names under toPorts.rules.dns in an egress rule for the DNS pods"
            }
            Effect::IdleRules | Effect::LacksService | Effect::Other => "correct it",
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
    if let Some(proof) = input.unenforced {
        let source = PolicyObject::cluster_wide("FlowSource", netenf_api::flow_source::NAME);
        audit.add(NOT_ENFORCED, &source, (proof.to_owned(), TURN_ON.to_owned()));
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
        (Layer::Network, Some(why)) => (format!("nothing enforces it: {why}"), TURN_ON),
        (Layer::Network, None)
            if selected.is_empty()
                && !labelled.is_empty()
                && !policy.subject.pods.is_empty()
                && cluster.shows_all(&policy.subject) =>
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
