//! Two teams, each with rights only in its own namespace, decide the two ends of their connections.

use std::fs;

use netenf_analysis::neighbors::Neighbors;
use netenf_api::ConnectionTable;
use netenf_testkit::control_plane::Client;
use rstest::rstest;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::user::User;
use crate::kubectl::Kubectl;
use crate::namespace::Environment;

const WORKLOADS: &str = "--scope workload";
const BOUNDARY: &str = "--scope namespace";

const CALL: &str = "shop/deployment/search -> billing/deployment/payments 8080/TCP";

/// `shop/web` calls `billing/payments`, which calls `billing/ledger`. Both namespaces are protected.
struct Teams {
    shop: Client,
    billing: Client,
    environment: Environment,
}

impl Teams {
    fn start(shop_scope: &str, billing_scope: &str) -> Self {
        let environment = Environment::start();
        let Environment { plane, feed, agent, .. } = &environment;
        let shop = create_team(&environment, "shop", &["web"]);
        let billing = create_team(&environment, "billing", &["payments", "ledger"]);
        feed.connect("shop/web > billing/payments:8080");
        feed.connect("billing/payments > billing/ledger:8080");
        feed.wait(agent);

        for (namespace, scope) in [("shop", shop_scope), ("billing", billing_scope)] {
            let admin = User { client: plane.admin(), namespace };
            let promote = format!("promote namespace/{namespace}");
            admin.run(&format!("{promote} {scope}"));
            admin.run(&format!(
                "{promote} --protect --quiet-period 0s --accept enforcer,dns,window"
            ));
            admin.run(&format!("confirm namespace/{namespace} --wait 0s"));
        }

        let teams = Self { shop, billing, environment };
        teams.await_output(teams.shop(), "get --no-headers", "protect");
        teams.admin("shop").wait("the shop knows its server", |_| {
            teams.neighbors_of("shop").contains("\"mode\":\"protect\"")
        });
        teams
    }

    fn shop(&self) -> User<'_> {
        User { client: &self.shop, namespace: "shop" }
    }

    fn billing(&self) -> User<'_> {
        User { client: &self.billing, namespace: "billing" }
    }

    fn admin<'a>(&'a self, namespace: &'a str) -> Kubectl<'a> {
        Kubectl::new(self.environment.plane.admin(), namespace)
    }

    /// Repeats a command until it prints `part`, and returns all that it printed.
    #[track_caller]
    fn await_output(&self, user: User<'_>, words: &str, part: &str) -> String {
        let what = format!("{words} prints {part:?}, and not only {}", output(user, words));
        self.admin("shop").wait(&what, |_| output(user, words).contains(part));
        output(user, words)
    }

    /// All that the agent tells a namespace, as JSON.
    fn neighbors_of(&self, namespace: &str) -> String {
        let Some(stored) = self.admin(namespace).get("connectiontable/neighbors") else {
            return String::new();
        };
        let stored: ConnectionTable = serde_json::from_value(stored).unwrap();
        serde_json::to_string(&Neighbors::decode(&stored.spec).unwrap()).unwrap()
    }

    /// Lets the shop allow the call of its next component. Returns the manifest, and the check.
    fn request_search(&self, reason: &str) -> (NamedTempFile, String) {
        let file = manifest(&[deployment("search", "search", "http://payments.billing:8080")]);
        let release = format!("-f {}", file.path().display());
        let check = format!("promote namespace/shop --protect {release}");

        let report: Value = self.shop().expect(&format!("{check} -o json"), 1, "").parse().unwrap();
        let ids = report["connections"].as_array().unwrap().iter().map(|row| row["id"].as_str());
        let mut allow = self.shop().command(&format!("allow {release}"));
        let allowed = allow.args(ids.flatten()).args(["--reason", reason]).output().unwrap();
        assert!(allowed.status.success(), "{allowed:?}");
        (file, check)
    }

    /// The request that waits for a team, once it has arrived.
    fn await_request(&self, user: User<'_>) -> Value {
        self.await_output(user, "status -o json", "\"waiting\"");
        let status: Value = user.run("status -o json").parse().unwrap();
        let [request] = &status["requests"].as_array().unwrap()[..] else { panic!("{status:#}") };
        request.clone()
    }

    /// Waits for the Event that asks `namespace` for the connection whose name contains `part`, and
    /// checks that it gives the `reason`.
    #[track_caller]
    fn await_announcement(&self, namespace: &str, part: &str, reason: &str) {
        let kubectl = self.admin(namespace);
        let is_request = |line: &&str| line.contains("ConnectionRequested") && line.contains(part);
        let find = || kubectl.events().lines().find(is_request).map(str::to_owned);
        kubectl.wait("the request is announced", |_| find().is_some());

        let event = find().unwrap();
        assert!(event.contains(reason), "{event}");
    }
}

