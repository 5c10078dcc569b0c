//! A namespace goes from learning to confirmed protect mode, together with the agent.

use std::sync::Once;

use netenf_testkit::background::Background;
use netenf_testkit::control_plane::Client;
use netenf_testkit::control_plane::proxy::{Action, Proxy, Stage};
use serde_json::{Value, json};

use super::user::{User, create_owner};
use crate::agent::account;
use crate::feed::Feed;
use crate::kubectl::Kubectl;
use crate::namespace::{Environment, Namespace, POLICY};
use crate::objects::{istio_policy, violation};
use crate::plane_with_istio;

/// Protects the shop at once, in a cluster without DNS and without a network plugin.
const PROTECT: &str =
    "promote namespace/shop --protect --min-window 0s --quiet-period 0s --accept enforcer,dns";

/// Also protects the policies that were created after the last flow.
const PROTECT_UNWATCHED: &str =
    "promote namespace/shop --protect --quiet-period 0s --accept enforcer,dns,window";

const BOUNDARY: &str = "promote namespace/shop --scope namespace --direction ingress";
const CONFIRM: &str = "confirm namespace/shop --wait 0s";

#[test]
fn a_trial_is_confirmed_only_when_its_denials_are_decided() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    for name in ["web", "db", "cache"] {
        shop.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    shop.learn("db:5432");
    user.expect(PROTECT, 1, "run kubectl netenf promote namespace/shop first");
    user.expect(
        "promote namespace/shop --scope workload",
        0,
        "4 policies created for directions without traffic (monitor)",
    );
    assert_eq!(user.column("get", "STATE"), ["monitor"; 8]);
    user.expect(CONFIRM, 1, "no policy of shop is in protect mode");

    shop.learn("cache:6379");
    let id = undecided(user, "shop/deployment/cache", "6379/TCP");
    user.expect(PROTECT, 1, &format!("kubectl netenf allow {id} -n shop"));
    assert_eq!(shop.kubectl.run("get networkpolicies -o name"), "");
    let allowed = "the new rules let shop/deployment/web call shop/deployment/cache on 6379/TCP";
    user.expect(&format!("allow {id}"), 0, allowed);
    user.expect(PROTECT, 0, "and then run kubectl netenf confirm namespace/shop");
    assert_eq!(shop.kubectl.run("get networkpolicies -o name").lines().count(), 8);
    user.run("check --from deployment/web --to deployment/cache:6379");
    user.expect("check --from deployment/db --to 203.0.113.7:443", 1, "deployment-db-egress");

    // Only the client's policy sees what it drops.
    feed.deny("shop/web > shop/db:9187");
    feed.deny("shop/db > shop/web:22");
    feed.wait(&agent);
    let needed = undecided(user, "shop/deployment/db", "9187/TCP");
    let unwanted = undecided(user, "shop/deployment/web", "22/TCP");
    user.expect(CONFIRM, 1, "shop/deployment/web -> shop/deployment/db 9187/TCP: blocked 1 time");
    assert_eq!(user.column("get deployment-web-egress", "BLOCKED"), ["1"]);
    user.run(&format!("allow {needed}"));
    user.run("check --from deployment/web --to deployment/db:9187");
    user.expect(CONFIRM, 1, &unwanted);
    user.run(&format!("ack {unwanted} --reason unwanted"));
    user.expect(CONFIRM, 0, "namespace/shop: 8 policies confirmed (protect)");
    assert!(!shop.kubectl.run("get wnp -o json").contains("revert-"));
    user.expect("check --from deployment/db --to deployment/web:22", 1, "deployment-db-egress");

    user.expect("demote namespace/shop", 0, "namespace/shop: 8 policies demoted (monitor)");
    assert_eq!(shop.kubectl.run("get networkpolicies -o name"), "");
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn two_namespaces_are_tried_confirmed_and_demoted_together() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let user = User { client: plane.admin(), namespace: "default" };
    let [shop, billing] =
        ["shop", "billing"].map(|name| Namespace::new(plane.admin(), name, (&feed, &agent)));
    for namespace in [&shop, &billing] {
        namespace.kubectl.run(&format!("label namespace {} tier=app", namespace.name));
        for name in ["web", "db"] {
            namespace.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
        }
        namespace.learn("db:5432");
    }
    let natives = || shop.kubectl.run("get networkpolicies -A -o name").lines().count();
    let both = "namespaces -l tier=app";

    user.run("promote namespace/shop namespace/billing --scope workload");
    let protect = PROTECT_UNWATCHED.replace("namespace/shop", both);
    user.expect(&protect, 0, &format!("and then run kubectl netenf confirm {both}"));
    assert_eq!(natives(), 12);

    // What the trial blocks in one namespace does not hold back the other.
    feed.deny("shop/web > shop/db:9187");
    feed.wait(&agent);
    let id = undecided(User { namespace: "shop", ..user }, "shop/deployment/db", "9187/TCP");
    let confirm = format!("confirm {both} --wait 1s");
    user.expect(&confirm, 1, "confirmed in namespace shop: 1 undecided connection");
    assert!(!billing.kubectl.run("get wnp -o json").contains("revert-"));
    assert!(shop.kubectl.run("get wnp -o json").contains("revert-"));
    user.run(&format!("ack {id} --reason unwanted -A"));
    user.expect(&confirm, 0, "namespace/shop: 6 policies confirmed (protect)");

    user.expect(&format!("demote {both}"), 0, "namespace/billing: 6 policies demoted (monitor)");
    assert_eq!(natives(), 0);
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn a_user_who_may_only_read_the_other_end_asks_its_owner() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let admin = User { client: plane.admin(), namespace: "billing" };
    let [shop, billing] =
        ["shop", "billing"].map(|name| Namespace::new(plane.admin(), name, (&feed, &agent)));
    for namespace in [&shop, &billing] {
        for name in ["web", "db"] {
            namespace.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
        }
        namespace.learn("db:5432");
        admin.run(&format!("promote namespace/{} --scope workload", namespace.name));
    }
    let role = |kind: &str, verbs: Value| {
        let rules = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": verbs}]);
        json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": kind, "metadata": {"name": "dev"}, "rules": rules})
    };
    shop.kubectl.apply(&role("ClusterRole", json!(["get", "list", "watch"])));
    shop.kubectl.apply(&role("Role", json!(["*"])));
    shop.kubectl.run("create clusterrolebinding dev --user=dev --clusterrole=dev");
    shop.kubectl.run("create rolebinding dev --user=dev --role=dev");
    let client = plane.user("dev", None).unwrap();
    shop.kubectl.wait("the roles are in force", |_| {
        [["update", "-n=shop"], ["list", "-A"]]
            .iter()
            .all(|[verb, scope]| client.kubectl(&["auth", "can-i", verb, "pods", scope]).is_ok())
    });

    let ends = "--from shop/deployment/web --to billing/deployment/db:5432";
    let user = User { client: &client, namespace: "shop" };
    user.expect(&format!("allow {ends}"), 0, "asked billing to allow");
    admin.expect(&format!("check {ends} --assume-protect"), 1, "deployment-db-ingress");
    admin.run(&format!("allow {ends}"));
    admin.run(&format!("check {ends} --assume-protect"));
}

