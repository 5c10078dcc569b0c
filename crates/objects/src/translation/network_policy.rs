//! NetworkPolicies of `networking.k8s.io/v1`.

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_policy::{
    Direction, Namespaces, Peer, PodSet, Policy, PolicyObject, Port, PortMatch, PortRange,
    Protocol, Rule, Selector, Tier,
};

use super::cidr::parse_cidr;
use super::field::{Diagnostics, Problem};
use super::{policy_types, selector};
use crate::diagnostic::Diagnostic;

/// The effect of a peer that the API refuses.
const PEER_EFFECT: &str = "the peer matches nothing";
/// The effect of a port that the API refuses.
const PORT_EFFECT: &str = "the port matches nothing";

/// Translates the spec of the policy `namespace/name`; `kind` is the kind of its object.
pub fn network_policy(
    kind: &str,
    namespace: &str,
    name: &str,
    spec: &NetworkPolicySpec,
) -> (Policy, Vec<Diagnostic>) {
    let object = PolicyObject::namespaced(kind, namespace, name);
    let own_namespace = Namespaces::Named(namespace.into());
    let mut translator =
        Translator { diagnostics: Diagnostics::new(object.clone()), own_namespace };
    let pods = translator.subject(spec.pod_selector.as_ref());
    let isolates = translator.policy_types(spec);
    policy_types::check(spec, &mut translator.diagnostics);
    let has_subject = pods.is_some();
    let ingress = spec.ingress.iter().flatten().enumerate().map(|(index, rule)| {
        let path = format!("spec.ingress[{index}]");
        translator.rule(&path, Direction::Ingress, rule.from.as_deref(), rule.ports.as_deref())
    });
    let ingress: Vec<Rule> = ingress.filter(|_| has_subject).collect();
    let egress = spec.egress.iter().flatten().enumerate().map(|(index, rule)| {
        let path = format!("spec.egress[{index}]");
        translator.rule(&path, Direction::Egress, rule.to.as_deref(), rule.ports.as_deref())
    });
    let egress: Vec<Rule> = egress.filter(|_| has_subject).collect();
    let subject = PodSet { namespaces: translator.own_namespace, pods: pods.unwrap_or_default() };
    let policy = Policy {
        ingress: isolates.ingress.then_some(ingress),
        egress: isolates.egress.then_some(egress),
        ..Policy::new(object, Tier::NETWORK_POLICY, subject)
    };
    (policy, translator.diagnostics.into_diagnostics())
}

struct Translator {
    diagnostics: Diagnostics,
    own_namespace: Namespaces,
}

/// The directions that a policy isolates.
struct IsolatedDirections {
    ingress: bool,
    egress: bool,
}

// === impl Translator ===

impl Translator {
    fn report(&mut self, path: &str, what: String, effect: &str) {
        self.diagnostics.report(&Problem { path: path.to_owned(), what }, effect);
    }

    /// The pods that the policy applies to; an absent selector selects all. Returns `None` if the
    /// API refuses the selector: the policy then isolates every pod of the namespace and allows
    /// nothing.
    fn subject(&mut self, selector: Option<&LabelSelector>) -> Option<Selector> {
        let Some(selector) = selector else { return Some(Selector::default()) };
        match selector::parse("spec.podSelector", selector) {
            Ok(pods) => Some(pods),
            Err(problem) => {
                let effect = "the policy applies to every pod and allows nothing";
                self.diagnostics.report(&problem, effect);
                None
            }
        }
    }

    /// The directions that the policy isolates. Without `policyTypes` these are Ingress, and Egress
    /// if there are egress rules.
    fn policy_types(&mut self, spec: &NetworkPolicySpec) -> IsolatedDirections {
        let types = spec.policy_types.as_deref().unwrap_or_default();
        let has_egress = spec.egress.as_ref().is_some_and(|rules| !rules.is_empty());
        let mut isolates = IsolatedDirections {
            ingress: types.is_empty(),
            egress: types.is_empty() && has_egress,
        };
        for (index, one) in types.iter().enumerate() {
            match one.as_str() {
                "Ingress" => isolates.ingress = true,
                "Egress" => isolates.egress = true,
                other => {
                    let path = format!("spec.policyTypes[{index}]");
                    self.report(
                        &path,
                        format!("{other:?} is not known"),
                        "the policy isolates both directions",
                    );
                    isolates = IsolatedDirections { ingress: true, egress: true };
                }
            }
        }
        isolates
    }

    /// A rule. An empty or missing list of peers or ports matches all of them.
    fn rule(
        &mut self,
        path: &str,
        direction: Direction,
        peers: Option<&[NetworkPolicyPeer]>,
        ports: Option<&[NetworkPolicyPort]>,
    ) -> Rule {
        let field = match direction {
            Direction::Ingress => "from",
            Direction::Egress => "to",
        };
        let peers = peers.filter(|peers| !peers.is_empty()).map(|peers| {
            let translate = |(index, peer)| self.peer(&format!("{path}.{field}[{index}]"), peer);
            translate_each(peers, translate)
        });
        let ports = ports.filter(|ports| !ports.is_empty()).map(|ports| {
            let translate = |(index, port)| self.port(&format!("{path}.ports[{index}]"), port);
            translate_each(ports, translate)
        });
        Rule::accept(peers, ports)
    }

