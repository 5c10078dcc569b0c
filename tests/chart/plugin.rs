//! `kubectl netenf install` and `uninstall`.

use std::path::Path;
use std::process::Command;

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::{ControlPlane, Options};
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::helm::HELM;
use crate::sandbox::sandboxed;
use crate::{read, run, text, write};

const INSTALL: &str =
    "install --provider cilium --timeout 0s --image registry.example.com:5000/agent";

pub(crate) fn start(cluster: &Cluster, words: &str) -> Background {
    let mut command = cluster.plane.admin().plugin(words);
    command.env("PATH", HELM.parent().unwrap()).env("HOME", cluster.plane.folder());
    command.env("HELM_KUBECONTEXT", "another-cluster");
    Background::start(command)
}

#[test]
fn the_plugin_installs_upgrades_and_uninstalls() {
    let cluster = Cluster::empty();
    changes_nothing(&cluster);
    start(&cluster, &format!("{INSTALL}:1.10 -n agents")).ends(0, &["installed\n", "from cilium"]);
    let deployments = || cluster.kubectl("get deployments -n=agents -o=wide");

    start(&cluster, "install -n other").ends(1, &["is in the namespace agents"]);
    start(&cluster, "install --set controller.replicas=2 --timeout 1s")
        .ends(3, &["upgraded", "controller-manager is not ready"]);
    assert!(deployments().contains("0/2") && deployments().contains(":5000/agent:1.10 "));
    start(&cluster, INSTALL).ends(0, &["upgraded"]);
    assert!(deployments().contains(concat!(":5000/agent:", env!("CARGO_PKG_VERSION"))));

    uninstalls(&cluster);
    assert_eq!(deployments(), "");
}

#[test]
fn install_reports_a_default_pod_security_level_at_once() {
    let options = Options { pod_security: Some("baseline"), ..Options::default() };
    let cluster = Cluster { plane: ControlPlane::start(&options).unwrap() };
    let label = "label namespace netenf --overwrite pod-security.kubernetes.io/enforce=privileged";
    start(&cluster, "install --provider node --image agent")
        .ends(3, &["node-agent violates PodSecurity \"baseline", label]);
    cluster.kubectl(label);
    start(&cluster, "install --timeout 1s").ends(3, &["is not ready yet"]);
}

#[test]
fn install_asks_for_certificates_and_drops_them_with_their_provider() {
    let cluster = Cluster::empty();
    let deployments = || cluster.kubectl("get deployments -n=netenf -o=jsonpath={..args}");
    cluster.kubectl("create namespace calico-system");
    cluster.kubectl("-n=calico-system create service clusterip goldmane --tcp=7443");
    start(&cluster, "install --image agent").ends(3, &["goldmane-key-pair does not exist"]);
    cluster.kubectl("-n=calico-system create secret generic goldmane-key-pair");
    start(&cluster, "install --image agent").ends(2, &["has the key of Goldmane", "--yes"]);
    assert_eq!(deployments(), "");

    start(&cluster, "install --image agent --yes --timeout 0s").ends(0, &["from calico"]);
    start(&cluster, "install --provider calico --timeout 1s").ends(3, &["is not ready yet"]);
    assert!(deployments().contains("calico-system/goldmane-key-pair"));
    start(&cluster, "install --set controller.provider.name=node --timeout 0s")
        .ends(0, &["from node"]);
    assert!(!deployments().contains("goldmane"));

    let calico = "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: calico-node}, spec: {selector: {matchLabels: {a: b}}, \
                  template: {metadata: {labels: {a: b}}, spec: {hostNetwork: true, containers: [{name: a, image: a}]}}}}";
    cluster
        .plane
        .admin()
        .kubectl_with_input(&format!("---\n{calico}"), &["create", "-n=calico-system", "-f=-"])
        .unwrap();
    start(&cluster, "install --enforce --dry-run=server")
        .ends(1, &["nothing was changed: Calico enforces policies already"]);
    let beside = "--set nodeAgent.args={--allow-other-enforcer}";
    start(&cluster, &format!("install --enforce --sockets --dry-run=server {beside}"))
        .ends(0, &["--sockets is not needed"]);
}

#[test]
fn the_enforcer_ends_only_if_the_cluster_may_open() {
    let cluster = Cluster::with_kinds(&["AdminNetworkPolicy"]);
    let arguments = || cluster.kubectl("get daemonsets -n=netenf -o=jsonpath={..args}");
    start(&cluster, "install --image agent --enforce --timeout 0s").ends(0, &[]);
    assert!(arguments().contains("--fail-open=false"));
    // The chart's own NetworkPolicy ends with the release.
    start(&cluster, "uninstall --dry-run").ends(0, &["uninstalled (dry run)"]);

    cluster.apply(&json!({
        "apiVersion": "policy.networking.k8s.io/v1alpha1", "kind": "AdminNetworkPolicy",
        "metadata": {"name": "guard"}, "spec": {"priority": 1, "subject": {"namespaces": {}}},
    }));
    cluster.apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
        "metadata": {"name": "db", "namespace": "default"}, "spec": {"podSelector": {}},
    }));
    let refusal = ["NetworkPolicy default/db", "AdminNetworkPolicy guard", "--open-cluster"];
    let stop = "install --set nodeAgent.enforce=false --timeout 0s";
    start(&cluster, "uninstall --yes").ends(1, &refusal);
    start(&cluster, stop).ends(1, &refusal);
    start(&cluster, "install --timeout 0s").ends(0, &["upgraded"]);
    assert!(arguments().contains("--enforce"));
    start(&cluster, "uninstall --open-cluster --dry-run").ends(0, &["stop enforcing"]);

    cluster.kubectl(
        r#"-n=netenf patch daemonset network-enforcer-node-agent --subresource=status --type=merge -p={"status":{"numberUnavailable":1}}"#,
    );
    start(&cluster, "uninstall --yes --open-cluster").ends(1, &["nodeAgent.enforce=false"]);
    start(&cluster, &format!("{stop} --open-cluster")).ends(0, &["upgraded"]);
    assert!(!arguments().contains("--enforce"));
    start(&cluster, "uninstall --yes").ends(0, &["uninstalled\n"]);
}

