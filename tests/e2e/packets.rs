//! Compares the whole list of `violations` with a matrix of real calls, with the agent's defaults.

use std::collections::BTreeSet;
use std::thread;

use netenf_image::agent;
use netenf_testkit::cluster::{Cluster, Enforcer, Name, Options, host};
use netenf_testkit::command::run;
use serde_json::{Value, json};

use crate::enforcing::User;
use crate::names::{ADDRESSES, start_outside_server};
use crate::namespace::{connect_once, pod};
use crate::release::agent_archive;
use crate::shop::printed;
use crate::{await_equal, wait};

mod latency;

const PROTECT: &str =
    "promote namespace/default --protect --accept=window,new-rules,restart,unseen";

/// The workloads from before the protection, and those from after it.
const OLD_CLIENTS: [&str; 3] = ["web", "api", "worker"];
const NEW_CLIENTS: [&str; 2] = ["alpha", "beta"];

/// What a client calls, and the server and port that policies see.
const SERVERS: [(&str, &str); 5] = [
    ("api 80", "deployment/api 8080"),
    ("db 5432", "deployment/db 5432"),
    ("alpha 8080", "deployment/alpha 8080"),
    ("api.example.test. 8099", "198.51.100.1 8099"),
    ("198.51.100.2 8099", "198.51.100.2 8099"),
];

/// The calls that are learned, and then allowed.
const NEEDED: [(&str, &str); 3] =
    [("web", "api 80"), ("api", "db 5432"), ("worker", "198.51.100.2 8099")];

/// An undecided row of `violations`.
#[derive(Debug)]
struct Row {
    id: String,
    count: u64,
    /// `CLIENT > SERVER PORT`.
    call: String,
}

#[test]
fn the_list_has_the_blocked_calls_with_the_node_agents() {
    if host::is_supported() {
        compare_with_packets(Enforcer::None);
    }
}

#[test]
fn the_list_has_the_blocked_calls_on_kube_router() {
    if host::is_supported() {
        compare_with_packets(Enforcer::KubeRouter);
    }
}

#[test]
#[ignore = "builds Cilium; run `make test-on-cilium`"]
fn the_list_has_the_blocked_calls_on_cilium() {
    compare_with_packets(Enforcer::Cilium);
}

fn compare_with_packets(enforcer: Enforcer) {
    let _turn = crate::lock_own_cluster();
    let user =
        User(Cluster::start(&Name::unique(), Options { enforcer, ..Options::default() }).unwrap());
    let _server = start_outside_server(&user);
    protect(&user, enforcer);

    add_new_workloads(&user);
    let mut blocked = call_the_matrix(&user);
    blocked.insert(call_a_closed_node_port(&user));
    blocked.insert(run_short_jobs(&user));
    restart_the_database(&user);

    await_equal(|| calls(&user), &Vec::from_iter(blocked.clone()));
    await_late_reports(&user);
    assert_eq!(calls(&user), Vec::from_iter(blocked.clone()), "{}", violations(&user));
    assert_causes(&violations(&user), enforcer);

    // A decision about one new workload is none about the other.
    for (verb, call) in [
        ("ack --reason=unwanted", "deployment/alpha > deployment/db 5432"),
        ("allow", "deployment/alpha > 198.51.100.2 8099"),
    ] {
        let row = rows(&user).into_iter().find(|row| row.call == call).unwrap();
        run(&mut user.plugin(&format!("{verb} {}", row.id))).unwrap();
        blocked.remove(call);
    }
    wait("the allowed call works", || connects(&user, "alpha", "198.51.100.2 8099"));
    assert!(!connects(&user, "beta", "198.51.100.2 8099"));
    await_equal(|| calls(&user), &Vec::from_iter(blocked));
}

/// Checks the rows that ask for no decision, and the name of the outside server.
fn assert_causes(violations: &str, enforcer: Enforcer) {
    let others = violations.lines().filter(|row| row.contains(" not-ours "));
    let (restart, others): (Vec<_>, Vec<_>) =
        others.partition(|row| row.ends_with(" no-endpoints"));
    // A network plugin may stop an allowed call of a pod that it does not know yet.
    assert!(others.iter().all(|row| row.ends_with(" denied-by-no-known-policy")), "{violations}");
    assert!(restart.iter().all(|row| row.contains(" default/service/db ")), "{violations}");

    // Cilium has names only with its DNS proxy.
    if enforcer != Enforcer::Cilium {
        let mut to_named = violations.lines().filter(|row| row.contains(ADDRESSES[0]));
        assert!(to_named.all(|row| row.contains("api.example.test")), "{violations}");
    }
    if enforcer == Enforcer::KubeRouter {
        assert_eq!(restart.len(), 1, "{violations}");
    }
}

