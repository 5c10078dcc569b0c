//! Annotations with which Argo CD and Helm apply policies before workloads.

use serde_json::Value;

use super::DEFAULT_DENY;
pub use super::precedence::EARLY;
use super::precedence::{Precedence, SYNC_WAVE, is_early_hook, order_before};
use crate::derivation::Derivation;
use crate::json::Fields as _;
use crate::workload::Workload;

/// Later than the waves that people choose.
const LATE: i64 = 1000;

/// What applies the objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tool {
    /// Argo CD, which orders by sync waves.
    ArgoCd,
    /// Helm, also in a `HelmRelease` of Flux. It applies a NetworkPolicy before workloads itself.
    Helm,
}

/// Annotates `objects`, which are the policies and the default-deny policies.
///
/// Hooks run before the rest of a release. So each policy gets a copy that is a hook too, and is
/// removed after them. A copy with only the rules of the hooks would cut off the pods that run.
pub fn annotate(derivation: &Derivation<'_>, objects: &mut Vec<Value>, tool: Tool) {
    let has_hooks = derivation.workloads.values().any(is_hook);
    let order = first_order(derivation);
    let precedence = Precedence { argo_cd: tool == Tool::ArgoCd, helm: tool == Tool::Helm, order };

    let mut copies = Vec::new();
    for object in objects.iter_mut() {
        let name = object.text("metadata.name").unwrap_or_default().to_owned();
        if tool == Tool::ArgoCd {
            object["metadata"]["annotations"][SYNC_WAVE] =
                if name == DEFAULT_DENY { LATE } else { order }.to_string().into();
        }
        if has_hooks && name != DEFAULT_DENY {
            copies.push(hook_copy(object.clone(), &name, precedence));
        }
    }
    objects.append(&mut copies);
}

/// A weight before that of all hooks; `None` if no hook runs before the ordinary objects.
pub fn hook_weight(derivation: &Derivation<'_>) -> Option<i64> {
    derivation.workloads.values().any(is_hook).then(|| first_order(derivation))
}

fn first_order(derivation: &Derivation<'_>) -> i64 {
    let orders = derivation.workloads.values().map(|workload| order_before(workload.document));
    orders.fold(EARLY, i64::min)
}

fn is_hook(workload: &Workload<'_>) -> bool {
    is_early_hook(workload.document)
}

fn hook_copy(mut object: Value, name: &str, precedence: Precedence) -> Value {
    for (key, value) in precedence.annotations() {
        object["metadata"]["annotations"][key] = value.into();
    }
    object["metadata"]["name"] = format!("{name}-hook").into();
    object
}
