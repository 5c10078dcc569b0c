//! Cilium's selectors. They match the labels of an identity, which are not quite those of the pod.

use std::sync::Arc;

use netenf_policy::{
    Condition, Namespaces, Operator, PodSet, Property, Requirement, Selector, ValueTest,
};
use serde_json::{Map, Value};

use super::Settings;
use crate::translation::condition::{self, any_pod, equals};
use crate::translation::field::{Field, Problem};
use crate::translation::selector;

const NAMESPACE: &str = "io.kubernetes.pod.namespace";
const NAMESPACE_LABEL: &str = "io.cilium.k8s.namespace.labels.";
const ACCOUNT: &str = "io.cilium.k8s.policy.serviceaccount";
const CLUSTER: &str = "io.cilium.k8s.policy.cluster";

/// Reads a selector whose keys may begin with a source, such as `k8s:`.
pub(super) fn read(field: &Field<'_>) -> Result<Selector, Problem> {
    field.reject_unknown_members(&["matchLabels", "matchExpressions"])?;
    let mut labels = Vec::new();
    for (key, value) in field.member("matchLabels").map_or(Ok(Vec::new()), |all| all.members())? {
        let plain = Map::from_iter([(without_source(key).to_owned(), value.text()?.into())]);
        check(field, "matchLabels", plain.into())?;
        labels.push((key, value.text()?));
    }
    let mut requirements = Vec::new();
    for expression in field.list("matchExpressions")? {
        let key = expression.required("key")?.text()?;
        let mut plain = expression.value().clone();
        plain["key"] = without_source(key).into();
        let checked = check(field, "matchExpressions", vec![plain].into())?.requirements;
        requirements
            .extend(checked.into_iter().map(|plain| Requirement { key: key.into(), ..plain }));
    }
    Ok(Selector { labels: labels.into_iter().collect(), requirements })
}

/// The pods that an `endpointSelector` selects.
pub(super) fn subject(
    field: &Field<'_>,
    namespace: Option<&str>,
    settings: &Settings,
) -> Result<Condition, Problem> {
    let mut selector = read(field)?;
    if namespace.is_some() {
        // Cilium overwrites this one label with the namespace of the policy.
        selector.labels =
            selector.labels.filtered(|key| key.strip_prefix("k8s:") != Some(NAMESPACE));
    }
    let own = condition::of_selector(&selector, |key, test| label(key, test, settings));
    Ok(Condition::all(
        namespace.map(|name| equals(Property::Namespace, name)).into_iter().chain([own]),
    ))
}

/// The nodes that a `nodeSelector` selects.
pub(super) fn nodes(field: &Field<'_>, settings: &Settings) -> Result<Condition, Problem> {
    let selector = read(field)?;
    if let Some(key) = keys(&selector).find(|key| {
        *key != "reserved:host" && of_pods(key).is_none_or(|key| !settings.is_in_identity(key))
    }) {
        let reason = format!("{} has the label {key}, which Cilium may not see", field.path());
        return Ok(Condition::Unknown(reason.into()));
    }
    Ok(condition::of_selector(&selector, |key, test| {
        let Some(key) = of_pods(key) else { return Condition::constant(test.matches(Some(""))) };
        let operator =
            if let ValueTest::In(values) = test { Operator::In(values) } else { Operator::Exists };
        let requirements = vec![Requirement { key: key.into(), operator }];
        Condition::Nodes(Selector { requirements, ..Selector::default() })
    }))
}

/// The endpoints that a selector of peers selects. `entity` gives those with a reserved label.
pub(super) fn peer(
    selector: &Selector,
    namespace: Option<&str>,
    settings: &Settings,
    entity: impl Fn(&str) -> Condition,
) -> Condition {
    let own = condition::of_selector(selector, |key, test| match key.strip_prefix("reserved:") {
        Some(name) if test.matches(Some("")) => entity(name),
        _ => label(key, test, settings),
    });
    if keys(selector).any(|key| key.starts_with("reserved:")) {
        return own;
    }
    let has = |is_wanted: &dyn Fn(&str) -> bool| keys(selector).filter_map(of_pods).any(is_wanted);
    let scope = match namespace {
        _ if has(&|key| key == NAMESPACE) => Condition::ALWAYS,
        Some(_) if has(&|key| key.starts_with(NAMESPACE_LABEL)) => Condition::ALWAYS,
        Some(name) => equals(Property::Namespace, name),
        None => any_pod(),
    };
    // Without the key of the cluster, Cilium adds that of this one, which only pods have.
    let local = if has(&|key| key == CLUSTER) { Condition::ALWAYS } else { any_pod() };
    Condition::all([scope, local, own])
}