/// Learns the needed calls of the old workloads, and protects the namespace for good.
fn protect(user: &User, enforcer: Enforcer) {
    let flags = match enforcer {
        Enforcer::None => "--enforce",
        Enforcer::Cilium => "--yes",
        _ => "--set=nodeAgent.dnsNames=true",
    };
    user.0.load_archive(agent_archive().path()).unwrap();
    start_old_workloads(user);
    run(&mut user.plugin(&format!("install --image={} {flags}", agent::NAME))).unwrap();

    wait("the calls are learned", || {
        let works = NEEDED.iter().all(|(client, target)| connects(user, client, target));
        let is_visited = visit(user, "172.30.0.1:30080") && visit(user, "172.30.0.2:30080");
        let learned = output(user, "diff");
        let parts =
            ["<- default/deployment/web", "<- default/deployment/api", "198.51.100.2", "nodeport/"];
        works && is_visited && parts.iter().all(|part| learned.contains(part))
    });
    run(&mut user.plugin("promote namespace/default --scope workload")).unwrap();
    run(&mut user.plugin("allow --from=cronjob/report --to=deployment/db:5432")).unwrap();
    for answer in printed(&output(user, &format!("{PROTECT} --dry-run")), "allow c") {
        run(&mut user.plugin(&answer)).unwrap();
    }

    run(&mut user.plugin(PROTECT)).unwrap();
    wait("the calls work", || NEEDED.iter().all(|(client, target)| connects(user, client, target)));
    run(&mut user.plugin("confirm --all --wait 0s")).unwrap();
}

fn start_old_workloads(user: &User) {
    user.deploy("web", &server("node-2", 8080));
    user.deploy("api", &server("node-1", 8080));
    user.deploy("db", &server("node-1", 5432));
    user.deploy("worker", &pod("node-2", "exec /agnhost pause"));
    user.kubectl("create service nodeport web --tcp=80:8080 --node-port=30080").unwrap();
    user.kubectl("expose deployment/api --port=80 --target-port=8080").unwrap();
    user.kubectl("expose deployment/db --port=5432").unwrap();

    let template = json!({"spec": job("report", &connect_once("$DB_SERVICE_HOST 5432"))});
    let spec = json!({"schedule": "@yearly", "suspend": true, "jobTemplate": template});
    user.0.apply(&batch_object("CronJob", "report", &spec)).unwrap();
    user.0.await_workloads("default").unwrap();
}

fn add_new_workloads(user: &User) {
    user.deploy("alpha", &server("node-1", 8080));
    user.deploy("beta", &pod("node-2", "exec /agnhost pause"));
    user.kubectl("expose deployment/alpha --port=8080").unwrap();
    user.0.await_workloads("default").unwrap();

    // A network plugin needs some time for a new pod.
    for client in NEW_CLIENTS {
        let lookup = "nslookup -type=a db.default.svc.cluster.local.";
        wait("the new pod is closed", || {
            !connects(user, client, "198.51.100.2 8099") && shell(user, client, lookup).is_ok()
        });
    }
}

/// Makes each call once, and returns those that fail.
fn call_the_matrix(user: &User) -> BTreeSet<String> {
    let try_all = |client: &'static str| {
        let servers =
            SERVERS.iter().filter(|(target, _)| !target.starts_with(&format!("{client} ")));
        let attempts = servers.map(|(target, server)| {
            format!("(nc -w 4 {target} -e true || echo 'deployment/{client} > {server}') & ")
        });
        shell(user, client, &(attempts.collect::<String>() + "wait")).unwrap()
    };
    let failed = thread::scope(|scope| {
        let clients = OLD_CLIENTS.into_iter().chain(NEW_CLIENTS);
        let threads: Vec<_> = clients.map(|client| scope.spawn(move || try_all(client))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect::<String>()
    });

    let failed: BTreeSet<String> = failed.lines().map(str::to_owned).collect();
    assert_eq!(failed.len(), 23 - NEEDED.len(), "{failed:#?}");
    failed
}

/// Calls a node port that came after the protection, through the node that lacks its pod.
fn call_a_closed_node_port(user: &User) -> String {
    user.kubectl(
        "expose deployment/api --name=public --type=NodePort --port=80 --target-port=8080",
    )
    .unwrap();
    let port = user.kubectl("get service/public -o=jsonpath={.spec.ports[0].nodePort}").unwrap();
    let call = "world > deployment/api 8080".to_owned();
    wait("the node port has a row", || {
        assert!(!visit(user, &format!("172.30.0.2:{port}")));
        calls(user).contains(&call)
    });
    wait("the other node port works", || visit(user, "172.30.0.1:30080"));
    call
}

