//! A namespace of one test, with workloads that make real connections.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::thread::{self, ThreadId};

use netenf_testkit::cluster::Cluster;
use netenf_testkit::cluster::image::AGNHOST;
use serde_json::{Value, json};

use crate::{await_equal, condition, get, items, kubectl, summary, text, try_kubectl, wait};

/// The proposal and policy of [`Namespace::monitored`].
pub(crate) const POLICY: &str = "deployment-db-ingress";

/// The TCP ports of a server.
const PORTS: std::ops::Range<u16> = 8080..8090;

/// A namespace in the shared cluster. Dropping it starts its deletion.
pub(crate) struct Namespace {
    name: String,
}

/// The spec of a pod that runs a shell script on `node`.
pub(crate) fn pod(node: &str, script: &str) -> Value {
    json!({
        "nodeSelector": {"kubernetes.io/hostname": node},
        "terminationGracePeriodSeconds": 1,
        "containers": [{
            "name": "main", "image": AGNHOST, "command": ["sh", "-c", script],
            "resources": {"requests": {"cpu": "20m"}},
        }],
    })
}

/// The spec of a pod that connects to `HOST PORT` until that works, and then idles.
pub(crate) fn client(node: &str, target: &str) -> Value {
    pod(node, &format!("{}; exec /agnhost pause", connect_once(target)))
}

/// A script that connects to `HOST PORT` until that works.
pub(crate) fn connect_once(target: &str) -> String {
    format!("until nc -w 5 {target} -e true; do sleep 0.5; done")
}

// === impl Namespace ===

impl Namespace {
    /// Creates a namespace, after an earlier one of that name is gone. No other test may use the
    /// name, since a flow source that starts later still reports the earlier connections.
    pub(crate) fn create(name: &str) -> Self {
        static OWNERS: Mutex<BTreeMap<String, ThreadId>> = Mutex::new(BTreeMap::new());
        let test = thread::current().id();
        let owner = *OWNERS.lock().unwrap().entry(name.to_owned()).or_insert(test);
        assert_eq!(owner, test, "another test uses the namespace {name}");
        kubectl(&format!("delete namespace {name} --ignore-not-found --timeout=3m"));
        kubectl(&format!("create namespace {name}"));
        let namespace = Self { name: name.to_owned() };
        wait("pods can be created", || namespace.get("serviceaccount/default").is_object());
        namespace
    }

    /// Creates `db`, `web` and `guest`, and promotes what `web` needs of `db` to monitor mode.
    /// Only `web` runs on the second node.
    pub(crate) fn monitored(name: &str) -> Self {
        let namespace = Self::create(name);
        namespace.add_server("Deployment", "db", "node-1");
        namespace.add("Deployment", "web", client("node-2", "db 8080"));
        namespace.add("Deployment", "guest", pod("node-1", "exec /agnhost pause"));
        namespace.await_workloads();
        let expected = [format!("{POLICY} (app=db): {name}/app=web TCP/8080")];
        await_equal(|| summary::proposal(&namespace.get(&format!("wnpp/{POLICY}"))), &expected);
        namespace.promote(POLICY);
        namespace
    }

    /// Adds a workload whose pods have the label `app=NAME`.
    pub(crate) fn add(&self, kind: &str, name: &str, mut pod: Value) {
        let labels = json!({"app": name});
        if kind.ends_with("Job") {
            pod["restartPolicy"] = json!("Never");
        }
        let template = json!({"metadata": {"labels": labels}, "spec": pod});
        let (version, spec) = match kind {
            "Pod" => ("v1", pod),
            "Job" => ("batch/v1", json!({"template": template})),
            "CronJob" => (
                "batch/v1",
                json!({"schedule": "* * * * *", "jobTemplate": {"spec": {"template": template}}}),
            ),
            _ => ("apps/v1", json!({"selector": {"matchLabels": labels}, "template": template})),
        };
        self.apply(version, kind, name, &spec);
    }