#[test]
fn a_new_workload_is_blocked_and_one_command_gives_it_policies() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    for name in ["mailer", "other"] {
        shop.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    // The agent must know the workload that gets the Event.
    shop.kubectl.wait("the workload has an Event", |kubectl| {
        feed.deny("shop/mailer > shop/db:5432");
        kubectl.run("describe deployment/mailer").contains("ConnectionBlocked")
    });
    let id = user.column("violations", "ID").concat();
    let event = format!(
        "blocks shop/deployment/mailer -> shop/deployment/db 5432/TCP; if it is needed, run kubectl netenf allow {id} -n shop"
    );
    assert!(shop.kubectl.run("describe deployment/mailer").contains(&event));
    feed.deny("shop/other > shop/web:80");
    feed.wait(&agent);

    user.expect(&format!("allow {id}"), 0, "shop/deployment/mailer now has policies of its own");
    user.run("check --from deployment/mailer --to deployment/db:5432");
    user.expect("check --from deployment/mailer --to 203.0.113.7:443", 1, "mailer-egress");
    user.expect("check --from deployment/other --to deployment/db:5432", 1, "new-workloads-egress");

    // The ID of a violation does not open the default-deny either.
    let violation = user.column("violations --from deployment/other -o wide", "ID").concat();
    user.expect(
        &format!("allow {violation}"),
        0,
        "shop/deployment/other now has policies of its own",
    );
    user.run("check --from deployment/other --to deployment/web:80");
    let closing = shop.kubectl.get("networkpolicy/new-workloads-egress").unwrap();
    assert_eq!(closing["spec"]["egress"], Value::Null);
    assert_eq!(user.run("violations"), "");
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn confirming_waits_for_late_denials_and_for_silent_nodes() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    let confirm = Background::start(user.command("confirm namespace/shop --wait 20s"));
    confirm.expect("waiting 20s for late flows");
    feed.deny("shop/web > shop/db:9187");
    feed.wait(&agent);
    shop.kubectl.wait("the wait is over", |_| confirm.text().contains("error: "));
    confirm.ends(1, &["9187/TCP: blocked 1 time"]);
    user.run(&format!("ack {} --reason unwanted", user.column("violations", "ID").concat()));

    let uid = shop.kubectl.run("get deployment/web -o=jsonpath={.metadata.uid}");
    let owner = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": uid, "controller": true});
    shop.kubectl.apply(
        &json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}),
    );
    shop.kubectl.apply(&json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "web-9", "labels": {"app": "web"}, "ownerReferences": [owner]},
        "spec": {"nodeName": "n9", "containers": [{"name": "web", "image": "example.com/shop:1"}]},
    }));
    let status = json!({"state_change": "NODE_UNAVAILABLE", "node_names": ["n9"]});
    feed.send_line(&json!({"node_status": status, "time": crate::feed::now()}));
    shop.kubectl.wait("the node is missed", |kubectl| {
        shop.connect("db:5432");
        kubectl.run("get wnp -o=jsonpath={..gaps}").contains("n9")
    });
    user.expect(CONFIRM, 1, "its pods on the node n9, which sends no flows");
}