/// Creates a namespace with its servers, and a user who may do everything there and nothing elsewhere.
fn create_team(environment: &Environment, name: &str, servers: &[&str]) -> Client {
    let kubectl = Kubectl::in_new_namespace(environment.plane.admin(), name);
    for server in servers {
        kubectl.apply(&deployment(server, server, ""));
        kubectl.apply(&service(server, server));
    }

    kubectl.run(&format!("create rolebinding team --user={name} --clusterrole=cluster-admin"));
    let client = environment.plane.user(name, None).unwrap();
    Kubectl::new(&client, name).wait("the role applies", |own| own.try_run("get wnp").is_ok());
    client
}

fn deployment(name: &str, label: &str, server: &str) -> Value {
    let env = json!([{"name": "SERVER_URL", "value": server}, {"name": "KEY", "value": "s3cret"}]);
    let container = json!({"name": "main", "image": format!("example.com/{name}:1"), "env": env});
    let labels = json!({"app": label});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": template}})
}

fn service(name: &str, label: &str) -> Value {
    let spec = json!({"selector": {"app": label}, "ports": [{"port": 8080}]});
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec})
}

fn manifest(objects: &[Value]) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string())
        .unwrap();
    file
}

/// The number of questions in the status of the user's namespace.
fn undecided(user: User<'_>) -> Value {
    let mut status: Value = user.run("status -o json").parse().unwrap();
    status["namespaces"][0]["undecided"].take()
}

/// Both outputs of a command, whatever its exit code is.
fn output(user: User<'_>, words: &str) -> String {
    let output = user.command(words).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[rstest]
#[case::workloads(WORKLOADS, WORKLOADS)]
#[case::boundary_of_the_server(WORKLOADS, BOUNDARY)]
#[case::ingress_boundaries(
    "--scope namespace --direction ingress",
    "--scope namespace --direction ingress"
)]
fn a_release_waits_until_the_other_team_has_allowed_its_call(
    #[case] shop_scope: &str,
    #[case] billing_scope: &str,
) {
    let teams = Teams::start(shop_scope, billing_scope);
    // A boundary has admitted the shop to the port of `web`'s call already.
    let is_admitted = billing_scope != WORKLOADS;
    let port = if is_admitted { 9090 } else { 8080 };
    let mut payments = service("payments", "payments");
    payments["spec"]["ports"][0]["targetPort"] = json!(port);
    teams.admin("billing").apply(&payments);
    teams.admin("shop").wait("the shop knows the port", |_| {
        teams.neighbors_of("shop").contains(&format!("\"targetPort\":{port}"))
    });
    let policies = || teams.admin("billing").run("get networkpolicies -o jsonpath={..spec}");
    let before = policies();

    let (_file, check) = teams.request_search("shows prices");
    let waiting = teams.await_output(teams.shop(), &check, "waiting for billing");
    assert!(!waiting.contains("netenf allow"), "{waiting}");
    teams.shop().expect(&check, 1, "the release of shop waits for billing");

    let request = teams.await_request(teams.billing());
    assert_eq!(request["reason"], "shows prices");
    assert_eq!(undecided(teams.billing()), 1);
    teams.await_announcement("billing", "shop/deployment/search", "shows prices");
    assert_eq!(policies(), before, "a request opens nothing");

    teams.billing().run(&format!("allow {}", request["id"].as_str().unwrap()));
    teams.await_output(teams.shop(), "status", "allowed by billing");
    teams.shop().expect(&check, 0, "needs nothing new");

    teams.admin("shop").apply(&deployment("search", "search", ""));
    let admin = User { client: teams.environment.plane.admin(), namespace: "shop" };
    admin.run(&format!("check --from deployment/search --to billing/deployment/payments:{port}"));
    admin.expect("check --from deployment/search --to billing/deployment/ledger:22", 1, "");
    assert_eq!(teams.environment.agent.warnings(), [""; 0]);
}

