//! Applies changed objects, and finds those that send connections elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::unchecked::Rerouting;
use netenf_learn::Workload;
use serde_json::Value;

use super::Declarations;
use crate::Document;

impl Declarations {
    /// Whether there are no objects.
    pub fn is_empty(&self) -> bool {
        self.documents.objects.is_empty()
    }

    /// Adds the objects of `old` that these do not replace. Returns the changes that send
    /// connections elsewhere.
    pub fn apply_to(&mut self, old: Self) -> Vec<Rerouting> {
        let former: BTreeMap<_, _> =
            old.documents.objects.iter().map(|object| (key(object), object)).collect();
        let changes = self
            .documents
            .objects
            .iter()
            .filter_map(|new| rerouting(former.get(&key(new)).copied(), new));
        let changes = changes.collect();
        self.documents.add_running(old.documents);
        changes
    }
}

fn key(object: &Document) -> [&str; 4] {
    [object.group(), object.kind(), &object.namespace, object.name()]
}

fn rerouting(old: Option<&Document>, new: &Document) -> Option<Rerouting> {
    let object = Workload::new(new.namespace.clone(), new.kind(), new.name());
    let (before, after) = (old.map(|old| &old.value["spec"]), &new.value["spec"]);
    if new.is("networking.istio.io", "Sidecar") {
        return (before != Some(after)).then_some(Rerouting::Sidecar(object));
    }
    let before = before?;
    if new.is("", "Service") {
        let is_kept = before["selector"] == after["selector"]
            && target_ports(before).is_subset(&target_ports(after));
        return (!is_kept).then_some(Rerouting::Service(object));
    }
    (!named_ports(before).is_subset(&named_ports(after))).then_some(Rerouting::Ports(object))
}

/// Each port of a Service with its target.
fn target_ports(spec: &Value) -> BTreeSet<[String; 2]> {
    let ports = items(&spec["ports"])
        .map(|port| [&port["port"], port.get("targetPort").unwrap_or(&port["port"])]);
    ports.map(|port| port.map(Value::to_string)).collect()
}

/// The ports of a workload's containers that policies and Services can name.
fn named_ports(spec: &Value) -> BTreeSet<(&str, u64)> {
    let pods = [&spec["template"]["spec"], &spec["jobTemplate"]["spec"]["template"]["spec"]];
    let containers = pods
        .into_iter()
        .flat_map(|pod| items(&pod["containers"]).chain(items(&pod["initContainers"])));
    let ports = containers.flat_map(|container| items(&container["ports"]));
    ports.filter_map(|port| port["name"].as_str().zip(port["containerPort"].as_u64())).collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
