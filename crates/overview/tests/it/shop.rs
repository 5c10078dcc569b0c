//! The namespace `shop`, in which `web` calls `db` or a server outside.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::{Certainty, DeclaredConnection, Host};
use netenf_analysis::query::{NoRecordedSelectors, QueryContext};
use netenf_analysis::recorded_traffic::Timeline;
use netenf_analysis::unchecked::Unseen;
use netenf_learn::Workload;
use netenf_objects::Index;
use netenf_objects::object::parse_objects;
use netenf_overview::{Completeness, Input};
use netenf_policy::Protocol;

const OBJECTS: &str = "
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, namespace: shop},
 spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: db, namespace: shop},
 spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: db, namespace: shop},
 spec: {selector: {app: db}, ports: [{port: 80, targetPort: 5432}]}}
";

/// No policy.
pub(crate) const OPEN: &str = "";

/// A policy that lets only the pods of `client` call `db` on `port`.
pub(crate) fn db_allows(client: &str, port: u16) -> String {
    policy(&format!(
        "podSelector: {{matchLabels: {{app: db}}}}, policyTypes: [Ingress], \
         ingress: [{{from: [{{podSelector: {{matchLabels: {{app: {client}}}}}}}], ports: [{{port: {port}}}]}}]"
    ))
}

/// A policy that lets `web` call only `cidr` on `port`.
pub(crate) fn web_may_call(cidr: &str, port: u16) -> String {
    policy(&format!(
        "podSelector: {{matchLabels: {{app: web}}}}, policyTypes: [Egress], \
         egress: [{{to: [{{ipBlock: {{cidr: {cidr}}}}}], ports: [{{port: {port}}}]}}]"
    ))
}

fn policy(spec: &str) -> String {
    format!(
        "---\n{{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {{name: own, namespace: shop}}, spec: {{{spec}}}}}"
    )
}

/// The call of `web` to port 5432 of `db`. It needs no lookup.
pub(crate) fn call_to_db() -> DeclaredConnection {
    let workload =
        |name| EndpointPattern::from_workload(&Workload::new("shop", "Deployment", name));
    DeclaredConnection {
        client: workload("web"),
        server: workload("db"),
        transport: (Protocol::Tcp, 5432),
        host: Host::Address,
        place: "deployment/web".to_owned(),
        certainty: Certainty::Certain,
        is_port_guessed: false,
    }
}

/// Calls `analyze` with the objects of the namespace, `policy` and the `declared` connections.
pub(crate) fn with_input<T>(
    policy: &str,
    declared: &[DeclaredConnection],
    completeness: Completeness,
    analyze: impl FnOnce(&Input<'_>) -> T,
) -> T {
    let (objects, diagnostics) = parse_objects("shop.yaml", &format!("{OBJECTS}{policy}"));
    assert!(diagnostics.is_empty(), "{diagnostics:?}");
    let index = Index::of(objects);
    analyze(&Input {
        context: QueryContext {
            index: &index,
            resources: &[],
            namespace: None,
            recorded_selectors: &NoRecordedSelectors,
            trust_domain: None,
        },
        policies: index.policies_with(std::iter::empty()),
        completeness,
        unrendered: BTreeSet::new(),
        operands: &[],
        former_pods: &[],
        sources: &BTreeMap::new(),
        idle: Vec::new(),
        unread: Vec::new(),
        edges: &[],
        attempts: &[],
        timeline: &Timeline::AgentUntil(0),
        has_all_edges: true,
        lists_undeclared: false,
        is_installed: false,
        usage: None,
        denials: &[],
        declared,
        unchecked: &[],
        unseen: &Unseen::default(),
        store_flags: Vec::new(),
        recording_flags: Vec::new(),
        object_files: Vec::new(),
        other_flags: Vec::new(),
        unenforced: None,
        describe: |peer| format!("{peer:?}"),
    })
}
