//! A cluster without any enforcer gets one from `kubectl netenf install --enforce`.

use netenf_image::agent;
use netenf_testkit::background::Background;
use netenf_testkit::binary::workspace_program;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options};
use netenf_testkit::command::run;
use serde_json::json;

use crate::namespace::{POLICY, pod};
use crate::release::{Release, agent_archive};
use crate::wait;

#[test]
fn a_cluster_without_an_enforcer_is_protected_until_the_uninstall() {
    let Some(_release) = Release::shared() else { return };
    let options = Options { nodes: 1, enforcer: Enforcer::None, ..Options::default() };
    let cluster = Cluster::start(&Name::unique(), options).unwrap();
    let kubectl = |words: &str| cluster.admin().kubectl(&words.split(' ').collect::<Vec<_>>());
    let plugin = |words: &str| {
        let mut command = cluster.command(workspace_program("kubectl-netenf"));
        command.args(words.split(' '));
        command
    };
    cluster.load_archive(agent_archive().path()).unwrap();
    let values = "learning.flushInterval=1s,controller.wnpStatusUpdateInterval=1s,\
                  nodeAgent.args={--report-interval=1s,--report-delay=2s}";
    run(&mut plugin(&format!("install --enforce --image={} --set={values}", agent::NAME))).unwrap();

    let idle = pod("node-1", "exec /agnhost pause");
    let server = pod("node-1", "httpd -p 8080; exec /agnhost pause");
    for (name, spec) in [("db", server), ("web", idle.clone()), ("guest", idle)] {
        let labels = json!({"app": name});
        let template = json!({"metadata": {"labels": labels}, "spec": spec});
        let spec = json!({"selector": {"matchLabels": labels}, "template": template});
        let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec});
        cluster.apply(&deployment.to_string()).unwrap();
    }
    kubectl("expose deployment/db --port=8080").unwrap();
    cluster.await_workloads("default").unwrap();
    let connect = |from: &str, timeout: &str| {
        kubectl(&format!("exec deployment/{from} -- /agnhost connect --timeout={timeout} db:8080"))
    };
    wait("the connection is learned", || {
        connect("web", "20s").is_ok() && kubectl(&format!("get wnpp/{POLICY}")).is_ok()
    });

    run(&mut plugin(&format!("promote {POLICY}"))).unwrap();
    let violations = Background::start(plugin("violations --watch"));
    let protect = format!("promote {POLICY} --protect --accept=window,quiet");
    wait("the preflight passes", || run(&mut plugin(&protect)).is_ok());
    kubectl(&format!("wait wnp/{POLICY} --for=condition=Enforced --timeout=2m")).unwrap();
    wait("guest is blocked, and that is shown", || {
        let is_shown = |line: &str| line.contains("guest") && line.contains("protect");
        connect("guest", "2s").is_err_and(|error| error.to_string().contains("TIMEOUT"))
            && violations.text().lines().any(is_shown)
    });
    connect("web", "20s").unwrap();
    assert!(!violations.text().contains("do not see"), "{}", violations.text());

    run(cluster.command("helm").args(["uninstall", "-n=netenf", "network-enforcer"])).unwrap();
    let node = cluster.nodes().next().unwrap();
    wait("no rule is left", || {
        !run(node.command("nft").unwrap().args(["list", "tables"])).unwrap().contains("netenf")
    });
    connect("guest", "20s").unwrap();
}
