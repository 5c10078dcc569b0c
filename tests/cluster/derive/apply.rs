//! `apply` without an agent.

use std::sync::Mutex;
use std::sync::mpsc::channel;
use std::time::Duration;

use netenf_testkit::control_plane::ControlPlane;
use netenf_testkit::control_plane::proxy::{Action, Proxy, Stage};
use netenf_testkit::deadline::wait_for;
use serde_json::json;

use super::{Shop, plane_with_cilium};
use crate::admin;

const TIMEOUT: Duration = Duration::from_mins(2);

const APPLY: &str = "apply --enforcer calico --scope workload --form native --settle 0s";

#[test]
fn nothing_follows_a_policy_until_the_api_server_has_answered() {
    let (plane, namespace) = (ControlPlane::shared(), "apply-order");
    let proxy = Proxy::start(plane).unwrap();
    admin().kubectl(&["create", "serviceaccount", namespace]).unwrap();
    let account = format!("--serviceaccount=default:{namespace}");
    admin()
        .kubectl(&[
            "create",
            "clusterrolebinding",
            namespace,
            "--clusterrole=cluster-admin",
            &account,
        ])
        .unwrap();
    let client = proxy.client(&plane.service_account("default", namespace).unwrap()).unwrap();
    wait_for(TIMEOUT, "the role is bound", || Ok(client.kubectl(&["get", "namespaces"]).ok()))
        .unwrap();
    let shop = Shop::new(&client, namespace);
    let ((arrived, arrivals), (release, releases)) = (channel(), channel());
    let releases = Mutex::new(releases);
    proxy.decide(move |request, stage| {
        if stage == Stage::Request
            && request.is_write()
            && request.path.contains("deployment-web-egress")
        {
            arrived.send(()).unwrap();
            releases.lock().unwrap().recv().unwrap()
        } else {
            Action::Pass
        }
    });
    for (action, code, message) in
        [(Action::Cut, 3, "no workload was applied"), (Action::Pass, 0, "deployment/web applied")]
    {
        let command = shop.start(APPLY);
        arrivals.recv_timeout(TIMEOUT).unwrap();
        assert_eq!(shop.names("deployments,services,secrets"), "");
        release.send(action).unwrap();
        assert!(!command.ends(code, &[message]).contains("example-password"));
    }
    let writes = proxy.recorded_requests().into_iter().filter(|it| it.request.is_write());
    let names: Vec<String> = writes
        .map(|it| it.request.path.split('?').next().unwrap().rsplit('/').next().unwrap().to_owned())
        .collect();
    let policies =
        "deployment-db-ingress deployment-db-egress deployment-web-ingress deployment-web-egress";
    assert_eq!(
        names[6..].join(" "),
        format!("{namespace} default-deny {policies} settings db db web")
    );
    let volume =
        &shop.kubectl.get("deployment/web").unwrap()["spec"]["template"]["spec"]["volumes"][0];
    assert_eq!(volume["secret"]["defaultMode"], 0o440, "as kubectl reads it");
}

#[test]
fn running_workloads_need_consent_and_get_default_deny_last() {
    let shop = Shop::new(admin(), "apply-running");
    shop.kubectl.apply(
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": shop.namespace}}),
    );
    shop.kubectl.run(&format!("apply --server-side -f {}", shop.file.path().display()));
    shop.kubectl.run("create deployment debug --image=debug");
    shop.replace("192.0.2.0/24", "pay.example.com:443");
    let causes = [
        "apply-running/deployment/db, apply-running/deployment/web; monitor",
        "gap: apply-running/deployment/debug: it runs",
        "pay.example.com 443/TCP: a NetworkPolicy cannot",
    ];
    shop.expect(APPLY, 1, &causes);
    let accepted = format!("{APPLY} --accept running,isolated,uncovered");
    shop.expect(
        &format!("{accepted} --dry-run"),
        0,
        &["5. workloads, group 2\n   deployment/web\n6. default-deny"],
    );
    shop.expect(
        &format!("{accepted} --dry-run=server"),
        0,
        &["default-deny applied (server dry run)"],
    );
    assert_eq!(shop.names("networkpolicies"), "");
    shop.expect(
        &accepted,
        0,
        &["deployment/web applied\napply-running/networkpolicy/default-deny applied\n"],
    );

    shop.kubectl.run("delete deployment debug");
    shop.replace("pay.example.com:443", "192.0.2.0/24");
    shop.expect(APPLY, 0, &[]);
    shop.expect(
        &format!("{APPLY} --default-deny ingress"),
        1,
        &["lose rules or select other pods: apply-running/default-deny;"],
    );
    shop.replace("world:8080", "world:8081");
    shop.expect(APPLY, 1, &["apply-running/deployment-web-ingress; rename"]);
    shop.expect(&format!("{APPLY} --accept replaced"), 0, &[]);
    shop.expect("apply --enforcer calico", 1, &["add --scope workload"]);
}

#[test]
fn a_refusal_names_the_object_and_no_secret() {
    let shop = Shop::new(admin(), "apply-refused");
    shop.expect("apply --enforcer calico --dry-run=server --form native", 0, &["not checked"]);
    shop.replace("stringData: {", "stringData: {pin: 271828, ");
    assert!(
        !shop
            .expect(APPLY, 3, &["cannot apply secret/settings", "no workload was applied"])
            .contains("271828")
    );
    shop.replace("kind: Service", "kind: [Service");
    shop.expect(APPLY, 3, &["nothing was applied"]);
}