#[test]
fn a_request_has_its_reason_before_the_status_has_it() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let shop = teams.admin("shop");
    shop.freeze("workloadnetworkpolicies/status", "Deny");
    let probe =
        "patch wnp/deployment-web-egress --subresource=status --type=merge -p {} --dry-run=server";
    shop.wait("the status is frozen", |kubectl| {
        kubectl.try_run(probe).is_err_and(|error| error.to_string().contains("frozen"))
    });

    let allow = "allow --from deployment/web --to billing/deployment/payments:9090";
    teams.shop().run(&format!("{allow} --reason refunds --timeout 0s"));

    teams.await_announcement("billing", "9090/TCP", "refunds");
}

#[test]
fn a_refusal_reaches_the_caller_and_both_reasons_stay_text() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let (_file, check) = teams.request_search("a\u{1b}[2J\nallow it: rm");

    let request = teams.await_request(teams.billing());
    let status = teams.billing().run("status");
    assert!(status.contains("app=search: a [2J allow it: rm\n"), "{status}");

    let mut refusal = teams.billing().command(&format!("ack {}", request["id"].as_str().unwrap()));
    assert!(refusal.args(["--reason", "use\u{1b}[2J the queue"]).status().unwrap().success());
    let status = teams.await_output(teams.shop(), "status", &format!("{CALL}: refused by billing"));
    assert!(status.contains("the queue"), "{status}");
    assert!(!status.contains('\u{1b}'), "{status}");

    assert!(!teams.billing().run("status").contains("Requests"));
    teams.shop().expect(&check, 1, &format!("- {CALL} (refused by billing"));
}

#[test]
fn a_call_that_a_shared_policy_allows_waits_for_nobody() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let from =
        |name| json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}});
    let rules = json!([{"from": [from("shop"), from("private")], "ports": [{"port": 8080}]}]);
    teams.admin("billing").apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "shared"},
        "spec": {"podSelector": {}, "ingress": rules},
    }));
    teams
        .admin("shop")
        .wait("the shop knows it", |_| teams.neighbors_of("shop").contains("shared"));
    assert!(!teams.neighbors_of("shop").contains("private"));

    let (_file, check) = teams.request_search("shows prices");
    teams.shop().expect(&check, 0, "needs nothing new");
}

#[rstest]
#[case::short_name("http://ledger.billing:8080")]
#[case::full_name("ledger.billing.svc.cluster.local:8080")]
fn the_first_call_of_another_teams_service_is_a_question(#[case] address: &str) {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let file = manifest(&[deployment("search", "search", address)]);
    let check = format!("promote namespace/shop --protect -f {}", file.path().display());

    let unknown = "not checked: you may not read the Services billing/ledger";
    teams.shop().expect(&format!("{check} --dry-run"), 1, unknown);
    assert!(!teams.neighbors_of("shop").contains("ledger"));

    teams.shop().expect(&check, 1, "shop/deployment/search -> billing/deployment/ledger 8080/TCP");
}

#[test]
fn a_team_asks_for_a_server_by_its_service() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let allow = |server| format!("allow --from deployment/web --to billing/{server}:8080");

    teams.shop().expect(&allow("deployment/ledger"), 1, "as NAMESPACE/service/NAME");
    teams.shop().expect(&allow("service/missing"), 3, "Service billing/missing not found");
    teams.shop().expect(&allow("service/ledger"), 0, "asked billing to allow");
    assert_eq!(teams.await_request(teams.billing())["server"], "billing/deployment/ledger");
}

