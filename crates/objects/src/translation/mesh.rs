//! Istio's `AuthorizationPolicies` and `PeerAuthentications`, as ztunnel, sidecars and waypoints
//! enforce them.

use std::collections::BTreeMap;

use netenf_policy::{
    Action, Condition, DefaultAction, Layer, MeshMode, Policy, Property, Protocol, Selector, Tier,
};

use super::condition::{self, equals};
use super::field::{Field, Problem};
use super::lookup::Lookup;
use super::output::{Findings, Output};
use super::{PolicyDocument, selector};
use crate::mesh_settings::{MeshSettings, REVISION_LABEL};

mod alias;
mod authentication;
mod rule;
mod source;

use rule::{Enforcers, WrittenRule};

const CUSTOM: Tier = Tier::named(Layer::Mesh, 2_000, "Custom", DefaultAction::Pass);
const DENY: Tier = Tier::named(Layer::Mesh, 3_000, "Deny", DefaultAction::Pass);

const SPEC_MEMBERS: [&str; 6] =
    ["action", "provider", "rules", "selector", "targetRef", "targetRefs"];

/// The proxies that a policy is translated for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Proxies {
    All,
    Ztunnel,
    Envoy,
}

/// Translates Istio's objects.
pub(super) fn translate(documents: &[&PolicyDocument], lookup: &dyn Lookup, output: &mut Output) {
    if documents.is_empty() {
        return;
    }
    let MeshSettings { config, revisions } = lookup.mesh_settings();
    let (mut authorizations, mut authentications) = (Vec::new(), Vec::new());
    for &document in documents {
        let labels = document.labels();
        // `default` may be the tag of another revision.
        let is_absent = |revision: &&str| {
            *revision != "default" && !revisions.is_empty() && !revisions.contains(*revision)
        };
        if let Some(revision) = labels.value(REVISION_LABEL).filter(is_absent) {
            output.report_ignored(
                &document.object(),
                &format!("no istiod has the revision {revision:?} of its label {REVISION_LABEL}"),
            );
        } else if document.kind.name() == "AuthorizationPolicy" {
            authorizations.push(document);
        } else {
            authentications.push(document);
        }
    }
    authentication::translate(&authentications, lookup, output);
    for document in authorizations {
        output.add(document, |findings| {
            let aliased = config.as_ref().and_then(|config| alias::resolve(document, config));
            let Some(aliased) = aliased else {
                return authorization(document, Proxies::All, lookup, findings);
            };
            let on_ztunnel = authorization(document, Proxies::Ztunnel, lookup, findings)?;
            let on_envoy =
                authorization(&aliased, Proxies::Envoy, lookup, &mut Findings::default())?;
            Ok([on_ztunnel, on_envoy].concat())
        });
    }
    let is_waypoint =
        |leaf: &Condition| matches!(leaf, Condition::Waypoint(_) | Condition::WaypointService(_));
    output.has_waypoint_policies =
        output.policies.iter().any(|policy| policy.conditions().any(is_waypoint));
}

fn authorization(
    document: &PolicyDocument,
    proxies: Proxies,
    lookup: &dyn Lookup,
    findings: &mut Findings,
) -> Result<Vec<Policy>, Problem> {
    let spec = Field::of(&document.document, "spec");
    if !spec.value().is_null() {
        findings.ignore_members(&spec, &SPEC_MEMBERS)?;
    }
    let (tier, action) = match spec.text_of("action")? {
        "" | "ALLOW" => (Tier::MESH_ALLOW, Action::Accept),
        "DENY" => (DENY, Action::Deny),
        "CUSTOM" => (CUSTOM, Action::Deny),
        "AUDIT" => return Ok(Vec::new()),
        other => {
            return Err(spec.required("action")?.problem(format!("{other:?} is not an action")));
        }
    };
    let fields = spec.list("rules")?;
    if fields.is_empty() && action == Action::Deny {
        return Err(spec.problem("has no rules, which the actions DENY and CUSTOM need"));
    }
    let object = document.object();
    let namespace = object.key().0;
    let (subject, mut enforcers) = target(&spec, namespace, lookup, findings)?;
    if tier == CUSTOM || proxies == Proxies::Envoy {
        enforcers.ztunnel = Condition::NEVER;
    }
    if proxies == Proxies::Ztunnel {
        enforcers.envoy = Condition::NEVER;
    }
    let mut policy =
        condition::policy(object.clone(), tier, Condition::all([subject, enforcers.either()]));
    let written = fields
        .iter()
        .map(|field| WrittenRule::read(field, namespace, findings))
        .collect::<Result<Vec<_>, _>>()?;
    if written.iter().any(WrittenRule::has_http) {
        let scope = if lookup.is_root_namespace(namespace) { "" } else { namespace };
        enforcers.opaque_ports = opaque_ports(scope, &workload_selector(&spec)?, lookup);
    }
    let mut rules = Vec::new();
    for (index, (rule, field)) in written.iter().zip(&fields).enumerate() {
        let origin = (index, field.path());
        if policy.tier == CUSTOM {
            let answer = findings.unknown(field.problem("asks an external service"));
            rules.push(rule.asking(origin, answer));
        } else {
            rules.extend(rule.translate(origin, action, &enforcers));
        }
    }
    policy.ingress = Some(rules);
    let is_dry_run = document.document["metadata"]["annotations"]["istio.io/dry-run"]
        .as_str()
        .is_some_and(|value| ["true", "True", "TRUE", "t", "T", "1"].contains(&value));
    Ok(if is_dry_run { Vec::new() } else { vec![policy] })
}

