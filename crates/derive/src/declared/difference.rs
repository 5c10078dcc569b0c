//! Compares the manifests of a release with the deployed objects.
//!
//! Each change that can add pods or connections leads to declared connections, or is named as not
//! judged.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::NotJudged;
use netenf_analysis::unchecked::UncheckedKind;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_objects::translation::{PolicyKind, UnsupportedPolicy};
use netenf_policy::Direction;
use serde_json::Value;

use super::{Declarations, Declared, operand_pod, replicas};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::resource_kind::qualified_kind;
use crate::rules::unrendered::with_unknown_pods;
use crate::{Derivation, Document, EdgeEnd, Finding, Options, Origin, Rule, Unknown};

/// What the manifests of a release add to the deployed objects.
#[derive(Debug, Default)]
pub struct Applied {
    /// The connections of all objects.
    pub declared: Declared,
    /// The workloads that they change through other objects: those of operators and of autoscalers.
    pub workloads: BTreeSet<Workload>,
    /// The changes whose connections are not all among the declared ones.
    pub not_judged: Vec<NotJudged>,
}

/// How an object of the manifests differs from the deployed one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// Nothing shows that it is deployed.
    New,
    /// It sets a field to another value.
    Changed,
    /// It owns a deployed object, and was not read itself.
    NotCompared,
    Unchanged,
}

/// The namespace, kind and name of an object, and its API group.
type ObjectKey = (String, String);

impl Declarations {
    /// Applies these manifests to the `running` objects. `index` has the objects of both, and gets the
    /// workloads that operators will create.
    pub fn apply_release(mut self, running: Self, index: &mut Index) -> Applied {
        let objects = self.documents.objects.iter();
        let custom = objects.filter(|object| object.group().contains('.'));
        let changes: BTreeMap<_, _> = custom
            .map(|object| (key(object), running.change_to(object)))
            .filter(|(_, change)| *change != Change::Unchanged)
            .collect();
        let mut not_judged = self.unknown_changes(&changes);
        let growing = replicas::find_growing(&self, &running);

        self.lacks_settings = running.lacks_settings;
        self.apply_to(running);
        self.grow(growing);
        for workload in self.growing.keys() {
            index.expect_replica(workload);
        }

        let mut operands = BTreeSet::new();
        let needs_derivation = !changes.is_empty() || !self.growing.is_empty();
        if let Some(derivation) = needs_derivation.then(|| self.derivation()).flatten() {
            not_judged.extend(replicas_without_ports(&derivation, &self.growing));
            for operand in derivation.workloads.values() {
                let Some(change) = changes.get(&key(operand.document)) else { continue };
                if operand.origin != Origin::Operand || operand.is_host_network {
                    continue;
                }
                let workloads = expect_operand(operand, *change, index);
                if !workloads.is_empty() {
                    not_judged.extend(gaps_of_operand(&derivation, &operand.id));
                }
                operands.extend(workloads);
            }
        }

        let declared = self.to_expected(index);
        not_judged.extend(calls_without_rules(&declared, &operands));
        not_judged.sort();
        not_judged.dedup();

        let mut workloads = operands;
        workloads.extend(self.growing.into_keys().filter(|workload| index.has_workload(workload)));
        Applied { declared, workloads, not_judged }
    }

    /// The API version, the kind and the namespace of the custom resources and autoscalers.
    pub fn custom_kinds(&self) -> BTreeSet<(&str, &str, &str)> {
        let objects = self.documents.objects.iter();
        objects
            .filter(|object| object.group().contains('.') || replicas::is_autoscaler(object))
            .filter_map(|object| {
                Some((object.value.text("apiVersion")?, object.kind(), &*object.namespace))
            })
            .collect()
    }

    /// Adds those of the `listed` objects that the `manifests` replace.
    pub fn add_replaced(&mut self, mut listed: Self, manifests: &Self) {
        listed.documents.objects.retain(|object| manifests.version_of(object).is_some());
        self.documents.add_running(listed.documents);
    }

    /// How `object` differs from its version among these.
    pub(super) fn change_to(&self, object: &Document) -> Change {
        let Some(deployed) = self.version_of(object) else {
            return if self.has_dependent_of(object) { Change::NotCompared } else { Change::New };
        };
        let is_same = ["spec", "metadata.annotations"]
            .into_iter()
            .all(|field| is_part_of(object.value.at(field), deployed.value.at(field)));
        if is_same { Change::Unchanged } else { Change::Changed }
    }

    /// Whether one of these names `owner` as its owner. Saved objects seldom include custom resources.
    fn has_dependent_of(&self, owner: &Document) -> bool {
        let objects = self.documents.objects.iter();
        let neighbors = objects.filter(|object| object.namespace == owner.namespace);
        neighbors.flat_map(|object| object.value.items("metadata.ownerReferences")).any(|named| {
            let version = named.text("apiVersion").unwrap_or_default();
            named["kind"] == owner.kind()
                && named["name"] == owner.name()
                && version.split('/').next() == Some(owner.group())
        })
    }

