//! Policies as proposals, with their evidence, so that they are reviewed and monitored like learned
//! ones.

use netenf_api::{
    PeerRef, Protocol, Provenance, RuleEvidence, TargetRef, UncoveredPeer,
    WorkloadNetworkPolicyProposal,
};
use netenf_learn::cluster_dns;
use netenf_policy::Selector;
use netenf_proposals::backend::{Target, extended, target_peers};
use netenf_proposals::merge::declared::{
    ALL_PODS, Declared, DeclaredRule, item_id, merge_proposal,
};
use netenf_proposals::render;

use crate::derivation::Derivation;
use crate::edge::{Edge, Rule};
use crate::peer::{EdgeEnd, Symbol};
use crate::policy::{Allowed, Policy, Reach, Uncovered};

/// The most places that the evidence of a rule names.
const MAX_PLACES: usize = 4;

/// Some rules of a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rules {
    /// All of them.
    All,
    /// Those that its boundary has for all pods.
    OfBoundary,
}

/// The workload of a policy; `None` if a proposal cannot name it, as for the pods of operators.
pub fn target(policy: &Policy<'_>) -> Option<TargetRef> {
    policy.target()
}

/// A policy of [`Derivation::proposals`] as a new proposal, if it has a [`target`].
pub fn object(
    derivation: &Derivation<'_>,
    policy: &Policy<'_>,
) -> Option<WorkloadNetworkPolicyProposal> {
    Some(merge_proposal(None, &declared(derivation, policy)?))
}

/// What a policy of [`Derivation::proposals`] declares, if it has a [`target`].
pub fn declared(derivation: &Derivation<'_>, policy: &Policy<'_>) -> Option<Declared> {
    Some(Declared {
        namespace: policy.workload.id.namespace.to_string(),
        name: policy.name(),
        target: target(policy)?,
        direction: policy.direction,
        selector: render::selector(&policy.workload.selector),
        rules: policy.allowed.iter().flat_map(rules).collect(),
        uncovered: policy
            .uncovered
            .iter()
            .map(|item| uncovered(derivation, policy, item))
            .collect(),
    })
}

/// The evidence for the rules of any policy, each entry with the peer of its rule.
pub fn evidence<'a>(
    policy: &'a Policy<'_>,
    rules: Rules,
) -> impl Iterator<Item = (&'a Target, RuleEvidence)> {
    let all = policy.allowed.iter();
    let all = all.filter(move |allowed| rules == Rules::All || allowed.reach != Reach::Workload);
    all.flat_map(|allowed| entries(allowed).into_iter().map(|entry| (&allowed.target, entry)))
}

fn rules(allowed: &Allowed<'_>) -> Vec<DeclaredRule> {
    let is_extended = matches!(allowed.target, Target::Extended(_));
    let Some(peers) = target_peers(&allowed.target).or(is_extended.then(Vec::new)) else {
        return Vec::new();
    };
    let rule = |evidence| DeclaredRule { peer: peers.first().cloned(), evidence };
    entries(allowed).into_iter().map(rule).collect()
}

fn entries(allowed: &Allowed<'_>) -> Vec<RuleEvidence> {
    let Allowed { edge, peer, target, .. } = allowed;
    let is_extended = matches!(target, Target::Extended(_));
    let provenance = match peer {
        _ if edge.is_hint() => Provenance::Hint,
        EdgeEnd::Symbol(Symbol::Dns | Symbol::ApiServer) => Provenance::Infrastructure,
        _ => Provenance::Declared,
    };
    let mut reference = reference(peer);
    let mut selector = None;
    match target {
        Target::Pods(namespace, pods) => {
            reference.namespace = Some(namespace.to_string());
            selector = Some(render::selector(pods));
        }
        Target::Block(block) => {
            (reference.namespace, reference.address) = (None, Some(address(block)));
        }
        Target::Extended(target) => reference = extended::evidence_peer(target, &reference),
        Target::AllPods
        | Target::Internet
        | Target::Anywhere
        | Target::Entity(_)
        | Target::DomainName(_) => {}
    }
    let ports: Vec<_> = match (edge.port, &edge.destination) {
        (Some(port), _) => vec![(port.protocol, Some(port))],
        (None, EdgeEnd::Symbol(Symbol::ApiServer)) if is_extended => {
            crate::Port::API_SERVER.map(|port| (port.protocol, Some(port))).to_vec()
        }
        (None, _) => netenf_policy::Protocol::ALL.map(|protocol| (protocol, None)).to_vec(),
    };
    let entry = |(protocol, port): (_, Option<crate::Port>)| RuleEvidence {
        end_port: port.and_then(crate::Port::end),
        selector: selector.clone(),
        declared_by: places(edge),
        ..RuleEvidence::new(
            reference.clone(),
            port.map(|port| port.first),
            render::protocol(protocol),
            provenance,
        )
    };
    ports.into_iter().map(entry).collect()
}