    fn peer(&mut self, path: &str, peer: &NetworkPolicyPeer) -> Option<Peer> {
        let NetworkPolicyPeer { ip_block, namespace_selector, pod_selector } = peer;
        match (ip_block, namespace_selector, pod_selector) {
            (Some(block), None, None) => self.block(&format!("{path}.ipBlock"), block),
            (Some(_), _, _) => {
                self.report(path, "has an ipBlock beside a selector".to_owned(), PEER_EFFECT);
                None
            }
            (None, None, None) => {
                self.report(path, "is empty".to_owned(), PEER_EFFECT);
                None
            }
            (None, namespaces, pods) => {
                let namespaces = self.selector(path, "namespaceSelector", namespaces.as_ref());
                let pods = self.selector(path, "podSelector", pods.as_ref());
                let namespaces =
                    namespaces.ok()?.map_or_else(|| self.own_namespace.clone(), Namespaces::Labels);
                Some(Peer::Pods(PodSet { namespaces, pods: pods.ok()?.unwrap_or_default() }))
            }
        }
    }

    /// A selector of a peer, if it has one. A selector that the API refuses is reported and
    /// returned as an error.
    fn selector(
        &mut self,
        path: &str,
        field: &str,
        selector: Option<&LabelSelector>,
    ) -> Result<Option<Selector>, Problem> {
        selector
            .map(|selector| selector::parse(&format!("{path}.{field}"), selector))
            .transpose()
            .inspect_err(|problem| self.diagnostics.report(problem, PEER_EFFECT))
    }

    fn block(&mut self, path: &str, block: &IPBlock) -> Option<Peer> {
        let range = self.range(&format!("{path}.cidr"), &block.cidr)?;
        let mut except = Vec::new();
        for (index, text) in block.except.iter().flatten().enumerate() {
            let path = format!("{path}.except[{index}]");
            let inner = self.range(&path, text)?;
            // The API requires each exception to be a proper part of the block.
            if !range.contains(&inner) || range == inner {
                self.report(&path, format!("{text:?} is not a part of {range}"), PEER_EFFECT);
                return None;
            }
            except.push(inner);
        }
        Some(Peer::block(range, except))
    }

    /// An address range without the bits after its prefix. API servers accept and ignore such bits,
    /// unless their validation is strict (feature gate `StrictIPCIDRValidation`).
    fn range(&mut self, path: &str, text: &str) -> Option<IpNet> {
        let Some(range) = parse_cidr(text) else {
            self.report(path, format!("{text:?} is not a CIDR"), PEER_EFFECT);
            return None;
        };
        if range != range.trunc() {
            let what =
                format!("{text:?} has bits after its prefix, which strict API servers refuse");
            self.report(path, what, &format!("it is read as {}", range.trunc()));
        }
        Some(range.trunc())
    }

    fn port(&mut self, path: &str, port: &NetworkPolicyPort) -> Option<Port> {
        let protocol = match port.protocol.as_deref().unwrap_or("TCP") {
            "TCP" => Protocol::Tcp,
            "UDP" => Protocol::Udp,
            "SCTP" => Protocol::Sctp,
            other => {
                let what = format!("{other:?} is not known");
                self.report(&format!("{path}.protocol"), what, PORT_EFFECT);
                return None;
            }
        };
        if let Some(IntOrString::String(name)) = &port.port
            && !is_port_name(name)
        {
            self.report(
                &format!("{path}.port"),
                format!("{name:?} is not a port name"),
                PORT_EFFECT,
            );
            return None;
        }
        let range = port_range(port);
        if range.is_none() {
            let what = "port and endPort are not a range".to_owned();
            self.report(path, what, PORT_EFFECT);
        }
        range.map(|range| Port::Protocol(PortMatch { protocol, range }))
    }
}

/// The ports of `port` and `endPort`. An `endPort` needs a numeric `port` that is not greater.
pub(super) fn port_range(port: &NetworkPolicyPort) -> Option<PortRange> {
    let number = |value: i32| u16::try_from(value).ok().filter(|port| *port > 0);
    match (&port.port, port.end_port) {
        (None, None) => Some(PortRange::Any),
        (Some(IntOrString::String(name)), None) => Some(PortRange::Named(name.as_str().into())),
        (Some(IntOrString::Int(first)), last) => number(*first)
            .zip(number(last.unwrap_or(*first)))
            .filter(|(first, last)| first <= last)
            .map(|(first, last)| PortRange::Numbers(first, last)),
        (None | Some(IntOrString::String(_)), Some(_)) => None,
    }
}

/// Whether the API accepts the text as a port name (RFC 6335, 5.1).
pub fn is_port_name(name: &str) -> bool {
    let is_known = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=15).contains(&name.len())
        && name.bytes().all(is_known)
        && name.bytes().any(|byte| byte.is_ascii_lowercase())
        && !name.contains("--")
        && !name.starts_with('-')
        && !name.ends_with('-')
}

/// Most lists have one item, for which `collect` would reserve the memory of four.
fn translate_each<'a, T, U>(
    items: &'a [T],
    translate: impl FnMut((usize, &'a T)) -> Option<U>,
) -> Vec<U> {
    let mut translated = Vec::with_capacity(items.len());
    translated.extend(items.iter().enumerate().filter_map(translate));
    translated
}

#[cfg(test)]
mod tests;
