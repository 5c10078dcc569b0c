//! Finds what a NetworkPolicy or `CiliumNetworkPolicy` that a person keeps lacks of one of our
//! policies. Nothing is ever removed from it.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use netenf_api::{Direction, ExtendedRule};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::NativePolicyKind;
use crate::backend::network_policy::allowed_peers;
use crate::backend::rule::{self, Rule};
use crate::backend::{AllowedPeer, Body, cilium};
use crate::lifecycle::Resource;

const NAMESPACE_KEY: &str = "io.kubernetes.pod.namespace";

/// The items to append to lists in the `spec` of a document, by the names of the lists.
pub type Additions = Vec<(&'static str, Vec<Value>)>;

/// Why a policy cannot be added to any of the documents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ManualError {
    /// In a policy for other pods, the rules would allow too much or too little.
    #[error("no NetworkPolicy or CiliumNetworkPolicy there has its namespace and its pod selector")]
    NoDocument,
    /// The documents for its pods are NetworkPolicies.
    #[error("a NetworkPolicy cannot hold its extended rules")]
    ExtendedRules,
    /// A rule for DNS would lift the list of names that the pods may look up.
    #[error("the policy there limits lookups with rules.dns, which a new rule for DNS would lift")]
    LimitedLookups,
    /// The policy has rules for a direction that its `policyTypes` lacks.
    #[error(
        "the policy there has rules for this direction that policyTypes turns off, and they would come into force"
    )]
    DormantRules,
    /// It is for Istio or for both directions, or the document is not valid.
    #[error(
        "only a policy of the kubernetes backend with one direction can be added to a valid policy"
    )]
    Unsupported,
}

/// Chooses the document for `object`, and returns its position and what it lacks. A document without
/// a namespace is taken to be in `default_namespace`.
pub fn find_additions(
    documents: &[Value],
    object: &Resource,
    default_namespace: Option<&str>,
) -> Result<(usize, Additions), ManualError> {
    let body = object.body().ok_or(ManualError::Unsupported)?;
    let (Body::NetworkPolicy(spec, extended), Some(direction)) = (body, body.direction()) else {
        return Err(ManualError::Unsupported);
    };
    let namespace = object.key().namespace;
    let is_cilium =
        |document: &Value| document["kind"] == NativePolicyKind::CiliumNetworkPolicy.as_str();
    let pods = cilium_selector(&json!(spec.pod_selector), &namespace);
    let is_for_pods = |document: &Value| {
        let field = if is_cilium(document) { "endpointSelector" } else { "podSelector" };
        (is_cilium(document) || document["kind"] == NativePolicyKind::NetworkPolicy.as_str())
            && document["metadata"]["namespace"].as_str().or(default_namespace) == Some(&*namespace)
            && cilium_selector(&document["spec"][field], &namespace) == pods
    };
    let candidates = documents.iter().enumerate().filter(|(_, document)| is_for_pods(document));
    let best = candidates.min_by_key(|(_, document)| {
        let types = items(&document["spec"]["policyTypes"]);
        let has_direction =
            !document["spec"][list_name(direction)].is_null() || types.contains(&json!(direction));
        (!extended.is_empty() && !is_cilium(document), !has_direction)
    });
    let (position, document) = best.ok_or(ManualError::NoDocument)?;
    let mut additions = if is_cilium(document) {
        for_cilium(&document["spec"], (spec, extended), &namespace, direction)?
    } else if extended.is_empty() {
        let known = NetworkPolicySpec::deserialize(&document["spec"])
            .map_err(|_| ManualError::Unsupported)?;
        let types = known.policy_types.as_deref().unwrap_or_default();
        let has_rules = !items(&document["spec"][list_name(direction)]).is_empty();
        if has_rules && !types.is_empty() && !types.contains(&direction.to_string()) {
            return Err(ManualError::DormantRules);
        }
        for_network_policy(known, spec, &namespace, direction)
    } else {
        return Err(ManualError::ExtendedRules);
    };
    additions.retain(|(_, items)| !items.is_empty());
    Ok((position, additions))
}

fn for_network_policy(
    mut known: NetworkPolicySpec,
    spec: &NetworkPolicySpec,
    namespace: &str,
    direction: Direction,
) -> Additions {
    let known_rules = rule::take_rules(&mut known, direction);
    let allowed: Vec<_> =
        known_rules.iter().flat_map(|rule| allowed_peers(rule, namespace)).collect();
    let is_allowed = |rule: &Rule| {
        allowed_peers(rule, namespace).iter().all(|(peer, ports)| {
            let own =
                allowed.iter().filter(|(other, _)| other == peer || *other == AllowedPeer::Any);
            ports.iter().all(|port| {
                own.clone().flat_map(|(_, known)| known).any(|wide| match (wide, port) {
                    (Some(wide), Some(port)) => rule::contains(wide, port),
                    (wide, _) => wide.is_none(),
                })
            })
        })
    };
    let mut missing = rule::take_rules(&mut spec.clone(), direction);
    missing.retain(|rule| !is_allowed(rule));
    for Rule { peers, ports } in &mut missing {
        ports.retain(|port| !is_allowed(&Rule { peers: peers.clone(), ports: vec![port.clone()] }));
    }
    // Without `policyTypes`, a policy is for Ingress, and for Egress if it has such rules.
    let types = match (known.policy_types.as_deref().unwrap_or_default(), direction) {
        ([], Direction::Egress) if known_rules.is_empty() => Direction::ALL,
        (types, _) if types.is_empty() || types.contains(&direction.to_string()) => &[],
        (_, Direction::Ingress) => &[Direction::Ingress],
        (_, Direction::Egress) => &[Direction::Egress],
    };
    let mut added = NetworkPolicySpec::default();
    rule::put_rules(&mut added, direction, missing);
    let rules = items(&json!(added)[list_name(direction)]).to_vec();
    vec![
        ("policyTypes", types.iter().map(|name| json!(name)).collect()),
        (list_name(direction), rules),
    ]
}

