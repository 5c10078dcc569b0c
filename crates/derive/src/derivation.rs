//! The result: workloads, edges and findings.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_objects::Plugin;
use netenf_policy::Labels;

use crate::application::Application;
use crate::edge::{Edge, Rule};
use crate::finding::{Finding, FindingKind};
use crate::inventory::workloads_in;
use crate::options::{DefaultDeny, Hints, Options, Scope};
use crate::peer::{Binding, EdgeEnd, Symbol, Unknown, WorkloadId};
use crate::workload::{Origin, Workload};

mod boundary;

/// What the manifests declare. It is equal for the same objects in any order.
#[derive(Debug, Clone)]
pub struct Derivation<'a> {
    /// What enforces the policies.
    pub enforcer: Plugin,
    /// Which extended rules it enforces in this cluster.
    pub(crate) extended_support: netenf_policy::ExtendedSupport,
    /// How it was derived.
    pub options: Options,
    /// The workloads of the manifests and of the cluster.
    pub workloads: BTreeMap<WorkloadId, Workload<'a>>,
    /// The namespaces that get policies.
    pub managed_namespaces: BTreeSet<Arc<str>>,
    /// The applications; none unless they are the scope.
    pub applications: Vec<Application>,
    /// Their workloads that may reach the internet.
    pub internet: BTreeSet<WorkloadId>,
    /// The gaps that the policies cannot cut, such as those inside an application. Only proposals list them.
    pub(crate) inner_gaps: Vec<Edge>,
    /// What the network needs besides the edges, each with the direction that needs it.
    pub(crate) hops: Vec<(netenf_api::Direction, Edge)>,
    /// The namespace by which an ingress rule selects the nodes.
    pub(crate) host_namespace: Option<Arc<str>>,
    /// The connections, sorted.
    pub edges: Vec<Edge>,
    /// The connections of workloads whose other end is [unknown](EdgeEnd::Unknown), sorted. Each has
    /// a finding, and is uncovered in the workload's policy.
    pub gaps: Vec<Edge>,
    /// The calls of releases that are not rendered, and those to Services whose pods or ports are
    /// not known.
    pub(crate) unseen_calls: Vec<Edge>,
    pub(crate) unroutable: BTreeSet<netenf_analysis::unchecked::UnroutableCall>,
    /// The Secrets and ConfigMaps that may have addresses, and that are not among the manifests.
    pub unread_addresses: Vec<netenf_analysis::unchecked::UnreadAddress>,
    /// What a person should check, the most severe first.
    pub findings: Vec<Finding>,
    /// The number of objects of each kind that no rule reads.
    pub skipped: BTreeMap<String, usize>,
    /// The namespaces that may get workloads which are not rendered.
    pub(crate) unrendered: BTreeSet<Arc<str>>,
    /// The peers for which an intent says that they need no further rule.
    pub(crate) ignored: BTreeSet<(WorkloadId, String)>,
    pub(crate) namespace_labels: BTreeMap<Arc<str>, Labels>,
    pub(crate) bindings: BTreeMap<Symbol, Vec<Binding>>,
}

// === impl Derivation ===

impl<'a> Derivation<'a> {
    /// The namespaces that get a default-deny policy.
    pub fn denied_namespaces(&self) -> impl Iterator<Item = &Arc<str>> {
        let rendered = self.managed_namespaces.difference(&self.unrendered);
        rendered.filter(|_| {
            self.options.default_deny != DefaultDeny::None && self.options.scope == Scope::Workload
        })
    }

    /// The gaps to ask about. A value that several workloads read is one question.
    pub fn questions(&self) -> impl Iterator<Item = &Edge> {
        let mut asked = BTreeSet::new();
        self.gaps.iter().filter(move |gap| {
            !matches!(gap.destination, EdgeEnd::Unknown(Unknown::Host(_)))
                || asked.insert((&gap.destination, &gap.evidence))
        })
    }

