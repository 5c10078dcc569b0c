//! Removes the parts of objects that the agent does not need.
//!
//! The agent keeps only the fields that the index and the reconcilers read. Environment variables,
//! images, volumes and managed fields are removed right after parsing, before an object enters the
//! channel. So the agent needs less memory, and never keeps a secret from an environment variable.
//! Of Istio's own containers, the image and one setting stay.

use k8s_openapi::api::apps::v1::{DaemonSet, DaemonSetStatus, Deployment, ReplicaSet, StatefulSet};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::{
    ConfigMap, Container, HTTPGetAction, Lifecycle, LifecycleHandler, Namespace, Node, NodeStatus,
    Pod, PodSpec, PodTemplateSpec, Probe, Service, ServiceAccount,
};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::FieldsV1;
use kube::Resource;
use kube::core::PartialObjectMeta;
use netenf_api::metadata::trim_managed_fields;
use netenf_api::{WorkloadNetworkPolicy, WorkloadNetworkPolicyProposal};
use netenf_objects::Object;
use netenf_objects::enforcer::{detection_fields, is_ztunnel_folder};
use netenf_objects::istio;
use netenf_objects::platform::enforcing_mode;
use serde_json::json;

use crate::writer::FIELD_MANAGER;

/// Annotation of `kubectl apply`. It repeats the whole object.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Keeps the metadata. Only that is requested from the server.
pub(super) fn namespace(object: PartialObjectMeta<Namespace>) -> Object {
    Object::Namespace(without_managed_fields(Namespace {
        metadata: object.metadata,
        ..Namespace::default()
    }))
}

pub(super) fn node(object: Node) -> Object {
    let status = object.status.clone().unwrap_or_default();
    let status = NodeStatus { addresses: status.addresses, ..NodeStatus::default() };
    Object::Node(without_managed_fields(Node { status: Some(status), ..object }))
}

pub(super) fn pod(object: Pod) -> Object {
    let mut pod = without_managed_fields(object);
    pod.spec = pod.spec.map(pod_spec);
    if let Some(status) = &mut pod.status {
        status.conditions = None;
        status.init_container_statuses = None;
        status.ephemeral_container_statuses = None;
    }
    Object::Pod(pod)
}

pub(super) fn replica_set(object: ReplicaSet) -> Object {
    let mut set = without_managed_fields(object);
    set.status = None;
    if let Some(spec) = &mut set.spec {
        spec.template = spec.template.take().map(template);
    }
    Object::ReplicaSet(set)
}

pub(super) fn deployment(object: Deployment) -> Object {
    let mut deployment = without_managed_fields(object);
    deployment.status = None;
    if let Some(spec) = &mut deployment.spec {
        spec.template = template(std::mem::take(&mut spec.template));
    }
    Object::Deployment(deployment)
}

pub(super) fn stateful_set(object: StatefulSet) -> Object {
    let mut set = without_managed_fields(object);
    set.status = None;
    if let Some(spec) = &mut set.spec {
        spec.template = template(std::mem::take(&mut spec.template));
        spec.volume_claim_templates = None;
    }
    Object::StatefulSet(set)
}

/// Also keeps the images, arguments and volumes that show whether a network plugin or mesh enforces
/// policies.
pub(super) fn daemon_set(object: DaemonSet) -> Object {
    let mut set = without_managed_fields(object);
    set.status = set.status.filter(|status| status.observed_generation.is_some()).map(|status| {
        DaemonSetStatus {
            observed_generation: status.observed_generation,
            desired_number_scheduled: status.desired_number_scheduled,
            ..DaemonSetStatus::default()
        }
    });
    if let Some(spec) = &mut set.spec {
        let volumes = spec.template.spec.as_ref().and_then(|pod| pod.volumes.clone());
        let node_selector = spec.template.spec.as_ref().and_then(|pod| pod.node_selector.clone());
        let detection: Vec<_> = spec
            .template
            .spec
            .iter()
            .flat_map(|pod| &pod.containers)
            .map(detection_fields)
            .collect();
        spec.template = template(std::mem::take(&mut spec.template));
        let trimmed = spec.template.spec.iter_mut().flat_map(|pod| &mut pod.containers);
        for (container, (image, args)) in trimmed.zip(detection) {
            container.image = image.or(container.image.take());
            container.args = args;
        }
        if let Some(pod) = &mut spec.template.spec {
            pod.node_selector = node_selector;
            pod.volumes = volumes.map(|all| all.into_iter().filter(is_ztunnel_folder).collect());
        }
    }
    Object::DaemonSet(set)
}

pub(super) fn job(object: Job) -> Object {
    let mut job = without_managed_fields(object);
    job.status = None;
    if let Some(spec) = &mut job.spec {
        spec.template = template(std::mem::take(&mut spec.template));
    }
    Object::Job(job)
}

pub(super) fn cron_job(object: CronJob) -> Object {
    let mut job = without_managed_fields(object);
    job.status = None;
    let spec = job.spec.as_mut().and_then(|spec| spec.job_template.spec.as_mut());
    if let Some(spec) = spec {
        spec.template = template(std::mem::take(&mut spec.template));
    }
    Object::CronJob(job)
}

