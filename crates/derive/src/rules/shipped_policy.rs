//! NetworkPolicies among the manifests. Policies add up, so theirs allow traffic whatever is derived,
//! and the pods that they name are hints.

use netenf_analysis::shared_rule;
use netenf_api::Direction;
use netenf_api::metadata::DERIVED_LABEL;
use netenf_objects::Index;
use netenf_objects::object::parse_object;
use netenf_proposals::render;
use serde_json::Value;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, parse_block};
use crate::port::{Port, protocol_of};
use crate::workload::{Origin, Workload};

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    let is_shipped = |policy: &&Document| {
        policy.is("networking.k8s.io", "NetworkPolicy")
            && policy.value["metadata"]["labels"][DERIVED_LABEL].is_null()
    };
    for policy in inventory.of_kind("NetworkPolicy").filter(is_shipped) {
        let selector = policy.value.selector("spec.podSelector").unwrap_or_default();
        let subjects = inventory.workloads_in(&policy.namespace);
        let subjects: Vec<_> =
            subjects.filter(|own| own.is_managed && selector.matches(&own.labels)).collect();
        let sides = [
            (Direction::Ingress, "spec.ingress[]", "from"),
            (Direction::Egress, "spec.egress[]", "to"),
        ];
        for (direction, rules, field) in sides.into_iter().filter(|_| !subjects.is_empty()) {
            for (position, (path, rule)) in policy.value.all(rules).into_iter().enumerate() {
                if !(selector.is_empty() && is_shared(inventory, policy, direction, position)) {
                    report_wide(compiler, policy, rule, field);
                }
                // A rule for a whole namespace says little about one of its workloads.
                if selector.is_empty() {
                    continue;
                }
                let evidence = Evidence::new(Rule::ShippedPolicy, policy, path).into_hint();
                for peer in rule.items(field).iter().flat_map(|peer| pods(inventory, policy, peer))
                {
                    for subject in &subjects {
                        let own = EdgeEnd::Workload(subject.id.clone());
                        let ends = if direction == Direction::Ingress {
                            (&peer, &own)
                        } else {
                            (&own, &peer)
                        };
                        add_hints(compiler, ends, rule, &evidence);
                    }
                }
            }
        }
    }
}

/// Whether the rule at `position` allows only DNS or scrapes, and does so for all pods.
fn is_shared(
    inventory: &Inventory<'_>,
    policy: &Document,
    direction: Direction,
    position: usize,
) -> bool {
    let Ok(mut object) = parse_object(policy.kind(), policy.value.clone()) else { return false };
    object.set_default_namespace(&policy.namespace);
    let direction = render::learned_direction(direction);
    Index::of([object]).policies().any(|model| {
        let rule = model.rules(direction).and_then(|rules| rules.get(position));
        rule.is_some_and(|rule| shared_rule::is_shared(&inventory.index, model, direction, rule))
    })
}

fn report_wide(compiler: &mut Compiler<'_, '_>, policy: &Document, rule: &Value, field: &str) {
    let peers = rule.items(field);
    let wide = peers.iter().find_map(|peer| match peer.text("ipBlock.cidr") {
        Some(block) => {
            parse_block(block).is_some_and(|block| block.prefix_len() == 0).then_some(block)
        }
        None => peer
            .selector("podSelector")
            .is_none_or(|pods| pods.is_empty())
            .then_some("whole namespaces"),
    });
    let Some(peer) = wide.or(peers.is_empty().then_some("anywhere")) else { return };
    let message = format!("it allows traffic {field} {peer}, whatever is derived");
    let finding =
        Finding::new(FindingKind::Broad, policy.describe(), message).with_risk(Risk::Opening);
    compiler.findings.insert(
        finding.about(format!("{field} {peer}"), "remove it if the derived policies are to decide"),
    );
}

/// The workloads that a peer names by labels, or else these labels in the policy's namespace.
fn pods(inventory: &Inventory<'_>, policy: &Document, peer: &Value) -> Vec<EdgeEnd> {
    let Some(selector) = peer.selector("podSelector").filter(|pods| !pods.is_empty()) else {
        return Vec::new();
    };
    let namespaces = peer.selector("namespaceSelector");
    let is_named = |workload: &&Workload<'_>| {
        let namespace = &workload.id.namespace;
        workload.origin != Origin::Service
            && selector.matches(&workload.labels)
            && namespaces.as_ref().map_or(*namespace == policy.namespace, |namespaces| {
                namespaces.matches(&inventory.namespaces[namespace])
            })
    };
    let named = inventory.workloads.values().filter(is_named);
    let named: Vec<_> = named.map(|workload| EdgeEnd::Workload(workload.id.clone())).collect();
    if named.is_empty() && namespaces.is_none() && selector.requirements.is_empty() {
        return vec![EdgeEnd::Pods(policy.namespace.clone(), selector.labels)];
    }
    named
}

fn add_hints(
    compiler: &mut Compiler<'_, '_>,
    (client, server): (&EdgeEnd, &EdgeEnd),
    rule: &Value,
    evidence: &Evidence,
) {
    let workload = if let EdgeEnd::Workload(id) = server {
        compiler.inventory.workloads.get(id)
    } else {
        None
    };
    let port = |entry: &Value| match Port::of_entry(entry, "port") {
        Some(port) => {
            Some(Port { last: entry.port("endPort").unwrap_or(0).max(port.first), ..port })
        }
        None => workload?.named_port(entry.text("port")?, protocol_of(entry)),
    };
    let ports: Vec<Option<Port>> = match (rule.items("ports"), workload) {
        ([], Some(workload)) => workload.ports.iter().map(|(_, port)| Some(*port)).collect(),
        ([], None) => vec![None],
        (entries, _) => entries.iter().filter_map(port).map(Some).collect(),
    };
    for port in ports {
        compiler.add(client, server, port, evidence);
    }
}
