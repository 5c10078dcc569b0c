//! Names the declared calls to an API server whose address is not among the objects.

use std::collections::BTreeMap;

use netenf_learn::Workload;
use netenf_learn::wording::setting_name;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Policy};

use super::cluster::warning;
use super::{Certainty, Check, CheckName, DeclaredConnection};
use crate::endpoint::EndpointPattern;
use crate::query::qualified_name;

/// The text and the clients of each such call, by their namespace.
#[derive(Debug, Default)]
pub(super) struct UnknownApiServer(BTreeMap<String, Vec<(String, Vec<Endpoint>)>>);

impl UnknownApiServer {
    pub(super) fn new(index: &Index, declared: &[DeclaredConnection]) -> Self {
        let mut found = Self::default();
        if !index.api_server_endpoints().is_empty() {
            return found;
        }
        for call in declared {
            if call.server == EndpointPattern::ApiServer
                && call.certainty > Certainty::Possible
                && let EndpointPattern::Workload { namespace: Some(namespace), kind, name } =
                    &call.client
            {
                let client = Workload::new(namespace.as_str(), kind.as_str(), name.as_str());
                let text = format!(
                    "{}, declared in {}",
                    qualified_name(&client),
                    setting_name(&call.place)
                );
                let pods = index.endpoints_of(&client).unwrap_or_default();
                found.0.entry(namespace.clone()).or_default().push((text, pods));
            }
        }
        found
    }

    pub(super) fn check(&self, policy: &Policy) -> Option<Check> {
        policy.egress.as_ref()?;
        let calls = self.0.get(policy.object.key().0)?.iter();
        let own = calls.filter(|(_, pods)| pods.iter().any(|pod| policy.selects(pod)));
        let message =
            "clients of the API server, not checked without the EndpointSlice default/kubernetes";
        warning(CheckName::Unknown, message, own.map(|(text, _)| text.clone()).collect())
    }
}
