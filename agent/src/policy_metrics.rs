//! Counts policies by their state and their problems, and their violations, for alerts.

use netenf_api::{ConditionReason, Mode, WorkloadNetworkPolicy};
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

const SUSPENDED: &str = "suspended";

/// The reasons of conditions that need a person.
const PROBLEMS: [ConditionReason; 8] = [
    ConditionReason::Bypassed,
    ConditionReason::ForeignObject,
    ConditionReason::InvalidSpec,
    ConditionReason::NoEnforcer,
    ConditionReason::Refused,
    ConditionReason::StaleRules,
    ConditionReason::Unenforceable,
    ConditionReason::UnexpectedDenials,
];

type Gauges = Family<[(&'static str, &'static str); 1], Gauge>;

/// The gauges. Every replica has them.
#[derive(Default)]
pub(crate) struct Metrics {
    states: Gauges,
    problems: Gauges,
    violations: Gauges,
}

impl Metrics {
    pub(crate) fn new(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        registry.register("policies", "Policies by state", metrics.states.clone());
        registry.register(
            "policy_problems",
            "Policies with a problem, by the reason of their condition",
            metrics.problems.clone(),
        );
        registry.register(
            "violations",
            "Violations that nobody has allowed or acknowledged, by the mode of their last attempt",
            metrics.violations.clone(),
        );
        metrics.update(&std::iter::empty());
        metrics
    }

    pub(crate) fn update<'a>(
        &self,
        policies: &(impl Iterator<Item = &'a WorkloadNetworkPolicy> + Clone),
    ) {
        let count = |holds: &dyn Fn(&WorkloadNetworkPolicy) -> bool| {
            policies.clone().map(|policy| i64::from(holds(policy))).sum()
        };
        for state in ["monitor", "protect", SUSPENDED] {
            self.states.get_or_create(&[("state", state)]).set(count(&|policy| {
                policy.suspension().map_or(policy.spec.mode.as_str(), |_| SUSPENDED) == state
            }));
        }
        for mode in [Mode::Monitor, Mode::Protect] {
            let statuses = policies.clone().filter_map(|policy| policy.status.as_ref());
            let violations = statuses.flat_map(|status| &status.violations);
            let count = violations.map(|violation| i64::from(violation.action == mode)).sum();
            self.violations.get_or_create(&[("mode", mode.as_str())]).set(count);
        }
        for reason in PROBLEMS.map(ConditionReason::as_str) {
            self.problems.get_or_create(&[("reason", reason)]).set(count(&|policy| {
                policy
                    .status
                    .iter()
                    .flat_map(|status| &status.conditions)
                    .any(|condition| condition.reason == reason)
            }));
        }
    }
}