/// A required key that looks like one of Cilium's own, and is none.
pub(super) fn misspelled_key<'a>(selector: &'a Selector, settings: &Settings) -> Option<&'a str> {
    selector.labels.iter().filter_map(|(key, _)| of_pods(key)).find(|key| {
        (key.starts_with("io.kubernetes.") || key.starts_with("io.cilium."))
            && label(key, ValueTest::Exists, settings) == Condition::NEVER
    })
}

/// A selector of Kubernetes as Cilium evaluates it; `None` if that makes no difference.
pub(super) fn of_pod_set(set: &PodSet, settings: &Settings) -> Option<Condition> {
    let of_namespace = |key: &str| format!("{NAMESPACE_LABEL}{key}");
    let is_plain = |key: &str| {
        settings.is_in_identity(key) && key != NAMESPACE && !key.starts_with("io.cilium.k8s.")
    };
    let has_plain_namespaces = match &set.namespaces {
        Namespaces::Named(_) => true,
        Namespaces::Labels(selector) => {
            keys(selector).all(|key| settings.is_in_identity(&of_namespace(key)))
        }
    };
    if has_plain_namespaces && keys(&set.pods).all(is_plain) {
        return None;
    }
    let namespaces = match &set.namespaces {
        Namespaces::Named(name) => equals(Property::Namespace, name),
        Namespaces::Labels(selector) => {
            condition::of_selector(selector, |key, test| label(&of_namespace(key), test, settings))
        }
    };
    Some(Condition::all([
        any_pod(),
        namespaces,
        condition::of_selector(&set.pods, |key, test| label(key, test, settings)),
    ]))
}

/// The selector for the labels of another object than a pod: without the sources of its keys.
pub(super) fn read_plain(field: &Field<'_>) -> Result<Selector, Problem> {
    let Selector { labels, requirements } = read(field)?;
    let plain = |requirement: Requirement| Requirement {
        key: Arc::from(without_source(&requirement.key)),
        ..requirement
    };
    Ok(Selector {
        labels: labels.iter().map(|(key, value)| (without_source(key), value)).collect(),
        requirements: requirements.into_iter().map(plain).collect(),
    })
}

/// Holds for the pods whose identity has a label with this key, and a value that passes `test`.
fn label(key: &str, test: ValueTest, settings: &Settings) -> Condition {
    let Some(key) = of_pods(key).filter(|key| settings.is_in_identity(key)) else {
        return Condition::NEVER;
    };
    let property = match (key, key.strip_prefix(NAMESPACE_LABEL)) {
        (_, Some(key)) => Property::NamespaceLabel(key.into()),
        (NAMESPACE, _) => Property::Namespace,
        (ACCOUNT, _) => Property::Account,
        (CLUSTER, _) => {
            let is_local = match settings.cluster_name() {
                None if test != ValueTest::Exists => {
                    Condition::Unknown("the name of the cluster is in the ConfigMap cilium-config, which is not among the objects".into())
                }
                name => Condition::constant(test.matches(name.or(Some("")))),
            };
            return Condition::all([any_pod(), is_local]);
        }
        // A pod cannot set Cilium's own labels.
        _ if key.starts_with("io.cilium.k8s") => return Condition::NEVER,
        _ => Property::Label(key.into()),
    };
    Condition::Property(property, test)
}

/// The key without its source, if labels of pods have that source.
fn of_pods(key: &str) -> Option<&str> {
    match key.split_once(':') {
        None => Some(key),
        Some(("any" | "k8s", key)) => Some(key),
        Some(_) => None,
    }
}

fn without_source(key: &str) -> &str {
    key.split_once(':').map_or(key, |(_, key)| key)
}

fn keys(selector: &Selector) -> impl Iterator<Item = &str> {
    selector
        .labels
        .iter()
        .map(|(key, _)| key)
        .chain(selector.requirements.iter().map(|requirement| &*requirement.key))
}

/// Reads a selector with one member as Kubernetes does.
fn check(field: &Field<'_>, member: &str, value: Value) -> Result<Selector, Problem> {
    let document = Value::from(Map::from_iter([(
        "selector".to_owned(),
        Map::from_iter([(member.to_owned(), value)]).into(),
    )]));
    selector::parse_field(&Field::of(&document, "selector"))
        .map_err(|problem| Problem { path: format!("{}.{member}", field.path()), ..problem })
}
