//! The order in which objects are applied, so that no pod runs without its policies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_api::GROUP;
use netenf_api::metadata::{SCHEDULING_GATE, WAIT_FOR_ANNOTATION};
use netenf_objects::Language;
use serde_json::{Value, json};

use crate::backend::default_deny;
use crate::derivation::Derivation;
use crate::document::Document;
use crate::edge::Rule;
use crate::json::Fields as _;
use crate::peer::WorkloadId;
use crate::workload::{Origin, Workload};

/// The parts of the order, first to last.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// Namespaces and CRDs.
    Definitions,
    /// Default-deny for namespaces in which nothing runs yet.
    FirstDefaultDeny,
    /// The policies of workloads.
    Policies,
    /// What workloads need, such as Services, ConfigMaps, roles and certificates.
    Configuration,
    /// Workloads whose servers were applied before. The number counts from 1.
    Workloads(usize),
    /// Webhooks and aggregated APIs, which would refuse requests before their pods exist.
    Extensions,
    /// Objects of the new CRDs, which may need those.
    CustomResources,
    /// Default-deny for namespaces with running pods, whose rules exist by now.
    LastDefaultDeny,
}

/// An object to apply.
#[derive(Debug, Clone, PartialEq)]
pub struct Planned {
    /// Its namespace, unless its kind has none.
    pub namespace: Arc<str>,
    /// The object.
    pub value: Value,
}

/// The objects of each stage.
pub type Plan = BTreeMap<Stage, Vec<Planned>>;

/// Orders the manifests, `policies` and the default-deny policies.
pub fn plan(
    derivation: &Derivation<'_>,
    manifests: &[Document],
    policies: Vec<Value>,
    language: Language,
) -> Plan {
    let mut plan = Plan::new();
    let mut add = |stage, namespace: &str, value| {
        plan.entry(stage).or_default().push(Planned { namespace: namespace.into(), value });
    };
    for namespace in derivation.denied_namespaces() {
        let is_used =
            derivation.workloads.values().any(|it| it.is_running && it.id.namespace == *namespace);
        let stage = if is_used { Stage::LastDefaultDeny } else { Stage::FirstDefaultDeny };
        add(stage, namespace, default_deny(derivation, namespace, language));
    }
    for policy in policies {
        let namespace = policy.text("metadata.namespace").unwrap_or_default().to_owned();
        add(Stage::Policies, &namespace, policy);
    }
    let mut waves = BTreeMap::new();
    for (number, wave) in (1..).zip(self::waves(derivation)) {
        let own = wave.into_iter().filter(|workload| workload.origin == Origin::Manifest);
        waves.extend(own.map(|workload| (workload.id.clone(), number)));
    }
    let definitions = manifests.iter().filter(|it| it.kind() == "CustomResourceDefinition");
    let new_groups: BTreeSet<&str> =
        definitions.filter_map(|it| it.value.text("spec.group")).collect();
    for document in manifests.iter().filter(|document| is_applied(document)) {
        let id = WorkloadId {
            namespace: document.namespace.clone(),
            kind: document.kind().into(),
            name: document.name().into(),
        };
        let stage = waves
            .get(&id)
            .map_or_else(|| stage(document, &new_groups), |number| Stage::Workloads(*number));
        add(stage, &document.namespace, document.value.clone());
    }
    plan.entry(Stage::Configuration).and_modify(|objects| {
        objects.sort_by_key(|it| {
            it.value["kind"].as_str().is_some_and(|kind| kind.ends_with("Binding"))
        });
    });
    plan
}

/// Makes the pods of each workload wait until the agent has enforced its `WorkloadNetworkPolicies`.
pub fn add_scheduling_gates(plan: &mut Plan) {
    let mut names: BTreeMap<(Arc<str>, String), Vec<String>> = BTreeMap::new();
    for Planned { namespace, value } in plan.get(&Stage::Policies).into_iter().flatten() {
        let (target, name) =
            (value.at("spec.targetRef"), value.text("metadata.name").unwrap_or_default());
        names
            .entry((namespace.clone(), format!("{}/{}", target["kind"], target["name"])))
            .or_default()
            .push(name.to_owned());
    }
    for Planned { namespace, value } in plan.values_mut().flatten() {
        let key = (namespace.clone(), format!("{}/{}", value["kind"], value["metadata"]["name"]));
        let pointer = match value.text("kind") {
            // A pod that exists cannot get a gate.
            Some("Pod") => continue,
            Some("CronJob") => "/spec/jobTemplate/spec/template",
            _ => "/spec/template",
        };
        let (Some(names), Some(template)) = (names.get(&key), value.pointer_mut(pointer)) else {
            continue;
        };
        // The API server refuses a template of another shape, and names the field.
        let maps = ["", "/spec", "/metadata", "/metadata/annotations"];
        if !maps
            .iter()
            .filter_map(|it| template.pointer(it))
            .all(|it| it.is_object() || it.is_null())
        {
            continue;
        }
        let mut gates = template.items("spec.schedulingGates").to_vec();
        gates.retain(|gate| gate["name"] != SCHEDULING_GATE);
        gates.push(json!({"name": SCHEDULING_GATE}));
        template["spec"]["schedulingGates"] = gates.into();
        template["metadata"]["annotations"][WAIT_FOR_ANNOTATION] = names.join(",").into();
    }
}

