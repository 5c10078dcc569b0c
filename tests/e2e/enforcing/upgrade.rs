//! Each first packet gets its verdict while the DaemonSet of the agents is rolled out.

use std::process::Stdio;

use netenf_testkit::command::run;
use serde_json::Value;

use super::User;
use crate::{await_equal, wait};

const LOWER_PORTS: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: lower-ports}
spec:
  podSelector: {matchLabels: {app: db}}
  ingress: [{ports: [{protocol: UDP, port: 10000, endPort: 29999}, {port: 9999}]}]";

/// Counts what has passed the enforcer.
const COUNTERS: &str = "table ip test {
  counter allowed {}
  counter denied {}
  chain passed {
    type filter hook postrouting priority 300
    ip saddr 10.244.2.0 udp dport 10000-29999 counter name allowed
    ip saddr 10.244.2.0 udp dport 30000-49999 counter name denied
  }
}";

/// Sends datagrams to new ports until its input ends, and at least a thousand of each kind. UDP does
/// not send a lost packet again.
const SENDER: &str = r#"
count=0
while read -rt 0.02; (($? > 128 || count < 1000)); do
  echo >"/dev/udp/$0/$((10000 + count))"
  echo >"/dev/udp/$0/$((30000 + count))"
  count=$((count + 1))
done
echo $count"#;

pub(super) fn send_during_a_rollout(user: &User) {
    user.0.apply(LOWER_PORTS).unwrap();
    let address = user.kubectl("get pods -l=app=db -o=jsonpath={.items[0].status.podIP}").unwrap();
    wait("the policy is in force", || {
        user.connect("guest", &format!("{address}:9999"), "3s")
            .is_err_and(|error| error.to_string().contains("REFUSED"))
    });
    let nodes: Vec<_> = user.0.nodes().collect();
    let nft =
        |command: &str| run(nodes[0].command("nft").unwrap().args(["--json", command])).unwrap();
    nft(COUNTERS);
    let agents = || {
        user.kubectl("get pods -n=netenf -l=app.kubernetes.io/component=node-agent -o=name")
            .unwrap()
    };
    let old_agents = agents();
    assert_eq!(old_agents.lines().count(), 2);
    let mut sender = nodes[1].command("bash").unwrap();
    let sender = sender
        .args(["-c", SENDER, &address])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();

    user.kubectl("rollout restart daemonset -n=netenf").unwrap();
    user.0.await_workloads("netenf").unwrap();
    wait("the old agents have ended", || !agents().lines().any(|pod| old_agents.contains(pod)));
    let sent: Value = serde_json::from_slice(&sender.wait_with_output().unwrap().stdout).unwrap();
    let count = |name| {
        nft(&format!("list counter ip test {name}")).parse::<Value>().unwrap()["nftables"][1]["counter"]["packets"].take()
    };
    await_equal(|| ["allowed", "denied"].map(count), &[sent, 0.into()]);
}
