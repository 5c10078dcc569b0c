//! The node agents on real nodes: beside Hubble, and as the chart's provider.

use std::fs;

use netenf_testkit::background::Background;
use netenf_testkit::binary::workspace_program;
use netenf_testkit::cluster::Cluster;
use netenf_testkit::command::run;
use rustix::process::Signal;
use serde_json::{Value, json};

use crate::namespace::{Namespace, POLICY, client, connect_once, pod};
use crate::release::{self, Agent, Release};
use crate::{await_equal, get, items, kubectl, summary, text, wait};

const STATE: &str = "get ns,nodes,pods,rs,deploy,sts,ds,jobs,svc,endpointslices -A -o=json";

#[test]
fn a_recording_of_the_nodes_gives_the_proposals_of_hubble() {
    let Some(_release) = Release::shared() else { return };
    let (cluster, shop) = (Cluster::shared(), Namespace::create("conntrack"));
    let folder = tempfile::tempdir_in(cluster.folder()).unwrap();
    let start = |node: netenf_testkit::cluster::Node<'_>| {
        let mut command = node.command(workspace_program("netenf-agent")).unwrap();
        command.args(["node", "--report-interval=1s", "-o"]).arg(folder.path().join(node.name()));
        let agent = Background::start(command);
        agent.expect("observing connections");
        agent
    };
    let agents: Vec<_> = cluster.nodes().map(start).collect();
    make_traffic(&shop);

    let learn = || {
        fs::write(folder.path().join("state"), kubectl(STATE)).unwrap();
        let words = "learn --input-file node-1 --input-file node-2 --cluster-state state --subjects all -n conntrack";
        let yaml = run(cluster.admin().plugin(words).current_dir(&folder)).unwrap();
        let objects: Vec<Value> = serde_saphyr::from_multiple(&yaml).unwrap();
        objects.iter().flat_map(summary::proposal).collect::<Vec<_>>()
    };
    await_equal(|| shop.proposals(), &expected("conntrack"));
    await_equal(learn, &expected("conntrack"));
    for agent in agents {
        agent.stop(Signal::TERM);
    }
}

#[test]
fn the_chart_runs_the_whole_loop_with_the_provider_node() {
    let Some(_release) = Release::exclusive() else { return };
    release::set_security_level("privileged");
    release::install(&["--set=controller.provider.name=node,nodeAgent.reportDrops=false"]);
    let agents = get("-n=netenf pods -l=app.kubernetes.io/component=node-agent");
    let capabilities = items(&agents["items"]).map(|it| Agent::of(it).process_status("CapEff"));
    assert_eq!(capabilities.collect::<Vec<_>>(), ["0000000000001000"; 2], "only NET_ADMIN");

    let shop = Namespace::create("provider");
    make_traffic(&shop);
    await_equal(|| shop.proposals(), &expected("provider"));
    shop.promote(POLICY);
    let plugin = |words: &str| {
        let mut command = Cluster::shared().command(workspace_program("kubectl-netenf"));
        command.args(words.split(' '));
        Background::start(command)
    };
    let accepted = "--accept window,new-rules,restart,unseen";
    plugin(&format!("promote {POLICY} --protect --dry-run {accepted} -n provider"))
        .ends(1, &["blocked connections are not seen on node-1"]);
    assert!(!plugin("violations").ends(0, &[]).contains("not seen"));
    Agent::leader().signal("KILL");
    assert!(shop.connects("web", "db:8088"));
    wait("the next leader has the violation", || {
        shop.violations().concat().contains("web > db:8088")
    });

    release::install(&[]);
    release::set_security_level("restricted");
}

/// Connects within and across nodes, through Services of both families and directly, from the
/// host's network, and to a closed port.
fn make_traffic(shop: &Namespace) {
    shop.add_server("Deployment", "db", "node-1");
    shop.add("Deployment", "web", client("node-2", "db 80"));
    shop.add("StatefulSet", "cache", client("node-1", "db-v6 8081"));
    shop.add("Job", "migrate", pod("node-1", &connect_once("db 8082")));
    let mut on_host = client("node-2", "db 8085");
    (on_host["hostNetwork"], on_host["dnsPolicy"]) =
        (json!(true), json!("ClusterFirstWithHostNet"));
    shop.add("Deployment", "exporter", on_host);
    shop.await_workloads();
    let address = shop.get("pods -l=app=db")["items"][0]["status"]["podIP"].take();
    assert!(!shop.connects("web", &format!("{}:9000", text(&address))));
    assert!(shop.connects("web", &format!("{}:8083", text(&address))));
}

fn expected(namespace: &str) -> Vec<String> {
    let lines = [
        "deployment-db-ingress (app=db): @/app=cache TCP/8081",
        "deployment-db-ingress (app=db): @/app=migrate TCP/8082",
        "deployment-db-ingress (app=db): @/app=web TCP/8080 TCP/8083",
        "deployment-db-ingress (app=db): uncovered Node TCP/8085",
        "deployment-web-egress (app=web): DNS",
        "deployment-web-egress (app=web): @/app=db TCP/8080 TCP/8083",
        "job-migrate-egress (app=migrate): DNS",
        "job-migrate-egress (app=migrate): @/app=db TCP/8082",
        "statefulset-cache-egress (app=cache): DNS",
        "statefulset-cache-egress (app=cache): @/app=db TCP/8081",
    ];
    lines.map(|line| line.replace('@', namespace)).into()
}
