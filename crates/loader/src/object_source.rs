//! Where policies were read, and which findings of the audit their annotations accept.

use std::collections::BTreeMap;
use std::path::Path;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use netenf_input::Input;
use netenf_objects::Object;
use netenf_objects::object::{
    Detail, PolicyDocument, PolicyKind, RawEntry, parse_object, read_documents,
};
use netenf_overview::{ACCEPT_ANNOTATION_PREFIX, ObjectName, Source};
use netenf_policy::PolicyObject;
use serde::Deserialize as _;
use serde_json::Value;

/// Labels of the policies that a platform writes: Kubernetes' add-on manager and Flux's bootstrap.
const PLATFORM_LABELS: [(&str, &str); 2] =
    [("addonmanager.kubernetes.io/mode", "Reconcile"), ("app.kubernetes.io/part-of", "flux")];

/// A policy or a Namespace, and where it is from.
pub type Origin = (PolicyObject, Source);

/// `None` for other objects than policies and Namespaces.
pub fn origin(object: &Object) -> Option<Origin> {
    match object {
        Object::NetworkPolicy(policy) => {
            let (name, source) = namespaced("NetworkPolicy", &policy.metadata);
            Some((name, Source { has_variable: has_variable(&policy.spec), ..source }))
        }
        Object::Policy(policy) => Some(namespaced("WorkloadNetworkPolicy", &policy.metadata)),
        Object::Namespace(namespace) => {
            let name = namespace.metadata.name.as_deref()?;
            Some((PolicyObject::cluster_wide("Namespace", name), source(&namespace.metadata)))
        }
        Object::PolicyDocument(PolicyDocument { document, .. }) | Object::Other(document) => {
            let kind = PolicyKind::of_document(document)?;
            let metadata = ObjectMeta::deserialize(&document["metadata"]).ok()?;
            let namespace = metadata.namespace.as_deref().unwrap_or("default");
            Some((
                kind.object(namespace, metadata.name.as_deref()?),
                Source {
                    has_variable: has_variable(&[&document["spec"], &document["specs"]]),
                    ..source(&metadata)
                },
            ))
        }
        _ => None,
    }
}

/// The origin of an object with a namespace.
pub fn namespaced(kind: &str, metadata: &ObjectMeta) -> Origin {
    let namespace = metadata.namespace.as_deref().unwrap_or("default");
    let name = metadata.name.as_deref().unwrap_or_default();
    (PolicyObject::namespaced(kind, namespace, name), source(metadata))
}

/// The line on which each policy and Namespace of a file begins; none if it cannot be read again.
pub fn lines(file: &str, namespace: Option<&str>) -> BTreeMap<ObjectName, usize> {
    let mut lines = BTreeMap::new();
    // A pipe has no text the second time, or never ends.
    if Path::new(file).is_file()
        && let Ok(text) = Input::from_argument(Path::new(file)).open(&std::sync::Arc::default())
    {
        let _ = read_documents(file, std::io::BufReader::new(text), Detail::Used, &mut |entry| {
            if let RawEntry::Document { line, value } = entry
                && let Some(kind) = value["kind"].as_str().map(str::to_owned)
                && let Ok(mut object) = parse_object(&kind, value)
            {
                object.set_default_namespace(namespace.unwrap_or("default"));
                lines.extend(origin(&object).map(|(object, _)| ((&object).into(), line)));
            }
        });
    }
    lines
}

fn source(metadata: &ObjectMeta) -> Source {
    let accepted = metadata.annotations.iter().flatten().filter_map(|(key, reason)| {
        Some((key.strip_prefix(ACCEPT_ANNOTATION_PREFIX)?.to_owned(), reason.clone()))
    });
    let has_label = |(key, value): &(&str, &str)| {
        metadata.labels.as_ref().and_then(|labels| labels.get(*key)).is_some_and(|own| own == value)
    };
    Source {
        accepted: accepted.collect(),
        is_managed: PLATFORM_LABELS.iter().any(has_label),
        ..Source::default()
    }
}

/// The name of a policy, and its spec if that has a variable.
pub(crate) fn spec_with_variable(object: &Object) -> Option<(PolicyObject, Option<Value>)> {
    let (name, source) = origin(object)?;
    let spec = match object {
        _ if !source.has_variable => None,
        Object::NetworkPolicy(policy) => serde_json::to_value(&policy.spec).ok(),
        // Only a NetworkPolicy shows by plain labels which pods it is for.
        _ => Some(Value::Null),
    };
    Some((name, spec))
}

fn has_variable(spec: &impl serde::Serialize) -> bool {
    serde_json::to_string(spec).is_ok_and(|text| text.contains("${"))
}

/// The name of an object that has a policy inside, from which a controller such as Kyverno creates one.
pub fn generator_of_policies(object: &Object) -> Option<String> {
    let Object::Other(document) = object else { return None };
    let (kind, name) = (document["kind"].as_str()?, document["metadata"]["name"].as_str()?);
    // The patches of a kustomization change policies that are read.
    (kind != "Kustomization" && has_policy(&document["spec"])).then(|| format!("{kind} {name}"))
}

fn has_policy(value: &Value) -> bool {
    match value {
        Value::Object(fields) => {
            let has_content = ["clone", "cloneList", "data", "spec"]
                .iter()
                .any(|name| fields.contains_key(*name));
            (has_content
                && (value["kind"] == "NetworkPolicy" || PolicyKind::of_document(value).is_some()))
                || fields.values().any(has_policy)
        }
        Value::Array(items) => items.iter().any(has_policy),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => false,
    }
}

/// Whether it is an object of Flux, Argo CD or k3s that installs a chart or a folder.
pub fn is_release(object: &Object) -> bool {
    unrendered_namespace(object).is_some()
}

/// The namespace into which an object of Flux, Argo CD or k3s installs what the files do not show.
pub(crate) fn unrendered_namespace(object: &Object) -> Option<String> {
    let Object::Other(document) = object else { return None };
    let (group, _) = document["apiVersion"].as_str()?.split_once('/')?;
    let target = match (group, document["kind"].as_str()?) {
        ("helm.toolkit.fluxcd.io", "HelmRelease") | ("helm.cattle.io", "HelmChart") => {
            &document["spec"]["targetNamespace"]
        }
        ("argoproj.io", "Application") => &document["spec"]["destination"]["namespace"],
        _ => return None,
    };
    Some(
        target
            .as_str()
            .or(document["metadata"]["namespace"].as_str())
            .unwrap_or("default")
            .to_owned(),
    )
}
