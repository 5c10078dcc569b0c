//! Counts wrong verdicts on the first packets of Jobs: the section `new-pods` of `xtask bench`.

use std::time::Duration;

use netenf_testkit::benchmark::{self, table};
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options};
use netenf_testkit::deadline::wait_every;
use serde_json::{Value, json};

use crate::namespace::pod;
use crate::{items, text};

const JOBS: usize = 200;
const TIMEOUT: Duration = Duration::from_mins(20);

/// Jobs may reach `allowed`, which accepts only them, and nothing else.
const POLICIES: &str = "
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: jobs}
spec:
  podSelector: {matchLabels: {app: job}}
  policyTypes: [Egress]
  egress: [{to: [{podSelector: {matchLabels: {app: allowed}}}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: allowed}
spec:
  podSelector: {matchLabels: {app: allowed}}
  ingress: [{from: [{podSelector: {matchLabels: {app: job}}}]}]";

/// Sends one datagram to each server: TCP would hide a lost packet by sending it again. The exit code
/// has 1 if the allowed one got no answer, and 2 if the denied one got one.
const SCRIPT: &str = "ask() { /agnhost connect --protocol=udp --timeout=60s $1:9376; }
(ask DENIED && touch /tmp/answered) &
ask ALLOWED; code=$?
sleep 3
[ ! -e /tmp/answered ] || code=$((code + 2))
exit $code";

#[test]
#[ignore = "a benchmark"]
fn figures() {
    let count = benchmark::scaled(JOBS);
    let [ours, theirs] =
        [Enforcer::Netenf, Enforcer::KubeRouter].map(|enforcer| run(enforcer, count));
    let row =
        |name, [ran, denied, allowed]: [usize; 3]| format!("{name} | {ran} | {denied} | {allowed}");
    let rows = [row("netenf", ours), row("kube-router", theirs)];
    benchmark::publish(&table("enforcer | Jobs that ran | wrongly denied | wrongly allowed", rows));
    assert_eq!(ours, [count, 0, 0]);
}

/// The number of Jobs that ran, that were wrongly denied, and that were wrongly allowed.
fn run(enforcer: Enforcer, count: usize) -> [usize; 3] {
    let cluster =
        Cluster::start(&Name::unique(), Options { enforcer, ..Options::default() }).unwrap();
    cluster.apply(POLICIES).unwrap();
    let mut script = SCRIPT.to_owned();
    for name in ["allowed", "denied"] {
        script = script.replace(&name.to_uppercase(), &start_server(&cluster, name));
    }
    for number in 0..count {
        let mut spec = pod(["node-1", "node-2"][number % 2], &script);
        spec["restartPolicy"] = json!("Never");
        let template = json!({"metadata": {"labels": {"app": "job"}}, "spec": spec});
        let spec = json!({"backoffLimit": 0, "template": template});
        let job = json!({"metadata": {"name": format!("job-{number}")}, "spec": spec});
        cluster.admin().request("POST", "/apis/batch/v1/namespaces/default/jobs", &job).unwrap();
    }
    let exit_code = |pod: &Value| {
        pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"].as_u64()
    };
    let codes = wait_every(Duration::from_secs(5), TIMEOUT, "all Jobs end", || {
        let codes: Vec<_> = items(&pods(&cluster, "job")).filter_map(exit_code).collect();
        Ok((codes.len() == count).then_some(codes))
    });
    let mut codes = codes.unwrap();
    // Other codes are those of containers that did not start.
    codes.retain(|code| *code <= 3);
    let with_bit = |bit| codes.iter().filter(|code| *code & bit != 0).count();
    [codes.len(), with_bit(1), with_bit(2)]
}

/// Returns the address of its pod.
fn start_server(cluster: &Cluster, name: &str) -> String {
    let labels = json!({"app": name});
    let spec = pod("node-1", "exec /agnhost serve-hostname --udp --http=false");
    let template = json!({"metadata": {"labels": labels}, "spec": spec});
    let spec = json!({"selector": {"matchLabels": labels}, "template": template});
    let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec});
    cluster.apply(&deployment.to_string()).unwrap();
    cluster.await_workloads("default").unwrap();
    text(&pods(cluster, name)[0]["status"]["podIP"]).to_owned()
}

fn pods(cluster: &Cluster, app: &str) -> Value {
    let path = format!("/api/v1/namespaces/default/pods?labelSelector=app%3D{app}");
    cluster.admin().request("GET", &path, &Value::Null).unwrap()["items"].take()
}