pub(super) fn service(object: Service) -> Object {
    Object::Service(without_managed_fields(object))
}

pub(super) fn endpoint_slice(object: EndpointSlice) -> Object {
    Object::EndpointSlice(without_managed_fields(object))
}

/// Keeps the names and the data.
pub(super) fn settings(ConfigMap { metadata, data, .. }: ConfigMap) -> Object {
    let metadata = json!({"namespace": metadata.namespace, "name": metadata.name});
    Object::Other(
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}),
    )
}

/// Keeps the names and the labels. Only the metadata is requested from the server.
pub(super) fn service_account(
    PartialObjectMeta { metadata, .. }: PartialObjectMeta<ServiceAccount>,
) -> Object {
    let metadata =
        json!({"namespace": metadata.namespace, "name": metadata.name, "labels": metadata.labels});
    Object::Other(json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}))
}

pub(super) fn network_policy(object: NetworkPolicy) -> Object {
    Object::NetworkPolicy(writable(object))
}

pub(super) fn proposal(object: WorkloadNetworkPolicyProposal) -> Object {
    Object::Proposal(writable(object))
}

pub(super) fn policy(object: WorkloadNetworkPolicy) -> Object {
    Object::Policy(writable(object))
}

/// Keeps everything except the managed fields of others.
///
/// For kinds that the agent replaces: a field that is missing here would be deleted from the
/// object. The agent's own managed fields show which labels it set.
fn writable<K: Resource>(mut object: K) -> K {
    keep_own_managed_fields(&mut object);
    object
}

/// Removes all managed fields except the agent's labels, and the names of Argo CD and Flux. The
/// agent's other fields would take more memory than the rest of a compressed object.
pub(super) fn keep_own_managed_fields<K: Resource>(object: &mut K) {
    let metadata = object.meta_mut();
    trim_managed_fields(metadata, Some(FIELD_MANAGER));
    for entry in metadata.managed_fields.iter_mut().flatten() {
        let fields = entry.fields_v1.take();
        let labels = fields.as_ref().and_then(|fields| fields.0.pointer("/f:metadata/f:labels"));
        entry.fields_v1 =
            labels.map(|labels| FieldsV1(json!({"f:metadata": {"f:labels": labels}})));
    }
}

/// Removes the managed fields and the annotation of `kubectl apply`.
fn without_managed_fields<K: Resource>(mut object: K) -> K {
    let metadata = object.meta_mut();
    metadata.managed_fields = None;
    if let Some(annotations) = &mut metadata.annotations {
        annotations.remove(LAST_APPLIED);
    }
    object
}

fn template(template: PodTemplateSpec) -> PodTemplateSpec {
    PodTemplateSpec { metadata: template.metadata, spec: template.spec.map(pod_spec) }
}

/// Keeps the node, the service account and the ports.
fn pod_spec(spec: PodSpec) -> PodSpec {
    PodSpec {
        node_name: spec.node_name,
        host_network: spec.host_network,
        dns_policy: spec.dns_policy.filter(|policy| policy != "ClusterFirst"),
        dns_config: spec.dns_config,
        service_account_name: spec.service_account_name,
        containers: spec.containers.into_iter().map(container).collect(),
        init_containers: spec.init_containers.map(|all| all.into_iter().map(container).collect()),
        ..PodSpec::default()
    }
}

/// Keeps the ports, those of probes, and the restart policy: an init container that always restarts
/// is a sidecar, whose ports count.
fn container(container: Container) -> Container {
    let (image, env) = istio::detection_fields(&container);
    let env = env.or_else(|| Some(vec![enforcing_mode(&container)?.clone()]));
    Container {
        image,
        env,
        name: container.name,
        ports: container.ports,
        restart_policy: container.restart_policy,
        liveness_probe: container.liveness_probe.map(probe),
        readiness_probe: container.readiness_probe.map(probe),
        startup_probe: container.startup_probe.map(probe),
        lifecycle: container.lifecycle.map(|hooks| Lifecycle {
            post_start: hooks.post_start.map(hook),
            pre_stop: hooks.pre_stop.map(hook),
            ..Lifecycle::default()
        }),
        ..Container::default()
    }
}

/// Keeps the port.
fn hook(hook: LifecycleHandler) -> LifecycleHandler {
    let http = hook.http_get.map(|it| HTTPGetAction { port: it.port, ..HTTPGetAction::default() });
    LifecycleHandler { http_get: http, tcp_socket: hook.tcp_socket, ..LifecycleHandler::default() }
}

/// Keeps the port, and no headers, which may contain a secret.
fn probe(probe: Probe) -> Probe {
    let http = probe.http_get.map(|it| HTTPGetAction { port: it.port, ..HTTPGetAction::default() });
    Probe { http_get: http, tcp_socket: probe.tcp_socket, grpc: probe.grpc, ..Probe::default() }
}