fn uncovered(
    derivation: &Derivation<'_>,
    policy: &Policy<'_>,
    item: &Uncovered<'_>,
) -> UncoveredPeer {
    let Uncovered { edge, peer, reason } = item;
    let mut reference = reference(peer);
    // With a selector, `allow` can add the rule.
    let selector = match peer {
        EdgeEnd::Workload(id) => Some(&derivation.workloads[id])
            .filter(|it| !it.is_host_network)
            .map(|it| it.selector.clone()),
        EdgeEnd::Symbol(Symbol::Dns) => {
            reference.namespace = Some(cluster_dns::NAMESPACE.to_owned());
            Some(cluster_dns::most_usual_selector())
        }
        other => other.pods().map(|(_, selector)| selector),
    };
    let origin = if edge.is_hint() { "hint, guessed from" } else { "declared by" };
    let identity = format!(
        "{}/{} {peer} {:?}",
        policy.workload.id.namespace,
        policy.name(),
        edge.port.map(|it| it.to_string())
    );
    UncoveredPeer {
        id: item_id(&identity),
        peer: reference,
        port: edge.port.map(|port| port.first),
        selector: selector.as_ref().filter(|it| !Selector::is_empty(it)).map(render::selector),
        protocol: edge.port.map_or(Protocol::Tcp, |port| render::protocol(port.protocol)),
        reason: *reason,
        extended_peer: None,
        count: 0,
        first_seen: None,
        last_seen: None,
        notes: places(edge).iter().take(1).map(|place| format!("{origin} {place}")).collect(),
        accepted: false,
    }
}

fn places(edge: &Edge) -> Vec<String> {
    let place = |evidence: &crate::Evidence| match evidence.rule {
        Rule::Dns | Rule::Replicas | Rule::Operand => {
            format!("{} ({})", evidence.object, <&str>::from(evidence.rule))
        }
        _ => evidence.field(),
    };
    let mut places: Vec<String> = edge.evidence.iter().map(place).collect();
    places.dedup();
    places.truncate(MAX_PLACES);
    places
}

/// The peer as learning describes it.
fn reference(peer: &EdgeEnd) -> PeerRef {
    let of_kind = |kind: &str| PeerRef { kind: Some(kind.to_owned()), ..PeerRef::default() };
    match peer {
        EdgeEnd::Workload(id) => PeerRef {
            namespace: Some(id.namespace.to_string()),
            name: Some(id.name.to_string()),
            ..of_kind(&id.kind)
        },
        EdgeEnd::Pods(namespace, labels) if labels.is_empty() => PeerRef {
            namespace: Some(namespace.to_string()),
            name: Some(namespace.to_string()),
            ..of_kind("Namespace")
        },
        EdgeEnd::Pods(namespace, labels) => {
            let name = Some(crate::peer::describe_labels(labels));
            PeerRef { namespace: Some(namespace.to_string()), name, ..of_kind("Pods") }
        }
        EdgeEnd::AllPods => of_kind(ALL_PODS),
        EdgeEnd::World => of_kind("External"),
        EdgeEnd::Block(block) => PeerRef { address: Some(address(block)), ..of_kind("External") },
        EdgeEnd::DomainName(name) => PeerRef { names: vec![name.clone()], ..of_kind("External") },
        EdgeEnd::Unknown(unknown) => {
            PeerRef { name: Some(unknown.name().to_owned()), ..of_kind("Unknown") }
        }
        EdgeEnd::Symbol(symbol) => of_kind(match symbol {
            Symbol::Dns => "Dns",
            Symbol::ApiServer | Symbol::WebhookClients => "ApiServer",
            Symbol::Nodes => "Node",
            Symbol::Monitoring => "Monitoring",
            Symbol::IngressController | Symbol::CiliumIngress => "IngressController",
            Symbol::NodePortClients => "NodePort",
            Symbol::InternalClients => "LoadBalancer",
        }),
    }
}

/// A network, or its only address.
fn address(block: &ipnet::IpNet) -> String {
    if block.prefix_len() == block.max_prefix_len() {
        block.addr().to_string()
    } else {
        block.to_string()
    }
}
