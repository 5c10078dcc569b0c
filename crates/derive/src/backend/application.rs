//! The boundary of an application as objects: one policy for each direction with the inside and the
//! admitted namespaces, and an exception for each workload with other peers.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::Direction;
use netenf_api::metadata::APPLICATION_LABEL;
use netenf_learn::wording::{list_some, pluralize};
use netenf_objects::Language;
use netenf_policy::Selector;
use netenf_proposals::backend::{Target, TargetRule, policy_spec};
use serde_json::{Value, json};

use super::{native, object};
use crate::application::Application;
use crate::derivation::Derivation;
use crate::peer::{EdgeEnd, Symbol, describe};
use crate::policy::{Allowed, Policy, Reach};

/// The most ports, and the most policies, in one line.
const MAX_NAMED: usize = 10;

/// The name of the first policy for the inside.
pub fn policy_name(application: &Application, direction: Direction) -> String {
    format!("application-{}-{}", application.name, direction.to_string().to_lowercase())
}

/// Says what the boundary of an application leaves open in one direction, a line for each peer.
pub fn summary(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    application: &Application,
    direction: Direction,
) -> Vec<String> {
    let Application { namespace, name, members, closed, .. } = application;
    let closed = closed.iter().filter(|closed| closed.direction == direction);
    let closed: BTreeSet<_> = closed.map(|closed| &closed.policy).collect();
    let others = list_some(&closed, MAX_NAMED);
    if derivation.bounded_pods(application, direction).is_empty() {
        return vec![format!("{direction} of {namespace}/{name} is closed already by {others}.")];
    }

    let (toward_peer, toward_workload) = match direction {
        Direction::Ingress => ("from", "to"),
        Direction::Egress => ("to", "from"),
    };
    let inside = if application.is_namespace() {
        format!("all pods of {namespace}, also later ones")
    } else {
        format!("the pods of its {}", pluralize(members.len(), "workload"))
    };
    let mut lines = vec![
        format!("{direction} of {namespace}/{name} has a boundary:"),
        format!("  open    between {inside}"),
    ];

    let mut peers = BTreeMap::<_, BTreeSet<String>>::new();
    for policy in of_members(policies, application, direction) {
        let only = format!("only {toward_workload} {}, ", describe(&policy.workload.id));
        for allowed in &policy.allowed {
            let only = if allowed.reach == Reach::Workload { only.clone() } else { String::new() };
            let port = allowed.edge.port.filter(|_| allowed.reach != Reach::AllPorts);
            let port = port.map_or_else(|| "all ports".to_owned(), |port| port.to_string());
            peers.entry((only, peer_name(allowed))).or_default().insert(port);
        }
        if has_internet(derivation, policy) {
            let peer = "the internet, without private networks,".to_owned();
            peers.entry((only, peer)).or_default().insert("all ports".to_owned());
        }
    }
    for ((only, peer), ports) in peers {
        let ports = list_some(ports, MAX_NAMED);
        lines.push(format!("  open    {only}{toward_peer} {peer} on {ports}"));
    }

    let pods = if application.is_namespace() { "namespaces" } else { "pods" };
    lines.push(format!("  closed  {toward_peer} all other {pods} and addresses"));
    if !closed.is_empty() {
        lines.push(format!("  these policies decide instead for their pods: {others}"));
    }
    lines
}

/// The objects of all applications. The inside comes first, since each object isolates its pods.
pub(super) fn objects(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    language: Language,
) -> Vec<Value> {
    let mut all = Vec::new();
    for application in &derivation.applications {
        let directions = derivation.options.default_deny.directions();
        let mut objects = Vec::new();
        for &direction in directions {
            objects.extend(boundary(derivation, policies, application, direction));
        }
        let members =
            policies.iter().filter(|policy| application.members.contains(&policy.workload.id));
        objects.extend(
            members.flat_map(|policy| exception(derivation, application, policy, language)),
        );

        for object in &mut objects {
            object["metadata"]["labels"][APPLICATION_LABEL] = application.name.as_str().into();
        }
        all.append(&mut objects);
    }
    all
}

