//! No violation is lost while the agent, its node or the API server is down. The flows of a failed
//! node are a gap.

use netenf_testkit::cluster::Cluster;
use netenf_testkit::command::run;

use crate::namespace::{Namespace, POLICY};
use crate::release::{Agent, Release, await_settled, unavailable_nodes};
use crate::{await_equal, items, kubectl, text, wait};

#[test]
fn killed_and_replaced_leaders_lose_no_violation() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::monitored("leader");
    assert!(shop.connects("guest", "db:8081"));
    await_equal(|| shop.violations(), &["guest > db:8081 x1"]);

    // The leader is stopped first, so it cannot have written the second violation.
    let killed = Agent::leader();
    killed.signal("STOP");
    assert!(shop.connects("guest", "db:8082"));
    wait("the other replica leads", || Agent::leader().name() != killed.name());
    killed.signal("KILL");
    assert!(shop.connects("guest", "db:8083"));
    Agent::leader().signal("KILL");
    assert!(shop.connects("guest", "db:8084"));
    await_settled();

    assert!(shop.connects("guest", "db:8085"));
    kubectl(&format!("-n=netenf delete pod {} --wait=false", Agent::leader().name()));
    assert!(shop.connects("guest", "db:8086"));
    await_settled();
    // A connection that goes on after its violation was written may be counted again.
    let expected: Vec<_> = (8081..=8086).map(|port| format!("guest > db:{port} x1")).collect();
    let once = |violation: &String| violation.replace(" x2", " x1");
    await_equal(|| shop.violations().iter().map(once).collect::<Vec<_>>(), &expected);
    protect(&shop);
}

#[test]
fn the_leaders_node_fails_without_a_lost_violation() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::monitored("node");
    let node = move_leader_to_second_node().node();

    node.kill().unwrap();
    assert!(shop.connects("guest", "db:8081"));
    await_equal(|| shop.violations(), &["guest > db:8081 x1"]);
    assert_eq!(Agent::leader().node().name(), "node-1");

    node.restart().unwrap();
    wait("web runs again", || {
        shop.get("pods -l=app=web")["items"][0]["status"]["containerStatuses"][0]["restartCount"]
            == 1
    });
    await_settled();
    wait("flows of the node arrive again", || {
        shop.connect("web", "kubernetes.default:443").is_ok()
            && shop.proposals().iter().any(|line| line.ends_with("TCP/6443"))
    });
    let proposal = shop.get("wnpp/deployment-web-egress");
    let mut gaps = items(&proposal["status"]["gaps"]);
    assert!(gaps.any(|gap| text(&gap["node"]).ends_with("node-2")), "{proposal:#}");
    assert_eq!(unavailable_nodes(), [""; 0]);
    protect(&shop);
}

#[test]
fn a_violation_during_a_restart_of_the_api_server_is_reported_afterwards() {
    let Some(_release) = Release::exclusive() else { return };
    let shop = Namespace::monitored("api-server");
    let restarts = || Agent::all().iter().map(Agent::restarts).collect::<Vec<_>>();
    let before = restarts();
    // kubectl exec would need the API server.
    let guest = &shop.get("pods -l=app=guest")["items"][0]["status"]["containerStatuses"][0];
    let mut connect = Cluster::shared().nodes().next().unwrap().command("ctr").unwrap();
    connect.args(["--namespace=k8s.io", "tasks", "exec", "--exec-id=connect"]);
    connect.arg(text(&guest["containerID"]).trim_start_matches("containerd://"));
    connect.args(["/agnhost", "connect", "--timeout=20s", "db:8081"]);

    let leader = Agent::leader();
    let changes = || leader.count_in_log("the leadership changed");
    let earlier_changes = changes();
    let outage = || {
        run(&mut connect).unwrap();
        wait("the leader has lost the Lease", || changes() > earlier_changes);
    };
    Cluster::shared().without_api_server(outage).unwrap();

    await_equal(|| shop.violations(), &["guest > db:8081 x1"]);
    await_settled();
    assert_eq!(restarts(), before);
    protect(&shop);
}

/// Leaves the leader on the second node, and the standby on the first.
fn move_leader_to_second_node() -> Agent {
    wait("only the leader runs on the second node", || {
        let leader = Agent::leader();
        let is_spread = Agent::all().iter().any(|it| it.node().name() != leader.node().name());
        let is_placed = is_spread && leader.node().name() == "node-2";
        if !is_placed {
            // The scheduler puts the new pod on the node without one.
            kubectl(&format!("-n=netenf delete pod {}", leader.name()));
            await_settled();
        }
        is_placed
    });
    Agent::leader()
}

/// Completes the workflow after a failure.
fn protect(shop: &Namespace) {
    shop.acknowledge_all();
    shop.protect(POLICY);
    wait("guest is blocked", || !shop.connects("guest", "db:8081"));
    assert!(shop.connects("web", "db:8080"));
}
