//! The review of a cluster in a real terminal.

use std::time::{Duration, Instant};

use netenf_api::metadata::SUSPENDED_ANNOTATION;
use netenf_testkit::control_plane::Client;
use netenf_testkit::deadline::wait_every;
use netenf_testkit::tmux::Tmux;
use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NATIVE, Namespace, POLICY};
use crate::objects::{evidence, policy, proposal};
use crate::{admin, plane};

mod benchmark;

/// The review reports a watch that is silent for this long.
const OUTAGE: Duration = Duration::from_secs(20);

/// Far above the usual latency, since tests share the machine, and far below any request's timeout.
const MAX_LATENCY: Duration = Duration::from_secs(1);

#[test]
fn keys_stay_live_and_decisions_stay_while_the_api_server_hangs() {
    let plane = plane();
    let shop = with_proposal(plane.admin(), "shop");
    let Some(tmux) = Tmux::with_plugin(plane.admin(), 140, 30) else { return };
    tmux.run("netenf review -n shop --request-timeout=10m");
    tmux.await_text("[ namespaces ]");
    tmux.press_until("1", "deployment/web");
    tmux.press_until("Enter b w", "- to shop/deployment/db 5432/TCP");

    let paused = plane.pause_api_server().unwrap();
    tmux.press_until("y", "The change continues");
    tmux.press_until("q", "? help");
    let latencies = switch_tabs(&tmux, OUTAGE);
    let median = latencies[latencies.len() / 2];
    println!("key to screen: median {median:.1?} of {} keys", latencies.len());
    assert!(median < MAX_LATENCY, "{latencies:?}");
    tmux.await_text("! disconnected, data is");
    println!("Ctrl-C: {:.1?}", tmux.latency("C-c", "still running"));
    tmux.press_until("C-c", "1 decision kept");
    tmux.await_exit(3);

    tmux.run("netenf review -n shop --timeout=1s");
    tmux.await_text("[ namespaces ]");
    assert!(tmux.press_until("1", "~refused").contains("data is"));
    drop(paused);
    tmux.await_text("user: admin");
    tmux.press_until("w y", "press it again");
    tmux.press_until("y", "Write decisions: stored");
    tmux.await_text("no agent is running");
    assert_eq!(shop.get("wnpp/web").unwrap()["spec"]["kubernetes"]["egress"], Value::Null);
}

#[test]
fn allows_only_the_shown_rule_and_protects_and_demotes() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    shop.learn("db:5432");
    let Some(tmux) = Tmux::with_plugin(plane.admin(), 140, 30) else { return };
    tmux.run("netenf review -n shop --filter dir:egress");
    tmux.await_text("observed");
    tmux.press_until("p m", "Confirm");
    tmux.press_until("y", "Promote to monitor: done");
    shop.connect("db:6379");
    tmux.press_until("3", "6379");

    tmux.press_until("a", "+ to shop/deployment/db 6379/TCP");
    let select_peer = |labels: Value| {
        let spec = json!({"kubernetes": {"podSelector": {"matchLabels": labels}}});
        shop.kubectl.patch("wnpp/deployment-db-ingress", &json!({"spec": spec}));
    };
    select_peer(json!({"app": "other"}));
    tmux.press_until("y", "Allow failed");
    assert_eq!(shop.ports(POLICY), [5432]);
    select_peer(json!({"app": "db"}));
    tmux.press_until("n a", "Confirm");
    tmux.press_until("y", "Allow: done");
    assert_eq!(shop.ports(POLICY), [5432, 6379]);

    tmux.press_until("2", "6379/TCP");
    tmux.press_until("p p", "checks to accept");
    tmux.press_until("dns,new-rules,window Enter", "to confirm");
    tmux.press_until("web Enter", "Promote to protect: done");
    assert!(shop.kubectl.get(NATIVE).is_some());
    tmux.await_text("egress  protect");
    tmux.press_until("x", "Confirm");
    tmux.press_until("y", "Demote: done");
    assert_eq!(shop.kubectl.get(NATIVE), None);
}

