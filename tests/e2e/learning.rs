//! The proposals for the traffic of real pods.

use serde_json::json;

use crate::namespace::{Namespace, client, connect_once, pod};
use crate::release::{self, Release};
use crate::{await_equal, summary, text, wait};

#[test]
fn every_kind_of_workload_gets_exactly_its_rules() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("kinds");
    shop.add("CronJob", "backup", pod("node-2", &connect_once("db 8084")));
    shop.add_server("StatefulSet", "db", "node-1");
    shop.add("Deployment", "web", client("node-2", "db 80"));
    let mut everywhere = client("node-1", "db 8081");
    everywhere["nodeSelector"] = json!({});
    shop.add("DaemonSet", "logs", everywhere);
    shop.add("Pod", "debug", client("node-1", "db 8082"));
    shop.add("Job", "migrate", pod("node-1", &connect_once("db 8083")));
    let mut on_host = client("node-2", "db 8085");
    on_host["hostNetwork"] = json!(true);
    on_host["dnsPolicy"] = json!("ClusterFirstWithHostNet");
    shop.add("Deployment", "exporter", on_host);

    await_equal(
        || shop.proposals(),
        &[
            "cronjob-backup-egress (app=backup): DNS",
            "cronjob-backup-egress (app=backup): kinds/app=db TCP/8084",
            "daemonset-logs-egress (app=logs): DNS",
            "daemonset-logs-egress (app=logs): kinds/app=db TCP/8081",
            "deployment-web-egress (app=web): DNS",
            "deployment-web-egress (app=web): kinds/app=db TCP/8080",
            "job-migrate-egress (app=migrate): DNS",
            "job-migrate-egress (app=migrate): kinds/app=db TCP/8083",
            "pod-debug-egress (app=debug): DNS",
            "pod-debug-egress (app=debug): kinds/app=db TCP/8082",
            "statefulset-db-ingress (app=db): kinds/app=backup TCP/8084",
            "statefulset-db-ingress (app=db): kinds/app=debug TCP/8082",
            "statefulset-db-ingress (app=db): kinds/app=logs TCP/8081",
            "statefulset-db-ingress (app=db): kinds/app=migrate TCP/8083",
            "statefulset-db-ingress (app=db): kinds/app=web TCP/8080",
            "statefulset-db-ingress (app=db): uncovered Node TCP/8085",
        ],
    );
}

#[test]
fn ipv4_and_ipv6_give_the_same_rules_and_a_closed_port_gives_none() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("dual");
    shop.add_server("Deployment", "db", "node-1");
    shop.add("Deployment", "web", client("node-2", "db 8080"));
    shop.await_workloads();
    let addresses = &shop.get("pods -l=app=db")["items"][0]["status"]["podIPs"];
    let [ipv4, ipv6] = [0, 1].map(|index| text(&addresses[index]["ip"]));

    assert!(!shop.connects("web", &format!("{ipv4}:9000")));
    assert!(!shop.connects("web", &format!("[{ipv6}]:9001")));
    assert!(shop.connects("web", &format!("{ipv4}:8081")));
    assert!(shop.connects("web", &format!("[{ipv6}]:8082")));
    wait("the IPv6 Service works", || shop.connects("web", "db-v6:8083"));

    await_equal(
        || shop.proposals(),
        &[
            "deployment-db-ingress (app=db): dual/app=web TCP/8080 TCP/8081 TCP/8082 TCP/8083",
            "deployment-web-egress (app=web): DNS",
            "deployment-web-egress (app=web): dual/app=db TCP/8080 TCP/8081 TCP/8082 TCP/8083",
        ],
    );
}

#[test]
fn rollouts_during_learning_add_to_the_same_rules() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("rollout");
    let mut ports = String::new();
    for (port, node) in [(8080, "node-1"), (8081, "node-2"), (8082, "node-1")] {
        shop.add_server("Deployment", "db", node);
        let script = format!("while sleep 0.2; do nc -w 5 db {port} -e true; done");
        shop.add("Deployment", "web", pod("node-1", &script));
        shop.await_workloads();
        ports += &format!(" TCP/{port}");
        await_equal(
            || shop.proposals(),
            &[
                &format!("deployment-db-ingress (app=db): rollout/app=web{ports}"),
                "deployment-web-egress (app=web): DNS",
                &format!("deployment-web-egress (app=web): rollout/app=db{ports}"),
            ],
        );
    }
}

#[test]
fn a_job_that_is_deleted_when_it_ends_keeps_its_rule() {
    let Some(_release) = Release::shared() else { return };
    let shop = Namespace::create("hook");
    shop.add("Job", "migrate", pod("node-2", &connect_once("db 8080")));
    shop.kubectl(r#"patch job/migrate -p={"spec":{"ttlSecondsAfterFinished":0}}"#);
    shop.add_server("Deployment", "db", "node-1");
    await_equal(|| shop.kubectl("get job,pod -l=app=migrate -o=name"), &"");
    shop.add("Deployment", "web", client("node-2", "db 8081"));
    await_equal(
        || summary::proposal(&shop.get("wnpp/deployment-db-ingress")),
        &[
            "deployment-db-ingress (app=db): hook/app=migrate TCP/8080",
            "deployment-db-ingress (app=db): hook/app=web TCP/8081",
        ],
    );
}

#[test]
fn a_namespace_that_is_created_again_starts_without_rules() {
    let Some(_release) = Release::shared() else { return };
    let servers = Namespace::create("servers");
    servers.add_server("Deployment", "db", "node-1");
    for (port, served) in [(8080, "TCP/8080"), (8081, "TCP/8080 TCP/8081")] {
        let clients = Namespace::create("clients");
        clients.add("Deployment", "web", client("node-2", &format!("db.servers {port}")));
        await_equal(
            || clients.proposals(),
            &[
                "deployment-web-egress (app=web): DNS",
                &format!("deployment-web-egress (app=web): servers/app=db TCP/{port}"),
            ],
        );
        let expected = [format!("deployment-db-ingress (app=db): clients/app=web {served}")];
        await_equal(|| servers.proposals(), &expected);
        release::await_progress_in_lease();
    }
}
