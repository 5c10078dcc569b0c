//! Derived proposals and policies with an agent.

use std::sync::Mutex;
use std::sync::mpsc::channel;

use netenf_testkit::control_plane::Client;
use netenf_testkit::control_plane::proxy::{Action, Proxy, Request, Stage};
use rstest::rstest;
use serde_json::json;

use super::Shop;
use crate::agent::{Agent, account};
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, PROPOSAL};
use crate::plane;

const GATE: &str = "networkenforcer.kubewarden.io/policy-ready";

#[test]
fn workloads_and_gated_pods_wait_for_the_agent() {
    let plane = plane();
    let (proxy, shop) = (Proxy::start(&plane).unwrap(), Shop::new(plane.admin(), "shop"));
    let account = proxy.client(&account(&plane)).unwrap();
    shop.kubectl.run("create clusterrole gates --verb=patch --resource=pods");
    shop.kubectl.run(
        "create clusterrolebinding gates --clusterrole=gates --serviceaccount=netenf:netenf-agent",
    );
    let apply = "apply --enforcer calico --scope workload --settle 0s --scheduling-gates";
    let protect =
        "apply --enforcer calico --scope workload --settle 0s --form protect --timeout 1s";
    shop.expect(
        protect,
        3,
        &["deployment-db-ingress is not ready after 1s", "no workload was applied"],
    );
    let agent = Agent::start(&account, "without-gates");
    shop.kubectl.wait("the agent leads", |_| agent.leads());
    shop.expect(apply, 1, &["the agent does not remove scheduling gates"]);
    agent.stop();

    shop.kubectl.wait("pods can be created", |it| it.get("serviceaccount/default").is_some());
    for (name, policy) in [("waits", "missing"), ("web", "deployment-web-egress")] {
        shop.kubectl.apply(&json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": name, "labels": {"app": "web"}, "annotations": {"networkenforcer.kubewarden.io/wait-for": policy}},
            "spec": {"schedulingGates": [{"name": GATE}, {"name": "example.com/quota"}], "containers": [{"name": "c", "image": "web"}]},
        }));
    }
    let gates = |name: &str| {
        shop.kubectl.run(&format!("get pod/{name} -o=jsonpath={{.spec.schedulingGates[*].name}}"))
    };
    let _agent = Agent::start_with(&account, "with-gates", &["--scheduling-gates"]);
    shop.kubectl.wait("the gate is removed", |_| gates("web") == "example.com/quota");

    // The agent's next native policy is held back, and the agent keeps its Lease.
    let (release, released) = channel::<()>();
    let released = Mutex::new(released);
    proxy.decide(move |request, _| {
        if request.is_write() && request.is_about("networkpolicies") {
            released.lock().unwrap().recv().unwrap_err();
        }
        Action::Pass
    });
    shop.replace("world:8080", "world:8080 world:8081");
    let command = shop.start(apply);
    command.expect("waiting up to 120s for shop/workloadnetworkpolicy/deployment-web-ingress");
    assert_eq!(shop.names("deployments"), "");
    drop(release);
    command.ends(0, &["deployment/web applied"]);
    assert!(
        shop.kubectl
            .get("networkpolicy/deployment-web-ingress")
            .unwrap()
            .to_string()
            .contains("8081")
    );
    assert_eq!(
        shop.kubectl.get("deployment/web").unwrap()["spec"]["template"]["spec"]["schedulingGates"],
        json!([{"name": GATE}])
    );
    assert_eq!(gates("waits"), format!("{GATE} example.com/quota"));
}

#[rstest]
#[case::default_form(
    "apply --scope workload",
    "workloadnetworkpolicy/deployment-db-ingress applied"
)]
#[case::gates(
    "apply --scope workload --scheduling-gates",
    "workloadnetworkpolicy/deployment-db-ingress applied"
)]
#[case::proposals("apply", "deployment-db-ingress created")]
fn apply_waits_for_an_agent_that_restarts(#[case] verb: &str, #[case] expected: &str) {
    let plane = plane();
    let (account, shop) = (account(&plane), Shop::new(plane.admin(), "shop"));
    let agent = Agent::start(&account, "old");
    shop.kubectl.wait("the agent leads", |_| agent.leads());
    agent.stop();

    let command = shop.start(&format!("{verb} --enforcer calico --settle 0s"));
    command.expect("waiting for the agent");
    let _agent = Agent::start_with(&account, "new", &["--scheduling-gates"]);
    command.ends(0, &[expected, "deployment/web applied"]);
}

#[test]
fn apply_does_not_wait_for_an_agent_that_stopped_long_ago() {
    let plane = plane();
    let (account, shop) = (account(&plane), Shop::new(plane.admin(), "shop"));
    let agent = Agent::start(&account, "old");
    shop.kubectl.wait("the agent leads", |_| agent.leads());
    agent.stop();
    let renewal = json!({"spec": {"renewTime": "2020-01-01T00:00:00.000000Z"}});
    Kubectl::new(plane.admin(), "netenf")
        .run(&format!("patch lease/netenf-controller --type=merge -p={renewal}"));

    let output = shop.expect(
        "apply --enforcer calico --scope workload --settle 0s",
        0,
        &["shop/networkpolicy/deployment-db-ingress applied"],
    );
    assert!(!output.contains("waiting for the agent"), "{output}");
}

