//! From manifests to pods that start behind their policies.

use netenf_testkit::background::Background;
use netenf_testkit::binary::peer_program;
use netenf_testkit::cluster::{Cluster, image};

use crate::namespace::{Namespace, pod};
use crate::release::Release;
use crate::{REPOSITORY, TIMEOUT, wait};

#[test]
fn gated_pods_start_and_only_declared_connections_work() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("applied");
    let words = format!(
        "apply -n applied -f {REPOSITORY}/docs/demo/shop.yaml --scope workload --scheduling-gates --wait --timeout 6m"
    );
    let command = Background::start(Cluster::shared().admin().plugin(&words));
    command.expect_within(TIMEOUT, "deployment/web applied");
    shop.await_workloads();
    command.ends(0, &["for kube-router", "workloadnetworkpolicy/deployment-db-ingress applied"]);
    wait("web reaches db", || shop.connects("web", "db:5432"));
    wait("guest is blocked", || !shop.connects("guest", "db:5432"));
    assert!(!shop.connects("web", "kubernetes.default:443"));
}

#[test]
fn real_servers_from_a_kustomization_answer_behind_default_deny() {
    let Some(_release) = Release::shared() else { return };
    let (cluster, store) = (Cluster::shared(), Namespace::create("store"));
    cluster.load(&image::from_debian("servers").unwrap()).unwrap();
    let words =
        format!("apply -k {REPOSITORY}/tests/e2e/store/prod --scope workload --wait --timeout 6m");
    let mut command = cluster.admin().plugin(&words);
    command.env("PATH", peer_program("kubectl").with_file_name(""));
    let command = Background::start(command);
    command.expect_within(TIMEOUT, "deployment/visitor applied");
    store.await_workloads();
    command.ends(0, &["store/networkpolicy/default-deny applied"]);
    let answers = |script: &str, expected: &str| {
        let exec = ["-n=store", "exec", "deployment/visitor", "--", "sh", "-c", script];
        cluster.admin().kubectl(&exec).is_ok_and(|answer| answer.contains(expected))
    };
    let cache = r"printf 'set a 0 0 5\r\nhello\r\nget a\r\nquit\r\n' | nc -w 10 $PROXY_HOST 11211";
    wait("the cache answers", || answers(cache, "VALUE a 0 5\r\nhello"));
    let query = "mariadb --no-defaults --connect-timeout=10 -h $PROXY_HOST -e 'SELECT 6 * 7'";
    wait("the database answers", || answers(query, "42"));
    wait("only the proxy reaches it", || !store.connects("visitor", "db:3306"));
}

#[test]
fn an_application_works_on_the_first_day_and_ends_with_narrow_policies() {
    let Some(_release) = Release::shared() else { return };
    let (shop, other) = (Namespace::create("bounded"), Namespace::create("strangers"));
    other.add("Deployment", "stranger", pod("node-1", "exec /agnhost pause"));
    let run = |words: &str, expected: &[&str]| {
        Background::start(Cluster::shared().admin().plugin(&format!("{words} -n bounded")))
            .ends(0, expected);
    };
    let apply = format!("apply -f {REPOSITORY}/tests/e2e/unnamed_client.yaml --direction egress");
    // The agent may create the proposals of web and db first. It has none for a workload without calls.
    let created = "deployment-guest-ingress created";
    run(&apply, &["derived 0 connections", "has a boundary", created]);
    shop.await_workloads();
    other.await_workloads();
    wait("web reaches db", || shop.connects("web", "db:5432"));
    let spec = |name: &str| shop.get(name)["spec"].to_string();
    wait("the client is learned", || spec("wnpp/deployment-db-ingress").contains("web"));
    wait("the server is learned", || spec("wnpp/deployment-web-egress").contains("5432"));

    run("promote --all", &[]);
    wait("the stranger is blocked", || !other.connects("stranger", "db.bounded:5432"));
    wait("the monitor reports a client within the application", || {
        shop.connects("guest", "db:5432")
            && shop.get("wnp/deployment-db-ingress")["status"]["violations"]
                .to_string()
                .contains("guest")
    });
    for workload in ["db", "web", "guest"] {
        for direction in ["ingress", "egress"] {
            shop.set_mode(&format!("deployment-{workload}-{direction}"), "protect");
        }
    }
    let is_narrow = || {
        ["ingress", "egress"].iter().all(|side| {
            spec(&format!("netpol/application-bounded-{side}")).contains(r#""db","guest","web""#)
        })
    };
    wait("all have left the inside", is_narrow);
    wait("guest is blocked", || !shop.connects("guest", "db:5432"));
    wait("web still reaches db", || shop.connects("web", "db:5432"));
    let generation =
        || shop.get("netpol/application-bounded-ingress")["metadata"]["generation"].clone();
    let before = generation();
    run(&apply, &[]);
    assert_eq!(generation(), before);
    shop.kubectl(r#"patch netpol/application-bounded-ingress -p {"spec":{"podSelector":{"matchLabels":{"old":"yes"}}}}"#);
    run(&format!("{apply} --accept replaced"), &[]);
    assert!(is_narrow() && !spec("netpol/application-bounded-ingress").contains("old"));

    shop.set_mode("deployment-db-ingress", "monitor");
    shop.kubectl("delete wnp/deployment-guest-egress");
    wait("guest is back in the inside", || {
        !spec("netpol/application-bounded-egress").contains("guest")
    });
    wait("guest reaches db again", || shop.connects("guest", "db:5432"));
    wait("the stranger is still blocked", || !other.connects("stranger", "db.bounded:5432"));
}
