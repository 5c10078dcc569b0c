//! Finds what the agent has seen of running workloads, and what their derived policies would block.

use std::collections::BTreeSet;

use netenf_api::{Backend, GROUP, Mode, VERSION, WorkloadNetworkPolicy};
use netenf_derive::{Derivation, backend};
use netenf_loader::StateArgs;
use netenf_objects::object::parse_object;
use netenf_store::Resource;
use netenf_workflow::{Connection, PromoteRequest};
use serde::Deserialize as _;
use serde_json::{Value, json};

use crate::error::CommandError;
use crate::session::Session;

/// The undecided connections of the preflight, if the `written` policies of `derivation` are applied.
/// The other checks are about learned rules, and `derive` has its own.
pub fn undecided_if_applied(
    session: &Session,
    derivation: &Derivation<'_>,
    written: &[Value],
) -> Result<Vec<Connection>, CommandError> {
    let documents = if derivation.applications.is_empty() {
        backend::for_agent(&derivation.agent_policies(), Mode::Protect)
    } else {
        written.to_vec()
    };

    let mut traffic = session.expected_traffic(&StateArgs::default())?;
    let mut objects = Vec::new();
    for mut document in documents {
        let kind = document["kind"].as_str().unwrap_or_default().to_owned();
        if kind == "NetworkPolicy" {
            make_protecting(&mut document);
        }
        // The exceptions of a boundary may be policies of the network plugin.
        match WorkloadNetworkPolicy::deserialize(&document) {
            Ok(policy) => objects.push(Resource::from(policy)),
            Err(_) => {
                traffic.index.apply(parse_object(&kind, document).map_err(CommandError::failed)?);
            }
        }
    }
    // The manifests replace what these workloads declare now.
    traffic.declared.clear();
    traffic.unchecked.clear();

    let policies = Vec::from_iter(&objects);
    let request = PromoteRequest::default();
    let outcomes = netenf_workflow::check_before_force(session, &[], &policies, &request, &traffic);

    // A connection between two namespaces is in the outcomes of both.
    let undecided = outcomes.into_values().flat_map(|outcome| outcome.undecided);
    let mut ids = BTreeSet::new();
    Ok(undecided.filter(|connection| ids.insert(connection.id().to_owned())).collect())
}

/// Turns a NetworkPolicy into a `WorkloadNetworkPolicy` in protect mode.
fn make_protecting(document: &mut Value) {
    let spec = document["spec"].take();
    document["apiVersion"] = format!("{GROUP}/{VERSION}").into();
    document["kind"] = "WorkloadNetworkPolicy".into();
    document["spec"] = json!({
        "backend": Backend::Kubernetes,
        "mode": Mode::Protect,
        "direction": spec["policyTypes"][0],
        "kubernetes": spec,
    });
}
