//! One egress rule for a scraper or an ingress controller, so that a new target needs no change there.

use std::sync::Arc;

use k8s_openapi::api::networking::v1::{
    NetworkPolicyEgressRule, NetworkPolicyPeer, NetworkPolicyPort,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_analysis::preflight::{Check, CheckName};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::{RecordedTraffic, subject};
use netenf_api::Direction;
use netenf_learn::Workload;
use netenf_proposals::advice;
use netenf_proposals::lifecycle::{Resource, Verb};
use netenf_proposals::text::Subcommand;

use crate::boundary;
use crate::plan::Plan;
use crate::promote::PromoteRequest;
use crate::store_view::StoreView;
use crate::table::workload_of;
use crate::target::Target;

/// Lets the scrapers and ingress controllers of a namespace call every TCP port of every pod.
pub fn allow_future_targets(
    store: &impl StoreView,
    namespace: &str,
    traffic: &RecordedTraffic,
) -> Plan {
    let mut plan = Plan::default();
    let blank =
        boundary::missing_egress_exceptions(store, traffic, namespace, &traffic.discovering);
    for (workload, policy) in find(traffic, store.objects_in(namespace).chain(&blank)) {
        let mut changed = policy.clone();
        if let Resource::Policy(policy) = &mut changed {
            let body = Arc::make_mut(policy).spec.kubernetes.get_or_insert_default();
            body.egress.get_or_insert_default().push(rule());
        }
        let text = format!(
            "lets {} call every TCP port of every pod whose own ingress allows that",
            qualified_name(&workload)
        );
        plan.add_result(changed.key(), text);
        plan.write(store, changed, Verb::Allow, "allowed future targets");
    }
    plan
}

/// The failed check, if these scrapers and ingress controllers would not reach their later targets.
pub(super) fn check(
    request: &PromoteRequest,
    namespace: &str,
    discovering: &[Workload],
) -> Option<Check> {
    let command = Target::whole(namespace).command(Subcommand::Promote).with(["--future-targets"]);
    Check::listing(
        CheckName::FutureTargets,
        "workloads that find their targets by themselves, and would reach only today's",
        discovering.iter().map(qualified_name).collect(),
        advice!["to allow them every TCP port of every pod, run ", request.with_objects(command)],
    )
}

/// The egress policies of these workloads that lack the rule.
pub(super) fn find<'a>(
    traffic: &RecordedTraffic,
    objects: impl IntoIterator<Item = &'a Resource>,
) -> Vec<(Workload, &'a Resource)> {
    let egress = objects.into_iter().filter(|object| object.direction() == Some(Direction::Egress));
    let found = egress.filter_map(|object| {
        let workload =
            workload_of(&subject(object)).filter(|own| traffic.discovering.contains(own))?;
        let mut rules = object.as_policy()?.spec.kubernetes.as_ref()?.egress.iter().flatten();
        rules.all(|known| *known != rule()).then_some((workload, object))
    });
    found.collect()
}

fn rule() -> NetworkPolicyEgressRule {
    let pods = NetworkPolicyPeer {
        namespace_selector: Some(LabelSelector::default()),
        ..NetworkPolicyPeer::default()
    };
    let ports =
        NetworkPolicyPort { protocol: Some("TCP".to_owned()), ..NetworkPolicyPort::default() };
    NetworkPolicyEgressRule { to: Some(vec![pods]), ports: Some(vec![ports]) }
}
