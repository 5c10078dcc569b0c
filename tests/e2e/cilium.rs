//! From `install` to protect mode on Cilium's own datapath, by following the plugin's advice.

use std::fs;

use netenf_image::agent;
use netenf_testkit::background::Background;
use netenf_testkit::cluster::cilium::MACHINE_SETTINGS;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options};
use netenf_testkit::command::run;
use serde_json::json;

use crate::enforcing::User;
use crate::names::{ADDRESSES, API, OTHER, fail_a_trial, start_outside_server};
use crate::namespace::pod;
use crate::release::agent_archive;
use crate::{await_equal, wait};

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn nothing_that_was_used_breaks_in_protect_mode() {
    let settings = || MACHINE_SETTINGS.map(|name| fs::read(format!("/proc/sys/{name}")).ok());
    let before = settings();
    let user = User(match std::env::var("NETENF_TEST_CLUSTER") {
        Ok(name) => Cluster::open(&name.parse().unwrap()).unwrap(),
        Err(_) => Cluster::start(
            &Name::unique(),
            Options { enforcer: Enforcer::Cilium, ..Options::default() },
        )
        .unwrap(),
    });
    let _server = start_outside_server(&user);
    start_workloads(&user);
    install(&user);
    learn(&user);
    run(&mut user.plugin("promote --all")).unwrap();
    use_everything(&user).unwrap();
    Background::start(
        user.plugin("promote --all --protect --accept=window,new-rules,restart --revert-after=0"),
    )
    .ends(0, &["from before the DNS proxy"]);

    user.kubectl("rollout restart deployment/orders deployment/web").unwrap();
    user.0.await_workloads("default").unwrap();
    wait("the new pods work", || use_everything(&user).is_ok());
    use_everything(&user).unwrap();
    assert!(user.is_blocked("db:80") && user.connect("web", OTHER, "3s").is_err());
    assert!(
        user.kubectl(&format!("exec deployment/web -- ping -c1 -W2 {}", ADDRESSES[2])).is_err()
    );
    let violations = await_output(&user, "violations", &["guest", "other.example.test", "ICMP"]);
    assert_eq!(violations.lines().skip(1).count(), 3, "{violations}");

    fail_a_trial(&user, "web", ADDRESSES[0]);
    assert_eq!(settings(), before);
}

/// `orders` is ready while it holds an idle connection to `db`, which Hubble does not remember.
fn start_workloads(user: &User) {
    user.deploy("db", &pod("node-1", "exec nc -ll -p 5432 -e cat"));
    user.deploy("web", &pod("node-2", "httpd -p 8080; exec /agnhost pause"));
    user.deploy("guest", &pod("node-1", "exec /agnhost pause"));
    user.kubectl("expose deployment/db --port=80 --target-port=5432").unwrap();
    user.kubectl("create service nodeport web --tcp=80:8080 --node-port=30080").unwrap();
    let mut orders = pod("node-2", "until nc -w 5 db 80 -e sleep 3600; do sleep 0.5; done");
    let is_open = ["grep", "-q", ":0050 01", "/proc/net/tcp"];
    orders["containers"][0]["readinessProbe"] =
        json!({"exec": {"command": is_open}, "periodSeconds": 2, "timeoutSeconds": 20});
    user.deploy("orders", &orders);
    user.0.await_workloads("default").unwrap();
    user.kubectl("-n=kube-system rollout restart daemonset/cilium").unwrap();
    user.0.await_workloads("kube-system").unwrap();
}

fn install(user: &User) {
    user.0.load_archive(agent_archive().path()).unwrap();
    let values = "learning.flushInterval=1s,controller.wnpStatusUpdateInterval=1s,\
                  nodeAgent.args={--report-interval=1s,--report-delay=1s,--open-connections-interval=5s}";
    run(&mut user
        .plugin(&format!("install --image={} --sockets --yes --set={values}", agent::NAME)))
    .unwrap();
}

/// The name is first seen as an address, until the DNS proxy is on.
fn learn(user: &User) {
    wait("the workloads work", || use_everything(user).is_ok());
    await_output(
        user,
        "diff",
        &["<- default/deployment/orders", "nodeport/default/web", "external/198.51.100.1"],
    );
    user.0.apply(&run(&mut user.plugin("export --dns-proxy -n default")).unwrap()).unwrap();
    wait("the name is learned", || {
        use_everything(user).is_ok() && output(user, "diff").contains("--name")
    });
    let diff = output(user, "diff");
    let advice: Vec<_> =
        diff.lines().filter_map(|line| Some(line.split_once("kubectl netenf ")?.1)).collect();
    assert_eq!(advice.len(), 2, "{diff}");
    for command in advice {
        run(&mut user.plugin(command)).unwrap();
    }
}

/// Uses the node port on both nodes, a name, and a pod's own Service.
fn use_everything(user: &User) -> anyhow::Result<()> {
    for url in ["http://172.30.0.1:30080", "http://172.30.0.2:30080"] {
        run(user.0.gateway_command("curl").args([
            "-sS",
            "--noproxy",
            "*",
            "--max-time",
            "5",
            "--interface",
            ADDRESSES[1],
            url,
        ]))?;
    }
    [API, "web:80", "db:80"]
        .iter()
        .try_for_each(|target| user.connect("web", target, "10s").map(drop))
}

fn output(user: &User, words: &str) -> String {
    String::from_utf8(user.plugin(words).output().unwrap().stdout).unwrap()
}

#[track_caller]
fn await_output(user: &User, words: &str, parts: &[&str]) -> String {
    await_equal(
        || Some(output(user, words)).filter(|text| parts.iter().any(|part| !text.contains(part))),
        &None,
    );
    output(user, words)
}
