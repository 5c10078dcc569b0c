//! Tables that a later release wrote are named, and stay as they are.

use serde_json::json;

use super::namespace::create_deployments;
use super::teams::create_team;
use crate::kubectl::Kubectl;
use crate::namespace::Environment;

#[test]
fn newer_tables_are_named_and_stay_until_they_are_deleted() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let [shop, billing] =
        ["shop", "billing"].map(|name| Kubectl::in_new_namespace(plane.admin(), name));
    create_deployments(&shop, &["web"]);
    create_deployments(&billing, &["payments", "ledger"]);
    feed.connect("shop/web > billing/payments:8080");
    feed.wait(&agent);
    let tables = ["connectiontable/netenf", "connectiontable/neighbors"];
    let newer = json!({"version": 2, "rows": 7, "data": "later"});
    for table in tables {
        shop.wait("the table is written", |shop| shop.get(table).is_some());
        shop.patch(table, &json!({"spec": newer}));
    }

    feed.connect("shop/web > billing/ledger:8080");
    feed.wait(&agent);
    for warning in ["leaving a connection table", "leaving the table of neighbors"] {
        let is_named = |line: &String| line.contains(warning) && line.contains("unknown version 2");
        shop.wait(warning, |_| agent.warnings().iter().any(is_named));
    }
    let team = create_team(&plane, "shop");
    for (command, part) in [
        ("promote namespace/shop --scope workload", "other namespaces: it has"),
        ("diff namespace/shop", "table of shop cannot be read (it has"),
    ] {
        let output = team.plugin(&format!("{command} -n shop")).output().unwrap();
        let messages = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(messages.contains(&format!("{part} the unknown version 2")), "{messages}");
    }
    for table in tables {
        assert_eq!(shop.get(table).unwrap()["spec"], newer);
    }

    shop.run(&format!("delete {}", tables[0]));
    feed.connect("shop/web > billing/ledger:9090");
    shop.wait("the agent starts a new table", |shop| shop.get(tables[0]).is_some());
}