/// Runs Jobs that end with their first allowed call, and one that ends with its first blocked call.
fn run_short_jobs(user: &User) -> String {
    for run in 1..=3 {
        user.kubectl(&format!("create job report-{run} --from=cronjob/report")).unwrap();
    }
    let script = "while nc -w 2 $DB_SERVICE_HOST 5432 -e true; do sleep 0.2; done";
    user.0.apply(&batch_object("Job", "once", &job("once", script))).unwrap();
    user.kubectl("wait --for=condition=Complete jobs --all --timeout=5m").unwrap();
    "job/once > deployment/db 5432".to_owned()
}

/// An allowed call fails while the Service has no endpoints, and no policy is the cause.
fn restart_the_database(user: &User) {
    user.kubectl("scale deployment/db --replicas=0").unwrap();
    await_equal(|| user.kubectl("get pods --selector=app=db -o=name").unwrap(), &"");
    wait("the call fails", || !connects(user, "api", "db 5432"));
    user.kubectl("scale deployment/db --replicas=1").unwrap();
    wait("the call works again", || connects(user, "api", "db 5432"));
}

/// Repeated calls take the slowest way into the list. Once both nodes have counted some twice, all
/// earlier calls are in it.
fn await_late_reports(user: &User) {
    let count = |client: &str| {
        let call = format!("deployment/{client} > 198.51.100.1 8099");
        rows(user).iter().find(|row| row.call == call).map(|row| row.count)
    };
    for _ in 0..2 {
        let before = ["web", "api"].map(|client| (client, count(client)));
        wait("the repeated calls are counted", || {
            let mut waiting =
                before.iter().filter(|(client, known)| count(client) <= *known).peekable();
            let is_counted = waiting.peek().is_none();
            for (client, _) in waiting {
                assert!(!connects(user, client, "api.example.test. 8099"));
            }
            is_counted
        });
    }
}

/// The calls of the undecided rows, sorted. A call with two rows is there twice.
fn calls(user: &User) -> Vec<String> {
    let mut calls: Vec<_> = rows(user).into_iter().map(|row| row.call).collect();
    calls.sort();
    calls
}

/// The rows that ask for a decision. The others are drops that none of our policies caused.
fn rows(user: &User) -> Vec<Row> {
    let parse = |line: &str| {
        let cells: Vec<&str> = line.split_whitespace().collect();
        let [id, _, count, client, server, port, _, mode, _] = cells[..] else { panic!("{line}") };
        // A node port hides its client behind the node that forwards the call.
        let is_outside =
            ["world", "nodeport/", "node/node-2"].iter().any(|name| client.starts_with(name));
        let client = if is_outside { "world" } else { client.trim_start_matches("default/") };
        let server = match server.strip_prefix("default/") {
            Some(workload) => workload,
            None if server.contains("api.example.test") => ADDRESSES[0],
            None => server.trim_start_matches("external/"),
        };
        let call = format!("{client} > {server} {}", port.trim_end_matches("/TCP"));
        (mode != "not-ours").then(|| Row { id: id.to_owned(), count: count.parse().unwrap(), call })
    };
    violations(user).lines().filter_map(parse).collect()
}

fn violations(user: &User) -> String {
    run(&mut user.plugin("violations -n default --no-headers")).unwrap()
}

fn server(node: &str, port: u16) -> Value {
    pod(node, &format!("httpd -p {port}; exec /agnhost pause"))
}

/// The spec of a Job that runs `script` once.
fn job(name: &str, script: &str) -> Value {
    let mut spec = pod("node-2", script);
    spec["restartPolicy"] = json!("Never");
    json!({"template": {"metadata": {"labels": {"app": name}}, "spec": spec}})
}

fn batch_object(kind: &str, name: &str, spec: &Value) -> String {
    let metadata = json!({"namespace": "default", "name": name});
    json!({"apiVersion": "batch/v1", "kind": kind, "metadata": metadata, "spec": spec}).to_string()
}

/// Whether a client outside the cluster gets an answer from a node port.
fn visit(user: &User, node_port: &str) -> bool {
    let mut curl = user.0.gateway_command("curl");
    curl.args(["-sS", "--noproxy", "*", "--max-time", "3", "--interface", ADDRESSES[2]]);
    run(curl.arg(format!("http://{node_port}"))).is_ok()
}

fn connects(user: &User, client: &str, target: &str) -> bool {
    shell(user, client, &format!("nc -w 3 {target} -e true")).is_ok()
}

fn shell(user: &User, client: &str, script: &str) -> anyhow::Result<String> {
    let deployment = format!("deployment/{client}");
    user.0.admin().kubectl(&["-n=default", "exec", &deployment, "--", "sh", "-c", script])
}

/// What a command prints, also if it fails.
fn output(user: &User, words: &str) -> String {
    let output = user.plugin(words).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}
