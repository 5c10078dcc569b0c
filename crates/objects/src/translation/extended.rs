//! Extended rules: those of our policies for peers that a NetworkPolicy cannot name.

use netenf_api::{Entity, ExtendedPeer, ExtendedRule};
use netenf_policy::{DomainPattern, ExtendedTarget, Policy, Port, PortMatch, RemotePods, Rule};

use super::field::{Diagnostics, Problem};
use super::network_policy::port_range;
use super::selector;
use crate::diagnostic::Diagnostic;

/// The peer in the model; `None` unless it has exactly one field, and that is valid.
pub fn extended_target(peer: &ExtendedPeer) -> Option<ExtendedTarget> {
    match (&peer.domain_name, peer.entity, &peer.remote_pods) {
        (Some(name), None, None) => DomainPattern::parse(name).map(ExtendedTarget::Name),
        (None, Some(entity), None) => Some(match entity {
            Entity::ApiServer => ExtendedTarget::ApiServer,
            Entity::Nodes => ExtendedTarget::Nodes,
            Entity::OwnNode => ExtendedTarget::OwnNode,
            Entity::IngressProxy => ExtendedTarget::IngressProxy,
        }),
        (None, None, Some(remote)) => Some(ExtendedTarget::RemotePods(RemotePods {
            cluster: remote.cluster.as_str().into(),
            namespace: remote.namespace.as_str().into(),
            pods: selector::parse("podSelector", &remote.pod_selector).ok()?,
        })),
        _ => None,
    }
}

/// Adds extended rules to a translated NetworkPolicy, after its own. One that is not valid allows
/// nothing, and is reported.
pub fn add_extended_rules(policy: &mut Policy, rules: &[ExtendedRule]) -> Vec<Diagnostic> {
    let mut diagnostics = Diagnostics::new(policy.object.clone());
    for (index, rule) in rules.iter().enumerate() {
        let target = extended_target(&rule.peer);
        let is_name = matches!(target, Some(ExtendedTarget::Name(_)));
        let list = match (&mut policy.ingress, &mut policy.egress) {
            (None, Some(egress)) => Some(egress),
            (Some(ingress), None) if !is_name => Some(ingress),
            _ => None,
        };
        if let (Some(list), Some(target), Some(ports)) = (list, target, ports(rule)) {
            let name = Some(format!("spec.extendedRules[{index}]").into());
            list.push(Rule { name, ..Rule::accept(Some(vec![target.peer()]), Some(ports)) });
        } else {
            let what = "has no valid peer, ports or direction".to_owned();
            let problem = Problem { path: format!("spec.extendedRules[{index}]"), what };
            diagnostics.report(&problem, "the rule matches nothing");
        }
    }
    diagnostics.into_diagnostics()
}

fn ports(rule: &ExtendedRule) -> Option<Vec<Port>> {
    let ports = rule.ports.iter().map(|port| {
        let name = port.protocol.as_deref().unwrap_or("TCP");
        let protocol =
            netenf_policy::Protocol::ALL.into_iter().find(|known| known.name() == name)?;
        Some(Port::Protocol(PortMatch { protocol, range: port_range(port)? }))
    });
    ports.collect()
}
