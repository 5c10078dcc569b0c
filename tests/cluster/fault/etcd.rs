//! An etcd that is slow or full.

use std::time::Duration;

use netenf_api::metadata::REVERT_AT_ANNOTATION;
use netenf_testkit::control_plane::proxy::Proxy;
use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use serde_json::{Value, json};

use super::promoted;
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::objects::policy;
use crate::{new_plane, refusal};

/// The number of promotions that wait when the trial ends.
const BACKLOG: usize = 200;

/// A namespace without an agent, in which the time of the enforced policy `web` has passed.
fn with_ended_trial<'a>(plane: &'a ControlPlane, account: &Client) -> Kubectl<'a> {
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let agent = Agent::start_alone(account, &[]);
    for name in ["web", "db"] {
        shop.apply(&policy(name, "protect"));
        shop.wait("it is enforced", |shop| shop.get(&format!("networkpolicy/{name}")).is_some());
    }
    agent.stop();
    shop.run(&format!("annotate wnp/web {REVERT_AT_ANNOTATION}=2020-01-01T00:00:00Z"));
    shop
}

#[test]
fn with_a_slow_etcd_the_lease_holds_and_a_trial_ends_before_other_writes() {
    let plane = new_plane(Options::default());
    let account = account(&plane);
    let shop = with_ended_trial(&plane, &account);
    let all: Vec<Value> = (0..BACKLOG).map(|number| promoted(&format!("api-{number}"))).collect();
    shop.apply(&json!({"apiVersion": "v1", "kind": "List", "items": all}));
    let proxy = Proxy::start(&plane).unwrap();
    let client = proxy.client(&account).unwrap();
    // The positions of such requests among all.
    let positions = |method: &str, kind: &str| -> Vec<usize> {
        let requests = proxy.recorded_requests().into_iter().map(|entry| entry.request).enumerate();
        let found =
            requests.filter(|(_, request)| request.method == method && request.is_about(kind));
        found.map(|(position, _)| position).collect()
    };

    let work = || {
        let agent = Agent::start(&client, "one");
        shop.wait("the agent leads", |_| agent.leads());
        // Ten renewals take longer than the Lease lasts.
        shop.wait("the trial has ended", |_| {
            assert!(agent.leads());
            !positions("DELETE", "networkpolicies").is_empty()
                && positions("PUT", "leases").len() >= 10
        });
    };
    plane.with_slow_etcd(Duration::from_millis(300), work).unwrap();

    let end = positions("DELETE", "networkpolicies")[0];
    let earlier =
        positions("POST", "workloadnetworkpolicies").partition_point(|position| *position < end);
    println!("{earlier} of {BACKLOG} promotions came before the end of the trial");
    assert!(earlier < BACKLOG * 3 / 4, "the end of the trial waited for {earlier} promotions");
    assert_eq!(shop.get("networkpolicy/web"), None);
}

#[test]
fn a_full_etcd_still_deletes_and_a_trial_ends_once_it_has_room() {
    let plane = new_plane(Options::default());
    let client = account(&plane);
    let shop = with_ended_trial(&plane, &client);
    plane.set_etcd_full(true).unwrap();
    assert!(refusal(shop.try_run("annotate wnp/db a=b")).contains("database space exceeded"));
    let agent = Agent::start(&client, "one");
    shop.wait("the agent names the cause", |_| {
        agent.report()["faults"]["lease"].to_string().contains("database space exceeded")
    });
    shop.run("delete networkpolicy db");
    assert_eq!(shop.get("networkpolicy/db"), None);

    plane.set_etcd_full(false).unwrap();
    shop.wait("the trial has ended, and the other policy is enforced again", |shop| {
        shop.get("networkpolicy/web").is_none() && shop.get("networkpolicy/db").is_some()
    });
}
