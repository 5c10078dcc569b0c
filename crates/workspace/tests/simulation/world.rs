//! The workloads of the cluster, and the calls that they can make.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::Backend;
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_objects::object::parse_object;
use serde_json::{Value, json};

pub(crate) const NAMESPACE: &str = "shop";
pub(crate) const START: i64 = 1_800_000_000;
pub(crate) const DEPLOYMENTS: [&str; 4] = ["web", "db", "worker", "records"];

/// The workloads that may be added to the namespace.
pub(crate) const LATER: [&str; 7] =
    ["db2", "debug", "search", "archive", "runner", "seed-1", "seed-2"];

/// The Deployments that a release may rename, each with its new name.
pub(crate) const RENAMES: [(&str, &str); 2] = [("records", "archive"), ("worker", "runner")];

/// The pod that the StatefulSet `queue` gets when it grows.
pub(crate) const SECOND_REPLICA: &str = "queue-1";

/// The pod of `worker` after a release has changed its service account.
pub(crate) const NEW_ACCOUNT: &str = "worker-2";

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
pub(crate) const BACKUP_TO_DB: Call = Call::needed(Host::Pod("backup"), Host::Pod("db"), 5432);
pub(crate) const MIGRATION: Call = Call::needed(Host::Pod("migrate"), Host::Pod("db"), 5432);
pub(crate) const POOL: Call = Call::needed(Host::Pod("worker"), Host::Pod("records"), 6379);

/// No other call reaches `queue`, so it has no proposal.
pub(crate) const STRANGER_TO_QUEUE: Call =
    Call::unwanted(Host::Pod("stranger"), Host::Pod("queue"), 9102);

/// A boundary admits an ingress controller by its own pods, and so not its neighbor on the same port.
pub(crate) const INGRESS_TO_WEB: Call = Call::needed(Host::Pod("traefik"), Host::Pod("web"), 8081);
pub(crate) const STRANGER_BESIDE_INGRESS: Call =
    Call::unwanted(Host::Pod("stranger"), Host::Pod("web"), 8081);

pub(crate) static CALLS: [Call; 10] = [
    WEB_TO_DB,
    WEB_TO_RECORDS,
    WEB_TO_OUTSIDE,
    WEB_TO_DIRECTORY,
    WEB_TO_STRANGER,
    BACKUP_TO_OUTSIDE,
    MIGRATION,
    BACKUP_TO_DB,
    Call::unwanted(Host::Pod("stranger"), Host::Pod("db"), 5432),
    Call::unwanted(Host::Pod("worker"), Host::Pod("db"), 5432),
];

/// Further calls across the boundary of the namespace.
pub(crate) static CROSSING_CALLS: [Call; 6] = [
    Call::needed(Host::Pod("stranger"), Host::Pod("web"), 8080),
    Call::needed(Host::Pod("web"), Host::Pod("stranger"), 9000),
    Call::unwanted(Host::Pod("worker"), Host::Pod("stranger"), 9001),
    STRANGER_TO_QUEUE,
    INGRESS_TO_WEB,
    STRANGER_BESIDE_INGRESS,
];

/// What stays the same during one life.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Setup {
    pub(crate) plugin: Plugin,
    /// Whether the policies are in a folder, whose export is applied after each change.
    pub(crate) is_folder: bool,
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
    /// An ambient mesh. Its policies are for ingress, and name service accounts.
    Istio,
}

impl Plugin {
    pub(crate) const fn backend(self) -> Backend {
        match self {
            Self::Cilium | Self::Calico => Backend::Kubernetes,
            Self::Istio => Backend::Istio,
        }
    }

    /// Whether it reports the call, and its policies can block it.
    pub(crate) fn covers(self, call: Call) -> bool {
        self != Self::Istio || matches!((call.client, call.server), (Host::Pod(_), Host::Pod(_)))
    }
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

/// What runs in the cluster.
#[derive(Clone)]
pub(crate) struct World {
    setup: Setup,
    /// When the pod with each name was started.
    running: BTreeMap<&'static str, i64>,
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

    pub(crate) const fn unwanted(client: Host, server: Host, port: u16) -> Self {
        Self { client, server, port, is_needed: false }
    }
}

impl World {
    pub(crate) fn new(setup: Setup) -> Self {
        let names = DEPLOYMENTS.into_iter().chain(["queue", "stranger", "traefik", "coredns"]);
        Self { setup, running: names.map(|name| (name, START - 3_600)).collect() }
    }

