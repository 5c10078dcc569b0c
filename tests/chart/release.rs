//! Installing, upgrading and uninstalling on a real API server.

use std::process::Command;

use netenf_testkit::compatibility::LAST_RELEASE;
use serde_json::{Value, json};

use crate::cluster::Cluster;
use crate::helm::{self, CHART};
use crate::{documents, items, read, repository, run, text, write};

/// What the release before the chart installed and stored.
const EARLIER: &str = "tests/compat/8909e62/cluster";

#[test]
fn a_release_can_change_its_provider_collector_and_replicas() {
    let cluster = Cluster::start();
    // These combinations have each value at least once.
    for values in helm::combinations().iter().step_by(3).chain(helm::combinations().last()) {
        let values = format!("{values} crds.enabled=false metrics.serviceMonitor.enabled=true");
        cluster.install(&values).unwrap_or_else(|error| panic!("{values}: {error}"));
    }
    assert_eq!(
        cluster.kubectl("get -n=netenf -o=name deployments,daemonsets,issuers,certificates"),
        "deployment.apps/network-enforcer-controller-manager\n"
    );
}

#[test]
fn reports_what_is_missing_in_the_cluster() {
    let cluster = Cluster::empty();
    let error = cluster.install("").unwrap_err().to_string();
    assert!(error.contains("cert-manager is missing"), "{error}");
    let values = "controller.provider.name=calico telemetry.collectorStrategy=none";
    let notes = cluster.install(values).unwrap();
    assert!(notes.contains("netenf/net-enf-goldmane-client-certs was not found"), "{notes}");
    cluster.kubectl("-n=netenf create secret generic net-enf-goldmane-client-certs");
    assert!(!cluster.install(values).unwrap().contains("WARNING"));
}

#[test]
fn names_that_look_like_numbers_or_are_long_are_valid() {
    let cluster = Cluster::start();
    cluster.kubectl("create namespace 123");
    cluster.shell(&format!(
        "helm install 456 {CHART} -n 123 --set controller.image.repository=$IMAGE \
         --set-string fullnameOverride={},nameOverride=true,controller.image.tag=1.10 \
         --set-string controller.podLabels.a=1,controller.priorityClassName=null \
         --set-string controller.provider.tls.existingSecret.name=007,fluentBit.certificateSecret=no \
         --set-string controller.provider.tls.existingSecret.caBundleConfigMap=1e3",
        "a".repeat(63)
    ));
}

#[test]
fn takes_over_an_installation_by_kubectl() {
    let cluster = Cluster::start();
    cluster.shell(&format!(
        "kubectl create namespace netenf; kubectl apply -f {EARLIER}/crds -f {EARLIER}/rbac.yaml"
    ));
    let before = create_objects(&cluster, &[&format!("{EARLIER}/objects.yaml")], 7);
    cluster.follow("Move from kubectl to Helm");
    assert_current_definitions(&cluster);
    assert_eq!(stored_objects(&cluster), before);
    assert!(!cluster.kubectl("get clusterroles,clusterrolebindings").contains("netenf-agent"));
}