/// Whether the object is a hook for a test, a failure, a rollback or a deletion, which would do harm
/// in an installation.
pub fn is_other_hook(document: &Document) -> bool {
    let lacks = |annotation, events: &[&str]| {
        document
            .annotation(annotation)
            .is_some_and(|list| !list.split(',').any(|it| events.contains(&it.trim())))
    };
    lacks(
        "helm.sh/hook",
        &["crd-install", "pre-install", "post-install", "pre-upgrade", "post-upgrade"],
    ) || lacks("argocd.argoproj.io/hook", &["PreSync", "Sync", "PostSync"])
}

fn is_applied(document: &Document) -> bool {
    !(is_other_hook(document)
        || document.is(GROUP, "NetworkIntent")
        || document.is(GROUP, "OperandTable"))
}

/// The workloads of the manifests in groups, servers before their clients. Workloads that need each
/// other are in one group.
pub fn waves<'a, 'b>(derivation: &'b Derivation<'a>) -> Vec<Vec<&'b Workload<'a>>> {
    let mut needs: BTreeMap<&WorkloadId, BTreeSet<&WorkloadId>> = BTreeMap::new();
    for workload in derivation.workloads.values().filter(|it| it.origin == Origin::Manifest) {
        needs.insert(&workload.id, BTreeSet::new());
    }
    let rules = [Rule::Address, Rule::Intent, Rule::Dns, Rule::Sidecar];
    for edge in derivation
        .edges
        .iter()
        .filter(|it| derivation.is_accepted(it) && rules.iter().any(|rule| it.has_rule(*rule)))
    {
        let servers = derivation.workloads_of(&edge.destination);
        let servers: Vec<_> =
            servers.into_iter().map(|it| &it.id).filter(|id| needs.contains_key(id)).collect();
        for client in derivation.workloads_of(&edge.source) {
            needs
                .entry(&client.id)
                .and_modify(|own| own.extend(servers.iter().filter(|id| ***id != client.id)));
        }
    }
    let mut waves = Vec::new();
    while !needs.is_empty() {
        let mut wave: BTreeSet<&WorkloadId> =
            needs.iter().filter(|(_, own)| own.is_empty()).map(|(id, _)| *id).collect();
        if wave.is_empty() {
            // The smallest such set is a cycle that needs nothing else.
            wave = needs
                .keys()
                .map(|id| reachable(&needs, id))
                .min_by_key(BTreeSet::len)
                .unwrap_or_default();
        }
        needs.retain(|id, own| {
            own.retain(|server| !wave.contains(server));
            !wave.contains(id)
        });
        waves.push(wave.into_iter().map(|id| &derivation.workloads[id]).collect());
    }
    waves
}

fn reachable<'a>(
    needs: &BTreeMap<&'a WorkloadId, BTreeSet<&'a WorkloadId>>,
    start: &'a WorkloadId,
) -> BTreeSet<&'a WorkloadId> {
    let (mut found, mut open) = (BTreeSet::from([start]), vec![start]);
    while let Some(id) = open.pop() {
        open.extend(needs[id].iter().filter(|server| found.insert(server)));
    }
    found
}

/// `new_groups` are the API groups whose CRDs are among the manifests.
fn stage(document: &Document, new_groups: &BTreeSet<&str>) -> Stage {
    match document.kind() {
        "Namespace" | "CustomResourceDefinition" => Stage::Definitions,
        "NetworkPolicy" | "CiliumNetworkPolicy" | "WorkloadNetworkPolicy" => Stage::Policies,
        "APIService" | "MutatingWebhookConfiguration" | "ValidatingWebhookConfiguration" => {
            Stage::Extensions
        }
        _ if new_groups.contains(document.group()) => Stage::CustomResources,
        _ => Stage::Configuration,
    }
}
