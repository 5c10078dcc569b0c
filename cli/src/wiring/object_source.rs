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

/// A policy or a Namespace, and where it is from.
pub(super) type Origin = (PolicyObject, Source);

/// `None` for other objects than policies and Namespaces.
pub(super) fn origin(object: &Object) -> Option<Origin> {
    match object {
        Object::NetworkPolicy(policy) => Some(namespaced("NetworkPolicy", &policy.metadata)),
        Object::Policy(policy) => Some(namespaced("WorkloadNetworkPolicy", &policy.metadata)),
        Object::Namespace(namespace) => {
            let name = namespace.metadata.name.as_deref()?;
            Some((PolicyObject::cluster_wide("Namespace", name), source(&namespace.metadata)))
        }
        Object::PolicyDocument(PolicyDocument { document, .. }) | Object::Other(document) => {
            let kind = PolicyKind::of_document(document)?;
            let metadata = ObjectMeta::deserialize(&document["metadata"]).ok()?;
            let namespace = metadata.namespace.as_deref().unwrap_or("default");
            Some((kind.object(namespace, metadata.name.as_deref()?), source(&metadata)))
        }
        _ => None,
    }
}

/// The origin of an object with a namespace.
pub(super) fn namespaced(kind: &str, metadata: &ObjectMeta) -> Origin {
    let namespace = metadata.namespace.as_deref().unwrap_or("default");
    let name = metadata.name.as_deref().unwrap_or_default();
    (PolicyObject::namespaced(kind, namespace, name), source(metadata))
}

/// The line on which each policy and Namespace of a file begins; none if it cannot be read again.
pub(crate) fn lines(file: &str, namespace: Option<&str>) -> BTreeMap<ObjectName, usize> {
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
    Source { file: None, accepted: accepted.collect() }
}