#[test]
fn the_history_has_the_end_of_a_trial() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(&format!("{PROTECT_UNWATCHED} --revert-after 1s --timeout 0s"));
    shop.kubectl.wait("the trial ends", |_| user.column("get", "STATE") == ["monitor"; 6]);
    shop.kubectl.wait("nothing is blocked", |kubectl| kubectl.run("get netpol -o name").is_empty());
    let reverts = || {
        let history = user.run("history deployment-web-egress");
        let lines = history.lines().filter(|line| line.contains("netenf-agent"));
        lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect::<Vec<_>>()
    };
    let shown = reverts();
    assert!(shown.len() == 1 && shown[0].contains("was not confirmed"), "{shown:?}");
    user.run(PROTECT_UNWATCHED);
    assert_eq!(reverts(), shown);
    assert_eq!(user.column("get", "STATE"), ["protect"; 6]);
}

#[test]
fn an_interrupted_promotion_cuts_nothing_and_the_same_command_finishes_it() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    let proxy = Proxy::start(&plane).unwrap();
    let client = proxy.client(&create_owner(&plane)).unwrap();
    for name in ["deployment-db-ingress", "deployment-web-ingress", "new-workloads-ingress"] {
        proxy.decide(move |request, stage| {
            let is_real = request.is_write() && !request.path.contains("dryRun");
            let is_creation = request.method == "POST" && request.path.contains("networkpolicies");
            let is_cut = request.path.contains(name) || (name.starts_with("new-") && is_creation);
            if is_real && is_cut && stage == Stage::Request { Action::Cut } else { Action::Pass }
        });
        User { client: &client, ..user }.expect(PROTECT_UNWATCHED, 3, "already changed");
        user.run("check --from deployment/web --to deployment/db:5432");
    }
    user.expect(PROTECT_UNWATCHED, 0, "confirm namespace/shop");
    user.expect(CONFIRM, 0, "6 policies confirmed");
}

#[test]
fn a_promotion_checks_again_after_a_late_violation_and_finishes() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    agent.stop();
    let proxy = Proxy::start(&plane).unwrap();
    let owner = create_owner(&plane);
    let client = proxy.client(&owner).unwrap();
    // A rule allows this connection by now, so the agent would list it only for a moment.
    let mut late = violation(5432);
    late["dest"] = json!({"kind": "Deployment", "namespace": "shop", "name": "db"});
    let (once, status) = (Once::new(), json!({"status": {"violations": [late]}}));
    proxy.decide(move |request, _| {
        if request.method == "PUT" && !request.path.contains("dryRun") {
            once.call_once(|| {
                Kubectl::new(&owner, "shop").patch_status(POLICY, &status);
            });
        } else if once.is_completed() && request.path.contains("v1alpha1/workloadnetworkpolicies") {
            Kubectl::new(&owner, "shop")
                .patch_status(POLICY, &json!({"status": {"violations": null}}));
        }
        Action::Pass
    });
    let command = format!("{PROTECT_UNWATCHED} --timeout 0s");
    User { client: &client, ..user }.expect(&command, 0, "checking again");
    assert_eq!(user.column("get", "STATE"), ["protect(not-enforced)"; 6], "no agent runs");
}

