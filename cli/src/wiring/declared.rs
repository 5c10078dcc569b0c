//! The connections that the cluster's objects declare, as `derive` finds them.

use std::sync::Arc;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::DeclaredConnection;
use netenf_derive::{Document, Documents, Edge, EdgeEnd, Options, Plugin, Rule, Symbol};
use netenf_objects::object::{Detail, RawEntry, read_documents, take_items};
use netenf_policy::Protocol;
use serde_json::Value;

/// The objects that may declare connections.
#[derive(Debug)]
pub(super) struct Declarations {
    documents: Documents,
    /// The namespace of objects without one.
    namespace: Arc<str>,
}

impl Declarations {
    pub(super) fn new(namespace: Option<&str>) -> Self {
        Self { documents: Documents::default(), namespace: namespace.unwrap_or("default").into() }
    }

    /// Adds the objects of a text. Its problems are reported when it is read for the index.
    pub(super) fn read(&mut self, text: &[u8]) {
        let _ = read_documents("", text, Detail::Declared, &mut |entry| {
            if let RawEntry::Document { value, .. } = entry {
                self.add(value);
            }
        });
    }

    pub(super) fn into_connections(self) -> Vec<DeclaredConnection> {
        // The network plugin decides about rules, and not about connections.
        let options = Options { enforcer: Plugin::named("calico"), ..Options::default() };
        let derivation = netenf_derive::derive(&self.documents, &[], &options);
        derivation.iter().flat_map(|derivation| &derivation.edges).filter_map(connection).collect()
    }

    /// Leaves out what only repeats the template of its owner, which is most of a cluster.
    fn add(&mut self, mut value: Value) {
        if let Some(items) = take_items(&mut value) {
            return items.into_iter().for_each(|item| self.add(item));
        }
        let is_made_from_template =
            matches!(value["kind"].as_str(), Some("Pod" | "ReplicaSet" | "Job"))
                && matches!(
                    value["metadata"]["ownerReferences"][0]["kind"].as_str(),
                    Some(
                        "CronJob"
                            | "DaemonSet"
                            | "Deployment"
                            | "Job"
                            | "ReplicaSet"
                            | "StatefulSet"
                    )
                );
        if !is_made_from_template && value["metadata"]["name"].is_string() {
            let namespace = value["metadata"]["namespace"].as_str();
            let namespace = namespace.map_or_else(|| self.namespace.clone(), Arc::from);
            self.documents.objects.push(Document { file: "".into(), line: 0, namespace, value });
        }
    }
}

/// `None` for guesses, and for what the preflight checks in other ways.
fn connection(edge: &Edge) -> Option<DeclaredConnection> {
    if edge.is_hint() || edge.has_rule(Rule::Dns) || edge.has_rule(Rule::Sidecar) {
        return None;
    }
    let server = pattern(&edge.destination)?;
    // The cluster's objects have the port of the API server.
    let usual = (server == EndpointPattern::ApiServer).then_some((Protocol::Tcp, 443));
    Some(DeclaredConnection {
        client: pattern(&edge.source)?,
        server,
        transport: edge.port.map(|port| (port.protocol, port.first)).or(usual)?,
        place: edge.evidence.first()?.field(),
    })
}

fn pattern(end: &EdgeEnd) -> Option<EndpointPattern> {
    match end {
        EdgeEnd::Workload(workload) => Some(EndpointPattern::from_workload(workload)),
        EdgeEnd::Block(block) => Some(EndpointPattern::IpBlock(*block)),
        EdgeEnd::DomainName(name) => Some(EndpointPattern::DomainName(name.clone())),
        EdgeEnd::Symbol(Symbol::ApiServer) => Some(EndpointPattern::ApiServer),
        EdgeEnd::World | EdgeEnd::Symbol(Symbol::NodePortClients | Symbol::InternalClients) => {
            Some(EndpointPattern::World)
        }
        _ => None,
    }
}
