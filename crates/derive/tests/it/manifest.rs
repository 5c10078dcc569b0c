//! Short forms of manifests, and results as text.

use std::sync::LazyLock;

use netenf_derive::{
    Derivation, Documents, EdgeEnd, FindingKind, Language, Options, Plugin, Symbol, backend, derive,
};
use netenf_objects::Index;
use netenf_objects::object::{Detail, parse_objects};
use serde_json::Value;

pub(crate) static CALICO: LazyLock<Options> =
    LazyLock::new(|| Options { enforcer: Plugin::named("calico"), ..Options::default() });

/// `db` has the Service ports 5432 and 80, which lead to 5432 and 8080.
pub(crate) static DB: LazyLock<String> = LazyLock::new(|| {
    deployment("db", "ports: [{name: sql, containerPort: 5432}, {name: http, containerPort: 8080}]")
        + &service(
            "db",
            "ports: [{name: sql, port: 5432}, {name: http, port: 80, targetPort: http}]",
        )
});

/// An object from `GROUP/VERSION KIND [NAMESPACE/]NAME` and its other fields.
pub(crate) fn object(head: &str, fields: &str) -> String {
    let [version, kind, name] = head.split(' ').collect::<Vec<_>>()[..] else { panic!("{head}") };
    let (namespace, name) = name.split_once('/').unwrap_or(("shop", name));
    format!(
        "---\n{{apiVersion: {version}, kind: {kind}, metadata: {{name: {name}, namespace: {namespace}}}, {fields}}}\n"
    )
}

/// Adds fields to the metadata of an [`object`].
pub(crate) fn with_metadata(object: &str, fields: &str) -> String {
    object.replacen("metadata: {", &format!("metadata: {{{fields}, "), 1)
}

/// A workload whose pods have the label `app=NAME`, with fields of its container and of its pod.
pub(crate) fn workload(kind: &str, name: &str, container: &str, pod: &str) -> String {
    let app = name.rsplit('/').next().unwrap();
    let comma = if pod.is_empty() { "" } else { ", " };
    let template = format!(
        "{{metadata: {{labels: {{app: {app}}}}}, spec: {{{pod}{comma}containers: [{{name: c, {container}}}]}}}}"
    );
    let version = if kind == "Job" { "batch/v1" } else { "apps/v1" };
    object(
        &format!("{version} {kind} {name}"),
        &format!("spec: {{selector: {{matchLabels: {{app: {app}}}}}, template: {template}}}"),
    )
}

pub(crate) fn deployment(name: &str, container: &str) -> String {
    workload("Deployment", name, container, "")
}

/// The Deployment `web` with one variable.
pub(crate) fn web(name: &str, value: &str) -> String {
    deployment("web", &format!("env: [{{name: {name}, value: '{value}'}}]"))
}

/// A Service that selects `app=NAME`.
pub(crate) fn service(name: &str, fields: &str) -> String {
    let app = name.rsplit('/').next().unwrap();
    object(&format!("v1 Service {name}"), &format!("spec: {{selector: {{app: {app}}}, {fields}}}"))
}

pub(crate) fn read(text: &str) -> Documents {
    let mut documents = Documents::default();
    documents.read("app.yaml", text.as_bytes(), Detail::Declared, "default").unwrap();
    documents
}