fn for_cilium(
    known: &Value,
    (spec, extended): (&NetworkPolicySpec, &[ExtendedRule]),
    namespace: &str,
    direction: Direction,
) -> Result<Additions, ManualError> {
    let lists = items(&known[list_name(direction)]).iter().flat_map(|rule| items(&rule["toPorts"]));
    let lookups: Vec<&Value> = lists.flat_map(|list| items(&list["rules"]["dns"])).collect();
    let is_limited = !lookups.is_empty() && !lookups.contains(&&json!({"matchPattern": "*"}));
    let mut names = extended.iter().filter_map(|rule| rule.peer.domain_name.as_ref());
    let needs_proxy =
        names.any(|name| !is_limited || !lookups.contains(&&json!({"matchName": name})));
    let mut wanted =
        if needs_proxy { cilium::dns_rules(namespace, spec, extended) } else { Vec::new() };
    wanted.extend(cilium::network_rules(
        namespace,
        direction,
        &rule::take_rules(&mut spec.clone(), direction),
    ));
    wanted.extend(cilium::extended_rules(direction, extended));
    let mut rules = items(&known[list_name(direction)]).to_vec();
    let count = rules.len();
    for mut rule in wanted {
        let needs_proxy = !rule["toPorts"][0]["rules"].is_null();
        let peers = cilium_peers(&rule, namespace);
        let is_allowed = |port: Option<&Value>| {
            peers.iter().all(|peer| {
                let mut own =
                    rules.iter().filter(|known| cilium_peers(known, namespace).contains(peer));
                own.any(|known| has_cilium_port(known, port, needs_proxy))
            })
        };
        let is_missing = match rule.pointer_mut("/toPorts/0/ports").and_then(Value::as_array_mut) {
            Some(ports) => {
                ports.retain(|port| !is_allowed(Some(port)));
                !ports.is_empty()
            }
            None => !is_allowed(None),
        };
        if is_missing {
            rules.push(rule);
        }
    }
    // In Cilium an empty rule allows nothing, and still isolates the pods.
    if rules.is_empty() {
        rules.push(json!({}));
    }
    let added = rules.split_off(count);
    let mut ports = added.iter().flat_map(|rule| items(&rule["toPorts"][0]["ports"]));
    if is_limited && (needs_proxy || ports.any(|port| port["port"] == "53")) {
        return Err(ManualError::LimitedLookups);
    }
    Ok(vec![(list_name(direction), added)])
}

/// Whether a rule has `port`, or every port. One that limits it to some requests counts, since a rule
/// without that limit would lift it.
fn has_cilium_port(rule: &Value, port: Option<&Value>, needs_proxy: bool) -> bool {
    let lists = items(&rule["toPorts"]);
    let Some(port) = port.filter(|_| !lists.is_empty()) else {
        return lists.is_empty() && rule["icmps"].is_null() && !needs_proxy;
    };
    let has_proxy =
        |list: &&Value| items(&list["rules"]["dns"]).contains(&json!({"matchPattern": "*"}));
    let lists = lists.iter().filter(|list| !needs_proxy || has_proxy(list));
    lists.flat_map(|list| items(&list["ports"])).any(|known| {
        (&known["port"], &known["endPort"]) == (&port["port"], &port["endPort"])
            && [&port["protocol"], &json!("ANY"), &Value::Null].contains(&&known["protocol"])
    })
}

/// The peers of a rule, each with the name of its list.
fn cilium_peers(rule: &Value, namespace: &str) -> Vec<(String, Value)> {
    let fields = rule.as_object().into_iter().flatten().filter(|(name, _)| *name != "toPorts");
    let peers = fields.flat_map(|(name, list)| {
        items(list).iter().map(move |peer| {
            let is_selector = name.ends_with("Endpoints");
            (
                name.clone(),
                if is_selector { cilium_selector(peer, namespace) } else { peer.clone() },
            )
        })
    });
    peers.collect()
}

/// A selector without the sources of its keys, and without its policy's own namespace.
fn cilium_selector(selector: &Value, namespace: &str) -> Value {
    let labels = selector["matchLabels"].as_object().into_iter().flatten().map(|(key, value)| {
        (key.strip_prefix("k8s:").or_else(|| key.strip_prefix("any:")).unwrap_or(key), value)
    });
    let labels = labels.filter(|(key, value)| *key != NAMESPACE_KEY || *value != namespace);
    json!([
        labels.collect::<std::collections::BTreeMap<_, _>>(),
        items(&selector["matchExpressions"])
    ])
}

const fn list_name(direction: Direction) -> &'static str {
    match direction {
        Direction::Ingress => "ingress",
        Direction::Egress => "egress",
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
