//! The Applications of an `ApplicationSet` with the generators `list`, `git` and `matrix`.
//!
//! What other generators or functions would give stays in the text as `{{…}}`.

use std::collections::BTreeMap;
use std::path::Path;

use glob::Pattern;
use serde_json::Value;

use super::tree::{Tree, items};

/// The most combinations of a matrix. A larger one counts as an unknown generator.
const MAX_COMBINATIONS: usize = 10_000;

type Parameters = BTreeMap<String, String>;

pub(super) fn generate(tree: &Tree<'_>, spec: &Value) -> Vec<Value> {
    let all = items(&spec["generators"]).iter().flat_map(|generator| parameters(tree, generator));
    all.map(|parameters| fill(&spec["template"], &parameters)).collect()
}

fn parameters(tree: &Tree<'_>, generator: &Value) -> Vec<Parameters> {
    let mut all: Vec<Parameters> =
        items(&generator["list"]["elements"]).iter().map(|element| flatten("", element)).collect();
    all.extend(of_paths(tree, items(&generator["git"]["directories"]), Path::is_dir));
    all.extend(of_paths(tree, items(&generator["git"]["files"]), Path::is_file));
    if let [first, second] = items(&generator["matrix"]["generators"]) {
        let pairs = parameters(tree, first).into_iter().flat_map(|outer| {
            parameters(tree, &fill(second, &outer))
                .into_iter()
                .map(move |inner| inner.into_iter().chain(outer.clone()).collect())
        });
        all.extend(pairs.take(MAX_COMBINATIONS + 1));
    }
    if (1..=MAX_COMBINATIONS).contains(&all.len()) { all } else { vec![Parameters::new()] }
}

fn of_paths(tree: &Tree<'_>, entries: &[Value], is_wanted: fn(&Path) -> bool) -> Vec<Parameters> {
    let patterns = |is_excluded: bool| {
        let entries = entries.iter().filter(move |entry| (entry["exclude"] == true) == is_excluded);
        entries
            .filter_map(|entry| Pattern::new(entry["path"].as_str()?.trim_start_matches("./")).ok())
    };
    let (included, excluded): (Vec<_>, Vec<_>) =
        (patterns(false).collect(), patterns(true).collect());
    let below = |top: &Path| {
        let found = included
            .iter()
            .flat_map(|pattern| tree.matching(top, pattern))
            .filter(|path| is_wanted(&top.join(path)));
        let found = found.filter(|path| !excluded.iter().any(|pattern| pattern.matches_path(path)));
        Some(found.map(|path| of_path(tree, top, &path)).collect::<Vec<_>>())
            .filter(|found| !found.is_empty())
    };
    tree.tops().find_map(below).unwrap_or_default()
}

fn of_path(tree: &Tree<'_>, top: &Path, path: &Path) -> Parameters {
    let (mut parameters, folder) = match path.parent().filter(|_| top.join(path).is_file()) {
        Some(folder) => (flatten("", &tree.fields(&top.join(path)).unwrap_or_default()), folder),
        None => (Parameters::new(), path),
    };
    let segments: Vec<String> = folder.iter().map(|name| name.display().to_string()).collect();
    let (whole, last) = (segments.join("/"), segments.last().cloned().unwrap_or_default());
    let normalized = last.to_lowercase().replace('_', "-");
    let named = [
        ("path", whole.clone()),
        ("path.path", whole),
        ("path.basename", last),
        ("path.basenameNormalized", normalized),
    ];
    parameters.extend(named.map(|(name, value)| (name.to_owned(), value)));
    for (index, segment) in segments.iter().enumerate() {
        parameters.extend(
            [format!("path[{index}]"), format!("index .path.segments {index}")]
                .map(|name| (name, segment.clone())),
        );
    }
    parameters
}

fn flatten(path: &str, value: &Value) -> Parameters {
    match value {
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(name, field)| flatten(&format!("{path}.{name}"), field))
            .collect(),
        _ => [(
            path.trim_start_matches('.').to_owned(),
            value.as_str().map_or_else(|| value.to_string(), str::to_owned),
        )]
        .into(),
    }
}

fn fill(template: &Value, parameters: &Parameters) -> Value {
    match template {
        Value::String(text) => {
            let parts = text.split_inclusive("}}").map(|part| {
                let reference = part.strip_suffix("}}").and_then(|part| part.rsplit_once("{{"));
                let filled = reference.and_then(|(before, name)| {
                    Some(format!(
                        "{before}{}",
                        parameters.get(name.trim().trim_start_matches('.'))?
                    ))
                });
                filled.unwrap_or_else(|| part.to_owned())
            });
            parts.collect::<String>().into()
        }
        Value::Array(list) => list.iter().map(|item| fill(item, parameters)).collect(),
        Value::Object(fields) => {
            fields.iter().map(|(name, field)| (name.clone(), fill(field, parameters))).collect()
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => template.clone(),
    }
}