    /// The objects that are new or may have changed, and whose pods or rules nothing describes.
    fn unknown_changes(&self, changes: &BTreeMap<ObjectKey, Change>) -> Vec<NotJudged> {
        let mut found = Vec::new();
        let inventory = Inventory::new(&self.documents.objects, &[], &Options::default());
        for object in with_unknown_pods(&inventory, &self.namespace) {
            let kind = qualified_kind(object);
            let reason = format!("the pods and connections of the kind {kind} are unknown");
            let unknown = NotJudged::new(object.describe(), reason);
            match changes.get(&key(object)) {
                Some(Change::New) => found.push(NotJudged { new_kind: Some(kind), ..unknown }),
                Some(Change::Changed) => found.push(unknown),
                Some(Change::NotCompared) => {
                    let reason = format!(
                        "the deployed version was not read; get permission to list {kind}, or add it to the saved cluster state"
                    );
                    found.push(NotJudged { reason, ..unknown });
                }
                Some(Change::Unchanged) | None => {}
            }
        }

        for object in &self.documents.objects {
            let is_unevaluated = PolicyKind::of_document(&object.value).is_none()
                && UnsupportedPolicy::read(&object.value).is_some();
            if is_unevaluated && changes.contains_key(&key(object)) {
                let reason = format!("the kind {} is not evaluated", qualified_kind(object));
                found.push(NotJudged::new(object.describe(), reason));
            }
        }
        found
    }
}

fn key(object: &Document) -> ObjectKey {
    (object.describe(), object.group().to_owned())
}

/// Whether `deployed` has all that `wanted` sets. The API server and operators add defaults, and drop
/// empty values.
fn is_part_of(wanted: &Value, deployed: &Value) -> bool {
    match (wanted, deployed) {
        (Value::Null, _) | (Value::Bool(false), Value::Null) => true,
        (Value::String(text), Value::Null) => text.is_empty(),
        (Value::Array(items), Value::Null) => items.is_empty(),
        (Value::Object(fields), _) => {
            fields.iter().all(|(name, value)| is_part_of(value, &deployed[name]))
        }
        (Value::Array(items), Value::Array(others)) => {
            items.len() == others.len()
                && items.iter().zip(others).all(|(item, other)| is_part_of(item, other))
        }
        (_, _) => wanted == deployed,
    }
}

/// Adds the workload of `operand` to `index` unless its pods run. Returns the workloads whose
/// connections the `change` may affect.
fn expect_operand(
    operand: &crate::Workload<'_>,
    change: Change,
    index: &mut Index,
) -> Vec<Workload> {
    let mut running = index.selected_by(&operand.id.namespace, &operand.selector);
    if running.is_empty() {
        let pod = operand_pod(operand, index);
        index.expect_selected_workload(operand.id.clone(), operand.selector.clone(), &pod);
        return vec![operand.id.clone()];
    }

    // An operator's Jobs come and go, and are no part of the release.
    running.retain(|workload| !workload.is_short_lived());
    if replicas::asks_for_several(operand.document.value.at("spec")) {
        for workload in &running {
            index.expect_replica(workload);
        }
    }
    if change == Change::Changed { running } else { Vec::new() }
}

/// What `derive` leaves open about the pods of an operand, and its ranges of ports.
fn gaps_of_operand(derivation: &Derivation<'_>, operand: &Workload) -> Vec<NotJudged> {
    let end = EdgeEnd::Workload(operand.clone());
    let findings = findings_about(derivation, operand)
        .filter(|finding| finding.kind.is_grave() && !finding.lacks_client)
        .map(|finding| finding.message.clone());

    // A question is about one port.
    let ranges = derivation
        .edges
        .iter()
        .filter(|edge| edge.destination == end && edge.has_rule(Rule::Operand))
        .filter_map(|edge| edge.port.filter(|port| port.end().is_some()))
        .map(|range| format!("only the first port of {range} is checked; add a rule for the rest"));

    findings.chain(ranges).map(|reason| NotJudged::new(qualified_name(operand), reason)).collect()
}

/// The growing workloads that do not say on which port their replicas could call each other.
fn replicas_without_ports(
    derivation: &Derivation<'_>,
    growing: &BTreeMap<Workload, replicas::Growth>,
) -> Vec<NotJudged> {
    let lacks_ports = |workload: &&Workload| {
        findings_about(derivation, workload).any(|finding| finding.item == Unknown::Replicas.name())
    };
    let reason = "it gets more replicas and declares no port, so they cannot reach each other";
    let workloads = growing.keys().filter(lacks_ports);
    workloads.map(|workload| NotJudged::new(qualified_name(workload), reason)).collect()
}

fn findings_about<'a>(
    derivation: &'a Derivation<'_>,
    workload: &Workload,
) -> impl Iterator<Item = &'a Finding> + use<'a> {
    let subject = EdgeEnd::Workload(workload.clone()).to_string();
    derivation.findings.iter().filter(move |finding| finding.subject == subject)
}

/// The calls to `operands` from clients that no question can name, such as all nodes.
fn calls_without_rules(declared: &Declared, operands: &BTreeSet<Workload>) -> Vec<NotJudged> {
    let calls = declared.unchecked.iter().filter(|call| {
        call.kind == UncheckedKind::Incomplete
            && call.direction == Direction::Ingress
            && operands.contains(&call.workload)
    });
    calls
        .map(|call| {
            let reason = format!("the client of {} is no single known workload", call.text);
            NotJudged::new(qualified_name(&call.workload), reason)
        })
        .collect()
}