#[test]
fn takes_over_from_kubewarden() {
    let cluster = Cluster::start();
    // Their chart, reduced to a definition that accepts their status.
    let chart = cluster.plane.folder().join("theirs");
    write(&chart.join("Chart.yaml"), "{apiVersion: v2, name: network-enforcer, version: 0.2.0}");
    let mut definition = documents(&read("crds/workloadnetworkpolicies.yaml")).remove(0);
    let open = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    definition["spec"]["versions"] = json!([{
        "name": "v1alpha1", "served": true, "storage": true,
        "schema": {"openAPIV3Schema": open}, "subresources": {"status": {}},
    }]);
    write(&chart.join("templates/crd.yaml"), &definition.to_string());
    cluster.shell(&format!(
        "helm install network-enforcer {} -n network-enforcer --create-namespace; kubectl create namespace shop",
        chart.display()
    ));
    cluster.plane.admin().await_definitions().unwrap();
    let mut policy = crate::shop::deny_all("WorkloadNetworkPolicy", "db");
    policy["spec"]["mode"] = json!("protect");
    cluster.apply(&policy);
    let record = json!({"id": 1, "timestamp": "2026-09-01T10:00:00Z", "protocol": "TCP", "action": "protect"});
    let status = json!({"status": {"violations": [record]}});
    cluster.plane.admin().patch("shop", "wnp/db/status", &status).unwrap();

    cluster.follow("Move from Kubewarden's Network Enforcer");
    assert_current_definitions(&cluster);
    assert_eq!(cluster.get("-n=shop wnp/db")["spec"], policy["spec"]);
    cluster.kubectl(r#"-n=shop patch wnp/db --type=merge -p={"spec":{"mode":"monitor"}}"#);
}

#[test]
fn objects_survive_an_upgrade_an_uninstall_and_a_new_install() {
    let cluster = Cluster::start();
    // The first release had no chart: this is today's, with the earlier definitions and rights.
    let chart = cluster.plane.folder().join("chart").display().to_string();
    let script = format!(
        "cp -r {CHART} $0; rm -r $0/generated/crds; cp -r {EARLIER}/crds {EARLIER}/rbac.yaml $0/generated
         sed -i -E 's/^(version|appVersion):.*/\\1: 0.0.1/' $0/Chart.yaml"
    );
    run(Command::new("sh").args(["-ec", &script, &chart]).current_dir(repository())).unwrap();
    cluster.install_from(&chart, "").unwrap();
    let before = create_objects(&cluster, &[&format!("{EARLIER}/objects.yaml")], 7);

    cluster.follow("Upgrade");
    assert_current_definitions(&cluster);
    let image = format!("{}:{}", helm::IMAGE, env!("CARGO_PKG_VERSION"));
    assert!(cluster.kubectl("get deployments -n=netenf -o=wide").contains(&image));

    cluster.follow("Uninstall");
    let left = "get all,clusterroles,validatingadmissionpolicies,networkpolicies -n=netenf -o=name";
    assert!(!cluster.kubectl(left).contains("network-enforcer"));
    assert_current_definitions(&cluster);

    cluster.follow("Cilium");
    assert_eq!(stored_objects(&cluster), before);
}

/// An upgrade that changes an immutable field, such as the selector of the node agents, fails.
#[test]
fn a_released_chart_is_upgraded_with_its_objects_and_certificates() {
    let cluster = Cluster::start();
    let values = "controller.provider.name=node controller.replicas=2";
    cluster.install_from(&released_chart(), values).unwrap();
    let files = ["objects", "revisions"]
        .map(|name| format!("tests/compat/{LAST_RELEASE}/cluster/{name}.yaml"));
    let before = create_objects(&cluster, &[&files[0], &files[1]], 19);
    let kept = || {
        let keys = "secrets --field-selector=type=kubernetes.io/tls -o=jsonpath={..data}";
        let workloads = "deployments,daemonsets,services -o=jsonpath={.items[*].metadata.uid}";
        [keys, workloads].map(|words| cluster.kubectl(&format!("get -n=netenf {words}")))
    };
    let kept_before = kept();
    assert!(kept_before[0].contains("tls.key"));

    cluster.follow("Upgrade");
    assert_current_definitions(&cluster);
    assert_eq!(stored_objects(&cluster), before);
    assert!(kept() == kept_before, "running node agents can still reach the controller");
    let controller = cluster.get("deployment/network-enforcer-controller-manager");
    assert_eq!(controller["spec"]["replicas"], 2);

    let has = |flag| cluster.kubectl("get -n=netenf configmaps,deployments -o=json").contains(flag);
    assert!(has("node-agent-account"));
    cluster.install(&format!("{values} nodeAgent.requireToken=false")).unwrap();
    assert!(!has("node-agent-account"));
}

#[test]
fn all_values_of_a_released_chart_are_accepted() {
    let chart = released_chart();
    let mut show = Command::new(&*helm::HELM);
    let defaults = run(show.args(["show", "values", &chart]).current_dir(repository())).unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    write(file.path(), &defaults);
    let flags = ["--kube-version=1.30.0", "--values", file.path().to_str().unwrap()];
    let template = [&["template", "network-enforcer", CHART][..], &flags].concat();
    for values in helm::combinations() {
        run(&mut helm::command(&template, &values)).unwrap();
    }
}

/// Creates the custom resources of Lists that a release stored, and returns all `count` of them.
fn create_objects(cluster: &Cluster, files: &[&str], count: usize) -> Vec<Value> {
    cluster.plane.admin().await_definitions().unwrap();
    cluster.shell("for name in shop monitoring stock; do kubectl create namespace $name; done");
    let lists = files.iter().map(|file| documents(&read(file)).remove(0));
    let mut objects: Vec<Value> =
        lists.flat_map(|list| items(&list["items"]).cloned().collect::<Vec<_>>()).collect();
    objects.retain(|object| object["kind"] != "NetworkPolicy");
    for metadata in objects.iter_mut().map(|object| &mut object["metadata"]) {
        *metadata = json!({"name": metadata["name"], "namespace": metadata["namespace"]});
    }
    cluster.apply(&json!({"apiVersion": "v1", "kind": "List", "items": objects}));
    for object in objects.iter().filter(|object| object.get("status").is_some()) {
        let metadata = &object["metadata"];
        let path = format!("{}/{}/status", text(&object["kind"]), text(&metadata["name"]));
        let status = json!({"status": object["status"]});
        cluster.plane.admin().patch(text(&metadata["namespace"]), &path, &status).unwrap();
    }
    let stored = stored_objects(cluster);
    assert_eq!(stored.len(), count);
    stored
}

/// The objects of all our kinds that the cluster has.
fn stored_objects(cluster: &Cluster) -> Vec<Value> {
    let kinds = cluster.kubectl("api-resources --api-group=networkenforcer.kubewarden.io -o=name");
    let kinds: Vec<&str> = kinds.lines().collect();
    items(&cluster.get(&format!("{} -A", kinds.join(",")))["items"]).cloned().collect()
}

fn assert_current_definitions(cluster: &Cluster) {
    for file in repository().join("crds").read_dir().unwrap() {
        let expected = &documents(&read(file.unwrap().path()))[0];
        let name = text(&expected["metadata"]["name"]);
        let stored = cluster.get(&format!("crd/{name}"));
        assert!(stored["metadata"]["deletionTimestamp"].is_null());
        // The API server stores 1.0 as 1.
        let schema = |it: &Value| it["spec"]["versions"][0]["schema"].to_string().replace(".0", "");
        assert!(schema(&stored) == schema(expected), "{name} differs from its file");
    }
}

fn released_chart() -> String {
    format!("tests/compat/{LAST_RELEASE}/chart.tgz")
}
