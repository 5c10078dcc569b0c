//! The plugin reads Hubble Relay and Goldmane itself, in a cluster without our CRDs.

use std::fs;

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{Client, ControlPlane, Loan, Options};
use netenf_testkit::hubble::{self, Hubble};
use netenf_testkit::tmux::Tmux;
use rustix::process::Signal;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::api::{Api, await_that, columns};
use super::flow::{Flows, pod, with};
use super::port_forward::{Forwarded, expose};
use super::source::{Provider, Source};
use crate::enforcer::plugin;
use crate::kubectl::Kubectl;

const RELAY: &str = "kube-system/hubble-relay";

/// The namespace `shop` with the Deployments `web` and `db`.
struct Shop {
    api: Api,
    flows: Flows,
    folder: TempDir,
    plane: Loan,
}

impl Shop {
    fn create() -> Self {
        let plane = ControlPlane::borrow(&Options::default()).unwrap();
        let (api, folder) = (Api::of(&plane), TempDir::new().unwrap());
        let shop = Self { api, flows: Flows::new("shop"), folder, plane };
        shop.api.ensure_namespace("shop");
        shop.deploy("web");
        shop.deploy("db");
        shop
    }

    fn deploy(&self, name: &str) {
        let workload = format!("Deployment/{name}");
        self.api.create_workload("shop", &workload, &pod(name), &json!({"app": name}));
    }

    fn relay(&self, options: &hubble::Options<'_>) -> (Hubble, Forwarded) {
        let hubble = Hubble::start(options).unwrap();
        let forwarded = expose(&self.api, RELAY, 80, hubble.address());
        (hubble, forwarded)
    }

    fn deny_ingress(&self, name: &str) {
        let spec = json!({"podSelector": {}, "policyTypes": ["Ingress"]});
        let path = "/apis/networking.k8s.io/v1/namespaces/shop/networkpolicies";
        self.api.create(path, &json!({"metadata": {"name": name}, "spec": spec}));
    }

    fn start(&self, words: &str) -> Background {
        self.start_as(self.plane.admin(), words)
    }

    fn start_as(&self, client: &Client, words: &str) -> Background {
        let mut command = client.plugin(&format!("{words} -n shop"));
        command.current_dir(&self.folder).env("XDG_CACHE_HOME", self.folder.path().join(".cache"));
        Background::start(command)
    }

    /// Starts `learn`, and returns when it waits for new flows.
    fn start_learning(&self) -> Background {
        let learn = self.start("learn --from-cluster --for 10m --dir policies");
        learn.expect("learning for 10m; Ctrl-C");
        learn
    }

    /// The status of the stored ingress proposal of `db`.
    fn learned(&self) -> Value {
        let path = self.folder.path().join("policies/shop/deployment-db-ingress.proposal.yaml");
        serde_saphyr::from_str::<Value>(&fs::read_to_string(path).unwrap()).unwrap()["status"]
            .take()
    }

    fn kubectl<'a>(&'a self, namespace: &'a str) -> Kubectl<'a> {
        Kubectl::new(self.plane.admin(), namespace)
    }
}

