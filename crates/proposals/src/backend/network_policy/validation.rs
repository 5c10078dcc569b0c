//! The spec of a `NetworkPolicy`, checked like `ValidateNetworkPolicySpec` of Kubernetes.

use std::net::IpAddr;

use ipnet::IpNet;
use k8s_openapi::api::networking::v1::{
    IPBlock, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec,
};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use netenf_objects::translation::{is_port_name, parse_cidr};

use crate::backend::findings::{Findings, InvalidField, quoted};

const PORT_NUMBER: &str = "a port from 1 to 65535";

pub(crate) fn validate(spec: &NetworkPolicySpec, path: &str, findings: &mut Findings) {
    if let Some(selector) = &spec.pod_selector {
        findings.selector(&format!("{path}.podSelector"), selector);
    }
    for (index, rule) in spec.ingress.iter().flatten().enumerate() {
        let path = format!("{path}.ingress[{index}]");
        validate_rule(&path, ("from", rule.from.as_ref()), rule.ports.as_ref(), findings);
    }
    for (index, rule) in spec.egress.iter().flatten().enumerate() {
        let path = format!("{path}.egress[{index}]");
        validate_rule(&path, ("to", rule.to.as_ref()), rule.ports.as_ref(), findings);
    }
    for (index, name) in spec.policy_types.iter().flatten().enumerate() {
        if !matches!(name.as_str(), "Ingress" | "Egress") || index > 1 {
            let path = format!("{path}.policyTypes[{index}]");
            findings.error(path, quoted(name), "Ingress, Egress or both, each once");
        }
    }
}

fn validate_rule(
    path: &str,
    (field, peers): (&str, Option<&Vec<NetworkPolicyPeer>>),
    ports: Option<&Vec<NetworkPolicyPort>>,
    findings: &mut Findings,
) {
    for (index, port) in ports.into_iter().flatten().enumerate() {
        validate_port(&format!("{path}.ports[{index}]"), port, findings);
    }
    for (index, peer) in peers.into_iter().flatten().enumerate() {
        validate_peer(&format!("{path}.{field}[{index}]"), peer, findings);
    }
}

pub(crate) fn validate_port(path: &str, port: &NetworkPolicyPort, findings: &mut Findings) {
    if let Some(protocol) = &port.protocol
        && !matches!(protocol.as_str(), "TCP" | "UDP" | "SCTP")
    {
        findings.error(format!("{path}.protocol"), quoted(protocol), "TCP, UDP or SCTP");
    }
    let is_number = |port: i32| (1..=65_535).contains(&port);
    match &port.port {
        Some(IntOrString::Int(first)) => {
            if !is_number(*first) {
                findings.error(format!("{path}.port"), first, PORT_NUMBER);
            }
            if let Some(last) = port.end_port.filter(|last| !is_number(*last)) {
                findings.error(format!("{path}.endPort"), last, PORT_NUMBER);
            } else if let Some(last) = port.end_port.filter(|last| last < first) {
                let expected = format!("at least the value of port, {first}");
                findings.error(format!("{path}.endPort"), last, expected);
            }
        }
        Some(IntOrString::String(name)) => {
            if !is_port_name(name) {
                let expected = "a port number without quotes, or a port name: up to 15 characters of a-z, 0-9 and single '-', with a letter";
                findings.error(format!("{path}.port"), quoted(name), expected);
            }
            if let Some(last) = port.end_port {
                findings.error(format!("{path}.endPort"), last, "no endPort beside a port name");
            }
        }
        None => {
            if let Some(last) = port.end_port {
                findings.error(format!("{path}.endPort"), last, "a port beside it");
            }
        }
    }
}

fn validate_peer(path: &str, peer: &NetworkPolicyPeer, findings: &mut Findings) {
    let NetworkPolicyPeer { ip_block, namespace_selector, pod_selector } = peer;
    let selectors = [("namespaceSelector", namespace_selector), ("podSelector", pod_selector)];
    for (field, selector) in selectors {
        if let Some(selector) = selector {
            findings.selector(&format!("{path}.{field}"), selector);
        }
    }
    let has_selector = namespace_selector.is_some() || pod_selector.is_some();
    match ip_block {
        Some(_) if has_selector => {
            findings.error(path.to_owned(), "an ipBlock with selectors", "either of them");
        }
        None if !has_selector => {
            findings.error(path.to_owned(), "empty", "an ipBlock or selectors");
        }
        Some(_) | None => {}
    }
    if let Some(block) = ip_block {
        validate_block(&format!("{path}.ipBlock"), block, findings);
    }
}

fn validate_block(path: &str, block: &IPBlock, findings: &mut Findings) {
    let range = validate_cidr(format!("{path}.cidr"), &block.cidr, findings);
    for (index, text) in block.except.iter().flatten().enumerate() {
        let path = format!("{path}.except[{index}]");
        let except = validate_cidr(path.clone(), text, findings);
        if let (Some(range), Some(except)) = (range, except)
            && (!range.contains(&except) || range == except)
        {
            findings.error(path, quoted(text), format!("a smaller network within {range}"));
        }
    }
}

/// Parses a CIDR; the result has no bits after its prefix.
fn validate_cidr(path: String, text: &str, findings: &mut Findings) -> Option<IpNet> {
    let Some(range) = parse_cidr(text) else {
        let example = match text.parse::<IpAddr>() {
            Ok(address) => IpNet::from(address).to_string(),
            Err(_) => "203.0.113.0/24 or 2001:db8::/32".to_owned(),
        };
        findings.error(path, quoted(text), format!("a CIDR such as {example}"));
        return None;
    };
    let network = range.trunc();
    if range != network {
        let expected =
            format!("{network}; older API servers read it so, and newer ones may refuse it");
        findings.warnings.push(InvalidField { path, value: quoted(text), expected });
    }
    Some(network)
}
