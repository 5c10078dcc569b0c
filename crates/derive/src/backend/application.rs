//! The policies of applications: one for each direction with the open inside and DNS, and one for
//! each workload and direction with connections across the boundary.

use netenf_api::Direction;
use netenf_api::metadata::APPLICATION_LABEL;
use netenf_objects::Language;
use netenf_proposals::backend::{Target, TargetRule, policy_spec};
use serde_json::{Value, json};

use super::{native, object};
use crate::application::Application;
use crate::derivation::Derivation;
use crate::peer::{EdgeEnd, Symbol};
use crate::policy::{Allowed, Policy};

/// The name of the first policy for the inside.
pub fn policy_name(application: &Application, direction: Direction) -> String {
    format!("application-{}-{}", application.name, direction.to_string().to_lowercase())
}

/// The objects of all applications. The inside comes first, since each object isolates its pods.
pub(super) fn objects(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    language: Language,
) -> Vec<Value> {
    let mut all = Vec::new();
    for application in &derivation.applications {
        let own =
            || policies.iter().filter(|policy| application.members.contains(&policy.workload.id));
        let dns = own().find(|policy| policy.allowed.iter().any(is_cluster_dns)).cloned().map(
            |mut policy| {
                policy.allowed.retain(is_cluster_dns);
                policy
            },
        );
        let directions = derivation.options.default_deny.directions().iter();
        let inside = directions
            .flat_map(|direction| inside(derivation, application, *direction, dns.as_ref()));
        for mut object in
            inside.chain(own().filter_map(|policy| boundary(derivation, policy, language)))
        {
            object["metadata"]["labels"][APPLICATION_LABEL] = application.name.as_str().into();
            all.push(object);
        }
    }
    all
}

/// These are NetworkPolicies for every enforcer, since promoted workloads leave only those.
fn inside(
    derivation: &Derivation<'_>,
    application: &Application,
    direction: Direction,
    dns: Option<&Policy<'_>>,
) -> Vec<Value> {
    let Application { namespace, selectors, .. } = application;
    let services = application.services.iter().filter(|_| direction == Direction::Egress);
    let peers: Vec<_> = selectors
        .iter()
        .chain(services)
        .map(|pods| Target::Pods(namespace.clone(), pods.clone()))
        .collect();
    let dns =
        dns.filter(|policy| policy.direction == direction).into_iter().flat_map(Policy::rules);
    let mut rules: Vec<_> = peers.iter().map(on_all_ports).chain(dns).collect();
    if direction == Direction::Egress && derivation.created_pods_have_internet(application) {
        rules.push(on_all_ports(&Target::Internet));
    }
    let objects = (1..).zip(selectors).map(|(number, pods)| {
        let suffix = if number > 1 { format!("-{number}") } else { String::new() };
        let spec = policy_spec(Language::NetworkPolicy, pods, direction, &rules);
        object(
            Language::NetworkPolicy,
            namespace,
            &(policy_name(application, direction) + &suffix),
            spec,
        )
    });
    objects.collect()
}

fn boundary(derivation: &Derivation<'_>, policy: &Policy<'_>, language: Language) -> Option<Value> {
    let mut policy = policy.clone();
    let needs_plugin = policy
        .allowed
        .iter()
        .any(|allowed| matches!(allowed.target, Target::Entity(_) | Target::DomainName(_)));
    let language = if needs_plugin { language } else { Language::NetworkPolicy };
    // Cilium matches a name only beside a rule for its DNS proxy.
    policy.allowed.retain(|allowed| needs_plugin || !is_cluster_dns(allowed));
    let mut rules = policy.rules();
    if policy.direction == Direction::Egress && derivation.internet.contains(&policy.workload.id) {
        rules.push(on_all_ports(&Target::Internet));
    }
    if rules.is_empty() {
        return None;
    }
    let mut object = native(&policy, language);
    object["metadata"]["name"] = format!("{}-boundary", policy.name()).into();
    object["spec"] = policy_spec(language, &policy.workload.selector, policy.direction, &rules);
    if language == Language::Cilium {
        object["spec"]["enableDefaultDeny"] = json!({"ingress": false, "egress": false});
    }
    Some(object)
}

fn is_cluster_dns(allowed: &Allowed<'_>) -> bool {
    *allowed.peer == EdgeEnd::Symbol(Symbol::Dns)
}

const fn on_all_ports(target: &Target) -> TargetRule<'_> {
    TargetRule { target, ports: Vec::new(), dns_ports: Vec::new() }
}