#[test]
fn saved_proposals_join_what_the_agent_learns() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespace = crate::namespace::Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let shop = Shop::new(plane.admin(), "shop");
    shop.expect(
        "derive --enforcer calico --scope workload --save",
        0,
        &["deployment-web-egress created", "left out 1 object"],
    );
    namespace.learn("db:5432");
    namespace.learn("cache:6379");
    let evidence = || {
        let rules = shop.kubectl.get(PROPOSAL).unwrap()["status"]["rules"].take();
        let pods =
            rules.as_array().unwrap().iter().filter(|rule| {
                rule["peer"]["kind"] == "Deployment" && rule["peer"]["name"] != "web"
            });
        pods.map(|it| format!("{} {} {}", it["port"], it["provenance"], it["declaredBy"]))
            .collect::<Vec<_>>()
    };
    assert_eq!(
        evidence(),
        [r#"6379 "observed" null"#, r#"5432 "observed" ["secret/settings stringData.url (url)"]"#]
    );
    shop.replace("postgres://shop:example-password@db/shop", "none");
    shop.expect("derive --enforcer calico --save", 0, &["deployment-web-egress updated"]);
    assert_eq!(evidence(), [r#"6379 "observed" null"#, r#"5432 "observed" null"#]);
}

/// A client with all rights, whose requests go through `proxy`.
fn admin_behind(proxy: &Proxy, environment: &Environment) -> Client {
    let binding = "create clusterrolebinding all --clusterrole=cluster-admin --serviceaccount=netenf:netenf-agent";
    Kubectl::new(environment.plane.admin(), "netenf").run(binding);
    proxy.client(&environment.account).unwrap()
}

/// Whether the request stores a new proposal.
fn creates_proposal(request: &Request, stage: Stage) -> bool {
    stage == Stage::Request
        && request.method == "POST"
        && request.is_about("workloadnetworkpolicyproposals")
        && !request.path.contains("dryRun")
}

#[rstest]
#[case("derive --save")]
#[case("apply --settle 0s")]
fn a_proposal_that_the_agent_creates_meanwhile_is_merged(#[case] verb: &str) {
    let environment = Environment::start();
    let Environment { plane, feed, agent, .. } = &environment;
    let namespace = crate::namespace::Namespace::new(plane.admin(), "shop", (feed, agent));
    let proxy = Proxy::start(plane).unwrap();
    let client = admin_behind(&proxy, &environment);
    let shop = Shop::new(&client, "shop");
    let (release, released) = channel::<()>();
    let released = Mutex::new(released);
    proxy.decide(move |request, stage| {
        if creates_proposal(request, stage) {
            released.lock().unwrap().recv().unwrap_err();
        }
        Action::Pass
    });
    let command = shop.start(&format!("{verb} --enforcer calico"));
    shop.kubectl.wait("the command creates its first proposal", |_| {
        proxy.recorded_requests().iter().any(|it| creates_proposal(&it.request, Stage::Request))
    });
    namespace.learn("cache:6379");
    drop(release);
    command.ends(
        0,
        &["merging again", "deployment-db-ingress created", "deployment-web-egress updated"],
    );
    let spec = shop.kubectl.get(PROPOSAL).unwrap()["spec"].to_string();
    let (learned, declared) = (r#""port":6379"#, r#""port":5432"#);
    assert!(spec.contains(learned) && spec.contains(declared), "{spec}");
}

#[test]
fn merging_is_repeated_only_a_few_times() {
    let environment = Environment::start();
    let proxy = Proxy::start(&environment.plane).unwrap();
    let client = admin_behind(&proxy, &environment);
    let shop = Shop::new(&client, "shop");
    shop.kubectl.run("create namespace shop");
    proxy.decide(|request, stage| {
        if creates_proposal(request, stage) {
            Action::Answer { status: 409, retry_after: None }
        } else {
            Action::Pass
        }
    });
    let output = shop.expect("derive --enforcer calico --save", 3, &["run the command again"]);
    assert_eq!(output.matches("merging again").count(), 4, "{output}");
}

#[test]
fn apply_names_the_recorded_calls_that_the_manifests_lack() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let namespace = crate::namespace::Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let shop = Shop::new(plane.admin(), "shop");
    namespace.learn("db:5432");
    namespace.learn("cache:6379");
    shop.kubectl.run(&format!("apply -f {}", shop.file.path().display()));
    let output = shop.expect(
        "apply --enforcer calico --scope workload --dry-run",
        1,
        &["deny recorded calls", "shop/deployment/web -> shop/deployment/cache 6379/TCP"],
    );
    assert!(!output.contains("/db 5432/TCP"), "{output}");
}

#[test]
fn nothing_is_written_that_an_agent_for_istio_cannot_enforce() {
    let plane = crate::plane_with_istio();
    let flags = [
        "--provider-name=istio",
        "--provider-endpoint=127.0.0.1:0",
        "--provider-tls-mode=insecure",
    ];
    let _agent = Agent::start_with(&account(&plane), "one", &flags);
    let shop = Shop::new(plane.admin(), "shop");
    shop.kubectl.wait("the agent names its backend", |it| {
        it.run("get flowsources -A -o=jsonpath={..backend}") == "istio"
    });
    for verb in ["apply --scope workload --form protect", "derive --save"] {
        shop.expect(&format!("{verb} --enforcer calico"), 1, &["Istio"]);
    }
    assert_eq!(shop.names("wnp,wnpp,networkpolicies,deployments"), "");
    shop.expect("apply --enforcer calico --settle 0s", 0, &["deployment/web applied"]);
    assert_eq!(shop.names("wnp"), "");
    assert!(shop.names("networkpolicies").contains("application-shop-ingress"));
}
