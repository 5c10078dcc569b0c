//! Splits the endpoints of a query into the groups that a rule can name.

use ipnet::IpNet;
use netenf_learn::label::PodOrigin;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Endpoint, ExtendedTarget, ForeignEndpoint, Selector};
use netenf_proposals::backend::Target;

use super::{Subject, qualified_name};
use crate::endpoint::EndpointPattern;

/// The pods of one workload, or one other endpoint.
#[derive(Debug, Clone)]
pub(super) struct PeerGroup {
    pub(super) workload: Option<Workload>,
    pub(super) endpoints: Vec<Endpoint>,
    /// The peers by which a rule names it; none if that is not possible.
    pub(super) targets: Vec<Target>,
}

impl PeerGroup {
    /// Groups `endpoints`. A `pattern` that a rule can express is kept as the user wrote it.
    pub(super) fn split(
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        pattern: Option<&EndpointPattern>,
        endpoints: Vec<Endpoint>,
    ) -> Vec<Self> {
        let mut groups: Vec<Self> = Vec::new();
        for endpoint in endpoints {
            // Workloads without running pods may have equal endpoints.
            let has_it = |workload: &Workload| {
                groups.iter().any(|group| {
                    group.workload.as_ref() == Some(workload) && group.endpoints.contains(&endpoint)
                })
            };
            let is_named = |workload: &Workload| match pattern {
                Some(EndpointPattern::Workload { kind, name, .. }) => {
                    (&*workload.kind, &*workload.name) == (kind, name)
                }
                Some(_) | None => false,
            };
            let workload = owners(workloads, &endpoint)
                .min_by_key(|workload| (!is_named(workload), has_it(workload)))
                .cloned();
            let known =
                groups.iter_mut().find(|group| workload.is_some() && group.workload == workload);
            match known {
                Some(group) => group.endpoints.push(endpoint),
                None => {
                    groups.push(Self { workload, endpoints: vec![endpoint], targets: Vec::new() });
                }
            }
        }
        for group in &mut groups {
            group.targets = group.find_targets(index, pattern);
        }
        groups
    }

    /// `None` unless a policy can select its pods.
    pub(super) fn subject(&self, index: &Index) -> Option<Subject> {
        let workload = self.workload.as_ref()?;
        let selector = selector_of(index, Some(workload), &self.endpoints);
        (!selector.is_empty()).then(|| Subject {
            namespace: workload.namespace.clone(),
            name: workload.name.clone(),
            title: qualified_name(workload),
            selector,
        })
    }

    fn find_targets(&self, index: &Index, pattern: Option<&EndpointPattern>) -> Vec<Target> {
        let endpoint = &self.endpoints[0];
        // A Service leads to the addresses of the API server without naming it.
        let is_api_server = pattern == Some(&EndpointPattern::ApiServer)
            || (pattern.is_none() && index.api_server_endpoints().contains(endpoint));
        match (pattern, endpoint) {
            (Some(EndpointPattern::Namespace(name)), Endpoint::Pod(_)) => {
                vec![Target::Pods(name.as_str().into(), Selector::default())]
            }
            (Some(EndpointPattern::World), Endpoint::Address(address)) => {
                Vec::from_iter(IpNet::new(*address, 0).map(|block| Target::Block(block.trunc())))
            }
            (Some(EndpointPattern::IpBlock(block)), Endpoint::Address(_)) => {
                vec![Target::Block(block.trunc())]
            }
            // On Cilium, no address matches a node or the API server.
            _ if is_api_server && index.is_for_cilium() => {
                vec![Target::Extended(ExtendedTarget::ApiServer)]
            }
            (_, Endpoint::Node { .. }) if index.is_for_cilium() => {
                vec![Target::Extended(ExtendedTarget::Nodes)]
            }
            (_, Endpoint::Node { .. } | Endpoint::Address(_)) => endpoint
                .addresses()
                .iter()
                .map(|address| Target::Block((*address).into()))
                .collect(),
            (_, Endpoint::DomainName(name)) if index.is_for_cilium() => {
                vec![Target::DomainName(name.as_str().to_owned())]
            }
            (_, Endpoint::Pod(pod)) => {
                let selector = selector_of(index, self.workload.as_ref(), &self.endpoints);
                if selector.is_empty() {
                    return Vec::new();
                }
                vec![Target::Pods(pod.namespace.clone(), selector)]
            }
            (_, Endpoint::Foreign(ForeignEndpoint::IngressProxy)) => {
                vec![Target::Extended(ExtendedTarget::IngressProxy)]
            }
            (_, Endpoint::DomainName(_) | Endpoint::Foreign(_) | Endpoint::Unknown) => Vec::new(),
        }
    }
}

/// The selector of a workload, or else the labels that its pods have and keep. It may be empty.
pub(crate) fn selector_of(
    index: &Index,
    workload: Option<&Workload>,
    pods: &[Endpoint],
) -> Selector {
    let own = workload.and_then(|workload| {
        super::stand_in::release_selector(index, workload).or_else(|| index.selector(workload))
    });
    own.filter(|selector| !selector.is_empty()).unwrap_or_else(|| {
        let labels = pods.iter().filter_map(Endpoint::as_pod).map(|pod| pod.labels.clone());
        let common = labels.reduce(|common, labels| common.intersection(&labels));
        let stable = index.label_rules().split(&common.unwrap_or_default(), PodOrigin::Unknown);
        Selector::of_labels(stable.labels)
    })
}

/// The workloads that have this pod, or an equal one if it has no name.
pub(super) fn owners<'a>(
    workloads: &'a [(Workload, Vec<Endpoint>)],
    endpoint: &Endpoint,
) -> impl Iterator<Item = &'a Workload> {
    let is_same = |other: &Endpoint| {
        endpoint.as_pod().zip(other.as_pod()).is_some_and(|(pod, other)| {
            (&pod.namespace, &pod.name, &pod.labels)
                == (&other.namespace, &other.name, &other.labels)
        })
    };
    workloads.iter().filter(move |(_, pods)| pods.iter().any(is_same)).map(|(workload, _)| workload)
}
