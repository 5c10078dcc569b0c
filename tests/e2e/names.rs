//! A rule by domain name is learned, allowed and enforced by the node agents, with a real DNS server.

use netenf_testkit::background::Background;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;
use serde_json::{Value, json};

use crate::enforcing::User;
use crate::{items, text, wait};

const POLICY: &str = "deployment-guest-egress";

/// Addresses that the test gives to the gateway: of the API at first, after its move, and of another
/// name.
pub(crate) const ADDRESSES: [&str; 3] = ["198.51.100.1", "198.51.100.2", "198.51.100.3"];
pub(crate) const API: &str = "api.example.test.:8099";
pub(crate) const OTHER: &str = "other.example.test.:8099";

#[test]
fn a_name_stays_allowed_when_it_moves_and_another_one_is_denied() {
    if !host::is_supported() {
        return;
    }
    let options = Options { nodes: 1, enforcer: Enforcer::None, ..Options::default() };
    let _turn = crate::lock_own_cluster();
    let user = User(Cluster::start(&Name::unique(), options).unwrap());
    let _server = start_outside_server(&user);
    user.install();
    user.start_workloads();

    let get = |object: &str| user.0.admin().get(&format!("-n=default {object}/{POLICY}")).unwrap();
    let mut id = None;
    wait("the name is learned", || {
        let _ = user.connect("guest", API, "3s");
        let proposal = get("wnpp");
        let mut uncovered = items(&proposal["status"]["uncovered"]);
        let item = uncovered.find(|item| item["extendedPeer"]["domainName"] == "api.example.test");
        id = item.map(|item| text(&item["id"]).to_owned());
        id.is_some()
    });
    run(&mut user.plugin(&format!("allow {} --name", id.unwrap()))).unwrap();
    run(&mut user.plugin(&format!("promote {POLICY}"))).unwrap();
    run(&mut user.plugin(&format!(
        "promote {POLICY} --protect --accept=window,new-rules,restart --revert-after=0"
    )))
    .unwrap();
    let spec = get("wnp")["spec"].to_string();
    assert!(spec.contains("api.example.test") && !spec.contains("ipBlock"), "{spec}");
    user.connect("guest", API, "20s").unwrap();

    serve_names(&user, ADDRESSES[1]);
    run(user.0.gateway_command("ip").args(["address", "delete", ADDRESSES[0], "dev", "lo"]))
        .unwrap();
    wait("the name works at its new address", || user.connect("guest", API, "3s").is_ok());

    assert!(user.is_blocked(OTHER));
    let violations = || {
        items(&get("wnp")["status"]["violations"])
            .map(|violation| violation["dest"]["names"].clone())
            .collect::<Vec<Value>>()
    };
    wait("the violation is shown", || !violations().is_empty());
    assert_eq!(violations(), [json!(["other.example.test"])]);
    assert!(run(&mut user.plugin("violations")).unwrap().contains("other.example.test"));
    fail_a_trial(&user, "guest", ADDRESSES[1]);
}

/// A new pod of `client` uses the `address` of an allowed name without a lookup. Its workload knows
/// the name, so the rules seem to allow what the enforcer drops.
pub(crate) fn fail_a_trial(user: &User, client: &str, address: &str) {
    let (policy, target) = (format!("deployment-{client}-egress"), format!("{address}:8099"));
    run(&mut user.plugin(&format!("demote {policy}"))).unwrap();
    user.block_undecided(0);
    user.kubectl(&format!("delete pod --selector=app={client}")).unwrap();
    user.0.await_workloads("default").unwrap();
    let violations = Background::start(user.plugin("violations --watch"));
    let accepted = "--accept=window,new-rules,traffic --deny-uncovered=all";
    Background::start(
        user.plugin(&format!("promote {policy} --protect {accepted} --revert-after=1h")),
    )
    .ends(0, &[]);
    wait("the drop is shown", || {
        let _ = user.connect(client, &target, "2s");
        violations.text().contains("unexpected-denial")
    });
    wait("the trial ends", || user.connect(client, &target, "2s").is_ok());
    Background::start(user.plugin(&format!("confirm {policy}")))
        .ends(1, &["the enforcer denied what a rule allows"]);
}

/// Serves [`API`] and [`OTHER`] on the gateway.
pub(crate) fn start_outside_server(user: &User) -> Background {
    for address in ADDRESSES {
        run(user.0.gateway_command("ip").args(["address", "add", address, "dev", "lo"])).unwrap();
    }
    serve_names(user, ADDRESSES[0]);
    let mut server = user.0.gateway_command("busybox");
    server.args(["httpd", "-f", "-p", "8099", "-h", "/proc/self/fd"]);
    Background::start(server)
}

/// Restarts the cluster's DNS with `api` as the address of `api.example.test`.
fn serve_names(user: &User, api: &str) {
    let hosts = format!("{api} api.example.test\n{} other.example.test", ADDRESSES[2]);
    let config = user.0.admin().get("-n=kube-system configmap/coredns").unwrap();
    let lines =
        text(&config["data"]["Corefile"]).lines().filter(|line| !line.ends_with("example.test"));
    let lines = lines.map(|line| {
        if line.contains("hosts ") { format!("{line}\n{hosts}\n") } else { format!("{line}\n") }
    });
    let patch = json!({"data": {"Corefile": lines.collect::<String>()}}).to_string();
    user.0
        .admin()
        .kubectl(&["-n=kube-system", "patch", "configmap/coredns", "--patch", &patch])
        .unwrap();
    user.kubectl("-n=kube-system delete pod --selector=k8s-app=kube-dns").unwrap();
    user.0.await_workloads("kube-system").unwrap();
}
