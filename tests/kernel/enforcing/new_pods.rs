//! The first connections of a pod whose address the API server does not have yet.

use rstest::rstest;

use super::cluster::{Cluster, ISOLATE_DB, WEB_TO_DB, open, transfer};
use crate::node::{Node, SERVICE};
use crate::wait;

#[test]
fn first_connections_wait_for_the_address_and_get_the_right_verdict() {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    let rule = "{to: [{podSelector: {}}]}";
    cluster.set_policy(
        "web",
        &format!("{{podSelector: {{matchLabels: {{app: web}}}}, egress: [{rule}]}}"),
    );
    let agent = cluster.start_agent("--new-pod-timeout=1h");
    // The tuple is known when another pod gets the address.
    assert!(agent.allows(web, SERVICE));
    agent.await_update(|| cluster.delete_pod("web"));
    agent.await_update(|| cluster.schedule_pod("web"));
    // This pod would get the opposite verdicts.
    agent.await_update(|| cluster.schedule_pod("other"));

    let attempts = [(web, SERVICE), (web, "192.0.2.2:443"), (db, "[fd00:244::2]:80")]
        .map(|(client, address)| agent.attempt(client, address));
    wait("the packets are held", || agent.metric("held_packets") >= 3);
    cluster.set_address("web", 2);
    assert_eq!(attempts.each_ref().map(|attempt| agent.is_answered(attempt)), [true, false, false]);
    wait("no packet is held", || agent.metric("held_packets") == 0);
}

#[rstest]
fn an_address_that_stays_unknown_is_treated_as_the_failure_mode_says(
    #[values(true, false)] fails_open: bool,
) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, .. } = &cluster.node;
    cluster.set_policy("db", ISOLATE_DB);
    cluster.delete_pod("web");
    let agent = cluster.start_agent(&format!("--fail-open={fails_open}"));
    assert_eq!(
        [agent.allows(web, "192.0.2.2:443"), agent.allows(web, SERVICE)],
        [fails_open, false]
    );
}

/// The kubelet publishes the address only after the `postStart` hook, which may need the network.
#[rstest]
fn the_only_starting_pod_gets_its_verdicts_without_an_address(
    #[values(true, false)] fails_open: bool,
) {
    let Some(cluster) = Cluster::create() else { return };
    let Node { web, db, .. } = &cluster.node;
    cluster.set_policy("db", WEB_TO_DB);
    cluster.delete_pod("web");
    cluster.schedule_pod("web");
    let agent = cluster.start_agent(&format!("--new-pod-timeout=1h --fail-open={fails_open}"));
    let verdicts =
        || [SERVICE, "10.244.0.3:8081", "192.0.2.2:443"].map(|address| agent.allows(web, address));
    assert_eq!(verdicts(), [true, false, true]);

    let [client, server] = open(web, SERVICE, &db.listen(8080));
    agent.await_update(|| cluster.schedule_pod("other"));
    transfer(&server, &client);
    agent.await_update(|| cluster.set_policy("all", "{podSelector: {}, policyTypes: [Egress]}"));
    assert_eq!(verdicts(), [false; 3]);
}