/// Derives from `text`, with the objects of `cluster`.
pub(crate) fn with<T>(
    text: &str,
    cluster: &str,
    options: &Options,
    check: impl FnOnce(&Derivation<'_>) -> T,
) -> T {
    let (manifests, cluster) = (read(text), read(cluster));
    assert_eq!(cluster.findings, []);
    check(&derive(&manifests, &cluster.objects, options).unwrap())
}

/// The edges without those to DNS, then the kinds of findings without those that nearly every
/// manifest has. A hint ends with a question mark.
pub(crate) fn summary(derivation: &Derivation<'_>) -> String {
    let edges =
        derivation.edges.iter().filter(|edge| edge.destination != EdgeEnd::Symbol(Symbol::Dns));
    let edges = edges.map(|edge| short(&edge.to_string()) + if edge.is_hint() { "?" } else { "" });
    let findings = derivation
        .findings
        .iter()
        .filter(|it| it.kind != FindingKind::UnusedToken && !it.message.starts_with("no client"));
    edges
        .chain(findings.map(|finding| format!("!{}", finding.kind.name())))
        .collect::<Vec<_>>()
        .join(", ")
}

/// The gaps, each of which has to be uncovered in a policy.
pub(crate) fn gaps(derivation: &Derivation<'_>) -> String {
    let policies = derivation.proposals();
    let uncovered: Vec<_> =
        policies.iter().flat_map(|policy| &policy.uncovered).map(|item| item.edge).collect();
    assert!(derivation.gaps.iter().all(|gap| uncovered.contains(&gap)));
    let gaps =
        derivation.gaps.iter().map(|gap| short(&gap.to_string()).replace("unknown-clients", "?"));
    gaps.collect::<Vec<_>>().join(", ")
}

pub(crate) fn enforced_by(name: &str) -> Options {
    Options { enforcer: Plugin::named(name), ..Options::default() }
}

pub(crate) fn derived(text: &str) -> String {
    with(text, "", &CALICO, summary)
}

pub(crate) fn short(text: &str) -> String {
    text.replace("deployment/", "").replace("shop/", "").replace("/TCP", "").replace("->", ">")
}

/// All native objects.
pub(crate) fn objects(derivation: &Derivation<'_>, language: Language) -> Vec<Value> {
    let policies = derivation.policies(language);
    let walls = backend::default_deny_policies(derivation, language);
    policies.iter().map(|policy| backend::native(policy, language)).chain(walls).collect()
}

/// NetworkPolicies as the policy engine reads them.
pub(crate) fn to_model(objects: &[Value]) -> Vec<netenf_policy::Policy> {
    let (objects, problems) = parse_objects("policies", &serde_json::to_string(objects).unwrap());
    assert_eq!(problems, []);
    Index::of(objects).policies().map(|policy| (**policy).clone()).collect()
}

/// Options in which `symbol` is `peer`.
pub(crate) fn bound(symbol: Symbol, peer: &str) -> Options {
    Options { bindings: [(symbol, vec![peer.parse().unwrap()])].into(), ..CALICO.clone() }
}

/// The rules of one NetworkPolicy as `PEER PORTS`, then the reasons of what is uncovered
/// besides the [`gaps`].
pub(crate) fn rules(derivation: &Derivation<'_>, name: &str) -> String {
    let policies = derivation.policies(Language::NetworkPolicy);
    let Some(policy) = policies.iter().rfind(|policy| policy.name() == name) else {
        return "no policy".to_owned();
    };
    let object = backend::native(policy, Language::NetworkPolicy);
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let values = |labels: &Value| {
        labels["matchLabels"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(_, it)| it.as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
            .join("+")
    };
    let rules = [list(&object["spec"]["ingress"]), list(&object["spec"]["egress"])]
        .concat()
        .into_iter()
        .map(|rule| {
            let peer = match [list(&rule["from"]), list(&rule["to"])].concat().first() {
                None => "anywhere".to_owned(),
                Some(peer) if peer["ipBlock"].is_object() => {
                    peer["ipBlock"]["cidr"].as_str().unwrap().to_owned()
                }
                Some(peer) => format!(
                    "{}/{}",
                    values(&peer["namespaceSelector"]),
                    values(&peer["podSelector"])
                ),
            };
            let port = |it: &Value| {
                format!(" {}{}", it["port"], if it["protocol"] == "UDP" { "u" } else { "" })
            };
            peer + &list(&rule["ports"]).iter().map(port).collect::<String>()
        });
    let rules = rules.filter(|rule| rule != "kube-system/kube-dns 53 53u");
    let uncovered =
        policy.uncovered.iter().filter(|item| !matches!(item.peer, EdgeEnd::Unknown(_)));
    rules.chain(uncovered.map(|item| format!("!{}", item.reason))).collect::<Vec<_>>().join(", ")
}
