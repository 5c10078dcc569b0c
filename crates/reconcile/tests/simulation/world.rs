//! The workloads of the cluster, and the calls that they can make.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_learn::Workload;
use netenf_objects::object::parse_object;
use netenf_objects::{Index, Object};
use serde_json::{Value, json};

pub(crate) const NAMESPACE: &str = "shop";
pub(crate) const START: i64 = 1_800_000_000;
pub(crate) const DEPLOYMENTS: [&str; 4] = ["web", "db", "worker", "records"];

/// The workloads that may be added to the namespace.
pub(crate) const LATER: [&str; 7] =
    ["db2", "debug", "search", "archive", "runner", "seed-1", "seed-2"];

/// The name under which the manifest of `web` may declare [`WEB_TO_OUTSIDE`].
pub(crate) const DECLARED_NAME: &str = "sms.example.test";

pub(crate) const WEB_TO_DB: Call = Call::needed(Host::Pod("web"), Host::Pod("db"), 5432);
pub(crate) const WEB_TO_RECORDS: Call = Call::needed(Host::Pod("web"), Host::Pod("records"), 6379);
pub(crate) const WEB_TO_OUTSIDE: Call =
    Call::needed(Host::Pod("web"), Host::at([203, 0, 113, 7]), 443);
pub(crate) const WEB_TO_DIRECTORY: Call =
    Call::needed(Host::Pod("web"), Host::at([192, 168, 50, 10]), 636);
pub(crate) const WEB_TO_STRANGER: Call =
    Call::unwanted(Host::Pod("web"), Host::at([192, 168, 66, 6]), 636);
pub(crate) const BACKUP_TO_OUTSIDE: Call =
    Call::needed(Host::Pod("backup"), Host::at([203, 0, 113, 9]), 443);
pub(crate) const MIGRATION: Call = Call::needed(Host::Pod("migrate"), Host::Pod("db"), 5432);
pub(crate) const POOL: Call = Call::needed(Host::Pod("worker"), Host::Pod("records"), 6379);

pub(crate) static CALLS: [Call; 10] = [
    WEB_TO_DB,
    WEB_TO_RECORDS,
    WEB_TO_OUTSIDE,
    WEB_TO_DIRECTORY,
    WEB_TO_STRANGER,
    BACKUP_TO_OUTSIDE,
    MIGRATION,
    Call::needed(Host::Pod("backup"), Host::Pod("db"), 5432),
    Call::unwanted(Host::Pod("stranger"), Host::Pod("db"), 5432),
    Call::unwanted(Host::Pod("worker"), Host::Pod("db"), 5432),
];

/// What stays the same during one life.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) plugin: Plugin,
    /// The seconds until the network has a changed policy.
    pub(crate) loading_time: i64,
    /// Whether [`POOL`] was opened before the agent started, so that only a rollout shows it.
    pub(crate) has_idle_pool: bool,
    pub(crate) declares_name: bool,
    pub(crate) wants_visitors: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Plugin {
    Cilium,
    /// Its flows hide outside addresses.
    Calico,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Host {
    /// The pod of the workload with this name.
    Pod(&'static str),
    Outside(Ipv4Addr),
}

/// A connection as it really is, whatever the flows show of it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Call {
    pub(crate) client: Host,
    pub(crate) server: Host,
    pub(crate) port: u16,
    pub(crate) is_needed: bool,
}

/// The objects of the cluster.
pub(crate) struct World {
    lasting: Vec<Object>,
    /// The pod of each workload that has one, and the owners of that pod.
    running: BTreeMap<&'static str, Vec<Object>>,
}

impl Host {
    pub(crate) const fn at(octets: [u8; 4]) -> Self {
        Self::Outside(Ipv4Addr::from_bits(u32::from_be_bytes(octets)))
    }

    pub(crate) fn address(self) -> Ipv4Addr {
        match self {
            Self::Pod(name) => {
                Ipv4Addr::new(10, 244, name.as_bytes()[0], name.bytes().fold(0, u8::wrapping_add))
            }
            Self::Outside(address) => address,
        }
    }
}

impl Call {
    pub(crate) const fn needed(client: Host, server: Host, port: u16) -> Self {
        Self { client, server, port, is_needed: true }
    }

    const fn unwanted(client: Host, server: Host, port: u16) -> Self {
        Self { client, server, port, is_needed: false }
    }
}

impl World {
    pub(crate) fn new(plugin: Plugin) -> Self {
        let plugin = match plugin {
            Plugin::Cilium => "cilium",
            Plugin::Calico => "calico-node",
        };
        let dns = json!({"selector": {"app": "coredns"}, "clusterIP": "10.96.0.10", "ports": [{"port": 53, "protocol": "UDP"}]});
        let mut daemon = spec(plugin);
        daemon["template"]["spec"]["hostNetwork"] = json!(true);
        let lasting = vec![
            object(&Workload::new("kube-system", "Service", "kube-dns"), None, &dns),
            object(&Workload::new("kube-system", "DaemonSet", plugin), None, &daemon),
            object(&workload("backup"), None, &json!({"jobTemplate": {"spec": spec("backup")}})),
        ];
        let mut world = Self { lasting, running: BTreeMap::new() };
        for name in DEPLOYMENTS.into_iter().chain(["stranger", "coredns"]) {
            world.start_pod(name, START - 3_600);
        }
        world
    }

    pub(crate) fn index(&self) -> Index {
        Index::of(self.lasting.iter().chain(self.running.values().flatten()).cloned())
    }

    pub(crate) fn is_running(&self, name: &str) -> bool {
        self.running.contains_key(name)
    }

    /// Starts the pod of a workload, in place of its last one.
    pub(crate) fn start_pod(&mut self, name: &'static str, now: i64) {
        let top = workload(name);
        let kind = if &*top.kind == "Deployment" { "ReplicaSet" } else { "Job" };
        let owner = Workload::new(&*top.namespace, kind, name);
        let started = time(now);
        let pod = json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "namespace": &*top.namespace, "name": format!("{name}-pod"), "generateName": format!("{name}-"),
                "labels": labels(name), "creationTimestamp": started, "ownerReferences": [reference(&owner)],
            },
            "spec": {"nodeName": "node", "containers": [{"name": name}]},
            "status": {"phase": "Running", "startTime": started, "podIP": Host::Pod(name).address()},
        });
        let owner = object(&owner, Some(&top).filter(|top| **top != owner), &spec(name));
        let mut objects = vec![owner, parse_object("Pod", pod).unwrap()];
        if kind == "ReplicaSet" {
            objects.push(manifest(name));
        }
        self.running.insert(name, objects);
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.running.remove(name);
    }

    /// Deletes the Jobs with their pods.
    pub(crate) fn end_jobs(&mut self) {
        self.running.retain(|name, _| &*workload(name).kind == "Deployment");
    }
}

