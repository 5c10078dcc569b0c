//! Revisions and time limits that the plugin and the agent of a release stored.

use netenf_testkit::background::Background;
use netenf_testkit::command::run;
use netenf_testkit::compatibility::missing_values;
use rstest::rstest;
use serde_json::Value;

use super::{changes, load, saved};
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::plane;

pub(super) const NAMESPACE: &str = "stock";

/// The policy whose time limit ends in a hundred years.
pub(super) const WAITING: &str = "deployment-web-egress";

/// The policy whose time limit ended after the agent of the release stopped.
pub(super) const EXPIRED: &str = "deployment-db-ingress";

#[rstest]
fn time_limits_hold_and_revisions_can_be_restored(
    #[values("42a0bf9a", "02cbc483", "4e282a9f", "66b274b9", "937b6311", "8bb0f1ed")] release: &str,
) {
    let plane = plane();
    let (admin, account) = (plane.admin(), account(&plane));
    let stock = Kubectl::in_new_namespace(admin, NAMESPACE);
    let objects = load(admin, &saved(release, "revisions.yaml"));
    assert_eq!(changes(admin, &objects, &[]), [""; 0], "the API server keeps all fields");
    let plugin = |words: &str| admin.plugin(&format!("{words} -n {NAMESPACE}"));
    let history = run(&mut plugin(&format!("history {WAITING} -o json"))).unwrap();
    let [old, new] =
        [saved(release, "history.json"), history].map(|text| text.parse::<Value>().unwrap());
    assert_eq!(missing_values(&old, &new, &[]), [""; 0]);

    let policy = |name| stock.get(&format!("wnp/{name}")).unwrap();
    let deadline = |name| {
        policy(name)["metadata"]["annotations"]["networkenforcer.kubewarden.io/revert-at"].take()
    };
    let recorded_deadline = deadline(WAITING);
    assert!(recorded_deadline.is_string());
    let _agent = Agent::start(&account, "today");
    stock.wait("the expired policy no longer blocks", |stock| {
        policy(EXPIRED)["spec"]["mode"] == "monitor"
            && stock.get(&format!("networkpolicy/{EXPIRED}")).is_none()
    });
    assert_eq!(policy(WAITING)["spec"]["mode"], "protect");
    assert_eq!(deadline(WAITING), recorded_deadline);
    Background::start(plugin(&format!("confirm {WAITING} --wait 0s"))).ends(0, &["confirmed"]);
    assert_eq!(deadline(WAITING), Value::Null);

    Background::start(plugin(&format!("rollback {WAITING}"))).ends(0, &[]);
    let revisions = old["items"].as_array().unwrap().iter();
    let mut specs = revisions.map(|item| &item["revision"]["object"]["spec"]);
    let monitored = specs.rfind(|spec| spec["mode"] == "monitor").unwrap();
    assert_eq!(policy(WAITING)["spec"], *monitored);

    let history = run(&mut plugin(&format!("history {WAITING} -o json"))).unwrap();
    let mixed: Value = history.parse().unwrap();
    let items = mixed["items"].as_array().unwrap();
    assert_eq!(items[0], new["items"][0], "released revisions are listed beside new ones");
    assert_eq!(items.last().unwrap()["revision"]["verb"], "rollback");
}
