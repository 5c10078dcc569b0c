//! What the node agents show while kube-router enforces the policies.

use std::fs;

use netenf_testkit::background::Background;
use netenf_testkit::command::run;

use super::{connects, printed, violations, visit};
use crate::enforcing::User;
use crate::namespace::pod;
use crate::{await_equal, wait};

const HAND_WRITTEN: &str = "\
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: wiki, namespace: default}
spec:
  podSelector: {matchLabels: {app: wiki}}
  ingress: []
";

/// A call that was never learned stops `confirm`. One that a firewall drops does not.
pub(super) fn mend_a_forgotten_call(user: &User, confirm: &str) {
    for name in ["wiki", "reader"] {
        let node = if name == "wiki" { "node-1" } else { "node-2" };
        user.deploy(name, &pod(node, "httpd -p 8080; exec /agnhost pause"));
    }
    user.kubectl("expose deployment/wiki --port=8080").unwrap();
    user.0.await_workloads("default").unwrap();
    let works = || connects(user, "deployment/worker", "wiki.default 8080");
    wait("it is listed", || !works() && violations(user).contains("deployment/wiki"));
    let output = Background::start(user.plugin(confirm))
        .ends(1, &["worker -> default/deployment/wiki 8080/TCP"]);
    assert!(!output.contains("not seen"), "{output}");
    let [allow] = &printed(&output, "allow c")[..] else { panic!("{output}") };
    run(&mut user.plugin(allow)).unwrap();
    wait("it works", works);

    on_each_node(
        user,
        "nft 'table ip firewall { chain c { type filter hook forward priority 9; tcp dport 6379 ct state new drop; }; }'",
    );
    wait("no policy is blamed", || {
        assert!(!connects(user, "deployment/api", "cache 6379"));
        shows(user, "violations -n shop", &["6379/TCP", "no-known-policy"])
    });
    on_each_node(user, "nft delete table ip firewall");
    wait("the application works", || visit(user).is_ok());
}

pub(super) fn mend_a_hand_written_policy(user: &User) {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("wiki.yaml"), HAND_WRITTEN).unwrap();
    let path = folder.path().display();
    user.kubectl(&format!("apply -f={path}")).unwrap();
    let flows = Background::start(user.plugin("flows -n default --follow --verdict denied"));
    let works = || user.connect("reader", "wiki:8080", "3s").is_ok();
    let commands =
        || printed(&user.kubectl("-n=default describe deployment/reader").unwrap(), "--into");
    wait("it has an Event", || !works() && !commands().is_empty());
    flows.expect("reader");
    assert!(shows(
        user,
        "violations -n default",
        &["reader", "denied-by-NetworkPolicy/default/wiki"]
    ));
    run(&mut user.plugin(&commands()[0].replace("PATH", &path.to_string()))).unwrap();
    user.kubectl(&format!("apply -f={path}")).unwrap();
    wait("it works", works);
}

/// Without its rules, a forbidden call succeeds, and three commands say so.
pub(super) fn stop_enforcing(user: &User) {
    assert!(!shows(user, "status", &["does not enforce"]));
    user.kubectl("-n=kube-system delete daemonset/kube-router --cascade=foreground").unwrap();
    on_each_node(user, "iptables -w -F FORWARD");
    let proof = ["does not enforce", "shop/pod/web-", "5432/TCP succeeded"];
    wait("status says so", || {
        connects(user, "deployment/web", "db 5432") && shows(user, "status", &proof)
    });
    await_equal(
        || {
            ["confirm namespace/shop", "audit -n shop -o json"]
                .map(|words| shows(user, words, &proof))
        },
        &[true; 2],
    );
}

/// Whether a command prints a line with all `parts`.
fn shows(user: &User, words: &str, parts: &[&str]) -> bool {
    let output = user.plugin(words).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    text.lines().any(|line| parts.iter().all(|part| line.contains(part)))
}

fn on_each_node(user: &User, script: &str) {
    for node in user.0.nodes() {
        run(node.command("sh").unwrap().args(["-ec", script])).unwrap();
    }
}