#[test]
fn recent_and_new_flows_of_relay_need_only_the_documented_rights() {
    let shop = Shop::create();
    let (hubble, _forwarded) = shop.relay(&hubble::Options::default());
    let (node, flows) = (hubble.node(0), &shop.flows);
    shop.deny_ingress("hand-written");
    node.send(&[flows.hubble(5432), flows.hubble_denied(22)]).unwrap();
    let kim = shop.plane.user("kim", None).unwrap();
    let run = |words: &str| shop.start_as(&kim, words);
    run("flows").ends(3, &["forbidden", "get services, list pods"]);

    // None of these rights changes anything.
    let system = shop.kubectl("kube-system");
    let await_right = |right: &str| {
        await_that(right, || system.try_run(&format!("auth can-i {right} --as=kim")).is_ok());
    };
    system.apply(&json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "lister"},
        "rules": [
            {"apiGroups": ["*"], "resources": ["*"], "verbs": ["list"]},
            {"apiGroups": [""], "resources": ["services"], "verbs": ["get"]},
        ],
    }));
    system.run("create clusterrolebinding kim --user=kim --clusterrole=lister");
    await_right("get services");
    run("flows").ends(3, &["cannot forward a port", "pods/portforward"]);
    system.run("create role forward --verb=get,create --resource=pods/portforward");
    system.run("create rolebinding forward --user=kim --role=forward");
    await_right("get pods --subresource=portforward");
    run("flows").ends(0, &["5432/TCP", "22/TCP"]);

    run("flows -o wide --verdict denied").ends(0, &["22/TCP", "hand-written"]);
    run("flows -o json").ends(0, &["\"destinationPort\":5432"]);
    run("violations").ends(0, &["22/TCP", "hand-written"]);
    run("learn").ends(0, &["name: deployment-db-ingress", "port: 5432", "nothing was stored"]);
    run("learn deploy/db deploy/idle")
        .ends(1, &["no flows found for shop/deployment/idle", "port: 5432"]);
    run("learn --for 1s --dir policies").ends(2, &["add --from-cluster"]);
    run("learn --for 1s --dir policies --from-cluster").ends(0, &["deployment-db-ingress created"]);
    assert_eq!(columns(&shop.learned()["rules"], &["port", "count"]), json!([[5432, 1]]));

    let (follow, watch) = (run("flows -f"), run("violations --watch"));
    follow.expect("following flows in namespace shop");
    watch.expect("hand-written");
    shop.kubectl("shop").run("delete networkpolicy hand-written");
    shop.deny_ingress("renamed");
    node.send(&[flows.hubble_denied(2323)]).unwrap();
    follow.expect("2323/TCP");
    watch.expect("renamed");
    assert_eq!(follow.stop(Signal::TERM).matches("5432/TCP").count(), 1);
    watch.expect("--into");
    let text = watch.stop(Signal::TERM);
    assert_eq!(text.matches(" 22/TCP").count(), 1, "{text}");
}

#[test]
fn a_listed_id_works_after_hubble_has_forgotten_the_flow() {
    let shop = Shop::create();
    let (hubble, _forwarded) = shop.relay(&hubble::Options { ring: 15, ..Default::default() });
    shop.deny_ingress("closed");
    hubble.node(0).send(&[shop.flows.hubble_denied(22)]).unwrap();
    let table = shop.start("violations").ends(0, &["22/TCP"]);
    let (id, _) =
        table.lines().find(|row| row.contains("22/TCP")).unwrap().split_once(' ').unwrap();
    let later: Vec<_> = (100..140).map(|port| shop.flows.hubble(port)).collect();
    hubble.node(0).send(&later).unwrap();
    shop.start("violations").ends(0, &["no drops found in the recent flows, from 20"]);
    fs::write(
        shop.folder.path().join("own.yaml"),
        shop.kubectl("shop").run("get networkpolicy closed -o yaml"),
    )
    .unwrap();
    shop.start(&format!("allow {id} --into own.yaml")).ends(0, &["port: 22"]);
}

#[test]
fn learning_survives_a_restart_of_relay_and_records_the_gap() {
    let shop = Shop::create();
    let (mut hubble, _forwarded) = shop.relay(&hubble::Options { ring: 15, ..Default::default() });
    hubble.node(0).send(&[shop.flows.hubble(1)]).unwrap();
    let learn = shop.start_learning();
    hubble.kill_relay().unwrap();
    learn.expect("trying again (1 of 30)");
    // The node's buffer overflows meanwhile.
    let missed: Vec<Value> = (0..40).map(|_| shop.flows.hubble(2)).collect();
    hubble.node(0).send(&missed).unwrap();
    shop.deploy("late");
    let late = json!({"source": {"identity": 12_003, "pod_name": pod("late"), "labels": ["k8s:app=late"]}});
    hubble.node(0).send(&[with(shop.flows.hubble(3), &late), shop.flows.hubble(2)]).unwrap();
    hubble.restart_relay().unwrap();
    learn.expect("connected again");
    learn.expect("flows of node node-0 from");
    // Relay keeps the order, so this warning shows that all flows have arrived.
    hubble.kill_node(0).unwrap();
    await_that("the node is missed", || {
        learn.text().contains("gets no flows from node-0")
            || learn.text().contains("connected to no node")
    });
    learn.signal(Signal::INT);
    learn.ends(0, &["deployment-db-ingress created", "deployment-late-egress created"]);
    let learned = shop.learned();
    assert_eq!(
        columns(&learned["rules"], &["peer/name", "port"]),
        json!([["late", 3], ["web", 1], ["web", 2]])
    );
    assert_ne!(learned["gaps"], Value::Null, "{learned}");
}