pub(crate) fn workload(name: &str) -> Workload {
    match name {
        "backup" => Workload::new(NAMESPACE, "CronJob", name),
        "migrate" | "seed-1" | "seed-2" => Workload::new(NAMESPACE, "Job", name),
        "stranger" => Workload::new("other", "Deployment", name),
        "coredns" => Workload::new("kube-system", "Deployment", name),
        _ => Workload::new(NAMESPACE, "Deployment", name),
    }
}

pub(crate) fn time(seconds: i64) -> Time {
    Time(jiff::Timestamp::from_second(seconds).unwrap())
}

/// The labels of a pod, as Helm charts write them.
pub(crate) fn labels(name: &str) -> BTreeMap<String, String> {
    let labels: &[_] = match name {
        "stranger" | "coredns" | "cilium" | "calico-node" | "debug" => {
            return [("app".to_owned(), name.to_owned())].into();
        }
        "db" => &[("name", "postgresql"), ("instance", "shop"), ("component", "primary")],
        "db2" => &[("name", "postgresql"), ("instance", "second"), ("component", "primary")],
        "seed-1" | "seed-2" => &[("instance", "shop")],
        _ => &[("name", "shop"), ("instance", "shop"), ("component", name)],
    };
    let all = labels.iter().chain(&[("managed-by", "Helm")]);
    all.map(|(key, value)| (format!("app.kubernetes.io/{key}"), (*value).to_owned())).collect()
}

/// The object of a Deployment or a Job.
pub(crate) fn manifest(name: &str) -> Object {
    object(&workload(name), None, &spec(name))
}

fn spec(name: &str) -> Value {
    let pod =
        json!({"metadata": {"labels": labels(name)}, "spec": {"containers": [{"name": name}]}});
    json!({"selector": {"matchLabels": labels(name)}, "template": pod})
}

fn reference(Workload { kind, name, .. }: &Workload) -> Value {
    let version = match &**kind {
        "Service" => "v1",
        "Job" | "CronJob" => "batch/v1",
        _ => "apps/v1",
    };
    json!({"apiVersion": version, "kind": &**kind, "name": &**name, "uid": format!("{kind}-{name}"), "controller": true})
}

fn object(named: &Workload, owner: Option<&Workload>, spec: &Value) -> Object {
    let own = reference(named);
    let owners = Vec::from_iter(owner.map(reference));
    let metadata = json!({"namespace": &*named.namespace, "name": own["name"], "uid": own["uid"], "ownerReferences": owners});
    let document = json!({"apiVersion": own["apiVersion"], "kind": own["kind"], "metadata": metadata, "spec": spec});
    parse_object(&named.kind, document).unwrap()
}
