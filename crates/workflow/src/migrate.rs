//! The default-deny of version 0.3, whose selector leaves out the workloads of that time.
//!
//! Selecting every pod could cut traffic. So it stays as it is until its namespace passes the
//! preflight again, and `status` names the workloads that are open meanwhile.

use std::collections::BTreeSet;
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::fit::admits_clients;
use netenf_api::Mode;
use netenf_learn::wording::list_some;
use netenf_learn::{ClusterLookup as _, Workload, cluster_dns};
use netenf_objects::Index;
use netenf_policy::{Protocol, Rule};
use netenf_proposals::advice;
use netenf_proposals::connection::End;
use netenf_proposals::default_deny::{DefaultDeny, is_default_deny};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::text::{Advice, Subcommand};

use crate::message::RequestError;
use crate::own_policy::pods_of;
use crate::store_view::StoreView;

/// For each namespace, or `only` one: the workloads that are open because neither its default-deny
/// nor another policy selects them, and the command that closes them.
pub fn warn_of_missed_workloads(store: &impl StoreView, only: Option<&str>) -> Vec<Advice> {
    let policies = store.objects().iter().filter_map(|stored| stored.object.as_policy());
    let namespaces: BTreeSet<&str> = policies
        .filter_map(DefaultDeny::of)
        .filter(|default_deny| !default_deny.pods().is_empty())
        .filter_map(|default_deny| default_deny.policy.metadata.namespace.as_deref())
        .filter(|namespace| only.is_none_or(|only| only == *namespace))
        .collect();

    let warn = |namespace| {
        let missed = missed_workloads(store, namespace, store.cluster_objects().ok()??);
        let names = list_some(missed.iter().map(End::from), 10);
        let text = format!("the default-deny does not select these, so they are open: {names}");
        let command = Subcommand::Promote.with([&format!("namespace/{namespace}"), "--protect"]);
        (!missed.is_empty()).then(|| advice![text, "; close them with ", command])
    };
    namespaces.into_iter().filter_map(warn).collect()
}

/// `object`, which selects every pod if it is a default-deny.
pub(crate) fn for_all_pods(mut object: Resource) -> Resource {
    if is_default_deny(&object)
        && let Resource::Policy(policy) = &mut object
        && let Some(body) = &mut Arc::make_mut(policy).spec.kubernetes
    {
        body.pod_selector = Some(LabelSelector::default());
    }
    object
}

/// Fails if a person has added rules to a default-deny that does not select every pod yet.
pub(crate) fn refuse_added_rules(
    store: &impl StoreView,
    namespace: &str,
) -> Result<(), RequestError> {
    for object in store.objects_in(namespace).filter(|object| is_default_deny(object)) {
        let Some((model, _)) = object.translate().filter(|_| !pods_of(object).is_empty()) else {
            continue;
        };
        let lookups: Vec<_> = object
            .evidence()
            .iter()
            .filter_map(|rule| rule.port)
            .chain([cluster_dns::PORT])
            .collect();
        let is_for_lookups = |rule: &Rule| {
            let allowed = rule.transports(&[]);
            Protocol::ALL
                .into_iter()
                .flat_map(|protocol| allowed.ports(protocol))
                .cloned()
                .flatten()
                .all(|port| lookups.contains(&port))
        };
        if admits_clients(&model) || !model.egress.iter().flatten().all(is_for_lookups) {
            return Err(RequestError::new(
                format!(
                    "the rules that were added to the {} would apply to every pod",
                    object.key()
                ),
                "move them to a NetworkPolicy of your own, and repeat the command",
            ));
        }
    }
    Ok(())
}

fn missed_workloads(store: &impl StoreView, namespace: &str, index: &Index) -> BTreeSet<Workload> {
    let policies = store.objects_in(namespace).filter_map(Resource::as_policy);
    let in_force = policies
        .clone()
        .filter(|policy| policy.mode_in_force() == Mode::Protect)
        .filter_map(DefaultDeny::of);

    let (namespace, mut missed) = (namespace.into(), BTreeSet::new());
    for default_deny in in_force {
        let others = policies.clone().filter_map(|policy| default_deny.pods_of_neighbor(policy));
        let selectors: Vec<_> = others.chain([default_deny.pods()]).collect();
        for (workload, labels) in index.workload_labels(&namespace) {
            let is_selected = selectors.iter().any(|pods| pods.matches(labels));
            if !is_selected && !index.is_host_network(workload) {
                missed.insert(workload.clone());
            }
        }
    }
    missed
}
