//! Finds the exported workloads that the boundary of their application keeps open. Only the agent takes
//! them out of that boundary by itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_analysis::preflight::CheckName;
use netenf_api::WorkloadNetworkPolicy;
use netenf_objects::Index;
use netenf_store::Resource;
use serde_json::json;

use super::{Args, Form};
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::{escaped, report};
use crate::wiring::derivation::store::application_files;

/// Says how to take the workloads of `exported` out of these boundaries, and fails until the user has
/// accepted that step.
pub(super) fn check(
    global: &GlobalArgs,
    args: &Args,
    index: &Index,
    exported: impl Iterator<Item = WorkloadNetworkPolicy>,
) -> Result<(), CommandError> {
    let steps = find_steps(global, args.form, index, exported)?;
    for step in &steps {
        report(&escaped(step));
    }
    if steps.is_empty() || args.accept.contains(&CheckName::Open) {
        return Ok(());
    }
    Err(CommandError::negative(
        "nothing was exported: the policies alone would not close their workloads",
    )
    .with_hint("add --accept open, and then follow the steps above"))
}

fn find_steps(
    global: &GlobalArgs,
    form: Form,
    index: &Index,
    exported: impl Iterator<Item = WorkloadNetworkPolicy>,
) -> Result<Vec<String>, CommandError> {
    let mut by_namespace = BTreeMap::<String, Vec<_>>::new();
    for object in exported.map(Resource::from) {
        by_namespace.entry(object.key().namespace).or_default().push(object);
    }

    let mut steps = Vec::new();
    for (namespace, objects) in &by_namespace {
        if index.application_policies(namespace).next().is_some() {
            steps.extend(new_selectors(index, namespace, objects));
        } else if let Some(folder) = global.folder()
            && !application_files(folder, namespace)?.is_empty()
        {
            // Only the native form has the label by which derive knows the promoted workloads.
            let export =
                if form == Form::Native { "the export" } else { "an export in the native form" };
            steps.push(format!(
                "the policies of the applications in {namespace} keep these workloads open; without the agent, run derive with {export} as --cluster-state, and apply both"
            ));
        }
    }
    Ok(steps)
}

/// A step for each policy of an application that still selects the pods of `exported`.
fn new_selectors(index: &Index, namespace: &str, exported: &[Resource]) -> Vec<String> {
    let models = exported.iter().filter_map(Resource::translate);
    let models: Vec<_> = models.map(|(model, _)| Arc::new(model)).collect();

    let steps = index.application_policies(namespace).filter_map(|object| {
        let promoted = models.iter().chain(index.promoted_policies(namespace));
        let selector = index.updated_application_policy(object, promoted)?.spec?.pod_selector?;
        Some(format!(
            "{object} keeps these workloads open; without the agent, apply the export, wait until it is enforced, and set its podSelector to {}",
            json!(selector)
        ))
    });
    steps.collect()
}
