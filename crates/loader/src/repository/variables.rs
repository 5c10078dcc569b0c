//! The variables such as `${NAME:=default}` that Flux replaces after a build.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::tree::items;

/// The data of `ConfigMaps`, by name.
pub(super) type Settings = BTreeMap<String, Value>;

pub(super) struct Variables {
    values: Map<String, Value>,
    /// Whether all their sources are known, so that defaults apply to the others.
    is_complete: bool,
}

impl Variables {
    /// Reads the `postBuild` of a Kustomization; `None` without one.
    pub(super) fn of(post_build: &Value, settings: &Settings) -> Option<Self> {
        post_build.as_object()?;
        let sources = items(&post_build["substituteFrom"]).iter().map(|source| {
            settings
                .get(source["name"].as_str()?)
                .filter(|_| source["kind"] == "ConfigMap")?
                .as_object()
        });
        let is_complete = sources.clone().all(|source| source.is_some());
        let values = sources
            .flatten()
            .chain(post_build["substitute"].as_object())
            .flat_map(Map::clone)
            .collect();
        Some(Self { values, is_complete })
    }

    /// Unknown variables stay in the text.
    pub(super) fn replace_in(&self, text: &str) -> String {
        let filled = |part: &str| {
            let (before, reference) = part
                .strip_suffix('}')?
                .rsplit_once("${")
                .filter(|(before, _)| !before.ends_with('$'))?;
            let split = [":=", ":-", "="].iter().find_map(|sign| reference.split_once(sign));
            let value =
                self.values.get(split.map_or(reference, |(name, _)| name)).and_then(Value::as_str);
            let default = split.filter(|_| self.is_complete).map(|(_, default)| default);
            Some(format!("{before}{}", value.or(default)?))
        };
        text.split_inclusive('}')
            .map(|part| filled(part).unwrap_or_else(|| part.to_owned()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;
    use serde_json::json;

    use super::*;

    #[rstest]
    #[case("ConfigMap", "own map x ${d} $${a}")]
    #[case("Secret", "own ${b:=y} ${c:=x} ${d} $${a}")]
    fn only_what_is_known_is_replaced(#[case] kind: &str, #[case] expected: &str) {
        let settings = Settings::from([("s".to_owned(), json!({"a": "map", "b": "map"}))]);
        let post_build =
            json!({"substitute": {"a": "own"}, "substituteFrom": [{"kind": kind, "name": "s"}]});
        assert_eq!(
            Variables::of(&post_build, &settings)
                .unwrap()
                .replace_in("${a} ${b:=y} ${c:=x} ${d} $${a}"),
            expected
        );
    }
}