#[test]
fn a_direction_that_is_closed_on_purpose_has_an_age_and_no_warning() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    shop.kubectl.wait_for_condition("wnp/deployment-web-ingress", "WouldDeny", "True", "NoRules");
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    assert!(user.column("get", "AGE").iter().all(|age| !age.starts_with('<')));
    assert_eq!(shop.kubectl.run("get events --field-selector=reason=DeniesObserved -o name"), "");
}

#[test]
fn policies_of_an_earlier_provider_are_marked_and_stop_the_promotion() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    shop.kubectl.apply(&istio_policy("earlier", "protect"));
    shop.kubectl.wait_for_condition("wnp/earlier", "Enforced", "False", "OtherBackend");
    assert_eq!(user.column("get earlier", "STATE"), ["protect(not-enforced)"]);
    for command in ["promote namespace/shop --scope workload", PROTECT_UNWATCHED] {
        user.expect(command, 1, "delete them with kubectl delete wnp/earlier -n shop");
    }
    shop.kubectl.run("delete wnp/earlier");
    user.run(PROTECT_UNWATCHED);
}

#[test]
fn a_rollback_undoes_an_allow_at_both_ends() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    shop.kubectl.run("create deployment mailer --image=example.com/shop:1");
    let count_rules =
        || shop.kubectl.run("get networkpolicies -o yaml").matches("port: 7001").count();

    for (client, name) in [
        ("web", "deployment-web-egress"),
        ("web", "deployment-db-ingress"),
        ("mailer", "deployment-db-ingress"),
        ("mailer", "deployment-mailer-egress"),
    ] {
        user.run(&format!("allow --from deployment/{client} --to deployment/db:7001"));
        assert_eq!(count_rules(), 2, "{client} {name}");
        user.expect(&format!("rollback {name}"), 0, "because the same command changed it");
        user.expect(&format!("rollback {name}"), 1, "is rolled back already");
        assert_eq!(count_rules(), 0, "{client} {name}");
    }
}

#[test]
fn the_printed_deletions_begin_with_the_default_deny() {
    let plane = plane_with_istio();
    let account = account(&plane);
    let feed = Feed::new(&account, "flows");
    let agent = feed.start(&account, "one");
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    // A selector with two labels needs a further part of the default-deny.
    let pods = json!({"podSelector": {"matchLabels": {"release": "shop"}}});
    let spec = json!({"spec": {"mode": "monitor", "kubernetes": pods}});
    shop.kubectl.patch("wnp/deployment-db-egress", &spec);
    let names = |kubectl: &Kubectl<'_>| kubectl.run("get networkpolicies -o name");
    shop.kubectl.wait("it has parts", |kubectl| names(kubectl).contains("-part-"));
    let listed = names(&shop.kubectl);
    let parts = listed.lines().filter_map(|line| line.split('/').next_back());
    let parts: Vec<_> = parts.filter(|name| name.starts_with("new-workloads-")).collect();
    agent.stop();

    let first = format!("there, run kubectl delete networkpolicy {} ", parts.join(" "));
    user.expect("demote deployment/web --timeout 1s", 3, &first);

    let _agent = feed.start_with(&account, "two", &["--backend=istio"]);
    let kubectl = Kubectl::new(plane.admin(), "shop");
    kubectl.wait_for_condition("wnp/deployment-db-ingress", "Ready", "False", "OtherBackend");
    let first = "with kubectl delete wnp/new-workloads-egress wnp/new-workloads-ingress wnp/";
    user.expect("promote namespace/shop --scope workload", 1, first);
}

