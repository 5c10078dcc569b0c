//! The soak with the node agents as the only source of flows and the only enforcer.

use netenf_testkit::benchmark;
use netenf_testkit::cluster::{Cluster, Enforcer};
use netenf_testkit::command::run;

use super::curves::{self, Sample};
use super::{monitor, protect, soak, steady_traffic};
use crate::namespace::{Namespace, connect_once, pod};
use crate::release::{self, Agent, Release};
use crate::{get, items, kubectl, text, wait};

/// Isolates the steady pods, so that each of their connections needs a verdict.
const POLICY: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: steady, namespace: steady}
spec:
  podSelector: {}
  ingress: [{from: [{podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [intruder]}]}}], ports: [{port: 8080}]}]";

#[test]
#[ignore = "needs a cluster without an enforcer; make soak runs it"]
fn the_agents_stay_flat_under_churn() {
    let cluster = Cluster::shared_with(Enforcer::None);
    assert_eq!(cluster.options().enforcer, Enforcer::None);
    let _release = Release::exclusive().unwrap();
    kubectl("label --overwrite ns netenf pod-security.kubernetes.io/enforce=privileged");
    release::install(&["--set=controller.provider.name=node,nodeAgent.enforce=true"]);
    kubectl("-n=kube-system delete daemonset/hubble deployment/hubble-relay");
    let steady = steady_traffic();
    cluster.apply(POLICY).unwrap();
    start_witnesses(&steady);

    let agents = node_agents();
    assert_eq!(agents.len(), 2);
    let add_agents = |sample: Sample| {
        agents.iter().fold(sample, |sample, agent| {
            let mut curl = agent.node().command("curl").unwrap();
            let metrics = run(curl.args(["-fsS", "http://127.0.0.1:9447/metrics"])).unwrap();
            sample.with_node_agent(agent.process_status("VmRSS").parse().unwrap(), &metrics)
        })
    };
    let all: Vec<_> = curves::OF_CONTROLLER.into_iter().chain(curves::OF_NODE_AGENTS).collect();
    let table = soak(("enforcing", &all), add_agents, |number| {
        let shop = monitor(number, &steady);
        protect(&shop);
        assert!(!shop.connects("guest", "db:8080"));
        assert!(shop.connects("web", "db:8080"));
    });

    assert!(node_agents().iter().map(Agent::identity).eq(agents.iter().map(Agent::identity)));
    let log = steady.kubectl("logs witness");
    assert_eq!(log.matches("lost").count(), 0);
    let attempts = steady.kubectl("logs intruder");
    assert_eq!(attempts.matches("made").count(), 0);
    let made = benchmark::grouped(log.matches("made").count());
    let denied = benchmark::grouped(attempts.matches("lost").count());
    benchmark::publish(&format!(
        "{table}\nOf {made} allowed connections, none failed. Of {denied} denied ones, none passed.\n"
    ));
}

/// Starts an allowed and a denied client, which log each connection to a server that stays.
fn start_witnesses(steady: &Namespace) {
    steady.add_server("StatefulSet", "store", "node-1");
    steady.await_workloads();
    let target = format!("{} 8080", text(&steady.get("pod/store-0")["status"]["podIP"]));
    let each = format!("nc -w 20 {target} -e true && echo made || echo lost");
    let script = format!("{}; while sleep 0.1; do {each}; done", connect_once(&target));
    steady.add("Pod", "witness", pod("node-2", &script));
    steady.kubectl("wait pod/witness --for=condition=Ready --timeout=3m");
    wait("the witness connects", || steady.kubectl("logs witness").contains("made"));
    let script = format!("while sleep 0.1; do {}; done", each.replace("-w 20", "-w 1"));
    steady.add("Pod", "intruder", pod("node-2", &script));
    steady.kubectl("wait pod/intruder --for=condition=Ready --timeout=3m");
    wait("the intruder is blocked", || steady.kubectl("logs intruder").contains("lost"));
}

fn node_agents() -> Vec<Agent> {
    let pods = get("-n=netenf pods -l=app.kubernetes.io/component=node-agent");
    items(&pods["items"]).map(Agent::of).collect()
}