#[test]
fn a_change_from_istio_is_refused_with_steps_that_work() {
    let cluster = Cluster::empty();
    start(&cluster, "install --provider istio --image agent --timeout 0s").ends(0, &[]);
    cluster.plane.admin().await_definitions().unwrap();
    let create = |kind: &str| {
        cluster.apply(&json!({
            "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": kind,
            "metadata": {"name": "web", "namespace": "default"},
            "spec": {"backend": "istio", "istio": {"selector": {"matchLabels": {"app": "web"}}}},
        }));
    };
    let (change, deletion) = ("install --provider node --timeout 0s", "delete wnp,wnpp --all -A");
    create("WorkloadNetworkPolicy");
    start(&cluster, change).ends(1, &["nothing was changed", deletion]);
    let arguments = cluster.kubectl("get deployments -n=netenf -o=jsonpath={..args}");
    assert!(arguments.contains("--provider-name=istio"));

    cluster.kubectl(deletion);
    // The old agent learns until it is replaced.
    create("WorkloadNetworkPolicyProposal");
    start(&cluster, change).ends(0, &["from node", "once the new agent runs", deletion]);
}

fn changes_nothing(cluster: &Cluster) {
    start(cluster, "install").ends(2, &["add --image"]);
    Background::start(cluster.plane.admin().plugin("uninstall --dir policies"))
        .ends(2, &["has no agent"]);
    for (flag, code, text) in [
        ("--dry-run=server", 0, "installed (server dry run)"),
        ("--as jane", 3, "jane"),
        ("--user client", 2, "cannot pass --user"),
        ("--set controller.typo=1", 3, "typo"),
    ] {
        start(cluster, &format!("{INSTALL} {flag}")).ends(code, &[text]);
    }
    start(cluster, "install --image agent --dry-run")
        .ends(0, &["(dry run)", "from node agents, because"]);
    start(cluster, "uninstall").ends(0, &["nothing to uninstall"]);
}

fn uninstalls(cluster: &Cluster) {
    cluster.plane.admin().await_definitions().unwrap();
    cluster.apply(&json!({
        "apiVersion": "networkenforcer.kubewarden.io/v1alpha1", "kind": "WorkloadNetworkPolicy",
        "metadata": {"name": "db", "annotations": {"networkenforcer.kubewarden.io/revert-after": "1h"}},
        "spec": {"mode": "protect", "backend": "kubernetes", "kubernetes": {
            "podSelector": {"matchLabels": {"app": "db"}}, "policyTypes": ["Ingress"], "ingress": [{}],
        }},
    }));
    start(cluster, "uninstall --yes").ends(1, &["time limit of the policy default/db"]);
    start(cluster, "confirm db --timeout 0s").ends(0, &[]);
    start(cluster, "uninstall").ends(2, &["keep denying connections: 1", "--yes"]);
    start(cluster, "uninstall --dry-run").ends(0, &["uninstalled (dry run)"]);
    start(cluster, "uninstall --yes").ends(0, &["uninstalled\n"]);
    start(cluster, "get").ends(0, &["protect"]);
}

#[test]
fn in_a_pod_the_plugin_uses_the_service_account() {
    sandboxed(|| {
        let cluster = Cluster::empty();
        cluster.kubectl("-n=kube-system create serviceaccount job");
        let config: Value = cluster.kubectl("config view -o=json").parse().unwrap();
        let server = &config["clusters"][0]["cluster"];
        run(Command::new("mount").args(["-t", "tmpfs", "tmpfs", "/var/run"])).unwrap();
        let folder = Path::new("/var/run/secrets/kubernetes.io/serviceaccount");
        write(&folder.join("token"), &cluster.kubectl("-n=kube-system create token job"));
        write(&folder.join("ca.crt"), &read(text(&server["certificate-authority"])));
        write(&folder.join("namespace"), "kube-system");

        let mut command = cluster.plane.admin().plugin("status");
        command.env("KUBECONFIG", "missing").env("KUBERNETES_SERVICE_HOST", "127.0.0.1");
        command.env("KUBERNETES_SERVICE_PORT", text(&server["server"]).rsplit(':').next().unwrap());
        Background::start(command)
            .ends(0, &["in-cluster", "kube-system:job", "namespace   kube-system"]);
    });
}
