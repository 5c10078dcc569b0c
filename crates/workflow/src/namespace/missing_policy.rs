//! The policies for the workloads and directions of which nothing was learned.

use std::collections::BTreeSet;

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use netenf_analysis::preflight::enforcer_of;
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{
    Backend, Direction, IstioPolicySpec, Mode, PeerRef, Protocol, Provenance, RuleEvidence,
    TargetRef, WorkloadNetworkPolicy, WorkloadNetworkPolicyProposalSpec,
};
use netenf_learn::name::policy_name;
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::{Enforcer, Index};
use netenf_proposals::lifecycle::{self, Resource};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};

use crate::message::{Level, RequestError, UserMessage};
use crate::store_view::StoreView;

/// What a namespace lacks before all of its directions can be closed.
pub(super) struct MissingPolicies {
    /// Policies in monitor mode that allow only lookups.
    pub(super) policies: Vec<Resource>,
    /// What stays open all the same.
    pub(super) warnings: Vec<UserMessage>,
}

impl MissingPolicies {
    pub(super) fn find(
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        namespace: &str,
    ) -> Result<Self, RequestError> {
        let index = &traffic.index;
        let objects = || store.objects().iter().map(|stored| &stored.object);
        let own: Vec<_> = objects().filter(|object| object.key().namespace == namespace).collect();
        let workloads = workloads(store, index, namespace)?;
        let backend =
            own.first().copied().or(objects().next()).map(Resource::backend).ok_or_else(|| {
                let hint = advice![Subcommand::Learn, " shows whether flows arrive"];
                RequestError::new("nothing was learned yet, in any namespace", hint)
            })?;
        let directions: &[Direction] = match backend {
            Backend::Kubernetes => &[Direction::Egress, Direction::Ingress],
            Backend::Istio => &[Direction::Ingress],
        };
        let names: BTreeSet<String> = own.iter().map(|object| object.key().name).collect();
        let targets: BTreeSet<_> = own
            .iter()
            .filter_map(|object| {
                Some((
                    object.target_ref()?.workload_kind(),
                    &*object.target_ref()?.name,
                    object.direction()?,
                ))
            })
            .collect();
        let ignored = own.iter().filter(|object| object.is_ignored());
        let mut open: BTreeSet<String> =
            ignored.map(|object| format!("{} (ignored)", object.key().name)).collect();
        let (mut policies, lookups) = (Vec::new(), dns_rules(objects(), index));
        for workload in &workloads {
            for &direction in directions {
                if targets.contains(&(&*workload.kind, &*workload.name, direction))
                    || names.contains(&policy_name(workload, render::learned_direction(direction)))
                {
                    continue;
                }
                match new_policy(index, workload, backend, direction) {
                    Ok(mut policy) => {
                        for rule in lookups.iter().filter(|_| direction == Direction::Egress) {
                            lifecycle::add_hop_rule(&mut policy, rule.clone());
                        }
                        policies.push(policy);
                    }
                    Err(cause) => {
                        open.insert(format!("{} ({cause})", qualified_name(workload)));
                    }
                }
            }
        }
        let mut warnings = Vec::new();
        if !open.is_empty() {
            warnings
                .push(Level::Warning.message(format!("these stay open: {}", list_some(open, 5))));
        }
        if backend == Backend::Istio {
            let text = "egress stays open, because Istio's policies cannot restrict it";
            let hint = advice![
                "for NetworkPolicies, use ",
                Subcommand::Install.with(["--provider", "node"])
            ];
            warnings.push(Level::Warning.message(text).with_hint(hint));
        }
        Ok(Self { policies, warnings })
    }
}

