//! Objects that arrive after the first flows of their pods give the same rules.

use std::collections::HashMap;

use netenf_learn::observation::ReportedIdentity;
use rstest::rstest;

use super::deleted_workload::objects;
use super::*;

/// Runs the steps, and returns the peers and ports of the rules of `db`. `own` and `other` are a
/// flow from `api`, as its own node and as another one report it; each has the next port.
fn rules(steps: &str) -> Vec<String> {
    let mut server = ApiServer::new();
    let agent = Agent::start(&server);
    let create = |kind, name| {
        for object in objects(kind, name) {
            agent.learning.index.write().unwrap().apply(object);
        }
    };
    create("Deployment", "db");
    let mut term = Term::new(&agent.learning, None);
    let own = opened_connection("api", "db", 1, 1000).source.identity;
    let other = Arc::new(ReportedIdentity { workload: None, ..(*own).clone() });
    let hook = Some(netenf_learn::observation::PodName::Exact("hook".into()));
    let hook = Arc::new(ReportedIdentity { pod: hook, ..(*other).clone() });
    let reports = HashMap::from([("own", own), ("other", other), ("hook", hook)]);
    let mut port = 0;
    for step in steps.split(' ').chain(["flush"]) {
        match step {
            "objects" => create("Deployment", "api"),
            "flush" => assert!(agent.flush(&mut term, &mut server, Flush::Final).is_ok()),
            report => {
                port += 1;
                let mut flow = opened_connection("api", "db", port, 1000 + i64::from(port));
                flow.source.identity = reports[report].clone();
                term.add_record(Record::Flow(flow));
            }
        }
    }
    let status = &server.proposals[&ObjectKey::new("shop", "deployment-db-ingress")].status;
    let rules = status.iter().flat_map(|status| &status.rules);
    rules.map(|rule| netenf_proposals::lifecycle::RuleKey::of(rule).to_string()).collect()
}

#[rstest]
#[case::in_time("objects own other")]
#[case::between_the_nodes("other objects own")]
#[case::before_the_flush("own other objects")]
#[case::after_the_flush("own other flush objects")]
#[case::between_two_flows("other objects flush other")]
fn the_workload_gets_the_rules(#[case] steps: &str) {
    assert_eq!(rules(steps), ["Deployment/shop/api 1/TCP", "Deployment/shop/api 2/TCP"]);
}

#[test]
fn a_later_pod_with_the_same_labels_stays_apart() {
    let expected = ["Deployment/shop/api 1/TCP", "Pods/shop/app=api 2/TCP"];
    assert_eq!(rules("other objects flush hook"), expected);
}
