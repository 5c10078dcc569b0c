//! Finds the `valuesFrom` of a `HelmRelease` among the ConfigMaps that the files have or generate.

use std::collections::BTreeMap;

use serde_json::Value;

use super::environment;
use super::part::Part;
use super::release::Release;
use super::tree::items;

/// The data of ConfigMaps, by `NAMESPACE/NAME`.
pub(super) type ConfigMaps = BTreeMap<String, Value>;

/// The ConfigMaps that a part gets from other parts, by its route.
pub(super) type Shared = BTreeMap<Vec<String>, ConfigMaps>;

/// Puts the values of `references` before the release's own. `namespace` is that of its object.
pub(super) fn add(
    release: &mut Release,
    (references, namespace): (&Value, &str),
    part: &mut Part,
    shared: &Shared,
) {
    let own = std::mem::take(&mut release.values);
    for reference in items(references) {
        let [kind, name] =
            ["kind", "name"].map(|field| reference[field].as_str().unwrap_or_default());
        if kind != "ConfigMap" || reference["targetPath"].is_string() {
            let what = if kind == "ConfigMap" { "targetPath of the ConfigMap" } else { kind };
            release.doubt(format!("the {what} {name} in its valuesFrom is not read"));
            continue;
        }
        let name = format!("{namespace}/{name}");
        let key = reference["valuesKey"].as_str().unwrap_or("values.yaml");
        let data = part.config_maps.get(&name).or_else(|| shared.get(&part.route)?.get(&name));
        if let Some(values) = data.and_then(|data| data[key].as_str()) {
            release.values.push(values.to_owned());
        } else {
            // The cluster may have an optional one too.
            release.doubt(format!("the files do not deploy {key} of the ConfigMap {name} with it"));
            part.missing_config_maps.insert(name);
        }
    }
    release.values.extend(own);
}

/// The ConfigMaps that parts lack, and that are the same in all environments of such a part.
pub(super) fn of_other_parts(parts: &[Part]) -> Shared {
    let mut shared = Shared::new();
    if parts.iter().all(|part| part.missing_config_maps.is_empty()) {
        return shared;
    }
    let environments = environment::group(parts);
    for part in parts {
        let has_part =
            |members: &&Vec<usize>| members.iter().any(|member| parts[*member].route == part.route);
        for name in &part.missing_config_maps {
            let found = environments.values().filter(has_part).map(|members| {
                common(members.iter().filter_map(|member| parts[*member].config_maps.get(name)))
            });
            if let Some(data) = common(found).flatten() {
                shared.entry(part.route.clone()).or_default().insert(name.clone(), data.clone());
            }
        }
    }
    shared
}

/// The value that all have.
fn common<T: PartialEq>(mut all: impl Iterator<Item = T>) -> Option<T> {
    all.next().filter(|first| all.all(|other| other == *first))
}