    pub(crate) fn index(&self) -> Index {
        Index::of(self.objects().into_iter().map(|object| {
            let kind = object["kind"].as_str().unwrap().to_owned();
            parse_object(&kind, object).unwrap()
        }))
    }

    /// All objects, as kubectl would save them.
    pub(crate) fn state(&self) -> String {
        json!({"apiVersion": "v1", "kind": "List", "items": self.objects()}).to_string()
    }

    pub(crate) fn is_running(&self, name: &str) -> bool {
        self.running.contains_key(name)
    }

    /// Starts the pod of a workload, in place of its last one.
    pub(crate) fn start_pod(&mut self, name: &'static str, now: i64) {
        self.running.insert(name, now);
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.running.remove(name);
    }

    /// Deletes the Jobs with their pods.
    pub(crate) fn end_jobs(&mut self) {
        self.running.retain(|name, _| !workload(name).is_short_lived());
    }

    /// What a chart has for a workload: its own object, and its Service if it has one.
    pub(crate) fn manifests(&self, name: &str) -> Vec<Value> {
        let workload = workload(name);
        let mut spec = self.spec(name);
        if &*workload.kind == "CronJob" {
            spec = json!({"schedule": "@daily", "jobTemplate": {"spec": spec}});
        }
        let mut objects = vec![object(&workload, None, &spec)];

        let mut service = match name {
            "db" => json!({"ports": [{"port": 5432}]}),
            "search" => json!({"ports": [{"port": 9200}]}),
            "queue" => json!({"clusterIP": "None", "ports": [{"name": "cluster", "port": 7800}]}),
            _ => return objects,
        };
        service["selector"] = json!(labels(name));
        objects.push(object(&Workload::new(NAMESPACE, "Service", name), None, &service));
        objects
    }

    fn objects(&self) -> Vec<Value> {
        let plugin = match self.setup.plugin {
            Plugin::Cilium => "cilium",
            Plugin::Calico => "calico-node",
            Plugin::Istio => "ztunnel",
        };
        let dns = json!({"selector": {"app": "coredns"}, "clusterIP": "10.96.0.10", "ports": [{"port": 53, "protocol": "UDP"}]});
        let mut daemon = self.spec(plugin);
        daemon["template"]["spec"]["hostNetwork"] = json!(true);
        let mut objects = vec![
            object(&Workload::new("kube-system", "Service", "kube-dns"), None, &dns),
            object(&Workload::new("kube-system", "DaemonSet", plugin), None, &daemon),
        ];
        objects.extend(self.manifests("backup"));
        if self.setup.plugin == Plugin::Istio {
            objects.extend([NAMESPACE, "other"].map(|name| {
                let metadata =
                    json!({"name": name, "labels": {"istio.io/dataplane-mode": "ambient"}});
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
            }));
        }

        for (name, started) in &self.running {
            let top = workload(name);
            let owner = match &*top.kind {
                "Deployment" => Workload::new(&*top.namespace, "ReplicaSet", *name),
                "CronJob" => Workload::new(NAMESPACE, "Job", *name),
                _ => top.clone(),
            };
            if owner != top {
                objects.push(object(&owner, Some(&top), &self.spec(name)));
            }
            if !["backup", SECOND_REPLICA, NEW_ACCOUNT].contains(name) {
                objects.extend(self.manifests(name));
            }
            let mut pod = pod(name, &owner, *started);
            if self.setup.plugin == Plugin::Istio && *name != "coredns" {
                pod["metadata"]["annotations"] = json!({"ambient.istio.io/redirection": "enabled"});
            }
            objects.push(pod);
        }
        objects
    }

