//! Matches a user's endpoint patterns against endpoints that a flow source reported.

use netenf_api::PeerRef;
use netenf_learn::{Entities, FlowEndpoint, Network, PodName, Timestamp};

use super::EndpointPattern;
use netenf_objects::Index;
use netenf_proposals::render;

impl EndpointPattern {
    /// Whether it matches `endpoint`, by what the flow source reports or by who had its address at
    /// that time according to `index`.
    pub fn matches(&self, endpoint: &FlowEndpoint, index: &Index, time: Option<Timestamp>) -> bool {
        self.is_reported(endpoint)
            || (!index.is_empty() && self.matches_peer(&resolve_peer(index, endpoint, time)))
    }

    /// Whether it matches by what the flow source reports.
    fn is_reported(&self, endpoint: &FlowEndpoint) -> bool {
        let identity = &*endpoint.identity;
        let here = |wanted: &Option<String>| {
            wanted.as_ref().is_none_or(|wanted| identity.namespace.as_deref() == Some(wanted))
        };
        let is = |entity| identity.entities.contains(entity);
        match self {
            Self::Workload { namespace, kind, name } => {
                let named = identity
                    .workload
                    .as_ref()
                    .is_some_and(|own| *own.kind == **kind && *own.name == **name);
                here(namespace) && (named || is_deployment_pod(endpoint, kind, name))
            }
            Self::Pod { namespace, name } => {
                here(namespace)
                    && matches!(&identity.pod, Some(PodName::Exact(own)) if **own == **name)
            }
            Self::Namespace(name) => identity.namespace.as_deref() == Some(name),
            Self::Node(name) => match &identity.network {
                Some(Network::Host(host)) => **host == **name,
                _ => {
                    (is(Entities::HOST) || is(Entities::REMOTE_NODE))
                        && endpoint.address.is_some_and(|a| a.to_string() == *name)
                }
            },
            Self::IpBlock(block) => {
                endpoint.address.is_some_and(|address| block.contains(&address))
            }
            Self::DomainName(name) => endpoint
                .names
                .iter()
                .any(|own| own.trim_end_matches('.').eq_ignore_ascii_case(name)),
            Self::World => is(Entities::WORLD) || matches!(identity.network, Some(Network::Public)),
            Self::ApiServer => is(Entities::KUBE_APISERVER),
            Self::IngressProxy => is(Entities::INGRESS),
            Self::AnyNode => {
                is(Entities::HOST)
                    || is(Entities::REMOTE_NODE)
                    || matches!(identity.network, Some(Network::Host(_)))
            }
        }
    }
}

/// Describes an endpoint, with its workload if the cluster's objects show it.
pub fn resolve_peer(index: &Index, endpoint: &FlowEndpoint, time: Option<Timestamp>) -> PeerRef {
    if let Ok(peer) = netenf_learn::describe_endpoint(index, endpoint, time) {
        return render::peer(&peer);
    }
    let address = endpoint.address.map(|address| address.to_string());
    PeerRef { kind: Some("Unknown".to_owned()), address, ..PeerRef::default() }
}

/// Goldmane reports the `generateName` of pods. Together with the pod-template-hash label it gives
/// the Deployment.
fn is_deployment_pod(endpoint: &FlowEndpoint, kind: &str, name: &str) -> bool {
    let Some(PodName::Generated(generated)) = &endpoint.identity.pod else { return false };
    let label = |wanted: &str| {
        endpoint.identity.labels.iter().find(|(key, _)| &**key == wanted).map(|(_, value)| value)
    };
    match kind {
        "Deployment" => {
            label("pod-template-hash").is_some_and(|hash| **generated == *format!("{name}-{hash}-"))
        }
        "StatefulSet" | "DaemonSet" => **generated == *format!("{name}-"),
        _ => false,
    }
}
