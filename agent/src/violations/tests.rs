use netenf_learn::observation::Observation;
use netenf_learn::{Config, Learner, NoObjects};

use super::*;
use crate::test_flow::opened_connection;
use crate::verdicts::{ChangedObjects, Reach};

/// A policy of the Deployment web that allows connections to `allowed` only.
fn policy(allowed: &str) -> MonitoredPolicy {
    let spec = serde_json::from_value(serde_json::json!({
        "mode": "monitor", "backend": "kubernetes", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"],
            "egress": [{"to": [{"podSelector": {"matchLabels": {"app": allowed}}}]}],
        },
    }));
    MonitoredPolicy::new("WorkloadNetworkPolicy", "shop", "web", &spec.unwrap()).unwrap()
}

/// Port and count of each violation of the policy web.
fn ports_and_counts(violations: &HashMap<ObjectKey, Vec<Violation>>) -> Vec<(u16, i64)> {
    let own = violations.get(&ObjectKey::new("shop", "web"));
    own.into_iter()
        .flatten()
        .map(|violation| (violation.dst_port.unwrap(), violation.count))
        .collect()
}

struct Fixture {
    learner: Learner<NoObjects>,
    tracker: ViolationTracker,
}

impl Fixture {
    fn new() -> Self {
        let learner = Learner::new(Config::default(), NoObjects);
        Self { learner, tracker: ViolationTracker::default() }
    }

    fn observe(
        &mut self,
        observations: &[Observation],
        policies: &[MonitoredPolicy],
    ) -> (Vec<(u16, i64)>, Funnel) {
        for observation in observations {
            self.learner.observe(observation);
        }
        let result = self.learner.result();
        let funnel = result.funnel.clone();
        let violations = self.tracker.evaluate(&RwLock::default(), policies, result);
        let funnel = self.tracker.reclassify(funnel);
        assert_eq!(funnel.total(), funnel.received, "{funnel:?}");
        (ports_and_counts(&violations), funnel)
    }
}

#[test]
fn evaluates_each_connection_once_by_the_policies_of_its_time() {
    let mut fixture = Fixture::new();
    let first = opened_connection("web", "db", 1, 1000);
    let (violations, _) = fixture.observe(&[first], &[]);
    assert_eq!(violations, [], "there is no policy yet");
    let policies = [policy("cache")];
    let observations = [
        opened_connection("web", "db", 1, 1001),
        opened_connection("web", "db", 1, 1002),
        opened_connection("web", "cache", 2, 1003),
    ];
    let (violations, funnel) = fixture.observe(&observations, &policies);
    assert_eq!((violations, funnel.learned, funnel.violations), (vec![(1, 2)], 2, 2));
    let (violations, funnel) = fixture.observe(&[], &policies);
    assert_eq!((violations, funnel.violations), (vec![], 2));
    let last = opened_connection("web", "db", 1, 1004);
    let (violations, funnel) = fixture.observe(&[last], &[policy("db")]);
    assert_eq!((violations, funnel.learned, funnel.violations), (vec![], 3, 2));
}

/// The second observation counts as a violation in the funnel, but not as another connection.
#[test]
fn a_second_report_of_a_connection_adds_no_violation() {
    let mut fixture = Fixture::new();
    let policies = [policy("cache")];
    let observations = [opened_connection("web", "db", 1, 1000)];
    assert_eq!(fixture.observe(&observations, &policies).0, [(1, 1)]);
    let (violations, funnel) = fixture.observe(&observations, &policies);
    assert_eq!((violations, funnel.received, funnel.violations), (vec![], 2, 2));
}

#[test]
fn a_verdict_is_kept_until_a_policy_or_an_object_of_its_namespace_changes() {
    let mut fixture = Fixture::new();
    let mut second = 1000;
    let mut connect = |fixture: &mut Fixture, allowed| {
        second += 1;
        fixture.observe(&[opened_connection("web", "db", 1, second)], &[policy(allowed)]).0
    };
    let is_kept_after = |fixture: &mut Fixture, reach| {
        let mut changed = ChangedObjects::default();
        changed.add(reach);
        fixture.tracker.verdicts.forget(changed);
        fixture.tracker.verdicts.is_allowed(&fixture.learner.result().edges[0])
    };
    assert_eq!(connect(&mut fixture, "db"), []);
    assert!(is_kept_after(&mut fixture, Reach::Namespace("other".to_owned())));
    for reach in [Reach::Namespace("shop".to_owned()), Reach::Cluster] {
        assert!(!is_kept_after(&mut fixture, reach));
        assert_eq!(connect(&mut fixture, "db"), []);
        assert!(is_kept_after(&mut fixture, Reach::Nothing));
    }
    assert_eq!([(); 2].map(|()| connect(&mut fixture, "cache")), [[(1, 1)]; 2]);
}