#[test]
fn an_outage_that_lasts_until_ctrl_c_is_a_gap() {
    let shop = Shop::create();
    let (mut hubble, _forwarded) = shop.relay(&hubble::Options::default());
    hubble.node(0).send(&[shop.flows.hubble(5432)]).unwrap();
    let learn = shop.start_learning();
    hubble.kill_relay().unwrap();
    learn.expect("trying again (2 of 30)");
    learn.signal(Signal::INT);
    learn.ends(0, &["may be missing", "deployment-db-ingress created"]);
    assert_ne!(shop.learned()["gaps"], Value::Null);
    shop.start("flows").ends(3, &["cannot read flows", "logs -n kube-system service/hubble-relay"]);
}

#[test]
fn without_a_source_the_error_says_what_to_turn_on() {
    let shop = Shop::create();
    for verb in ["flows", "violations", "violations --watch", "learn --for 10m"] {
        shop.start(verb).ends(3, &["hubble.relay.enabled=true", "Calico 3.30", "netenf install"]);
    }
    shop.kubectl("kube-system").apply(&plugin("anetd"));
    shop.start("flows")
        .ends(3, &["--enable-dataplane-v2-flow-observability", "--source-namespace"]);

    let hubble = Hubble::start(&hubble::Options::default()).unwrap();
    let _forwarded = expose(&shop.api, "cilium/hubble-relay", 80, hubble.address());
    shop.start("flows").ends(0, &[]);
    shop.start("flows --source-namespace cilium").ends(0, &["no recent flow in namespace shop"]);
    shop.start("violations --source-namespace cilium").ends(0, &["no drops"]);
}

#[test]
fn the_certificate_of_relay_is_read_only_with_consent() {
    let (shop, source) = (Shop::create(), Source::start(Provider::Cilium));
    let _forwarded = expose(&shop.api, RELAY, 443, &source.endpoint);
    source.connect(&shop.flows, &[5432]);
    // An attempt to read the Secret would fail with another error.
    shop.start("flows").ends(2, &["kube-system/hubble-relay-client-certs", "--read-secret"]);
    shop.start("flows --read-secret").ends(3, &["\"hubble-relay-client-certs\" not found"]);
    shop.kubectl("kube-system").run(&secret("hubble-relay-client-certs", &source, &["ca.crt"]));
    shop.start("flows --read-secret").ends(0, &["5432/TCP"]);

    let Some(terminal) = Tmux::with_plugin(shop.plane.admin(), 200, 24) else { return };
    for (answer, text, code) in [("n", "was not read", 2), ("y", "5432/TCP", 0)] {
        terminal.run("netenf flows -n shop");
        terminal.await_text("[y/N]");
        terminal.enter(answer);
        terminal.await_text(text);
        terminal.await_exit(code);
    }
    terminal.run("netenf learn -n shop --for 10m --read-secret -o name");
    terminal.await_text("flows: 1, 9m");
    terminal.press_until("C-c", "deployment-db-ingress");
    terminal.await_exit(0);
}

#[test]
fn goldmane_is_read_with_the_certificates_of_the_operator() {
    let (shop, source) = (Shop::create(), Source::start(Provider::Calico));
    let _forwarded = expose(&shop.api, "calico-system/goldmane", 7443, &source.endpoint);
    let calico = shop.kubectl("calico-system");
    calico.run(&secret("goldmane-key-pair", &source, &[]));
    let authority = source.certificates().join("ca.crt");
    calico.run(&format!(
        "create configmap goldmane-ca-bundle --from-file=tigera-ca-bundle.crt={}",
        authority.display()
    ));
    shop.deny_ingress("deployment-db-ingress");
    source.send(&[shop.flows.goldmane(5432), shop.flows.goldmane_denied(22)]);
    shop.start("learn").ends(2, &["calico-system/goldmane-key-pair", "--read-secret"]);
    shop.start("learn --read-secret").ends(0, &["port: 5432"]);
    shop.start("violations --read-secret").ends(0, &["22/TCP", "deployment-db-ingress"]);
    let follow = shop.start("flows -f --read-secret");
    follow.expect("following");
    source.connect(&shop.flows, &[6379]);
    follow.expect("6379/TCP");
    assert_eq!(follow.stop(Signal::TERM).matches("5432/TCP").count(), 1);
}

/// The words of kubectl for a Secret with the client's certificate and key, and `more` of its files.
fn secret(name: &str, source: &Source, more: &[&str]) -> String {
    let file = |name: &&str| format!(" --from-file={}", source.certificates().join(name).display());
    let files: String = ["tls.crt", "tls.key"].iter().chain(more).map(file).collect();
    format!("create secret generic {name}{files}")
}
