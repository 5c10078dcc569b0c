//! Finds the declared calls whose server has no known address: the API server without its endpoints,
//! and servers whose address is in a Secret.

use std::collections::{BTreeMap, BTreeSet};

use netenf_learn::Workload;
use netenf_learn::wording::setting_name;
use netenf_objects::Index;
use netenf_policy::{Endpoint, Policy};
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;

use super::cluster::finding;
use super::{Certainty, Check, CheckName, DeclaredConnection};
use crate::endpoint::EndpointPattern;
use crate::query::qualified_name;
use crate::unchecked::UnreadAddress;

/// The calls to an API server whose address is not among the objects.
#[derive(Debug, Default)]
pub(super) struct UnknownApiServer(Calls);

/// The calls to addresses that were not read.
#[derive(Debug, Default)]
pub(super) struct UnreadAddresses(Calls);

/// The text and the clients of each call, by their namespace.
#[derive(Debug, Default)]
struct Calls(BTreeMap<String, Vec<(String, Vec<Endpoint>)>>);

impl UnknownApiServer {
    pub(super) fn new(index: &Index, declared: &[DeclaredConnection]) -> Self {
        let mut calls = Calls::default();
        if !index.api_server_endpoints().is_empty() {
            return Self(calls);
        }
        for call in declared {
            if call.server == EndpointPattern::ApiServer
                && call.certainty > Certainty::Possible
                && let EndpointPattern::Workload { namespace: Some(namespace), kind, name } =
                    &call.client
            {
                let client = Workload::new(namespace.as_str(), kind.as_str(), name.as_str());
                let place = setting_name(&call.place);
                let text = format!("{}, declared in {place}", qualified_name(&client));
                calls.add(index, &client, text);
            }
        }
        Self(calls)
    }

    pub(super) fn check(&self, policy: &Policy) -> Option<Check> {
        let message = "clients of the API server, whose addresses are unknown";
        let hint = "add the EndpointSlice default/kubernetes to the objects";
        Check::listing(CheckName::Unknown, message, self.0.restricted_by(policy), hint)
    }
}

impl UnreadAddresses {
    pub(super) fn new(index: &Index, unread: &[UnreadAddress]) -> Self {
        let mut calls = Calls::default();
        for UnreadAddress { workload, kind, name, variable, .. } in unread {
            // Only the name of a variable shows that it holds an address.
            let Some(variable) = variable else { continue };
            let text = format!("{}, {variable} from the {kind} {name}", qualified_name(workload));
            calls.add(index, workload, text);
        }
        Self(calls)
    }

    pub(super) fn check(&self, policy: &Policy) -> Option<Check> {
        let message = "settings that may hold an address, and that were not read";
        let allow = Subcommand::Allow.with(["--from", "CLIENT", "--to", "SERVER:PORT"]);
        let hint = advice![
            "to check them, add their manifests to --cluster-state; or give each server a rule with ",
            allow,
            ", and then add --accept secrets"
        ];
        let check = finding(CheckName::Secrets, message, self.0.restricted_by(policy))?;
        Some(Check { hint: Some(hint), ..check })
    }
}

impl Calls {
    fn add(&mut self, index: &Index, client: &Workload, text: String) {
        let pods = index.endpoints_of(client).unwrap_or_default();
        self.0.entry(client.namespace.to_string()).or_default().push((text, pods));
    }

    /// The texts of the calls whose clients have the egress rules of `policy`.
    fn restricted_by(&self, policy: &Policy) -> Vec<String> {
        let calls = self.0.get(policy.object.key().0).filter(|_| policy.egress.is_some());
        let calls = calls.into_iter().flatten();
        let selected = calls.filter(|(_, pods)| pods.iter().any(|pod| policy.selects(pod)));
        let texts: BTreeSet<_> = selected.map(|(text, _)| text.clone()).collect();
        texts.into_iter().collect()
    }
}
