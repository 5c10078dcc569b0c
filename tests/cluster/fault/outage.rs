//! An API server that does not answer for half a minute.

use std::sync::mpsc::channel;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use netenf_testkit::control_plane::proxy::Proxy;
use netenf_testkit::deadline::wait_for;
use serde_json::{Value, json};

use super::{Action, Stage, is_current, is_object_write, promoted};
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::plane;

const COUNT: usize = 30;

/// Length of the outage: twice the duration of the Lease, and three times the limit of a write.
const OUTAGE: Duration = Duration::from_secs(30);

/// The server stops while the agent promotes proposals.
#[test]
fn reports_an_outage_and_continues_after_it() {
    let plane = plane();
    let proxy = Proxy::start(&plane).unwrap();
    let agent = Agent::start_with(&proxy.client(&account(&plane)).unwrap(), "one", &[]);
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    shop.wait("the agent is ready", |_| agent.is_ready());
    let (reach, reached) = channel();
    let (stop, stopped) = channel();
    let (left, stopped) = (Arc::new(Mutex::new(2 * COUNT)), Mutex::new(stopped));
    proxy.decide(move |request, stage| {
        if is_object_write(request) && stage == Stage::Request {
            let mut left = left.lock().unwrap();
            *left = left.saturating_sub(1);
            if *left == COUNT {
                reach.send(()).unwrap();
                stopped.lock().unwrap().recv().unwrap();
            }
        }
        Action::Pass
    });
    let all: Vec<Value> = (0..COUNT).map(|number| promoted(&format!("one-{number}"))).collect();
    shop.apply(&json!({"apiVersion": "v1", "kind": "List", "items": all}));
    reached.recv().unwrap();
    let paused = plane.pause_api_server().unwrap();
    stop.send(()).unwrap();

    let down = Instant::now();
    wait_for(2 * OUTAGE, "the agent notices the outage", || Ok((!agent.is_ready()).then_some(())))
        .unwrap();
    wait_for(2 * OUTAGE, "the outage is over", || {
        assert!(!agent.is_ready());
        Ok((down.elapsed() >= OUTAGE).then_some(()))
    })
    .unwrap();
    let report = agent.report();
    assert!(report["faults"]["apiServer"].as_str().unwrap().starts_with("does not answer"));
    assert!(report["faults"]["lease"].is_string(), "{report}");
    drop(paused);
    shop.wait("all proposals are promoted", |it| {
        let list: Value = serde_json::from_str(&it.run("get wnp -o json")).unwrap();
        let policies = list["items"].as_array().unwrap();
        policies.len() == COUNT
            && policies.iter().all(is_current)
            && it.run("get wnpp -o name").is_empty()
    });
    shop.wait("the agent is ready", |_| agent.is_ready() && agent.leads());
    assert_eq!(agent.metric("queue_parked"), Some(0));
}
