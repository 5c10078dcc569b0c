//! Finds what the agent has seen of running workloads, and what their derived policies would block.

use netenf_api::{Backend, GROUP, Mode, VERSION, WorkloadNetworkPolicy};
use netenf_derive::{Derivation, backend};
use netenf_objects::object::parse_object;
use netenf_store::Resource;
use netenf_workflow::PromoteRequest;
use netenf_workspace::Session;
use serde_json::{Value, json};

use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::wiring::derivation::gaps::{Check, Gap};
use crate::wiring::{StateArgs, refusal};

/// The undecided connections of the preflight. `written` are the policies that are applied.
pub(super) fn find_blocked(
    global: &GlobalArgs,
    derivation: &Derivation<'_>,
    written: &[Value],
) -> Result<Option<Gap>, CommandError> {
    if !derivation.workloads.values().any(|workload| workload.is_managed && workload.is_running) {
        return Ok(None);
    }
    let session = Session::open_if_installed(&global.workspace(), &mut Vec::new())?;
    let Some(session) = session.filter(|session| !session.listing().objects.is_empty()) else {
        return Ok(None);
    };
    let documents = if derivation.applications.is_empty() {
        backend::for_agent(&derivation.agent_policies(), Mode::Protect)
    } else {
        written.to_vec()
    };
    let mut traffic = session.expected_traffic(&StateArgs::default())?;
    let mut objects = Vec::new();
    for document in documents {
        // The exceptions of a boundary may be policies of the network plugin.
        match to_policy(document.clone()) {
            Some(policy) => objects.push(policy),
            None => {
                let kind = document["kind"].as_str().unwrap_or_default().to_owned();
                traffic.index.apply(parse_object(&kind, document).map_err(CommandError::failed)?);
            }
        }
    }
    // The manifests replace what these workloads declare now, and have checks of their own.
    traffic.declared.clear();
    traffic.unchecked.clear();

    let policies = Vec::from_iter(&objects);
    let request = PromoteRequest::default();
    let outcomes =
        netenf_workflow::check_before_force(&session, &[], &policies, &request, &traffic);
    let calls = refusal::merge(outcomes.values()).undecided.into_iter();
    let calls =
        calls.map(|call| format!("{} -> {} {}", call.client(), call.server(), call.ports()));
    let answer = "declare each that is needed in an intent";
    Ok(Gap::listing(Check::Blocked, "the derived policies deny recorded calls", calls, answer))
}

/// `None` for a policy of a network plugin.
fn to_policy(mut document: Value) -> Option<Resource> {
    if document["kind"] == "NetworkPolicy" {
        let spec = document["spec"].take();
        document["apiVersion"] = format!("{GROUP}/{VERSION}").into();
        document["kind"] = "WorkloadNetworkPolicy".into();
        document["spec"] = json!({"backend": Backend::Kubernetes, "mode": Mode::Protect, "direction": spec["policyTypes"][0], "kubernetes": spec});
    }
    serde_json::from_value::<WorkloadNetworkPolicy>(document).ok().map(Resource::from)
}
