//! Nodes on which connections cannot be seen.

use std::io::{Read as _, Write as _};

use netenf_testkit::background::Background;
use rstest::rstest;

use crate::agent::{self, Recorder};
use crate::controller::Controller;
use crate::namespace::Namespace;
use crate::node::Node;
use crate::wait;

const EVENTS: &str = "sysctl net.netfilter.nf_conntrack_events=";

#[rstest]
#[case::privilege("-net_admin", "true", "the capability NET_ADMIN")]
#[case::events("+net_admin", "sysctl net.netfilter.nf_conntrack_events=0", "nf_conntrack_events=1")]
#[case::no_rule("+net_admin", "true", "start kube-proxy")]
fn a_recording_ends_at_once_with_the_fix(
    #[case] capabilities: &str,
    #[case] script: &str,
    #[case] fix: &str,
) {
    let Some(Node { outside, .. }) = Node::create() else { return };
    outside.shell(script);
    agent::start(&outside, capabilities, "-o -").ends(3, &[fix]);
}

#[rstest]
#[case::tracked("true", None)]
#[case::ipv4("sysctl net.bridge.bridge-nf-call-iptables=0", Some("call-iptables=1"))]
#[case::ipv6("sysctl net.bridge.bridge-nf-call-ip6tables=0", Some("call-ip6tables=1"))]
#[case::ebpf(
    "ip link add cilium_host type veth; sysctl net.bridge.bridge-nf-call-iptables=0",
    Some("Cilium forwards")
)]
#[case::own_setting(
    "sysctl net.bridge.bridge-nf-call-iptables=0; ip link set cni0 type bridge nf_call_iptables 1",
    None
)]
fn there_is_a_gap_exactly_if_connections_are_missing(
    #[case] script: &str,
    #[case] fix: Option<&str>,
) {
    let Some(Node { host, web, db, .. }) = Node::create() else { return };
    host.shell(script);
    let (_server, agent) = (db.listen(8080), Recorder::start(&host, ""));
    for address in ["10.244.0.3:8080", "[fd00:244::3]:8080"] {
        web.connect(address).unwrap();
    }
    let recording = agent.stop();
    assert_eq!(recording.lost(fix.unwrap_or_default()).is_some(), fix.is_some());
    assert_eq!(recording.edges().len(), if fix.is_some() { 1 } else { 2 });
}

#[test]
fn a_pod_is_not_ready_until_the_setting_is_corrected_and_status_says_why() {
    let Some(Node { host, web: _web, db: _db, .. }) = Node::create() else { return };
    host.shell(&format!("{EVENTS}0"));
    let controller = Controller::start(&host);
    let flags = format!("{} --health-probe-bind-address=127.0.0.1:0", controller.agent_flags());
    let agent = agent::start(
        &host,
        "+net_admin",
        &format!("{flags} --report-interval=200ms --report-delay=1ms"),
    );
    wait("status has the fix", || controller.plugin("status").contains("nf_conntrack_events=1"));
    assert!(readyz(&host, &agent).contains("503"));

    host.shell(&format!("{EVENTS}1"));
    wait("the node reports", || controller.plugin("status").contains("1/1 report"));
    wait("the pod is ready", || readyz(&host, &agent).contains("200 OK"));
    assert_eq!(agent.text().matches("nf_conntrack_events").count(), 1);

    host.shell("sysctl net.bridge.bridge-nf-call-iptables=0");
    wait("status names the bridge", || {
        controller.plugin("status").contains("bridge cni0 are not seen")
    });
}

fn readyz(host: &Namespace, agent: &Background) -> String {
    let mut stream = host.connect(&crate::controller::address(agent, "health")).unwrap();
    stream.write_all(b"GET /readyz HTTP/1.0\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer.lines().next().unwrap().to_owned()
}
