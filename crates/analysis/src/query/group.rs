//! Ends that stand for several workloads: namespaces, releases, Services and pods with some labels.

use std::collections::BTreeSet;
use std::sync::Arc;

use netenf_learn::{ClusterLookup as _, Workload};
use netenf_policy::{Endpoint, Labels, Protocol};

use super::destination::{Target, pattern_of};
use super::peer_group::owners;
use super::stand_in::{RELEASE_KINDS, is_of_release};
use super::{QueryContext, ResolvedEndpoints, unknown};
use crate::endpoint::{EndpointPattern, LABELED_PODS, parse_label_list};
use crate::error::QueryError;

/// Workloads, each with at least one endpoint.
type Members = Vec<(Workload, Vec<Endpoint>)>;

impl QueryContext<'_> {
    /// The clients that `text` names, with a pattern for each workload.
    pub fn single_clients(&self, text: &str) -> Result<Vec<EndpointPattern>, QueryError> {
        Ok(self.split(self.source(text)?))
    }

    /// The servers that `text` leads to, with a pattern for each workload, and their own ports.
    /// An address and the API server stay as they are.
    pub fn single_servers(
        &self,
        text: &str,
        transport: (Protocol, u16),
    ) -> Result<Vec<(EndpointPattern, u16)>, QueryError> {
        if let Ok(pattern @ (EndpointPattern::IpBlock(_) | EndpointPattern::ApiServer)) =
            self.parse_endpoint(text)
        {
            return Ok(vec![(pattern, transport.1)]);
        }
        let mut servers = Vec::new();
        for (target, port) in self.destination(text, transport)?.targets {
            let patterns = match target {
                Target::Pattern(pattern) => self.split(pattern),
                Target::Endpoint(endpoint) => self.patterns_for(&endpoint),
            };
            for server in patterns.into_iter().map(|pattern| (pattern, port)) {
                if !servers.contains(&server) {
                    servers.push(server);
                }
            }
        }
        Ok(servers)
    }

    /// The workloads of a namespace, of a release or with some labels; none for any other end.
    pub(super) fn members(&self, pattern: &EndpointPattern) -> Members {
        if let EndpointPattern::Namespace(name) = pattern {
            return self.workloads_in(&name.as_str().into());
        }
        let EndpointPattern::Workload { namespace: Some(namespace), kind, name } = pattern else {
            return Vec::new();
        };
        if kind == LABELED_PODS
            && let Some(wanted) = parse_label_list(name)
        {
            // `pod{}` is a pod without labels, not every pod.
            return self.with_labels(namespace, |own| {
                own.contains_all(&wanted) && own.is_empty() == wanted.is_empty()
            });
        }
        if self.index.has_workload(&Workload::new(&**namespace, &**kind, &**name)) {
            return Vec::new();
        }
        self.of_release(pattern)
    }

    /// The workloads with the label of a release; none for any other end.
    pub(super) fn of_release(&self, pattern: &EndpointPattern) -> Members {
        if let EndpointPattern::Workload { namespace: Some(namespace), kind, name } = pattern
            && RELEASE_KINDS.contains(&&**kind)
        {
            return self.with_labels(namespace, |labels| is_of_release(labels, name));
        }
        Vec::new()
    }

    /// Every known pod of the namespace, or one pod without labels if none is known.
    pub(super) fn of_namespace(
        &self,
        namespace: &Arc<str>,
    ) -> Result<ResolvedEndpoints, QueryError> {
        let endpoints: Vec<Endpoint> =
            self.workloads_in(namespace).into_iter().flat_map(|(_, pods)| pods).collect();
        if !endpoints.is_empty() {
            return Ok(endpoints.into());
        }
        let known: Vec<Workload> = self.workloads();
        let names: BTreeSet<&str> = known.iter().map(|own| &*own.namespace).collect();
        if !names.is_empty() && !self.index.has_namespace(namespace) {
            return Err(unknown("namespace", namespace, names.into_iter()));
        }
        let note = format!(
            "no pods found in namespace {namespace}; the answer is for a pod without labels"
        );
        Ok(ResolvedEndpoints {
            endpoints: vec![Endpoint::Pod(self.index.any_pod_in(namespace))],
            note: Some(note),
        })
    }

    fn workloads_in(&self, namespace: &Arc<str>) -> Members {
        let mut all: BTreeSet<Workload> =
            self.target_workloads().filter(|own| own.namespace == *namespace).collect();
        all.extend(self.index.workload_labels(namespace).map(|(own, _)| own.clone()));
        let known =
            all.into_iter().filter_map(|own| self.find_endpoints(&own).map(|pods| (own, pods)));
        known.filter(|(_, pods)| !pods.is_empty()).collect()
    }

    fn with_labels(&self, namespace: &str, is_wanted: impl Fn(&Labels) -> bool) -> Members {
        let mut members = self.workloads_in(&namespace.into());
        members.retain_mut(|(_, pods)| {
            pods.retain(|pod| pod.as_pod().is_some_and(|pod| is_wanted(&pod.labels)));
            !pods.is_empty()
        });
        members
    }

    fn split(&self, pattern: EndpointPattern) -> Vec<EndpointPattern> {
        match &self.members(&pattern)[..] {
            [] => vec![pattern],
            members => members.iter().map(|(own, _)| EndpointPattern::from_workload(own)).collect(),
        }
    }

    /// What a rule names for an endpoint of a Service.
    fn patterns_for(&self, endpoint: &Endpoint) -> Vec<EndpointPattern> {
        if let Some(pod) = endpoint.as_pod() {
            let workloads = self.workloads_in(&pod.namespace);
            return owners(&workloads, endpoint).map(EndpointPattern::from_workload).collect();
        }
        if self.index.api_server_endpoints().contains(endpoint) {
            return vec![EndpointPattern::ApiServer];
        }
        Vec::from_iter(pattern_of(endpoint))
    }
}
