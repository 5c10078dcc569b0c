//! Leaves the pods that other policies have closed out of a boundary, which would open them.

use std::collections::BTreeSet;

use netenf_analysis::boundary::closing_policies;
use netenf_api::Direction;
use netenf_api::metadata::{APPLICATION_LABEL, DERIVED_LABEL};
use netenf_objects::Index;
use netenf_objects::index::is_written_by_us;
use netenf_objects::object::parse_object;
use netenf_policy::{Layer, Policy, PolicyObject, Selector};
use netenf_proposals::render::learned_direction;

use crate::application::{Application, ClosedPods};
use crate::derivation::Derivation;
use crate::document::Document;
use crate::finding::{Finding, FindingKind};
use crate::inventory::workloads_in;
use crate::verdicts;
use crate::workload::Workload;

/// Finds the closed pods of each application among the policies of `documents`. `index` has the
/// other objects.
pub(super) fn leave_out<'a>(
    derivation: &mut Derivation<'_>,
    mut index: Index,
    documents: impl Iterator<Item = &'a Document>,
) {
    if derivation.applications.is_empty() {
        return;
    }

    let mut derived = BTreeSet::new();
    let others: Vec<_> =
        documents.filter(|document| is_other_policy(derivation, document)).collect();
    for document in others {
        match parse_object(document.kind(), document.value.clone()) {
            Ok(mut object) => {
                object.set_default_namespace(&document.namespace);
                index.apply(object);
            }
            Err(problem) => {
                let message = format!("{document} is not valid: {problem}");
                let finding = Finding::new(FindingKind::Invalid, document.place(), message);
                derivation.findings.push(finding);
            }
        }
        if !document.value["metadata"]["labels"][DERIVED_LABEL].is_null() {
            let Document { namespace, .. } = document;
            derived.insert(PolicyObject::namespaced(document.kind(), namespace, document.name()));
        }
    }

    let policies = index.policies_with([]);
    for position in 0..derivation.applications.len() {
        let application = &derivation.applications[position];
        let mut closed = Vec::new();
        for &direction in derivation.options.default_deny.directions() {
            let closing =
                closing_policies(&policies, &application.namespace, learned_direction(direction));
            for policy in closing.filter(|policy| policy.tier.layer == Layer::Network) {
                if is_left_to_agent(derivation, &index, application, policy, direction) {
                    continue;
                }
                let selectors = subjects(derivation, application, policy).into_iter();
                let policy = policy.object.whole();
                closed.extend(selectors.map(|pods| ClosedPods {
                    policy: policy.clone(),
                    direction,
                    pods,
                }));
            }
        }
        derivation.applications[position].closed = closed;
    }

    let findings = closed_applications(derivation, &derived);
    derivation.findings.extend(findings);
    derivation.findings.sort();
}

fn is_other_policy(derivation: &Derivation<'_>, document: &Document) -> bool {
    let kind = document.kind();
    // What the agent writes beside a NetworkPolicy closes no further pod.
    let is_companion = kind != "NetworkPolicy" && is_written_by_us(&document.value);
    kind.ends_with("NetworkPolicy")
        && kind != "WorkloadNetworkPolicy"
        && derivation.managed_namespaces.contains(&document.namespace)
        && document.value["metadata"]["labels"][APPLICATION_LABEL].is_null()
        && !is_companion
}

/// Whether the policy is a promoted one whose pods have a label of their own. The agent excludes
/// them by that label, and takes them back when the policy is demoted.
fn is_left_to_agent(
    derivation: &Derivation<'_>,
    index: &Index,
    application: &Application,
    policy: &Policy,
    direction: Direction,
) -> bool {
    let promoted = || {
        let all = index.promoted_policies(&application.namespace);
        all.filter(|promoted| promoted.rules(learned_direction(direction)).is_some())
    };
    let is_of_promoted = |workload: &Workload<'_>| {
        promoted().any(|promoted| promoted.subject.pods.matches(&workload.labels))
    };
    let sets_apart = |(key, value): (&str, &str)| {
        workloads_in(&derivation.workloads, &application.namespace)
            .filter(|workload| workload.labels.value(key) == Some(value))
            .all(is_of_promoted)
    };
    promoted().any(|promoted| promoted.object == policy.object)
        && policy.subject.pods.labels.iter().any(sets_apart)
}

/// The selectors for those pods of `policy` that may belong to the application.
fn subjects(
    derivation: &Derivation<'_>,
    application: &Application,
    policy: &Policy,
) -> Vec<Selector> {
    let pods = &policy.subject.pods;
    let (selected, spared): (Vec<_>, Vec<_>) =
        workloads_in(&derivation.workloads, &application.namespace)
            .filter(|workload| !workload.is_host_network && pods.matches(&workload.labels))
            .partition(|workload| policy.selects(&verdicts::pod(derivation, workload)));

    // Cilium and Calico also select pods by what no label says, such as their account.
    let mut selectors = if spared.is_empty() {
        vec![pods.clone()]
    } else {
        selected.iter().map(|workload| workload.selector.clone()).collect()
    };
    selectors.retain(|pods| application.selectors.iter().any(|inside| inside.overlaps(pods)));
    selectors
}

/// The applications that get no boundary, if their new connections would then get no rule at all.
fn closed_applications(
    derivation: &Derivation<'_>,
    derived: &BTreeSet<PolicyObject>,
) -> Vec<Finding> {
    let directions = derivation.options.default_deny.directions();
    let has_no_boundary = derivation.applications.iter().all(|application| {
        directions
            .iter()
            .all(|direction| derivation.bounded_pods(application, *direction).is_empty())
    });

    let findings = derivation.applications.iter().filter_map(|application| {
        let mut closed = application.closed.iter();
        let policy =
            &closed.find(|closed| has_no_boundary || derived.contains(&closed.policy))?.policy;
        let message = format!(
            "policies such as {policy} select its pods already, so a boundary could only allow more; \
             add --scope workload, or first replace these policies"
        );
        let subject = format!("application {}/{}", application.namespace, application.name);
        Some(Finding::new(FindingKind::Isolated, subject, message))
    });
    findings.collect()
}
