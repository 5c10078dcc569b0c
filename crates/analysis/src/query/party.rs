//! Splits the endpoints of a query into the groups that a rule can name.

use ipnet::IpNet;
use netenf_learn::label::PodOrigin;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::Index;
use netenf_policy::{Endpoint, ExtendedTarget, Selector};
use netenf_proposals::backend::Target;

use super::{Subject, qualified_name};
use crate::endpoint::EndpointPattern;

/// The pods of one workload, or one other endpoint.
#[derive(Debug, Clone)]
pub(super) struct Party {
    pub(super) workload: Option<Workload>,
    pub(super) endpoints: Vec<Endpoint>,
    /// The peers by which a rule names it; none if that is not possible.
    pub(super) targets: Vec<Target>,
}

impl Party {
    /// Groups `endpoints`. A `pattern` that a rule can express is kept as the user wrote it.
    pub(super) fn split(
        index: &Index,
        workloads: &[(Workload, Vec<Endpoint>)],
        pattern: Option<&EndpointPattern>,
        endpoints: Vec<Endpoint>,
    ) -> Vec<Self> {
        let mut parties: Vec<Self> = Vec::new();
        for endpoint in endpoints {
            let workload = owner(workloads, &endpoint);
            let known =
                parties.iter_mut().find(|party| workload.is_some() && party.workload == workload);
            match known {
                Some(party) => party.endpoints.push(endpoint),
                None => {
                    parties.push(Self { workload, endpoints: vec![endpoint], targets: Vec::new() });
                }
            }
        }
        for party in &mut parties {
            party.targets = party.find_targets(index, pattern);
        }
        parties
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
            (Some(EndpointPattern::ApiServer), _) if index.is_for_cilium() => {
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
    let own = workload.and_then(|workload| index.selector(workload));
    own.filter(|selector| !selector.is_empty()).unwrap_or_else(|| {
        let labels = pods.iter().filter_map(Endpoint::as_pod).map(|pod| pod.labels.clone());
        let common = labels.reduce(|common, labels| common.intersection(&labels));
        let stable = index.label_rules().split(&common.unwrap_or_default(), PodOrigin::Unknown);
        Selector::of_labels(stable.labels)
    })
}

/// The workload of a pod, by its name if it has one.
fn owner(workloads: &[(Workload, Vec<Endpoint>)], endpoint: &Endpoint) -> Option<Workload> {
    let pod = endpoint.as_pod()?;
    let is_same = |other: &Endpoint| {
        other.as_pod().is_some_and(|other| other.name == pod.name && other.labels == pod.labels)
    };
    let mut candidates =
        workloads.iter().filter(|(workload, _)| workload.namespace == pod.namespace);
    candidates.find(|(_, pods)| pods.iter().any(is_same)).map(|(workload, _)| workload.clone())
}