/// The pods of a policy, and what enforces it for them.
fn target(
    spec: &Field<'_>,
    namespace: &str,
    lookup: &dyn Lookup,
    findings: &mut Findings,
) -> Result<(Condition, Enforcers), Problem> {
    let mut references = spec.list("targetRefs")?;
    references.extend(spec.member("targetRef"));
    if references.is_empty() {
        let enforcers = Enforcers {
            ztunnel: Condition::Mesh(MeshMode::Ambient),
            envoy: Condition::Mesh(MeshMode::Sidecar),
            opaque_ports: BTreeMap::new(),
        };
        return Ok((selected_pods(spec, namespace, lookup)?, enforcers));
    }
    if spec.member("selector").is_some() {
        return Err(spec.problem("has both selector and targetRefs"));
    }
    let (mut waypoints, mut gateway_pods) = (Vec::new(), Vec::new());
    for reference in references {
        let name = reference.required("name")?.text()?;
        match reference.text_of("kind")? {
            "Service" => {
                waypoints.push(Condition::WaypointService(format!("{namespace}/{name}").into()));
            }
            "Gateway" => {
                waypoints.push(Condition::Waypoint(Some(format!("{namespace}/{name}").into())));
                // A gateway for clients outside the mesh enforces it in its own pods.
                let is_waypoint = equals(
                    Property::Label("gateway.istio.io/managed".into()),
                    "istio.io-mesh-controller",
                );
                let is_named =
                    equals(Property::Label("gateway.networking.k8s.io/gateway-name".into()), name);
                gateway_pods.push(Condition::all([
                    equals(Property::Namespace, namespace),
                    is_named,
                    is_waypoint.negated(),
                ]));
            }
            "GatewayClass" if name == "istio-waypoint" && lookup.is_root_namespace(namespace) => {
                waypoints.push(Condition::Waypoint(None));
            }
            "GatewayClass" => {}
            "ServiceEntry" => findings.skip(
                reference.problem("is a ServiceEntry"),
                "connections to it are evaluated without the policy",
            ),
            other => return Err(reference.problem(format!("has the kind {other:?}"))),
        }
    }
    let envoy = Condition::any(waypoints.into_iter().chain(gateway_pods));
    Ok((
        Condition::ALWAYS,
        Enforcers { ztunnel: Condition::NEVER, envoy, opaque_ports: BTreeMap::new() },
    ))
}

/// The pods of `selector`: in the namespace of the policy, or everywhere from the root namespace.
fn selected_pods(
    spec: &Field<'_>,
    namespace: &str,
    lookup: &dyn Lookup,
) -> Result<Condition, Problem> {
    let scope = if lookup.is_root_namespace(namespace) {
        Condition::ALWAYS
    } else {
        equals(Property::Namespace, namespace)
    };
    Ok(Condition::all([scope, condition::with_labels(&workload_selector(spec)?)]))
}

fn workload_selector(spec: &Field<'_>) -> Result<Selector, Problem> {
    let Some(field) = spec.member("selector") else { return Ok(Selector::default()) };
    field.reject_unknown_members(&["matchLabels"])?;
    selector::parse_field(&field)
}

/// For each port, the pods for which a Service declares it as something else than HTTP. Services
/// that cannot select any of the `selected` pods are left out.
fn opaque_ports(
    namespace: &str,
    selected: &Selector,
    lookup: &dyn Lookup,
) -> BTreeMap<u16, Vec<Condition>> {
    let mut ports: BTreeMap<u16, Vec<Condition>> = BTreeMap::new();
    for service in lookup
        .services_named(namespace, "")
        .into_iter()
        .filter(|service| !service.selector.is_empty())
        .filter(|service| {
            let mut labels = service.selector.iter();
            labels.all(|(key, value)| selected.labels.value(key).is_none_or(|own| own == value))
        })
    {
        let pods = Condition::all([
            equals(Property::Namespace, &service.namespace),
            condition::with_labels(&Selector::of_labels(service.selector)),
        ]);
        for (_, port) in
            service.opaque_ports.into_iter().filter(|(protocol, _)| *protocol == Protocol::Tcp)
        {
            ports.entry(port).or_default().push(pods.clone());
        }
    }
    ports
}