    fn spec(&self, name: &str) -> Value {
        let mut servers = Vec::new();
        if name == "search" || name.starts_with("seed") {
            servers.push(("DATABASE_URL", "postgres://db:5432/shop".to_owned()));
        }
        if name == "web" && self.is_running("search") {
            servers.push(("SEARCH_URL", "http://search:9200".to_owned()));
        }
        if name == "web" && self.setup.declares_name {
            servers.push(("SMS_URL", format!("https://{DECLARED_NAME}")));
        }
        let env = servers.iter().map(|(name, value)| json!({"name": name, "value": value}));

        // A renamed workload keeps its image.
        let image = RENAMES.iter().find(|(_, new)| *new == name).map_or(name, |(old, _)| old);
        let container = json!({"name": "main", "image": image, "env": env.collect::<Vec<_>>()});
        let newest =
            if name == "worker" && self.is_running(NEW_ACCOUNT) { NEW_ACCOUNT } else { name };
        let pod = json!({"serviceAccountName": account(newest), "containers": [container]});
        let pod = json!({"metadata": {"labels": labels(name)}, "spec": pod});
        let mut spec = json!({"selector": {"matchLabels": labels(name)}, "template": pod});
        if name == "queue" {
            spec["serviceName"] = json!(name);
            spec["replicas"] = json!(if self.is_running(SECOND_REPLICA) { 2 } else { 1 });
        }
        spec
    }
}

pub(crate) fn workload(name: &str) -> Workload {
    match name {
        "backup" => Workload::new(NAMESPACE, "CronJob", name),
        "migrate" | "seed-1" | "seed-2" => Workload::new(NAMESPACE, "Job", name),
        "queue" | SECOND_REPLICA => Workload::new(NAMESPACE, "StatefulSet", "queue"),
        NEW_ACCOUNT => workload("worker"),
        "stranger" | "traefik" => Workload::new("other", "Deployment", name),
        "coredns" => Workload::new("kube-system", "Deployment", name),
        _ => Workload::new(NAMESPACE, "Deployment", name),
    }
}

/// The service account of a pod.
pub(crate) fn account(name: &str) -> &str {
    match name {
        "seed-1" | "seed-2" => "seed",
        SECOND_REPLICA => "queue",
        _ => name,
    }
}

/// The identity of a pod in the mesh.
pub(crate) fn identity(name: &str) -> String {
    format!("cluster.local/ns/{}/sa/{}", workload(name).namespace, account(name))
}

pub(crate) fn time(seconds: i64) -> Time {
    Time(jiff::Timestamp::from_second(seconds).unwrap())
}

/// The labels of a pod, as Helm charts write them.
pub(crate) fn labels(name: &str) -> BTreeMap<String, String> {
    let labels: &[_] = match name {
        "stranger" | "traefik" | "coredns" | "cilium" | "calico-node" | "ztunnel" | "debug" => {
            return [("app".to_owned(), name.to_owned())].into();
        }
        "db" => &[("name", "postgresql"), ("instance", "shop"), ("component", "primary")],
        "db2" => &[("name", "postgresql"), ("instance", "second"), ("component", "primary")],
        SECOND_REPLICA => return labels("queue"),
        NEW_ACCOUNT => return labels("worker"),
        "seed-1" | "seed-2" => &[("instance", "shop")],
        _ => &[("name", "shop"), ("instance", "shop"), ("component", name)],
    };
    let all = labels.iter().chain(&[("managed-by", "Helm")]);
    all.map(|(key, value)| (format!("app.kubernetes.io/{key}"), (*value).to_owned())).collect()
}

fn pod(name: &'static str, owner: &Workload, started: i64) -> Value {
    let started = time(started);
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "namespace": &*owner.namespace, "name": format!("{name}-pod"), "generateName": format!("{name}-"),
            "labels": labels(name), "creationTimestamp": started, "ownerReferences": [reference(owner)],
        },
        "spec": {"nodeName": "node", "serviceAccountName": account(name), "containers": [{"name": "main"}]},
        "status": {"phase": "Running", "startTime": started, "podIP": Host::Pod(name).address()},
    })
}

fn reference(Workload { kind, name, .. }: &Workload) -> Value {
    let version = match &**kind {
        "Service" => "v1",
        "Job" | "CronJob" => "batch/v1",
        _ => "apps/v1",
    };
    json!({"apiVersion": version, "kind": &**kind, "name": &**name, "uid": format!("{kind}-{name}"), "controller": true})
}

fn object(named: &Workload, owner: Option<&Workload>, spec: &Value) -> Value {
    let id = reference(named);
    let owners = Vec::from_iter(owner.map(reference));
    let metadata = json!({"namespace": &*named.namespace, "name": id["name"], "uid": id["uid"], "ownerReferences": owners});
    json!({"apiVersion": id["apiVersion"], "kind": id["kind"], "metadata": metadata, "spec": spec})
}
