//! The policies for the workloads and directions of which nothing was learned.

use std::collections::BTreeSet;

use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::Backend;
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::protection::{Scope, Scopes};
use netenf_proposals::text::Subcommand;

use crate::message::{Level, RequestError, UserMessage};
use crate::new_policy::{self, closing_policy, directions};
use crate::own_policy;
use crate::store_view::StoreView;

/// What a namespace lacks before all of its directions can be closed.
pub(super) struct MissingPolicies {
    /// Policies in monitor mode that allow only what each pod needs.
    pub(super) policies: Vec<Resource>,
    /// The bare pods and the workloads without labels. Only a default-deny closes them.
    pub(super) without_policy: BTreeSet<String>,
    /// What stays open all the same.
    pub(super) effects: Vec<UserMessage>,
    pub(super) backend: Backend,
}

impl MissingPolicies {
    pub(super) fn find(
        store: &impl StoreView,
        traffic: &RecordedTraffic,
        namespace: &str,
        scopes: Scopes,
    ) -> Result<Self, RequestError> {
        let index = &traffic.index;
        let objects = || store.objects().iter().map(|stored| &stored.object);
        let own: Vec<_> = store.objects_in(namespace).collect();
        if scopes.directions(Scope::Workload).next().is_none() {
            let backend = own.first().map_or(Backend::Kubernetes, |object| object.backend());
            let (policies, without_policy, effects) = Default::default();
            return Ok(Self { policies, without_policy, effects, backend });
        }

        let workloads = workloads(store, index, namespace)?;
        let backend =
            own.first().copied().or(objects().next()).map(Resource::backend).ok_or_else(|| {
                let wait = if store.is_cluster() { "a new agent needs a minute; " } else { "" };
                let hint = advice![wait, Subcommand::Learn, " shows whether flows arrive"];
                RequestError::new("nothing was learned yet, in any namespace", hint)
            })?;
        let protection = store.protection(namespace);
        let ignored = own.iter().filter(|object| object.is_ignored() && protection.is_open(object));
        let mut open: BTreeSet<String> =
            ignored.map(|object| format!("{} (ignored)", object.key().name)).collect();
        let infrastructure = new_policy::Infrastructure::new(store, index);
        let (mut policies, mut without_policy) = (Vec::new(), BTreeSet::new());
        // The policies of a group are for all of its pods.
        for workload in workloads.iter().filter(|workload| index.pod_group_of(workload).is_none()) {
            for &direction in directions(backend) {
                if scopes.of(direction) != Scope::Workload {
                    continue;
                }
                let key = new_policy::key_for(workload, direction);
                let known = own.iter().copied().chain(&policies);
                if store.find(&key).or(store.find(&key.counterpart())).is_some()
                    || own_policy::find(known, index, &own_policy::peer_of(workload), direction)
                        .is_some()
                {
                    continue;
                }
                // Most bare pods are for debugging. One gets policies with its first allowed connection.
                let is_bare = &*workload.kind == "Pod" || workload.is_pod_group();
                let pods = own_policy::selector(index, workload).filter(|_| !is_bare);
                if pods.is_none() && !index.is_host_network(workload) {
                    without_policy.insert(qualified_name(workload));
                    continue;
                }
                match closing_policy(index, workload, backend, direction) {
                    Ok(mut policy) => {
                        infrastructure.add_to(&mut policy);
                        policies.push(policy);
                    }
                    Err(cause) => {
                        open.insert(format!("{} ({cause})", qualified_name(workload)));
                    }
                }
            }
        }
        let mut effects = Vec::new();
        if !open.is_empty() {
            effects.push(Level::Info.message(format!("these stay open: {}", list_some(open, 5))));
        }
        if backend == Backend::Istio {
            effects.push(limits_of_istio(&own, scopes));
        }
        Ok(Self { policies, without_policy, effects, backend })
    }
}

/// Says what Istio's policies leave open in a namespace with these `objects`.
fn limits_of_istio(objects: &[&Resource], scopes: Scopes) -> UserMessage {
    let allows_everyone = |object: &&&Resource| {
        let spec = object.as_policy().and_then(|policy| policy.spec.istio.as_ref());
        spec.is_some_and(|spec| spec.rules.iter().any(|rule| rule.from.is_empty()))
    };
    let names: Vec<String> =
        objects.iter().filter(allows_everyone).map(|object| object.key().name).collect();
    let open = if scopes.are_chosen { "stays" } else { "and all new workloads stay" };
    let mut text = format!("with Istio's policies, all egress {open} open");
    if !names.is_empty() {
        text = format!(
            "{text}; they cannot name a caller outside the mesh, so these admit everyone to a port: {}",
            list_some(names, 5)
        );
    }
    let command = Subcommand::Install.with(["--provider", "node"]);
    let mut effect = Level::Info.message(text);
    if !scopes.are_chosen {
        effect = effect.with_hint("--scope workload closes new workloads");
    }
    effect.with_hint(advice![
        "NetworkPolicies close these; ",
        command,
        " says how to change to them"
    ])
}

/// The workloads of the namespace. Fails if there are none.
pub(super) fn workloads(
    store: &impl StoreView,
    index: &Index,
    namespace: &str,
) -> Result<Vec<Workload>, RequestError> {
    let name = namespace.into();
    let all = index.workload_labels(&name).map(|(workload, _)| workload.clone());
    let workloads: Vec<_> = all.collect();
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