#[test]
fn a_namespace_is_suspended_while_a_change_waits_for_the_agent() {
    let plane = plane();
    let shop = with_proposal(plane.admin(), "shop");
    shop.apply(&policy("db", "protect"));
    let Some(tmux) = Tmux::with_plugin(plane.admin(), 140, 30) else { return };
    tmux.run("netenf review -n shop --filter web --timeout=1h");
    tmux.await_text("deployment/web");
    tmux.press_until("Enter b w", "Write (y)");
    tmux.press_until("y", "The change continues");
    tmux.press_until("q X", "Confirm (y)");
    assert_eq!(shop.get("wnpp/web").unwrap()["spec"]["kubernetes"]["egress"], Value::Null);
    tmux.press("y");
    shop.wait("the policy is suspended", |kubectl| {
        kubectl.get("wnp/db").unwrap()["metadata"]["annotations"][SUSPENDED_ANNOTATION].is_string()
    });
}

#[test]
fn a_viewer_gets_a_read_only_review_and_can_switch_contexts() {
    let shop = with_proposal(admin(), "review-viewer");
    shop.run("create role viewer --verb=get,list,watch --resource=wnpp,wnp");
    shop.run("create rolebinding viewer --role=viewer --user=vera");
    shop.wait("the role applies", |it| it.try_run("get wnp --as=vera").is_ok());
    let Some(tmux) = Tmux::with_plugin(admin(), 140, 30) else { return };
    tmux.run("netenf review -n review-viewer --as=vera");
    tmux.await_text("read-only");
    tmux.await_text("> review-viewer  open");
    assert!(tmux.press_until("p", "the review is read-only").contains("user: vera"));
    tmux.enter(":ctx missing");
    tmux.await_text("has no context \"missing\"");
    tmux.press_until(":ctx Space Tab Enter", "namespace: default");
    let screen = tmux.await_text("> default    forbidden");
    assert!(screen.contains("1 of 1") && !screen.contains('!'), "{screen}");
    tmux.press_until("1", "press R to retry");
    tmux.enter(":ns review-viewer");
    tmux.await_text("deployment/web");
}

#[test]
fn the_dialog_shows_warnings_of_the_api_server() {
    let shop = with_proposal(admin(), "review-warnings");
    shop.freeze("*", "Warn");
    let change = "annotate wnpp/web a=b --dry-run=server --warnings-as-errors";
    shop.wait("the API server warns", |kubectl| kubectl.try_run(change).is_err());

    let Some(tmux) = Tmux::with_plugin(admin(), 140, 30) else { return };
    tmux.run("netenf review -n review-warnings --filter web");
    tmux.await_text("deployment/web");
    let screen = tmux.press_until("p m", "Confirm");
    let (dialog, below) = screen.split_once("Confirm").unwrap();
    assert!(dialog.contains("frozen") && !below.contains("frozen"), "{screen}");
}

fn with_proposal<'a>(client: &'a Client, namespace: &'a str) -> Kubectl<'a> {
    let kubectl = Kubectl::in_new_namespace(client, namespace);
    kubectl.apply(&proposal("web"));
    kubectl.patch_status("wnpp/web", &json!({"status": {"rules": [evidence("db")]}}));
    kubectl
}

/// Switches between two tabs for a time. Returns the latencies of the keys, sorted.
fn switch_tabs(tmux: &Tmux, time: Duration) -> Vec<Duration> {
    let (start, mut latencies) = (Instant::now(), Vec::new());
    wait_every(Duration::from_millis(500), 2 * time, "the time is over", || {
        latencies.extend([tmux.latency("2", "[ policies ]"), tmux.latency("1", "[ proposals ]")]);
        Ok((start.elapsed() >= time).then_some(()))
    })
    .unwrap();
    latencies.sort();
    latencies
}
