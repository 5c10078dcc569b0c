//! The review of a cluster in a real terminal.

use std::time::{Duration, Instant};

use netenf_testkit::binary::workspace_program;
use netenf_testkit::control_plane::Client;
use netenf_testkit::deadline::wait_every;
use netenf_testkit::tmux::Tmux;
use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::objects::proposal;
use crate::{admin, plane};

mod benchmark;

const OUTAGE: Duration = Duration::from_secs(30);

/// Far above the usual latency, since tests share the machine, and far below any request's timeout.
const MAX_LATENCY: Duration = Duration::from_secs(1);

#[test]
fn keys_stay_live_and_decisions_stay_while_the_api_server_hangs() {
    let Some(tmux) = terminal() else { return };
    let plane = plane();
    let shop = with_proposal(plane.admin(), "shop");
    start(&tmux, plane.admin(), "-n shop --request-timeout=10m");
    tmux.await_text("deployment/web");
    tmux.press_until("Enter Space w", "- to shop/deployment/db 5432/TCP");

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

    start(&tmux, plane.admin(), "-n shop");
    assert!(tmux.await_text("~refused").contains("data is"));
    drop(paused);
    tmux.await_text("user: admin");
    tmux.press_until("w y", "Write decisions: done");
    assert_eq!(shop.get("wnpp/web").unwrap()["spec"]["kubernetes"]["egress"], Value::Null);
}

#[test]
fn a_viewer_gets_a_read_only_review_and_can_switch_contexts() {
    let Some(tmux) = terminal() else { return };
    let shop = with_proposal(admin(), "review-viewer");
    shop.run("create role viewer --verb=get,list,watch --resource=wnpp,wnp");
    shop.run("create rolebinding viewer --role=viewer --user=vera");
    shop.wait("the role applies", |it| it.try_run("get wnp --as=vera").is_ok());
    start(&tmux, admin(), "-n review-viewer --as=vera");
    tmux.await_text("read-only");
    assert!(tmux.press_until("p", "the review is read-only").contains("user: vera"));
    tmux.enter(":ctx missing");
    tmux.await_text("has no context \"missing\"");
    tmux.press_until(":ctx Space Tab Enter", "namespace: default");
    tmux.await_text("press R to retry");
    tmux.enter(":ns review-viewer");
    tmux.await_text("deployment/web");
}

fn terminal() -> Option<Tmux> {
    Tmux::start(140, 30).inspect(|tmux| tmux.install(&workspace_program("kubectl-netenf")))
}

fn start(tmux: &Tmux, client: &Client, flags: &str) {
    tmux.run(&command_line(client, flags));
}

fn command_line(client: &Client, flags: &str) -> String {
    format!("netenf review --kubeconfig '{}' {flags}", client.kubeconfig().display())
}

fn with_proposal<'a>(client: &'a Client, namespace: &'a str) -> Kubectl<'a> {
    let kubectl = Kubectl::in_new_namespace(client, namespace);
    kubectl.apply(&proposal("web"));
    kubectl.patch_status("wnpp/web", &json!({"status": {"rules": [evidence("db")]}}));
    kubectl
}

fn evidence(peer: &str) -> Value {
    json!({
        "peer": {"kind": "Deployment", "namespace": "shop", "name": peer},
        "selector": {"matchLabels": {"app": peer}},
        "port": 5432, "protocol": "TCP", "provenance": "observed", "count": 7,
    })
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