    /// Whether the policies of the chosen scope and directions may be wrong because of `finding`.
    pub fn is_gap(&self, finding: &Finding) -> bool {
        self.options.is_affected_by(finding.risk, self.applications.len())
    }

    /// Whether there is a finding of this kind.
    pub fn has_finding(&self, kind: FindingKind) -> bool {
        self.findings.iter().any(|finding| finding.kind == kind)
    }

    /// Whether the pods or addresses of a symbol are known.
    pub fn is_bound(&self, symbol: Symbol) -> bool {
        self.bindings.contains_key(&symbol)
    }

    /// Whether an edge gets rules: it is no hint, or hints are accepted.
    pub fn is_accepted(&self, edge: &Edge) -> bool {
        self.options.hints == Hints::Accept || !edge.is_hint()
    }

    /// Whether the edge leads to a domain name for which no intent gives addresses: by `world`, or by
    /// listing the name under `ignore`. Nothing shows that a network is meant for the name.
    pub(crate) fn lacks_addresses(&self, edge: &Edge) -> bool {
        let (EdgeEnd::Workload(client), EdgeEnd::DomainName(name)) =
            (&edge.source, &edge.destination)
        else {
            return false;
        };
        let first = self.edges.partition_point(|other| other.source < edge.source);
        let mut own = self.edges[first..].iter().take_while(|other| other.source == edge.source);
        let has_addresses = own.any(|other| {
            other.destination == EdgeEnd::World
                && other.has_rule(Rule::Intent)
                && other.port.is_none_or(|wide| edge.port.is_some_and(|port| wide.contains(port)))
        });
        !has_addresses && !self.ignored.contains(&(client.clone(), name.clone()))
    }

    /// The peers that a bound symbol stands for, or else the peer itself.
    pub(crate) fn bind<'b>(&'b self, peer: &'b EdgeEnd) -> Vec<&'b EdgeEnd> {
        let bound =
            if let EdgeEnd::Symbol(symbol) = peer { self.bindings.get(symbol) } else { None };
        bound.map_or(vec![peer], |all| all.iter().map(|binding| &binding.peer).collect())
    }

    /// Whether the client is a pod of `helm test`, without which the application works.
    pub(crate) fn is_of_test(&self, edge: &Edge) -> bool {
        matches!(&edge.source, EdgeEnd::Workload(id) if self.workloads[id].document.is_test())
    }

    /// The workloads that get a rule for one end of an edge. Those in a whole namespace do only if a
    /// person named it, in an intent or a flag.
    pub(crate) fn workloads_at(&self, edge: &Edge, end: &EdgeEnd) -> Vec<&Workload<'a>> {
        let mut found = self.workloads_of(end);
        let is_answer = edge.has_rule(Rule::Intent)
            || edge.has_rule(Rule::UnknownClients)
            || matches!(end, EdgeEnd::Symbol(_));
        for group in self.bind(end).into_iter().filter(|peer| is_answer && peer.is_group()) {
            let namespace = group.pods().map(|(namespace, _)| namespace);
            found.extend(self.workloads.values().filter(|workload| {
                workload.origin != Origin::Service
                    && namespace.is_none_or(|name| workload.id.namespace == *name)
            }));
        }
        found
    }

    /// The workloads that a peer names. A whole namespace or all pods name none.
    pub(crate) fn workloads_of(&self, peer: &EdgeEnd) -> Vec<&Workload<'a>> {
        let named = |peer: &EdgeEnd| match (peer, peer.pods()) {
            (EdgeEnd::Workload(id), _) => vec![&self.workloads[id]],
            (_, Some((namespace, selector))) if !selector.is_empty() => {
                workloads_in(&self.workloads, namespace)
                    .filter(|it| selector.matches(&it.labels))
                    .collect()
            }
            _ => Vec::new(),
        };
        self.bind(peer).into_iter().flat_map(named).collect()
    }
}
