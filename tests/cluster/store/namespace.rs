//! A namespace goes from learning to confirmed protect mode, together with the agent.

use serde_json::{Value, json};

use super::user::User;
use crate::namespace::{Environment, Namespace};

/// Protects the shop at once, in a cluster without DNS and without a network plugin.
const PROTECT: &str =
    "promote namespace/shop --protect --min-window 0s --quiet-period 0s --accept enforcer,dns";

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
    user.expect("promote namespace/shop", 0, "4 policies created (monitor)");
    assert_eq!(user.column("get", "STATE"), ["monitor"; 6]);
    user.expect(CONFIRM, 1, "no policy of shop is in protect mode");

    shop.learn("cache:6379");
    let id = undecided(user, "shop/deployment/cache", "6379/TCP");
    user.expect(PROTECT, 1, &format!("kubectl netenf allow {id} -n shop"));
    assert_eq!(shop.kubectl.run("get networkpolicies -o name"), "");
    user.expect(&format!("allow {id}"), 0, "may now call shop/deployment/cache on 6379/TCP");
    user.expect(&format!("{PROTECT} --default-deny"), 1, "would stay in force when the trial ends");
    user.expect(PROTECT, 0, "and then run kubectl netenf confirm namespace/shop");
    assert_eq!(shop.kubectl.run("get networkpolicies -o name").lines().count(), 6);
    user.run("check --from deployment/web --to deployment/cache:6379");
    user.expect("check --from deployment/db --to 203.0.113.7:443", 1, "deployment-db-egress");

    // Only the client's policy sees what it drops.
    feed.deny("shop/web > shop/db:9187");
    feed.deny("shop/db > shop/web:22");
    feed.wait(&agent);
    let needed = undecided(user, "shop/deployment/db", "9187/TCP");
    let unwanted = undecided(user, "shop/deployment/web", "22/TCP");
    user.expect(CONFIRM, 1, "shop/deployment/web -> shop/deployment/db 9187/TCP: blocked 1 time");
    user.run(&format!("allow {needed}"));
    user.run("check --from deployment/web --to deployment/db:9187");
    user.expect(CONFIRM, 1, &unwanted);
    user.run(&format!("ack {unwanted} --reason unwanted"));
    user.expect(CONFIRM, 0, "namespace/shop: 6 policies confirmed (protect)");
    assert!(!shop.kubectl.run("get wnp -o json").contains("revert-"));
    user.expect("check --from deployment/db --to deployment/web:22", 1, "deployment-db-egress");

    user.expect("demote namespace/shop", 0, "namespace/shop: 6 policies demoted (monitor)");
    assert_eq!(shop.kubectl.run("get networkpolicies -o name"), "");
    assert_eq!(agent.warnings(), [""; 0]);
}

#[test]
fn the_owner_of_the_other_end_gets_a_command() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let admin = User { client: plane.admin(), namespace: "billing" };
    let [shop, billing] =
        ["shop", "billing"].map(|name| Namespace::new(plane.admin(), name, (&feed, &agent)));
    for namespace in [&shop, &billing] {
        for name in ["web", "db"] {
            namespace.kubectl.run(&format!("create deployment {name} --image=example.com/shop:1"));
        }
        namespace.learn("db:5432");
        admin.run(&format!("promote namespace/{}", namespace.name));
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
    let command = format!("allow {ends}/TCP -n billing");
    let user = User { client: &client, namespace: "shop" };
    user.expect(
        &format!("allow {ends}"),
        0,
        &format!("ask its owner to run kubectl netenf {command}"),
    );
    admin.expect(&format!("check {ends} --assume-protect"), 1, "deployment-db-ingress");
    admin.run(command.strip_suffix(" -n billing").unwrap());
    admin.run(&format!("check {ends} --assume-protect"));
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
