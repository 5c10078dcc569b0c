//! Prints derived policies in the compact form and in the Helm form.

use std::collections::{BTreeMap, BTreeSet};

use netenf_api::metadata::{APPLICATION_LABEL, DERIVED_LABEL};
use netenf_derive::backend::delivery;
use netenf_derive::backend::proposal::{self, Rules};
use netenf_derive::{Derivation, Policy};
use netenf_form::{Chart, Source, Surroundings, Workload};
use netenf_policy::PolicyObject;
use serde_json::Value;

use super::Args;
use crate::error::CommandError;
use crate::output::{print, report};
use crate::wiring::derivation::Inputs;
use crate::wiring::form;

/// The native `objects`, each with the workload and the evidence of its policy.
pub(super) fn sources(policies: &[Policy<'_>], objects: Vec<Value>) -> Vec<Source> {
    let by_name: BTreeMap<_, _> = policies
        .iter()
        .map(|policy| ((&*policy.workload.id.namespace, policy.name()), policy))
        .collect();

    let mut sources = Vec::new();
    for object in objects {
        let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default().to_owned();
        let namespace = text("namespace");
        // The exceptions of a boundary have this suffix.
        let name = text("name").trim_end_matches("-boundary").to_owned();
        let Some(policy) = by_name.get(&(&*namespace, name)) else {
            let is_boundary = !object["metadata"]["labels"][APPLICATION_LABEL].is_null();
            let mut source = Source::new(object, None);
            let members =
                policies.iter().filter(|policy| *policy.workload.id.namespace == namespace);
            for policy in members.filter(|_| is_boundary) {
                add_evidence(&mut source, policy, Rules::OfBoundary);
            }
            sources.push(source);
            continue;
        };

        let netenf_derive::Workload { id, labels, .. } = policy.workload;
        let workload = Workload {
            kind: id.kind.to_string(),
            name: id.name.to_string(),
            labels: labels.clone(),
        };
        let mut source = Source::new(object, Some(workload));
        add_evidence(&mut source, policy, Rules::All);
        sources.push(source);
    }
    sources
}

fn add_evidence(source: &mut Source, policy: &Policy<'_>, rules: Rules) {
    for (target, entry) in proposal::evidence(policy, rules) {
        source.add_evidence(policy.direction, target, &entry);
    }
}

pub(super) fn print_compact(inputs: &Inputs, sources: &[Source]) -> Result<(), CommandError> {
    let (derived, others) = known_policies(inputs);
    let beside = Surroundings { objects: others, ..Surroundings::default() };
    let manifests = netenf_form::compact(sources, &beside).map_err(|error| form::error(&error))?;

    print(&form::joined(&manifests))?;
    form::report_replaced(&among(sources, &derived), &manifests);
    Ok(())
}

pub(super) fn print_template(
    args: &Args,
    derivation: &Derivation<'_>,
    inputs: &Inputs,
    sources: &[Source],
) -> Result<(), CommandError> {
    if sources.is_empty() {
        report("there is no policy for a template");
        return Ok(());
    }

    let rendered = args.input.rendered();
    let chart = Chart {
        release: rendered.release().map(str::to_owned),
        has_all_workloads: rendered.chart_place().is_some() && !args.running,
        pods: derivation
            .workloads
            .values()
            .filter(|own| own.is_managed)
            .map(|own| own.labels.clone())
            .collect(),
        hook_weight: delivery::hook_weight(derivation),
    };
    let template = netenf_form::helm(sources, &chart).map_err(|error| form::error(&error))?;

    print(&template.text)?;
    form::report_template(&template);
    let (derived, _) = known_policies(inputs);
    form::report_replaced_by_template(&among(sources, &derived), &template);
    Ok(())
}

/// The policies in the cluster and in the manifests: those that were derived, and the others.
fn known_policies(inputs: &Inputs) -> (BTreeSet<PolicyObject>, BTreeSet<PolicyObject>) {
    let mut derived = BTreeSet::new();
    let mut others = BTreeSet::new();
    let documents = inputs.cluster.objects.iter().chain(&inputs.manifests.objects);
    for document in documents.filter(|document| document.kind().ends_with("NetworkPolicy")) {
        let object =
            PolicyObject::namespaced(document.kind(), &document.namespace, document.name());
        if document.value["metadata"]["labels"][DERIVED_LABEL].is_null() {
            others.insert(object);
        } else {
            derived.insert(object);
        }
    }
    (derived, others)
}

fn among(sources: &[Source], known: &BTreeSet<PolicyObject>) -> BTreeSet<PolicyObject> {
    sources.iter().map(Source::object).filter(|object| known.contains(object)).collect()
}
