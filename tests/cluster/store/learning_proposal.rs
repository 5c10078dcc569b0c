//! Decisions about a connection whose server has a proposal that goes on learning.

use std::sync::{Arc, Once};

use netenf_testkit::control_plane::Client;
use netenf_testkit::control_plane::proxy::{Action, Proxy};
use netenf_testkit::tmux::Tmux;
use serde_json::{Value, json};

use super::user::{User, create_owner};
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, Namespace, POLICY};

const SERVER: &str = "wnpp/deployment-db-ingress";

/// The server's proposal before and after it learns a port, which the client's policy denies.
#[derive(Clone)]
struct Versions {
    old: Value,
    new: Value,
}

#[test]
fn a_rule_that_the_agent_learns_meanwhile_does_not_fail_a_decision() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    shop.learn("db:5432");
    user.run("promote deployment/web");
    let [ack, allow, ignore, in_preview, after_preview] = [81, 82, 83, 84, 85].map(|port| {
        let old = shop.kubectl.get(SERVER).unwrap();
        shop.learn(&format!("db:{port}"));
        Versions { old, new: shop.kubectl.get(SERVER).unwrap() }
    });
    shop.kubectl.wait("the violations are listed", |kubectl| {
        kubectl.get(POLICY).unwrap()["status"]["activeViolationCount"] == 5
    });
    agent.stop();

    let kubectl = Kubectl::new(plane.admin(), "shop");
    let owner = Arc::new(create_owner(&plane));
    let proxy = Proxy::start(&plane).unwrap();
    let client = proxy.client(&owner).unwrap();
    let learn_during_write = |versions: Versions, is_dry_run: bool| {
        store(&owner, &versions.old);
        let (once, owner) = (Once::new(), Arc::clone(&owner));
        proxy.decide(move |request, _| {
            if request.method == "PUT"
                && request.path.contains("deployment-db-ingress")
                && request.path.contains("dryRun") == is_dry_run
            {
                once.call_once(|| store(&owner, &versions.new));
            }
            Action::Pass
        });
    };
    let id = |port: u16| {
        let table = user.run("violations");
        let row = table.lines().find(|row| row.contains(&format!("{port}/TCP"))).unwrap();
        row.split_whitespace().find(|word| word.starts_with('c')).unwrap().to_owned()
    };
    let acknowledged = || user.run("violations --acknowledged").matches("acknowledged").count();

    for (command, versions, is_dry_run) in [
        (format!("ack {} --reason=unwanted --timeout=0s", id(81)), ack, true),
        (format!("allow {} --timeout=0s", id(82)), allow, false),
        ("ignore deployment-db-ingress".to_owned(), ignore, false),
    ] {
        learn_during_write(versions.clone(), is_dry_run);
        User { client: &client, ..user }.expect(&command, 0, "checking again");
        assert_eq!(kubectl.get(SERVER).unwrap()["spec"], versions.new["spec"], "{command}");
    }
    assert!(kubectl.get(POLICY).unwrap()["spec"].to_string().contains(r#""port":82"#));
    assert_eq!(acknowledged(), 1);
    user.run("ignore deployment-db-ingress --undo");

    let Some(tmux) = Tmux::with_plugin(&client, 160, 40) else { return };
    tmux.run("netenf review -n shop --timeout=0s");
    tmux.await_text("[ namespaces ]");
    learn_during_write(in_preview, true);
    tmux.press_until("3", "84/TCP");
    tmux.press_until("/port:84 Enter", "1 of 1");
    tmux.press_until("A unwanted Enter", "Confirm");
    tmux.press_until("y", "Acknowledge: done");

    store(&owner, &after_preview.old);
    tmux.press_until("Escape", "85/TCP");
    tmux.press_until("/port:85 Enter", "1 of 1");
    let preview = tmux.press_until("A unwanted Enter", "Confirm");
    assert!(preview.contains("deployment-db-ingress keeps"), "{preview}");
    store(&owner, &after_preview.new);
    tmux.press_until("y", "Acknowledge: done");
    assert_eq!(acknowledged(), 3);
}

/// Writes the rules and the evidence of the server's proposal, as the agent does.
fn store(client: &Client, proposal: &Value) {
    let kubectl = Kubectl::new(client, "shop");
    kubectl.patch_status(SERVER, &json!({"status": proposal["status"]}));
    kubectl.patch(SERVER, &json!({"spec": proposal["spec"]}));
}