/// The workloads of the namespace that have pods or will get some. Fails if there are none.
fn workloads(
    store: &impl StoreView,
    index: &Index,
    namespace: &str,
) -> Result<Vec<Workload>, RequestError> {
    let name = namespace.into();
    let all = index.workload_labels(&name).map(|(workload, _)| workload.clone());
    let is_finished =
        |workload: &Workload| index.endpoints_of(workload).is_none_or(|pods| pods.is_empty());
    let workloads: Vec<_> = all.filter(|workload| !is_finished(workload)).collect();
    if !workloads.is_empty() {
        return Ok(workloads);
    }
    let hint = if store.is_cluster() {
        "kubectl get namespaces lists the names"
    } else {
        "check the name, and give the cluster's objects with --cluster-state"
    };
    Err(RequestError::new(format!("no workload of namespace {namespace} is known"), hint))
}

/// A policy without rules, or why none can close this direction.
fn new_policy(
    index: &Index,
    workload: &Workload,
    backend: Backend,
    direction: Direction,
) -> Result<Resource, &'static str> {
    if index.is_host_network(workload) {
        return Err("on the host's network");
    }
    // Most of these are for debugging, and would delay the namespace by a whole window.
    if &*workload.kind == "Pod" {
        return Err("no controller");
    }
    let selector = index.selector(workload).filter(|selector| !selector.is_empty());
    let selector = render::selector(&selector.ok_or("no label selects its pods")?);
    let spec = WorkloadNetworkPolicyProposalSpec {
        target_ref: Some(TargetRef::new(&workload.kind, &workload.name)),
        direction: Some(direction),
        ..empty_spec(backend, direction, selector)
    };
    let name = policy_name(workload, render::learned_direction(direction));
    let namespace = Some(workload.namespace.to_string());
    let policy = Resource::from(WorkloadNetworkPolicy {
        metadata: ObjectMeta { name: Some(name), namespace, ..ObjectMeta::default() },
        spec: spec.to_policy_spec(Mode::Monitor),
        status: None,
    });
    let enforcer = enforcer_of(index, &policy, Enforcer::Unknown);
    if backend == Backend::Istio && matches!(enforcer, Enforcer::Absent { .. }) {
        return Err("outside the mesh");
    }
    Ok(policy)
}

fn empty_spec(
    backend: Backend,
    direction: Direction,
    selector: LabelSelector,
) -> WorkloadNetworkPolicyProposalSpec {
    match backend {
        Backend::Kubernetes => WorkloadNetworkPolicyProposalSpec::kubernetes(NetworkPolicySpec {
            pod_selector: Some(selector),
            policy_types: Some(vec![direction.to_string()]),
            ..NetworkPolicySpec::default()
        }),
        Backend::Istio => WorkloadNetworkPolicyProposalSpec::istio(IstioPolicySpec {
            selector,
            rules: Vec::new(),
        }),
    }
}

/// The rules for the cluster's DNS: those that learning has written, which include caches on the
/// nodes, or else those for its pods. A workload that only looks names up has no proposal.
fn dns_rules<'a>(objects: impl Iterator<Item = &'a Resource>, index: &Index) -> Vec<RuleEvidence> {
    let rule = |peer: PeerRef, selector, protocol, port| RuleEvidence {
        selector,
        ..RuleEvidence::new(peer, port, protocol, Provenance::Infrastructure)
    };
    for object in objects.filter(|object| object.direction() == Some(Direction::Egress)) {
        let learned = object.evidence().iter().filter(|entry| lifecycle::is_for_dns(entry));
        let rules: Vec<_> = learned
            .map(|entry| {
                rule(entry.peer.clone(), entry.selector.clone(), entry.protocol, entry.port)
            })
            .collect();
        if !rules.is_empty() {
            return rules;
        }
    }
    let Some(dns) = index.dns() else { return Vec::new() };
    let namespace = Some(dns.namespace.to_string());
    let peer = PeerRef { kind: Some("Dns".to_owned()), namespace, ..PeerRef::default() };
    let of_protocol = |protocol| {
        rule(peer.clone(), Some(render::selector(&dns.selector)), protocol, Some(dns.port))
    };
    [Protocol::Tcp, Protocol::Udp].map(of_protocol).into()
}