/// These are NetworkPolicies for every enforcer, since promoted workloads leave only those.
fn boundary(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    application: &Application,
    direction: Direction,
) -> Vec<Value> {
    let Application { namespace, selectors, .. } = application;
    let services = application.services.iter().filter(|_| direction == Direction::Egress);
    let inside: Vec<_> = selectors
        .iter()
        .chain(services)
        .map(|pods| Target::Pods(namespace.clone(), pods.clone()))
        .collect();

    let members = || of_members(policies, application, direction);
    let admitted = members().next().map(|first| {
        let all = members().flat_map(|policy| &policy.allowed);
        let allowed = all.filter(|allowed| allowed.reach != Reach::Workload).cloned().collect();
        Policy { allowed, ..first.clone() }
    });

    let mut rules: Vec<_> = inside.iter().map(on_all_ports).collect();
    rules.extend(admitted.iter().flat_map(Policy::rules));
    if direction == Direction::Egress && derivation.created_pods_have_internet(application) {
        rules.push(on_all_ports(&Target::Internet));
    }

    let parts = derivation.bounded_pods(application, direction);
    let objects = numbered(&policy_name(application, direction), &parts).map(|(name, pods)| {
        let spec = policy_spec(Language::NetworkPolicy, pods, direction, &rules);
        object(Language::NetworkPolicy, namespace, &name, spec)
    });
    objects.collect()
}

fn exception(
    derivation: &Derivation<'_>,
    application: &Application,
    policy: &Policy<'_>,
    language: Language,
) -> Vec<Value> {
    let mut policy = policy.clone();
    let needs_plugin = policy
        .allowed
        .iter()
        .any(|allowed| matches!(allowed.target, Target::Entity(_) | Target::DomainName(_)));
    let language = if needs_plugin { language } else { Language::NetworkPolicy };
    // Cilium matches a name only beside a rule for its DNS proxy.
    policy.allowed.retain(|allowed| {
        allowed.reach == Reach::Workload || (needs_plugin && is_cluster_dns(allowed))
    });

    let mut rules = policy.rules();
    if has_internet(derivation, &policy) {
        rules.push(on_all_ports(&Target::Internet));
    }
    if rules.is_empty() {
        return Vec::new();
    }

    let parts = derivation.bounded_part(application, policy.workload, policy.direction);
    let name = format!("{}-boundary", policy.name());
    let objects = numbered(&name, &parts).map(|(name, pods)| {
        let mut object = native(&policy, language);
        object["metadata"]["name"] = name.into();
        object["spec"] = policy_spec(language, pods, policy.direction, &rules);
        if language == Language::Cilium {
            object["spec"]["enableDefaultDeny"] = json!({"ingress": false, "egress": false});
        }
        object
    });
    objects.collect()
}

fn of_members<'a, 'b>(
    policies: &'a [Policy<'b>],
    application: &'a Application,
    direction: Direction,
) -> impl Iterator<Item = &'a Policy<'b>> {
    policies.iter().filter(move |policy| {
        policy.direction == direction && application.members.contains(&policy.workload.id)
    })
}

/// Each selector with the name of its object. The first has `name` itself.
fn numbered<'a>(
    name: &str,
    parts: &'a [Selector],
) -> impl Iterator<Item = (String, &'a Selector)> + use<'a> {
    let name = name.to_owned();
    let names = (1..).map(move |number| match number {
        1 => name.clone(),
        _ => format!("{name}-{number}"),
    });
    names.zip(parts)
}

fn peer_name(allowed: &Allowed<'_>) -> String {
    match (&allowed.target, allowed.peer) {
        (Target::Pods(namespace, pods), _) if pods.is_empty() => format!("all pods of {namespace}"),
        (Target::Entity(_), EdgeEnd::World) => "everyone outside the cluster".to_owned(),
        (Target::Anywhere, _) | (_, EdgeEnd::World) => "everyone".to_owned(),
        (_, peer) => peer.to_string(),
    }
}

fn has_internet(derivation: &Derivation<'_>, policy: &Policy<'_>) -> bool {
    policy.direction == Direction::Egress && derivation.internet.contains(&policy.workload.id)
}

fn is_cluster_dns(allowed: &Allowed<'_>) -> bool {
    *allowed.peer == EdgeEnd::Symbol(Symbol::Dns)
}

const fn on_all_ports(target: &Target) -> TargetRule<'_> {
    TargetRule { target, ports: Vec::new(), dns_ports: Vec::new() }
}
