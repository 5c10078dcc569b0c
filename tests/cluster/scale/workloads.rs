//! Creates the workloads of a generated cluster in the API server.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, ReplicaSet, StatefulSet};
use k8s_openapi::api::core::v1::{Namespace, Node, Pod, ServiceAccount};
use kube::api::{Patch, PatchParams, PostParams};
use kube::{Api, Client, Resource};
use netenf_testkit::generate::{GeneratedCluster, GeneratedPod, GeneratedWorkload};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::task::JoinSet;

/// Number of concurrent requests.
const WORKERS: usize = 16;

/// Creates all objects, and returns the number of pods.
pub(crate) async fn create(client: &Client, cluster: &GeneratedCluster) -> usize {
    let namespaces: BTreeSet<&str> =
        cluster.workloads.iter().map(|workload| workload.namespace.as_str()).collect();
    for name in namespaces.iter().filter(|name| **name != "kube-system") {
        create_object::<Namespace>(&Api::all(client.clone()), json!({"metadata": {"name": name}}))
            .await;
    }
    for (name, address) in &cluster.nodes {
        let nodes = Api::<Node>::all(client.clone());
        create_object(&nodes, json!({"metadata": {"name": name}})).await;
        let status = json!({"status": {"addresses": [{"type": "InternalIP", "address": address}]}});
        nodes.patch_status(name, &PatchParams::default(), &Patch::Merge(status)).await.unwrap();
    }
    // Pods are rejected until their service account exists.
    for name in namespaces {
        let accounts = Api::<ServiceAccount>::namespaced(client.clone(), name);
        while accounts.get_opt("default").await.unwrap().is_none() {
            tokio::task::yield_now().await;
        }
    }
    let mut workers = JoinSet::new();
    for worker in 0..WORKERS {
        let share = cluster.workloads.iter().skip(worker).step_by(WORKERS);
        let (client, share) = (client.clone(), share.cloned().collect::<Vec<_>>());
        workers.spawn(async move {
            for workload in &share {
                create_workload(&client, workload).await;
            }
        });
    }
    workers.join_all().await;
    cluster.workloads.iter().map(|workload| workload.pods.len()).sum()
}

async fn create_workload(client: &Client, workload: &GeneratedWorkload) {
    let GeneratedWorkload { namespace, name, kind, hash, pods } = workload;
    let template = json!({
        "metadata": {"labels": {"app": name}},
        "spec": {"containers": [{"name": "main", "image": "example.com/main:1"}]},
    });
    let selector = json!({"matchLabels": {"app": name}});
    let object = json!({
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": {"selector": selector, "template": template},
    });
    let owner = match *kind {
        "Deployment" => {
            let owner = create_object::<Deployment>(&api(client, namespace), object).await;
            let mut replicas = json!({
                "metadata": {"name": format!("{name}-{hash}"), "ownerReferences": [owner]},
                "spec": {"selector": selector, "template": template},
            });
            replicas["metadata"]["labels"] = json!({"app": name});
            create_object::<ReplicaSet>(&api(client, namespace), replicas).await
        }
        "StatefulSet" => {
            let mut object = object;
            object["spec"]["serviceName"] = json!(name);
            create_object::<StatefulSet>(&api(client, namespace), object).await
        }
        _ => create_object::<DaemonSet>(&api(client, namespace), object).await,
    };
    for pod in pods {
        create_pod(&api(client, namespace), (name, &owner), pod).await;
    }
}

async fn create_pod(pods: &Api<Pod>, (name, owner): (&str, &Value), pod: &GeneratedPod) {
    let object = json!({
        "metadata": {"name": pod.name, "labels": {"app": name}, "ownerReferences": [owner]},
        "spec": {
            "nodeName": pod.node,
            "containers": [{"name": "main", "image": "example.com/main:1"}],
        },
    });
    create_object::<Pod>(pods, object).await;
    let address = &pod.address;
    let status =
        json!({"status": {"phase": "Running", "podIP": address, "podIPs": [{"ip": address}]}});
    pods.patch_status(&pod.name, &PatchParams::default(), &Patch::Merge(status)).await.unwrap();
}

fn api<K>(client: &Client, namespace: &str) -> Api<K>
where
    K: Resource<DynamicType = (), Scope = kube::core::NamespaceResourceScope>,
{
    Api::namespaced(client.clone(), namespace)
}

/// Creates an object, and returns an owner reference to it.
async fn create_object<K>(api: &Api<K>, object: Value) -> Value
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Serialize + std::fmt::Debug,
{
    let object: K = serde_json::from_value(object).unwrap();
    let created = api.create(&PostParams::default(), &object).await.unwrap();
    json!(created.controller_owner_ref(&()).unwrap())
}
