//! Reads a form as any other manifest is read, and has the evaluator compare it with its sources.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_analysis::reachability::same_verdicts::find_difference;
use netenf_api::metadata::EXPORTED_LABEL;
use netenf_objects::object::parse_object;
use netenf_objects::{Index, Plugin};
use netenf_policy::{PodSet, Policy};
use netenf_proposals::native_policy::NativePolicyKind;
use serde_json::Value;

use crate::error::FormError;
use crate::read;

/// Fails unless `text` decides as the `sources` do, for all pods of `subjects`.
pub(crate) fn compare(
    sources: &[&Value],
    text: &str,
    subjects: &[PodSet],
) -> Result<(), FormError> {
    let written = netenf_patch::yaml::objects(text)
        .map_err(|error| FormError::NotCompared(error.to_string()))?;
    let written: Vec<_> = written.iter().map(|(_, document)| document).collect();

    // Cilium ignores some labels and addresses, so the other kinds are also compared without it.
    let mut plugins = vec![None];
    if sources.iter().chain(&written).any(|document| is_of_cilium(document)) {
        plugins.push(Plugin::named("cilium"));
    }

    for plugin in plugins {
        let (index, old) = translate(sources, plugin)?;
        let (_, new) = translate(&written, plugin)?;
        for pods in subjects {
            let difference = find_difference(&index, [&old, &new], pods)
                .map_err(|error| FormError::NotCompared(error.to_string()))?;
            if let Some(difference) = difference {
                return Err(FormError::OtherVerdict(difference.to_string()));
            }
        }
    }
    Ok(())
}

/// The policies as `plugin` evaluates them. Fails if one of them would not count.
pub(crate) fn translate(
    documents: &[&Value],
    plugin: Option<Plugin>,
) -> Result<(Index, Vec<Arc<Policy>>), FormError> {
    let documents: Vec<_> =
        documents.iter().filter(|document| plugin.is_some() || !is_of_cilium(document)).collect();

    let mut index = Index::default();
    for document in &documents {
        let object = read::object(document);
        // The index leaves an exported AuthorizationPolicy to the policy that it was written for.
        let mut document = (**document).clone();
        if let Some(Value::Object(labels)) = document.pointer_mut("/metadata/labels") {
            labels.remove(EXPORTED_LABEL);
        }
        let parsed = parse_object(&object.kind, document);
        index.apply(parsed.map_err(|cause| FormError::NotCompared(format!("{object}: {cause}")))?);
    }
    index.assume(plugin, None);

    let policies = index.policies_with([]);
    let evaluated: BTreeSet<_> = policies.iter().map(|policy| policy.object.whole()).collect();
    let mut objects = documents.iter().map(|document| read::object(document));
    if let Some(missing) = objects.find(|object| !evaluated.contains(object)) {
        return Err(FormError::NotCompared(format!("{missing} cannot be evaluated")));
    }
    Ok((index, policies))
}

fn is_of_cilium(document: &Value) -> bool {
    document["kind"] == NativePolicyKind::CiliumNetworkPolicy.as_str()
}
