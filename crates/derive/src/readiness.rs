//! Decides from an object's status whether it has its effect.

use netenf_api::{ConditionReason, ConditionType};
use serde_json::Value;

/// How far an applied object is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Readiness {
    /// It has its effect.
    Ready,
    /// Its controller has not acted yet.
    Pending,
    /// It will have no effect, for this reason.
    Failed(String),
}

/// Objects without a status, such as a NetworkPolicy, are ready when they are stored.
pub fn of(object: &Value) -> Readiness {
    let status = &object["status"];
    let number = |value: &Value| value.as_i64().unwrap_or(0);
    let is_current =
        number(&status["observedGeneration"]) >= number(&object["metadata"]["generation"]);
    let has_all = |wanted: i64, fields: [&str; 2]| {
        is_current && fields.iter().all(|field| number(&status[field]) >= wanted)
    };
    let is_ready = match object["kind"].as_str().unwrap_or_default() {
        "CustomResourceDefinition" => condition(object, "Established") == Readiness::Ready,
        "CiliumNetworkPolicy" => return condition(object, "Valid"),
        "WorkloadNetworkPolicy" if is_current => return agent_answer(object),
        "WorkloadNetworkPolicy" => false,
        "Deployment" | "StatefulSet" => has_all(
            object["spec"]["replicas"].as_i64().unwrap_or(1),
            ["updatedReplicas", "availableReplicas"],
        ),
        "DaemonSet" => has_all(
            number(&status["desiredNumberScheduled"]),
            ["updatedNumberScheduled", "numberAvailable"],
        ),
        _ => true,
    };
    if is_ready { Readiness::Ready } else { Readiness::Pending }
}

fn agent_answer(policy: &Value) -> Readiness {
    let mut conditions = policy["status"]["conditions"].as_array().into_iter().flatten();
    if conditions.any(|condition| condition["reason"] == ConditionReason::WaitingForNodes.as_str())
    {
        return Readiness::Pending;
    }
    match (
        condition(policy, ConditionType::Ready.as_str()),
        condition(policy, ConditionType::Enforced.as_str()),
    ) {
        (Readiness::Ready, Readiness::Failed(message)) if policy["spec"]["mode"] == "protect" => {
            Readiness::Failed(message)
        }
        // Enforced stays Unknown if the agent does not know the network plugin.
        (ready, _) => ready,
    }
}

fn condition(object: &Value, type_: &str) -> Readiness {
    let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
    match conditions.find(|condition| condition["type"] == type_) {
        Some(condition) if condition["status"] == "True" => Readiness::Ready,
        Some(condition) if condition["status"] == "False" => {
            Readiness::Failed(condition["message"].as_str().unwrap_or_default().to_owned())
        }
        Some(_) | None => Readiness::Pending,
    }
}

#[cfg(test)]
mod tests;
