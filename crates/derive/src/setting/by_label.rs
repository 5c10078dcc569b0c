//! The ConfigMaps and Secrets that a container loads from the API server by their label.

use super::{Setting, values};
use crate::document::Document;
use crate::inventory::Inventory;
use crate::key::Key;
use crate::workload::Workload;

/// Settings beside which a plain `LABEL` selects objects to load.
const LOADER_KEYS: [&str; 4] = ["FOLDER", "LABEL_VALUE", "METHOD", "RESOURCE"];

/// The files of the objects with the label that a setting such as `LABEL` or `--configmap-label` names.
pub(super) fn files<'a>(
    inventory: &Inventory<'a>,
    workload: &Workload<'a>,
    settings: &[Setting<'a>],
) -> Vec<Setting<'a>> {
    let Some(label) = settings.iter().find(|setting| names_label(&setting.key, settings)) else {
        return Vec::new();
    };
    let text = |name: &str| {
        let setting = settings.iter().find(|setting| setting.key.eq_ignore_ascii_case(name));
        setting.map(|setting| setting.text.as_str()).filter(|text| !text.is_empty())
    };
    let (key, value) = match label.text.split_once('=') {
        Some((key, value)) => (key, Some(value)),
        None => (&*label.text, text("LABEL_VALUE")),
    };
    let namespaces = text("NAMESPACE").unwrap_or(&workload.id.namespace);
    let is_loaded = |document: &&Document| {
        let own = document.value["metadata"]["labels"][key].as_str();
        own.is_some_and(|own| value.is_none_or(|value| value == own))
            && namespaces.split(',').any(|name| name == "ALL" || *name == *document.namespace)
    };
    let resource = text("RESOURCE").unwrap_or("ConfigMap");
    let kinds = ["ConfigMap", "Secret"].into_iter();
    let is_named = |kind: &str| resource.eq_ignore_ascii_case(kind);
    let is_one = kinds.clone().any(is_named);
    let kinds = kinds.filter(|kind| !is_one || is_named(kind));
    let objects = kinds.flat_map(|kind| inventory.of_kind(kind));
    let files = objects.filter(is_loaded).flat_map(values);
    // Dashboards are full of links that only a browser follows.
    files.filter(|file| !file.text.contains("\"panels\"")).collect()
}

fn names_label(name: &str, settings: &[Setting<'_>]) -> bool {
    if !name.contains("abel") && !name.contains("ABEL") {
        return false;
    }
    let words = Key::new(name).words().concat();
    let subject = words.trim_end_matches("selector").strip_suffix("label");
    let is_of_loader = |setting: &Setting<'_>| {
        LOADER_KEYS.iter().any(|key| setting.key.trim_start_matches('-').eq_ignore_ascii_case(key))
    };
    subject.is_some_and(|subject| {
        subject.ends_with("configmap") || (subject.is_empty() && settings.iter().any(is_of_loader))
    })
}
