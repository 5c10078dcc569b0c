//! The objects that run pods.

use netenf_learn::label;
use netenf_policy::{Labels, Protocol, Selector};
use serde_json::Value;

use crate::document::Document;
use crate::json::Fields as _;
use crate::peer::WorkloadId;
use crate::port::Port;

/// The label by which a Service selects one pod of a StatefulSet.
const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";

/// Pods with the same labels, ports and configuration.
#[derive(Debug, Clone)]
pub struct Workload<'a> {
    /// Its namespace, kind and name.
    pub id: WorkloadId,
    /// The object that describes it.
    pub document: &'a Document,
    /// How it is known.
    pub origin: Origin,
    /// Selects its pods; empty if no label does.
    pub selector: Selector,
    /// The labels of its pods.
    pub labels: Labels,
    /// The ports of its containers, with their names.
    pub ports: Vec<(String, Port)>,
    /// Whether its pods use the network of their nodes, where policies have no effect.
    pub is_host_network: bool,
    /// Whether it gets policies.
    pub is_managed: bool,
    /// Whether it exists in the cluster already.
    pub is_running: bool,
    /// The path of the pod template with a dot at its end; empty for a Pod, and `None` if an
    /// operator writes the template.
    pub(crate) template_path: Option<&'static str>,
}

/// How a workload is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// It is in the manifests.
    Manifest,
    /// An operator creates it for a custom resource in the manifests.
    Operand,
    /// A Service in the manifests selects it, and nothing else describes it.
    Service,
    /// It is only in the cluster.
    Cluster,
}

// === impl Workload ===

impl<'a> Workload<'a> {
    /// Pods that are known by their labels alone.
    pub(crate) fn of_labels(document: &'a Document, origin: Origin, labels: Labels) -> Self {
        let (kind, name) = (document.kind().into(), document.name().into());
        Self {
            id: WorkloadId { namespace: document.namespace.clone(), kind, name },
            document,
            origin,
            selector: Selector::of_labels(labels.clone()),
            labels,
            ports: Vec::new(),
            is_host_network: false,
            is_managed: false,
            is_running: origin == Origin::Cluster,
            template_path: None,
        }
    }

    /// Reads an object with a pod template; `None` for others.
    pub(crate) fn read(document: &'a Document, origin: Origin) -> Option<Self> {
        let path = template_path(document)?;
        let template = document.value.at(path);
        let mut labels = template.labels("metadata.labels");
        let mut selector = selector(document, &labels);
        if selector.is_empty() && document.kind() == "Job" {
            let name = document.value.text("metadata.name");
            labels = labels.iter().chain(name.map(|name| ("job-name", name))).collect();
            selector = Selector::of_labels(labels.filtered(|key| key == "job-name"));
        }
        Some(Self {
            selector,
            ports: ports(&template["spec"]),
            is_host_network: template.at("spec.hostNetwork") == true,
            template_path: Some(path),
            ..Self::of_labels(document, origin, labels)
        })
    }

    /// The template of its pods, or null.
    pub(crate) fn template(&self) -> &'a Value {
        self.template_path.map_or(&Value::Null, |path| self.document.value.at(path))
    }

    /// The path of a field of the template.
    pub(crate) fn path(&self, field: &str) -> String {
        format!("{}{field}", self.template_path.unwrap_or_default())
    }

    /// Whether it is a StatefulSet, and this is the name of one of its pods.
    pub(crate) fn has_pod_named(&self, name: &str) -> bool {
        &*self.id.kind == "StatefulSet"
            && name.rsplit_once('-').is_some_and(|(set, ordinal)| {
                *set == *self.id.name && ordinal.parse::<u32>().is_ok()
            })
    }

    /// The number of the port with this name.
    pub(crate) fn named_port(&self, name: &str, protocol: Protocol) -> Option<Port> {
        let mut ports = self.ports.iter();
        ports
            .find(|(known, port)| known == name && port.protocol == protocol)
            .map(|(_, port)| *port)
    }

    /// Whether a Service with this selector sends traffic to some of its pods.
    pub(crate) fn is_selected_by(&self, selector: &Labels) -> bool {
        selector.iter().all(|(key, value)| match self.labels.value(key) {
            Some(own) => own == value,
            None if key == POD_NAME => self.has_pod_named(value),
            // Controllers add such labels later, so only the other labels decide.
            None => label::is_volatile(key, selector) && self.has_stable_labels_of(selector),
        })
    }

    fn has_stable_labels_of(&self, selector: &Labels) -> bool {
        let is_by_controller = self.origin == Origin::Operand || &*self.id.kind == "StatefulSet";
        is_by_controller && !label::stable(selector).is_empty()
    }
}

fn template_path(document: &Document) -> Option<&'static str> {
    let path = match document.kind() {
        "Pod" => "",
        "CronJob" => "spec.jobTemplate.spec.template.",
        "Deployment"
        | "StatefulSet"
        | "DaemonSet"
        | "ReplicaSet"
        | "ReplicationController"
        | "Job" => "spec.template.",
        // Custom kinds that replace a Deployment, such as a Rollout.
        _ if document.value.at("spec.selector").is_object() => "spec.template.",
        _ => return None,
    };
    let template = document.value.at(path);
    let is_custom = document.group().contains('.');
    (if is_custom { template.at("spec.containers").is_array() } else { template.is_object() })
        .then_some(path)
}

/// The selector of the object, which cannot change. Without one, the labels that stay the same in
/// the next release.
fn selector(document: &Document, labels: &Labels) -> Selector {
    let own = match document.kind() {
        "Job" | "CronJob" | "Pod" => None,
        "ReplicationController" | "DeploymentConfig" => {
            Some(Selector::of_labels(document.value.labels("spec.selector")))
        }
        _ => document.value.selector("spec.selector"),
    };
    own.filter(|own| !own.is_empty()).unwrap_or_else(|| Selector::of_labels(label::stable(labels)))
}

/// The ports of containers and sidecars.
fn ports(pod: &Value) -> Vec<(String, Port)> {
    let sidecars = pod.items("initContainers").iter().filter(|it| it["restartPolicy"] == "Always");
    let entries = pod.items("containers").iter().chain(sidecars).flat_map(|it| it.items("ports"));
    let named = |entry: &Value| {
        let name = entry.text("name").unwrap_or_default().to_owned();
        Some((name, Port::of_entry(entry, "containerPort")?))
    };
    entries.filter_map(named).collect()
}