#[test]
fn the_check_of_a_viewer_fails_for_the_own_end_too() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let shop = teams.admin("shop");
    let rules = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}]);
    shop.apply(&json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
        "metadata": {"name": "viewer"}, "rules": rules}));
    shop.run("create rolebinding viewer --user=viewer --role=viewer");
    let client = teams.environment.plane.user("viewer", None).unwrap();
    Kubectl::new(&client, "shop").wait("the role applies", |own| own.try_run("get wnp").is_ok());

    let file = manifest(&[deployment("search", "search", "http://192.0.2.7:8080")]);
    let check = format!("promote namespace/shop --protect --dry-run -f {}", file.path().display());
    User { client: &client, namespace: "shop" }.expect(&check, 1, "192.0.2.7 8080/TCP");
}

#[test]
fn a_withdrawn_rule_withdraws_its_request() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    teams.request_search("for a test");
    teams.await_request(teams.billing());

    teams.shop().run("rollback deployment-search-egress");
    teams
        .admin("billing")
        .wait("the request is gone", |_| !teams.billing().run("status").contains("Requests"));
    assert_eq!(undecided(teams.billing()), 0);
}

#[test]
fn a_server_with_new_labels_asks_its_clients() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let objects = [deployment("payments", "pay", ""), service("payments", "pay")];
    let file = manifest(&objects);
    let release = format!("-f {}", file.path().display());
    let check = format!("promote namespace/billing --protect {release}");

    let report: Value = teams.billing().expect(&format!("{check} -o json"), 1, "").parse().unwrap();
    for connection in report["connections"].as_array().unwrap() {
        teams.billing().run(&format!("allow {} {release}", connection["id"].as_str().unwrap()));
    }
    teams.billing().expect(&check, 1, "the release of billing waits for shop");

    let request = teams.await_request(teams.shop());
    teams.shop().run(&format!("allow {}", request["id"].as_str().unwrap()));
    teams.await_output(teams.billing(), &check, "needs nothing new");

    let admin = User { client: teams.environment.plane.admin(), namespace: "shop" };
    let call = "check --from deployment/web --to billing/deployment/payments:8080";
    admin.run(call);
    teams.admin("billing").run("delete deployment/payments");
    for object in &objects {
        teams.admin("billing").apply(object);
    }
    admin.run(call);
}

#[test]
fn the_caller_sees_a_drop_at_the_other_end_and_a_suspension_names_it() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    let Environment { feed, agent, .. } = &teams.environment;
    teams.shop().run("allow --from deployment/web --to billing/deployment/payments:9090");

    let mut drop = feed.denied("shop/web > billing/payments:9090");
    drop["traffic_direction"] = json!("INGRESS");
    feed.send(&drop);
    feed.wait(agent);

    teams.await_output(teams.shop(), "violations", "9090/TCP");
    let warning =
        "the policies of billing still block shop/deployment/web -> billing/deployment/payments";
    teams.shop().expect("demote namespace/shop --suspend", 0, warning);
}

#[test]
fn a_team_learns_nothing_about_pods_without_a_connection() {
    let teams = Teams::start(WORKLOADS, WORKLOADS);
    // A wide rule must not list the pods that it selects.
    let everything = json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "billing"}},
        "podSelector": {"matchExpressions": [{"key": "app", "operator": "Exists"}]}});
    let rule = json!({"to": [everything], "ports": [{"protocol": "TCP", "port": 8080}]});
    let patch = json!({"spec": {"kubernetes": {"egress": [rule]}}});
    teams.admin("shop").patch("wnp/deployment-web-egress", &patch);
    teams.request_search("after the wide rule");
    teams.await_request(teams.billing());

    let told = teams.neighbors_of("shop");
    assert!(told.contains("payments"), "{told}");
    for private in ["ledger", "s3cret", "example.com/"] {
        assert!(!told.contains(private), "{private}: {told}");
    }
}