/// Learns that `web` calls `db`, and monitors both.
fn monitor<'a>(shop: &Namespace<'_>, client: &'a Client) -> User<'a> {
    for name in ["web", "db"] {
        shop.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    shop.learn("db:5432");
    let user = User { client, namespace: shop.name };
    user.run("promote namespace/shop --scope workload");
    user
}

#[test]
fn the_end_of_a_trial_returns_a_tightened_namespace_to_its_boundary() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = User { client: plane.admin(), namespace: shop.name };
    for name in ["web", "db"] {
        shop.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
    }
    shop.learn("db:5432");
    let natives = || shop.kubectl.run("get networkpolicies -o jsonpath={.items[*].metadata.name}");
    let inside = "check --from deployment/db --to deployment/web:22";

    user.expect(BOUNDARY, 0, "closed  from all other namespaces and addresses");
    user.expect(PROTECT_UNWATCHED, 0, "1 policy promoted (protect)");
    user.run(CONFIRM);
    assert_eq!(natives(), "namespace-boundary-ingress");
    user.expect("status", 0, "namespace (ingress)");

    for flow in ["partner/billing > shop/web:8080", "partner/mailer > shop/db:8080"] {
        let mut flow = feed.denied(flow);
        flow["traffic_direction"] = json!("INGRESS");
        feed.send(&flow);
    }
    feed.wait(&agent);
    shop.kubectl.wait("both calls are one row", |_| user.run("violations").contains("mailer"));
    assert_eq!(user.column("violations", "FROM"), ["namespace/partner"]);
    user.run(&format!("allow {}", user.column("violations", "ID")[0]));
    let admitted = shop.kubectl.run("get networkpolicy namespace-boundary-ingress -o yaml");
    assert!(admitted.contains("kubernetes.io/metadata.name: partner"), "{admitted}");

    user.run("promote namespace/shop --scope workload");
    assert_eq!(natives(), "namespace-boundary-ingress");
    let report = user.expect(&format!("{PROTECT_UNWATCHED} --dry-run -o json"), 1, "");
    let report: Value = report.parse().unwrap();
    for row in report["connections"].as_array().unwrap() {
        assert!(row["client"].as_str().unwrap().starts_with("partner/"), "{report}");
        user.run(&format!("allow {}", row["id"].as_str().unwrap()));
    }
    user.expect(&format!("{PROTECT_UNWATCHED} --revert-after 5s"), 0, "blocking begins at");
    user.expect(inside, 1, "deployment-web-ingress");
    let admitted = "get networkpolicy namespace-boundary-ingress -o jsonpath={.spec.ingress}";
    shop.kubectl.wait("the trial blocks", |kubectl| kubectl.run(admitted).is_empty());
    shop.kubectl.wait("only the boundary is left", |_| natives() == "namespace-boundary-ingress");
    user.run(inside);
}

/// The ID of the one undecided connection to this server and port.
#[track_caller]
fn undecided(user: User<'_>, server: &str, ports: &str) -> String {
    let report: Value =
        user.expect(&format!("{PROTECT} --dry-run -o json"), 1, "").parse().unwrap();
    let rows = report["connections"].as_array().unwrap().iter();
    let found: Vec<_> =
        rows.filter(|row| row["server"] == server && row["ports"] == ports).collect();
    assert_eq!(found.len(), 1, "{report}");
    found[0]["id"].as_str().unwrap().to_owned()
}

#[test]
fn the_default_deny_follows_modes_that_git_changes_and_names_what_it_misses() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    let patch = |name: &str, spec: Value| {
        shop.kubectl.run(&format!("patch wnp/{name} --type=merge -p={}", json!({"spec": spec})))
    };
    let selectors = || {
        let list = shop.kubectl.get("networkpolicies").unwrap();
        let parts = list["items"].as_array().unwrap().iter().filter(|native| {
            native["metadata"]["ownerReferences"][0]["name"] == "new-workloads-egress"
        });
        parts.map(|part| part["spec"]["podSelector"].clone()).collect::<Vec<_>>()
    };
    let other_than = |key, value| json!([{"key": key, "operator": "NotIn", "values": [value]}]);
    let pods = json!({"podSelector": {"matchLabels": {"release": "shop"}}});
    patch("deployment-db-egress", json!({"mode": "monitor", "kubernetes": pods}));
    shop.kubectl
        .wait("it is open", |kubectl| kubectl.get("networkpolicy/deployment-db-egress").is_none());
    assert_eq!(
        selectors(),
        [
            json!({"matchExpressions": other_than("app", "db")}),
            json!({"matchLabels": {"app": "db"}, "matchExpressions": other_than("release", "shop")})
        ]
    );
    shop.kubectl.run("delete wnp/deployment-db-egress");
    shop.kubectl.wait("every pod is selected", |_| selectors() == [json!({})]);
    assert!(!shop.kubectl.events().contains("DriftReverted"));

    assert_eq!(agent.warnings(), [""; 0]);

    patch(
        "new-workloads-egress",
        json!({"kubernetes": {"podSelector": {"matchExpressions": other_than("app", "db")}}}),
    );
    user.expect("status --timeout 1s", 0, "so they are open: shop/deployment/db;");

    // No controller fills the status of a quota here.
    shop.kubectl.run("create quota few --hard=count/networkpolicies.networking.k8s.io=1");
    let count = json!({"count/networkpolicies.networking.k8s.io": "1"});
    shop.kubectl.run(&format!(
        "patch quota/few --subresource=status --type=merge -p={}",
        json!({"status": {"hard": count, "used": count}})
    ));
    patch("deployment-web-ingress", json!({"mode": "monitor", "kubernetes": pods}));
    shop.kubectl.wait("it is open in spite of the quota", |kubectl| {
        kubectl.get("networkpolicy/deployment-web-ingress").is_none()
    });
    shop.kubectl.wait_for_condition("wnp/new-workloads-ingress", "Degraded", "True", "OpenPods");
}

