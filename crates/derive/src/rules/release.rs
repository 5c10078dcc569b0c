//! The values of a release that is not rendered declare calls to Services, as other settings do.

use serde_json::Value;

use super::connection::{all_texts, dialed_addresses, evidence};
use super::unrendered::{is_rendered, target_namespace};
use crate::compiler::{Compiler, Host};
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Symbol, Unknown, WorkloadId};
use crate::service::PortChoice;
use crate::setting::Setting;

/// The fields with values, as an object or as YAML in a text.
const VALUES: [&str; 8] = [
    "spec.values",
    "spec.valuesContent",
    "spec.source.helm.values",
    "spec.source.helm.valuesObject",
    "spec.source.helm.parameters",
    "spec.sources[].helm.values",
    "spec.sources[].helm.valuesObject",
    "spec.sources[].helm.parameters",
];

/// Parts of the keys whose values describe other objects than the release's pods.
const OTHER_OBJECTS: [&str; 9] = [
    "annotation",
    "extradeploy",
    "extramanifests",
    "extraobjects",
    "image",
    "ingress",
    "monitor",
    "networkpolic",
    "route",
];

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    for document in compiler.inventory.manifests() {
        let Some(namespace) = target_namespace(document) else { continue };
        let mut values = values(document);
        values.extend(values_from(compiler.inventory, document));
        if values.is_empty() || is_rendered(compiler.inventory, document, Some(namespace)) {
            continue;
        }
        let release =
            EdgeEnd::Workload(WorkloadId::new(namespace, document.kind(), document.name()));
        for (path, values) in values {
            // Charts that begin with `helm create` publish their Service with this value.
            if values.at("ingress.enabled") == true {
                let evidence = Evidence::new(Rule::Route, document, format!("{path}.ingress"));
                compiler.add_unseen(
                    &EdgeEnd::Symbol(Symbol::IngressController),
                    release.clone(),
                    None,
                    &evidence,
                );
            }
            for setting in all_texts(document, &path, &for_pods(values)) {
                add_setting(compiler, (&release, namespace), &setting);
            }
        }
    }
}

/// The values of a release, each with its field.
pub(crate) fn values(document: &Document) -> Vec<(String, Value)> {
    let parse = |(path, value): (String, &Value)| match value.as_str() {
        Some(text) => Some((path, netenf_objects::object::from_yaml(text).ok()?)),
        None => Some((path, value.clone())),
    };
    VALUES.iter().flat_map(|field| document.value.all(field)).filter_map(parse).collect()
}

/// The values that a `HelmRelease` takes from ConfigMaps.
fn values_from<'a>(inventory: &Inventory<'a>, release: &'a Document) -> Vec<(String, Value)> {
    let references = release.value.all("spec.valuesFrom[]").into_iter();
    let whole = references.filter(|(_, reference)| {
        reference["kind"] == "ConfigMap" && reference["targetPath"].is_null()
    });
    let parse = |(path, reference): (String, &'a Value)| {
        let map = inventory.find("ConfigMap", &release.namespace, reference.text("name")?)?;
        let text =
            map.value["data"][reference.text("valuesKey").unwrap_or("values.yaml")].as_str()?;
        Some((path, netenf_objects::object::from_yaml(text).ok()?))
    };
    whole.filter_map(parse).collect()
}

/// The values without those that are turned off, or are for other objects.
fn for_pods(values: Value) -> Value {
    match values {
        Value::Object(fields) if fields.get("enabled") == Some(&Value::Bool(false)) => Value::Null,
        Value::Object(fields) => {
            let is_for_others = |key: &str, value: &Value| {
                !value.is_string()
                    && OTHER_OBJECTS.iter().any(|part| key.to_ascii_lowercase().contains(part))
            };
            let kept = fields.into_iter().filter(|(key, value)| !is_for_others(key, value));
            kept.map(|(key, value)| (key, for_pods(value))).collect()
        }
        Value::Array(items) => items.into_iter().map(for_pods).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => values,
    }
}

fn add_setting(
    compiler: &mut Compiler<'_, '_>,
    (release, namespace): (&EdgeEnd, &str),
    setting: &Setting<'_>,
) {
    for address in dialed_addresses(setting) {
        let key = Key::new(&address.key);
        if key.is_doubtful()
            || key.is_link()
            || !(address.has_shape() || address.host.contains(".svc"))
        {
            continue;
        }
        // Only the templates show whether a value is used.
        let evidence = Evidence {
            confidence: Confidence::Name,
            may_be_unused: setting.is_file,
            ..evidence(setting, &address)
        };
        let servers = match compiler.resolve(&address.host, namespace) {
            Host::Service { service, .. } => {
                let choice = address.port.map_or(PortChoice::All, PortChoice::Number);
                let mut servers = compiler.servers(release, service, choice, &evidence);
                if address.port.is_none() && servers.len() > 1 {
                    for (_, port) in &mut servers {
                        *port = None;
                    }
                }
                servers
            }
            Host::UnknownService => {
                vec![(EdgeEnd::Unknown(Unknown::Host(address.host.clone())), None)]
            }
            Host::ApiServer | Host::Outside(_) | Host::Other => Vec::new(),
        };
        for (server, port) in servers {
            compiler.add_unseen(release, server, port, &evidence);
        }
    }
}