#[test]
fn workloads_wait_for_the_status_of_cilium_and_for_their_servers() {
    let plane = plane_with_cilium();
    let shop = Shop::new(plane.admin(), "shop");
    let answer = |name: &str, status: &str| {
        let object = format!("ciliumnetworkpolicy/{name}");
        shop.kubectl.wait("the policy is stored", |it| it.get(&object).is_some());
        let condition = json!({"type": "Valid", "status": status, "message": "as the test says", "lastTransitionTime": "2026-01-01T00:00:00Z"});
        shop.kubectl.patch_status(&object, &json!({"status": {"conditions": [condition]}}));
    };
    let apply = "apply --enforcer cilium --scope workload --settle 0s";
    shop.expect(
        &format!("{apply} --timeout 1s"),
        3,
        &["default-deny is not ready after 1s", "cilium-operator"],
    );
    answer("default-deny", "True");
    let command = shop.start(apply);
    answer("deployment-db-ingress", "False");
    command.ends(1, &["deployment-db-ingress is not in force: as the test says"]);
    for name in ["deployment-db-ingress", "deployment-db-egress", "deployment-web-ingress"] {
        answer(name, "True");
    }

    let command = shop.start(&format!("{apply} --wait"));
    command.expect("waiting up to 120s for shop/ciliumnetworkpolicy/deployment-web-egress");
    assert_eq!(shop.names("deployments"), "");
    answer("deployment-web-egress", "True");
    command.expect("waiting up to 120s for shop/deployment/db");
    assert_eq!(shop.names("deployments"), "db");
}

#[test]
fn gaps_and_unrendered_workloads_need_consent() {
    let shop = Shop::new(admin(), "apply-gaps");
    let apply = format!("{APPLY} --dry-run");
    shop.replace("@db/shop", "@pg.data.svc/shop");
    shop.expect(
        &apply,
        1,
        &["pg.data.svc names a Service that is unknown", "no client found for 5432/TCP"],
    );
    let release =
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: more}\n---\n";
    shop.replace("apiVersion: v1\nkind: Secret", &format!("{release}apiVersion: v1\nkind: Secret"));
    shop.expect(
        &format!("{apply} --accept uncovered"),
        1,
        &["helmrelease/more: its workloads are not rendered"],
    );
    let plan = shop.expect(&format!("{apply} --accept uncovered,unrendered"), 0, &[]);
    assert!(!plan.contains("networkpolicy/default-deny"), "{plan}");
}

#[test]
fn what_the_manifest_removed_is_removed_whatever_created_the_object() {
    const RULE: &str = ", ingress: [{}]";
    const VARIABLE: &str = ", env: [{name: OLD, value: a}]";
    for (verb, namespace) in [("apply", "apply-client-side"), ("create", "apply-created")] {
        let shop = Shop::new(admin(), namespace);
        shop.kubectl.run(&format!("create namespace {namespace} --save-config"));
        let manifests = [
            "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: api}\n",
            "spec: {podSelector: {matchLabels: {app: api}}",
            RULE,
            "}\n---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: api}\n",
            "spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}},",
            " spec: {containers: [{name: api, image: api",
            VARIABLE,
            "}]}}}\n",
        ];
        std::fs::write(&shop.file, manifests.concat()).unwrap();
        shop.kubectl.run(&format!("{verb} -f {}", shop.file.path().display()));
        shop.kubectl.run("scale deployment api --replicas=3");
        shop.replace(RULE, "");
        shop.replace(VARIABLE, "");
        let mut command = format!("{APPLY} --accept running,uncovered,open");
        if verb == "create" {
            shop.expect(&command, 3, &["keeps the rules in spec.ingress", "--force-conflicts"]);
            command.push_str(" --force-conflicts");
        }
        let has_rule =
            || shop.kubectl.get("networkpolicy/api").unwrap()["spec"]["ingress"].is_array();
        shop.expect(&format!("{command} --dry-run=server"), 0, &[]);
        assert!(has_rule());
        shop.expect(&command, 0, &[]);
        assert!(!has_rule());
        let deployment = shop.kubectl.get("deployment/api").unwrap();
        assert_eq!(deployment["spec"]["replicas"], 3);
        if verb == "apply" {
            assert!(!deployment.to_string().contains("OLD"), "{deployment}");
            assert!(deployment["metadata"]["annotations"].to_string().contains("last-applied"));
        }
    }
}

#[test]
fn a_chart_is_rendered_with_the_apis_and_the_version_of_the_cluster() {
    let (shop, chart) = (Shop::new(admin(), "apply-chart"), tempfile::tempdir().unwrap());
    let template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: seen}\ndata:\n  \
        kind: '{{ .Capabilities.APIVersions.Has \"events.k8s.io/v1/Event\" }}'\n  \
        version: {{ .Capabilities.KubeVersion.Version }}\n";
    std::fs::create_dir(chart.path().join("templates")).unwrap();
    std::fs::write(chart.path().join("templates/seen.yaml"), template).unwrap();
    std::fs::write(chart.path().join("Chart.yaml"), "{apiVersion: v2, name: a, version: 1.0.0}")
        .unwrap();
    let mut command =
        shop.command(&format!("{APPLY} --release a --chart {}", chart.path().display()));
    command.env("PATH", super::peer_program("helm").with_file_name(""));
    super::Background::start(command).ends(0, &[]);
    let data = &shop.kubectl.get("configmap/seen").unwrap()["data"];
    assert_eq!(data["kind"], "true");
    assert!(shop.kubectl.run("get --raw /version").contains(data["version"].as_str().unwrap()));
}
