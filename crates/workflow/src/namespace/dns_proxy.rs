//! Turns Cilium's DNS proxy on for the workloads whose outside servers have no name.

use netenf_analysis::connection::lookup::restricted_workloads;
use netenf_analysis::fit::workload_of;
use netenf_analysis::preflight::restart_command;
use netenf_analysis::recorded_traffic::subject;
use netenf_api::Mode;
use netenf_api::metadata::DNS_PROXY_ANNOTATION;
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_proposals::lifecycle::{Resource, ResourceKey, Verb};
use netenf_proposals::native_policy::dns_proxy;

use crate::message::Level;
use crate::plan::Plan;
use crate::store_view::StoreView;

/// A workload that would gain from the proxy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnnamedServers {
    /// The workload.
    pub workload: Workload,
    /// Its egress policy.
    policy: ResourceKey,
}

/// Asks the agent for the proxy, for each of `workloads`.
pub fn turn_on_dns_proxy(store: &impl StoreView, workloads: &[UnnamedServers]) -> Plan {
    let mut plan = Plan::default();
    for stored in workloads.iter().filter_map(|workload| store.find(&workload.policy)) {
        let mut policy = stored.object.clone();
        policy.set_annotation(DNS_PROXY_ANNOTATION, Some("true".to_owned()));
        plan.add_result(policy.key(), "with the DNS proxy, until no rule needs it");
        plan.replace(store, stored, policy, Verb::Promote, "turned the DNS proxy on");
    }
    let workloads: Vec<_> = workloads.iter().map(|unnamed| unnamed.workload.clone()).collect();
    if let Some(command) = restart_command(&workloads) {
        let text = format!("a rule by name needs pods that start after the proxy: {command}");
        plan.follow_ups.push(Level::Note.message(text));
    }
    plan
}

/// Those `policies` of a namespace for which the proxy can be offered.
pub(super) fn find(index: &Index, namespace: &str, policies: &[&Resource]) -> Vec<UnnamedServers> {
    let wanted = policies.iter().filter(|policy| {
        policy.mode() == Some(Mode::Monitor)
            && !dns_proxy::is_requested(policy)
            && dns_proxy::has_unnamed_server(policy)
            && dns_proxy::is_possible(index, policy)
    });
    let describe = |policy: &&Resource| {
        Some(UnnamedServers { workload: workload_of(&subject(policy))?, policy: policy.key() })
    };
    let mut found: Vec<_> = wanted.filter_map(describe).collect();
    if !found.is_empty() {
        // The proxy's rule would let these look up names that other policies deny.
        let restricted = restricted_workloads(index, Some(namespace));
        found.retain(|unnamed| !restricted.contains(&&unnamed.workload));
    }
    found
}