#[test]
fn a_connection_of_a_future_workload_stays_blocked() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    let file = tempfile::NamedTempFile::new().unwrap();
    let create = "create deployment mailer --image=mailer --dry-run=client -o=yaml -- mail --url=https://203.0.113.9";
    std::fs::write(&file, plane.admin().kubectl(&create.split(' ').collect::<Vec<_>>()).unwrap())
        .unwrap();
    let manifests = format!("-f {}", file.path().display());
    let prepare = format!("promote namespace/shop --protect {manifests}");
    let report: Value = serde_json::from_slice(
        &plane.admin().plugin(&format!("{prepare} -o json")).output().unwrap().stdout,
    )
    .unwrap();
    user.run(&format!(
        "ack {} --reason unwanted {manifests}",
        report["connections"][0]["id"].as_str().unwrap()
    ));
    user.expect(&prepare, 0, "is ready for the release");
    user.expect(&prepare, 0, "needs nothing new");
    assert_eq!(user.column("get deployment/mailer", "STATE").len(), 2);
}

#[test]
fn a_custom_resource_stops_a_release_until_it_is_deployed_or_accepted() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);

    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    shop.kubectl.apply(&json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "caches.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"kind": "Cache", "plural": "caches"},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}}],
        },
    }));
    let cache = |name: &str| json!({"apiVersion": "example.com/v1", "kind": "Cache", "metadata": {"name": name}, "spec": {"size": 1}});
    shop.kubectl.wait("the kind is served", |kubectl| kubectl.try_apply(&cache("old")).is_ok());

    let file = tempfile::NamedTempFile::new().unwrap();
    let prepare = format!("promote namespace/shop --protect -f {}", file.path().display());
    std::fs::write(&file, cache("old").to_string()).unwrap();
    user.expect(&prepare, 0, "needs nothing new");

    std::fs::write(&file, cache("new").to_string()).unwrap();
    user.expect(&prepare, 1, "--accept new-kinds");
    user.run(&format!("{prepare} --accept new-kinds"));
    user.expect(&prepare, 0, "is ready for the release");
}

#[test]
fn a_workload_keeps_its_rules_until_the_default_deny_leaves_it_out() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(PROTECT_UNWATCHED);
    user.run(CONFIRM);
    user.expect("demote deployment/web --to proposal", 0, "demoted (monitor)");
    assert_eq!(shop.kubectl.get("wnp/deployment-web-egress"), None);
    let default_deny = shop.kubectl.get("networkpolicy/new-workloads-egress").unwrap();
    assert_eq!(
        default_deny["spec"]["podSelector"],
        json!({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["web"]}]})
    );
}

#[test]
fn a_release_starts_no_trial_in_a_confirmed_namespace() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let shop = Namespace::new(plane.admin(), "shop", (&feed, &agent));
    let user = monitor(&shop, plane.admin());
    user.run(&format!("{PROTECT_UNWATCHED} --no-default-deny"));
    user.run(CONFIRM);
    let file = tempfile::NamedTempFile::new().unwrap();
    let create = ["create", "deployment", "idle", "--image=idle", "--dry-run=client", "-o=yaml"];
    std::fs::write(&file, plane.admin().kubectl(&create).unwrap()).unwrap();
    user.run(&format!("{PROTECT_UNWATCHED} -f {}", file.path().display()));
    let policies = shop.kubectl.run("get wnp -o=yaml");
    assert!(
        policies.contains("deployment-idle-egress") && !policies.contains("/revert-a"),
        "{policies}"
    );
}
