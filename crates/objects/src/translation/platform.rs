//! The policies of GKE, EKS and `OpenShift`, and the settings of platforms that act like policies.

use k8s_openapi::api::networking::v1::NetworkPolicySpec;
use netenf_learn::mesh::LINKERD_LABEL;
use netenf_policy::{
    Action, Condition, DefaultAction, Layer, NameGlob, Operator, Peer, PodSet, Policy,
    PolicyObject, Requirement, Rule, Selector, Tier,
};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::cidr::parse_cidr;
use super::field::{Field, Problem};
use super::network_policy::network_policy;
use super::{condition, selector};
use crate::diagnostic::Diagnostic;
use crate::platform::{Clients, Sign};

/// Translates a spec in a cluster with these signs.
pub(super) type Translate = fn(&PolicyObject, &Field<'_>, &[&Sign]) -> Translated;

type Translated = Result<(Policy, Vec<Diagnostic>), Problem>;

/// What it allows, the other policies have to allow too.
const FIREWALL: Tier = Tier::named(Layer::Network, 100, "EgressFirewall", DefaultAction::Pass);

/// The tier of EKS's strict mode, for the pods about which no policy decides.
pub const STRICT: Tier = Tier::named(Layer::Network, 20_000_000, "Strict", DefaultAction::Pass);

const LINKERD: Tier = Tier::named(Layer::Mesh, 500, "Linkerd", DefaultAction::Pass);

/// GKE's `FQDNNetworkPolicy`, in whose patterns a star stays within one label.
pub(super) fn fqdn_policy(object: &PolicyObject, spec: &Field<'_>, _: &[&Sign]) -> Translated {
    with_peers(object, spec, |written, rule| {
        let matches = written.required("matches")?.items()?;
        let names = matches.iter().map(|entry| name(&entry.only_member()?.1, "").map(matching));
        rule.peers = names.collect::<Result<_, _>>()?;
        Ok(())
    })
}

/// Amazon's `ApplicationNetworkPolicy`: a NetworkPolicy with names, whose star stands for one or more labels.
pub(super) fn application_policy(
    object: &PolicyObject,
    spec: &Field<'_>,
    signs: &[&Sign],
) -> Translated {
    let mut plain = spec.value().clone();
    for rule in plain.get_mut("egress").and_then(Value::as_array_mut).into_iter().flatten() {
        if let Some(peers) = rule.get_mut("to").and_then(Value::as_array_mut) {
            peers.retain(|peer| peer["domainNames"].is_null());
        }
    }
    let (mut policy, diagnostics) = as_network_policy(object, spec, &plain)?;
    let lacks_auto_mode = signs.contains(&&Sign::Eks) && !signs.contains(&&Sign::AutoMode);
    let doubt = lacks_auto_mode
        .then(|| Condition::Unknown("Amazon documents domain names only for EKS Auto Mode".into()));
    for (written, rule) in spec.list("egress")?.iter().zip(policy.egress.iter_mut().flatten()) {
        let peers = written.list("to")?;
        if !peers.is_empty() && peers.iter().all(|peer| peer.member("domainNames").is_some()) {
            rule.peers.clear();
        }
        for peer in peers {
            for entry in peer.list("domainNames")? {
                let star = if entry.text()?.starts_with("*.") { "*" } else { "" };
                rule.peers.push(matching(Condition::all(
                    [name(&entry, star)?].into_iter().chain(doubt.clone()),
                )));
            }
        }
    }
    Ok((policy, diagnostics))
}

/// The `EgressFirewall` of OVN-Kubernetes, for all that is no pod. Its first matching rule decides.
pub(super) fn egress_firewall(object: &PolicyObject, spec: &Field<'_>, _: &[&Sign]) -> Translated {
    if *object.name != *"default" {
        return Err(Problem {
            path: "metadata.name".to_owned(),
            what: "must be default".to_owned(),
        });
    }
    let (policy, diagnostics) = with_peers(object, spec, |written, rule| {
        let action = written.required("type")?;
        rule.action = match action.text()? {
            "Allow" => Action::Pass,
            "Deny" => Action::Deny,
            _ => return Err(action.problem("is neither Allow nor Deny")),
        };
        let peer = match written.required("to")?.only_member()? {
            ("cidrSelector", field) => {
                let block = parse_cidr(field.text()?).ok_or_else(|| field.problem("is no CIDR"))?;
                Condition::all([
                    condition::any_pod().negated(),
                    Condition::Networks([block].into()),
                ])
            }
            ("dnsName", field) => name(&field, "")?,
            ("nodeSelector", field) => Condition::Nodes(selector::parse_field(&field)?),
            (_, field) => return Err(field.problem("is no peer")),
        };
        rule.peers = vec![matching(peer)];
        Ok(())
    })?;
    Ok((Policy { tier: FIREWALL, ..policy }, diagnostics))
}

/// What the signs and the `NodeClasses` of EKS deny without any policy.
pub(super) fn defaults(signs: &[&Sign], node_classes: &[&Value]) -> Vec<Policy> {
    let strict =
        node_classes.iter().filter(|class| class["spec"]["networkPolicy"] == "DefaultDeny").count();
    let is_off = signs.contains(&&Sign::AutoModePolicies(false));
    let denied = match strict {
        _ if signs.contains(&&Sign::StrictMode) => Some(Condition::ALWAYS),
        _ if strict == 0 || is_off => None,
        _ if strict == node_classes.len() => Some(Condition::ALWAYS),
        _ => Some(Condition::Unknown(
            "only some NodeClasses deny the traffic of pods without a policy".into(),
        )),
    };
    let strict = denied.map(|peers| Policy {
        ingress: Some(vec![deny(peers.clone())]),
        egress: Some(vec![deny(peers)]),
        ..Policy::new(
            PolicyObject::cluster_wide("Setting", "strict-mode"),
            STRICT,
            PodSet::default(),
        )
    });
    strict.into_iter().chain(signs.iter().copied().filter_map(linkerd_default)).collect()
}

fn linkerd_default(sign: &Sign) -> Option<Policy> {
    let Sign::LinkerdDenies(namespace, clients) = sign else { return None };
    let meshed = Selector {
        requirements: vec![Requirement { key: LINKERD_LABEL.into(), operator: Operator::Exists }],
        ..Selector::default()
    };
    let (name, clients) = match clients {
        Clients::All => ("linkerd-deny", Condition::ALWAYS),
        Clients::OutsideMesh => {
            ("linkerd-authenticated", condition::with_labels(&meshed).negated())
        }
    };
    let doubt = Condition::Unknown(
        "proxies of Linkerd in this namespace deny by default, and its policies are not evaluated"
            .into(),
    );
    Some(Policy {
        ingress: Some(vec![deny(Condition::all([clients, doubt]))]),
        ..Policy::new(
            PolicyObject::namespaced("Setting", namespace, name),
            LINKERD,
            PodSet::in_namespace(namespace, meshed),
        )
    })
}

/// Reads the selector and the ports as those of a NetworkPolicy for egress. `complete` gives each rule its peers.
fn with_peers(
    object: &PolicyObject,
    spec: &Field<'_>,
    complete: impl Fn(&Field<'_>, &mut Rule) -> Result<(), Problem>,
) -> Translated {
    let rules = spec.list("egress")?;
    let ports: Value = rules.iter().map(|rule| json!({"ports": rule.value()["ports"]})).collect();
    let plain = json!({"podSelector": spec.value()["podSelector"], "policyTypes": ["Egress"], "egress": ports});
    let (mut policy, diagnostics) = as_network_policy(object, spec, &plain)?;
    for (written, rule) in rules.iter().zip(policy.egress.iter_mut().flatten()) {
        complete(written, rule)?;
    }
    Ok((policy, diagnostics))
}

fn as_network_policy(object: &PolicyObject, spec: &Field<'_>, plain: &Value) -> Translated {
    let plain =
        NetworkPolicySpec::deserialize(plain).map_err(|error| spec.problem(error.to_string()))?;
    Ok(network_policy(&object.kind, object.key().0, &object.name, &plain))
}

fn name(field: &Field<'_>, prefix: &str) -> Result<Condition, Problem> {
    NameGlob::parse(&format!("{prefix}{}", field.text()?))
        .map(Condition::Name)
        .ok_or_else(|| field.problem("is no domain name"))
}

fn matching(condition: Condition) -> Peer {
    Peer::Matching(condition.into())
}

fn deny(peers: Condition) -> Rule {
    Rule { action: Action::Deny, ..Rule::accept(Some(condition::peers(peers)), None) }
}
