//! `audit`, `map` and `diff --draft` on a cluster: with only a kubeconfig, and with the agent.

use netenf_testkit::control_plane::{Client, ControlPlane, Options};
use serde_json::{Value, json};

use crate::kubectl::Kubectl;
use crate::namespace::{Environment, NAME, Namespace, POLICY};
use crate::new_plane;
use crate::objects::policy;

/// The exit code and the standard output of the plugin.
fn run(client: &Client, words: &str) -> (i32, String) {
    let output = client.plugin(words).output().unwrap();
    assert!(!output.stdout.is_empty(), "{words}: {}", String::from_utf8_lossy(&output.stderr));
    (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
}

fn json_of(client: &Client, words: &str) -> Value {
    serde_json::from_str(&run(client, &format!("{words} -o json")).1).unwrap()
}

fn deployment(name: &str, variables: &Value) -> Value {
    let (labels, containers) =
        (json!({"app": name}), json!([{"name": name, "image": name, "env": variables}]));
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": containers}}},
    })
}

#[test]
fn a_kubeconfig_is_enough_and_missing_rights_are_named() {
    // This cluster has none of our CRDs.
    let plane = ControlPlane::start(&Options::default()).unwrap();
    let admin = plane.admin();
    assert!(run(admin, "map").1.contains("There are no workloads."));
    Kubectl::in_new_namespace(admin, "other").apply(&deployment("secret-plans", &json!([])));
    let shop = Kubectl::in_new_namespace(admin, "shop");
    shop.apply(&deployment("web", &json!([{"name": "DB_URL", "value": "http://db:80"}])));
    shop.apply(&deployment("db", &json!([])));
    assert_eq!(
        json_of(admin, "check --from deploy/web --to deploy/db:1 -n shop")["verdict"],
        "allow"
    );
    assert_eq!(run(admin, "explain deploy/db -n shop").0, 0);
    let file = tempfile::NamedTempFile::new().unwrap();
    for (list, code) in [("allow", 0), ("deny", 1)] {
        std::fs::write(&file, format!("{list}: [{{from: deploy/web, to: 'deploy/db:1'}}]"))
            .unwrap();
        let (exit, output, ..) =
            run(admin, &format!("check -n shop --expect {}", file.path().display()));
        assert_eq!(exit, code, "{output}");
    }
    shop.apply(&json!({
        "apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"},
        "spec": {"selector": {"app": "db"}, "ports": [{"port": 80, "targetPort": 5432}]},
    }));
    shop.apply(&json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "db"},
        "spec": {"podSelector": {"matchLabels": {"app": "db"}}, "ingress": [{"ports": [{"port": 80}]}]},
    }));

    let (code, audit) = run(admin, "audit --fail-on high");
    assert!(
        code == 1 && audit.contains("service-port  NetworkPolicy shop/db spec.ingress[0]"),
        "{audit}"
    );
    assert!(audit.contains("1 protected, 1 open") && audit.contains("secret-plans"), "{audit}");
    let (code, map) = run(admin, "map -o dot");
    assert!(code == 0 && map.contains("! 5432 would be denied"), "{map}");
    assert!(
        run(admin, "diff --delete shop/netpol/db")
            .1
            .contains("shop/deployment/web -> shop/deployment/db")
    );
    shop.run("annotate networkpolicy db networkenforcer.kubewarden.io/accept-service-port=soon");
    assert_eq!(run(admin, "audit --fail-on high").0, 0);

    let draft = tempfile::NamedTempFile::new().unwrap();
    let for_nobody = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "dbb", "namespace": "shop"},
        "spec": {"podSelector": {"matchLabels": {"app": "dbb"}}},
    });
    std::fs::write(draft.path(), for_nobody.to_string()).unwrap();
    for (flag, is_certain) in [("", false), ("--from-cluster", true)] {
        let (_, audit) = run(admin, format!("audit -f {} {flag}", draft.path().display()).trim());
        assert_eq!(audit.contains("medium  no-pod  NetworkPolicy shop/dbb"), is_certain, "{audit}");
    }

    shop.run("create role reader --verb=list --resource=deployments,services,networkpolicies");
    shop.run("create rolebinding reader --role=reader --user=dev");
    let user = plane.user("dev", None).unwrap();
    shop.wait("the role is in force", |_| user.kubectl(&["get", "services", "-n", "shop"]).is_ok());
    for words in ["audit -n shop", "map -n shop"] {
        let (code, output) = run(&user, words);
        assert!(
            code == 3 && output.contains("you may not list all namespaces, nodes, pods"),
            "{output}"
        );
        assert!(output.contains("service-port") && !output.contains("secret-plans"), "{output}");
    }
}

#[test]
fn an_installation_that_has_learned_nothing_is_not_installed_again() {
    let plane = new_plane(Options::default());
    let shop = Kubectl::in_new_namespace(plane.admin(), "shop");
    let owner = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "1", "controller": true});
    shop.apply(&json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "db-0", "labels": {"app": "db"}, "ownerReferences": [owner]},
        "spec": {"nodeName": "node-1", "containers": [{"name": "db", "image": "db"}]},
    }));

    let report = json_of(plane.admin(), "audit -n shop");

    assert_eq!(report["namespaces"][0]["next"]["command"], "kubectl netenf status", "{report:#}");
}

#[test]
fn with_the_agent_the_map_shows_a_violation_and_the_rule_that_allows_it() {
    let Environment { plane, feed, agent, .. } = Environment::start();
    let (admin, shop) = (plane.admin(), Namespace::new(plane.admin(), "shop", (&feed, &agent)));
    for name in ["web", "db", "cache"] {
        shop.kubectl.apply(&deployment(name, &json!([])));
    }
    shop.kubectl.apply(&policy(NAME, "monitor"));
    shop.kubectl.wait_for_condition(POLICY, "Ready", "True", "Valid");
    shop.connect("cache:6379");
    shop.assert_violation("monitor", 6379);
    let connection = || {
        let map = json_of(admin, "map -n shop");
        let mut all = map["edges"].as_array().unwrap().iter().map(|edge| &edge["connections"][0]);
        all.find(|connection| connection["ports"] == "6379/TCP").cloned().unwrap_or_default()
    };
    let violation = connection();
    assert_eq!(violation["state"], "would-deny", "{violation}");
    let rule: Value = serde_saphyr::from_str(violation["proposal"].as_str().unwrap()).unwrap();
    let expected = json!({"to": [{"podSelector": {"matchLabels": {"app": "cache"}}}], "ports": [{"port": 6379, "protocol": "TCP"}]});
    assert_eq!(rule, json!({"egress": [expected]}));
    let command = violation["commands"][0].as_str().unwrap();
    assert!(run(admin, "map").1.contains(command));
    assert_eq!(run(admin, command.strip_prefix("kubectl netenf ").unwrap()).0, 0);
    shop.kubectl.wait("the map shows it as allowed", |_| connection()["state"] == "allowed");

    let user = plane.user("guest", None).unwrap();
    assert!(
        json_of(&user, "audit")["unread"].to_string().contains("proposals and policies of netenf")
    );
}