    /// Adds a workload that accepts connections, its IPv4 Service `NAME`, and its IPv6 Service
    /// `NAME-v6`. The Services also lead from port 80 to 8080.
    pub(crate) fn add_server(&self, kind: &str, name: &str, node: &str) {
        let servers: String = PORTS.map(|port| format!("httpd -p {port}; ")).collect();
        let mut spec = pod(node, &format!("{servers}exec /agnhost pause"));
        spec["containers"][0]["startupProbe"] = json!({"tcpSocket": {"port": PORTS.end - 1}, "periodSeconds": 1, "failureThreshold": 120});
        self.add(kind, name, spec);
        let port =
            |from, to| json!({"name": format!("tcp-{from}"), "port": from, "targetPort": to});
        let ports: Vec<_> = PORTS.map(|it| port(it, it)).chain([port(80, 8080)]).collect();
        for (suffix, family) in [("", "IPv4"), ("-v6", "IPv6")] {
            let spec = json!({"selector": {"app": name}, "ports": ports, "ipFamilies": [family]});
            self.apply("v1", "Service", &format!("{name}{suffix}"), &spec);
        }
    }

    #[track_caller]
    pub(crate) fn await_workloads(&self) {
        Cluster::shared().await_workloads(&self.name).unwrap();
    }

    /// Connects from a pod of the Deployment `from` to `HOST:PORT`.
    pub(crate) fn connect(&self, from: &str, target: &str) -> anyhow::Result<String> {
        let command = format!("/agnhost connect --timeout=20s {target}");
        try_kubectl(&format!("-n={} exec deployment/{from} -- {command}", self.name))
    }

    /// Whether [`Self::connect`] succeeds or is blocked. Any other error fails the test.
    #[track_caller]
    pub(crate) fn connects(&self, from: &str, target: &str) -> bool {
        match self.connect(from, target) {
            Ok(_) => true,
            Err(error)
                if ["REFUSED", "TIMEOUT"].iter().any(|it| error.to_string().contains(it)) =>
            {
                false
            }
            Err(error) => panic!("{error}"),
        }
    }

    /// Promotes a proposal to monitor mode.
    #[track_caller]
    pub(crate) fn promote(&self, name: &str) {
        self.kubectl(&format!("label wnpp/{name} networkenforcer.kubewarden.io/promote=monitor"));
        self.await_condition(name, "Ready", "True");
    }

    /// Acknowledges all violations of [`POLICY`].
    #[track_caller]
    pub(crate) fn acknowledge_all(&self) {
        for violation in items(&self.status()["violations"]) {
            let key =
                format!("networkenforcer.kubewarden.io/acknowledge-{}", text(&violation["id"]));
            self.kubectl(&format!("annotate wnp/{POLICY} {key}=unwanted"));
        }
        await_equal(|| self.violations(), &[""; 0]);
    }

    /// Switches a policy to protect mode, once that would deny nothing.
    #[track_caller]
    pub(crate) fn protect(&self, name: &str) {
        self.await_condition(name, "WouldDeny", "False");
        self.set_mode(name, "protect");
        self.await_condition(name, "Enforced", "True");
    }

    #[track_caller]
    pub(crate) fn set_mode(&self, name: &str, mode: &str) {
        self.kubectl(&format!(
            "patch wnp/{name} --type=merge -p={}",
            json!({"spec": {"mode": mode}})
        ));
    }

    #[track_caller]
    pub(crate) fn await_condition(&self, policy: &str, kind: &str, status: &str) {
        await_equal(|| condition(&self.get(&format!("wnp/{policy}")), kind), &status);
    }

    /// The rules and uncovered items of all proposals.
    pub(crate) fn proposals(&self) -> Vec<String> {
        items(&self.get("wnpp")["items"]).flat_map(summary::proposal).collect()
    }

    /// The active violations of [`POLICY`].
    pub(crate) fn violations(&self) -> Vec<String> {
        let mut all: Vec<_> = items(&self.status()["violations"]).map(summary::violation).collect();
        all.sort();
        all
    }

    /// The status of [`POLICY`].
    pub(crate) fn status(&self) -> Value {
        self.get(&format!("wnp/{POLICY}"))["status"].take()
    }

    #[track_caller]
    pub(crate) fn get(&self, words: &str) -> Value {
        get(&format!("-n={} {words}", self.name))
    }

    #[track_caller]
    pub(crate) fn kubectl(&self, words: &str) -> String {
        kubectl(&format!("-n={} {words}", self.name))
    }

    fn apply(&self, version: &str, kind: &str, name: &str, spec: &Value) {
        let metadata = json!({"namespace": self.name, "name": name, "labels": {"app": name}});
        let object =
            json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec});
        Cluster::shared().apply(&object.to_string()).unwrap();
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // After a failure it stays, for a look at a cluster of NETENF_TEST_CLUSTER.
        if !std::thread::panicking() {
            kubectl(&format!("delete namespace {} --wait=false --ignore-not-found", self.name));
        }
    }
}
