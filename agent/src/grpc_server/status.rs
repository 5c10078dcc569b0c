//! Answers `Status`: the state of the agent and its source.

use netenf_flows::protobuf_timestamp;
use netenf_learn::proposal::Funnel;
use netenf_objects::Enforcer;
use netenf_proto::netenf::v1;

use super::{Service, convert};
use crate::clock::now;
use crate::status::AgentStatus;

pub(super) fn response(service: &Service) -> v1::StatusResponse {
    let status = service.status.snapshot();
    let role = if service.leadership.is_held() { v1::Role::Active } else { v1::Role::Standby };
    v1::StatusResponse {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        pod: service.pod.clone(),
        role: role.into(),
        started: Some(protobuf_timestamp(service.started)),
        enforcer: match service.enforcement.enforcer() {
            Enforcer::Present { name } => name.to_owned(),
            Enforcer::Absent { .. } | Enforcer::Unknown => String::new(),
        },
        platform: service.enforcement.platform().unwrap_or_default(),
        edges: status.edges.try_into().unwrap_or(u64::MAX),
        policy_versions: (service.enforcement.policy_versions().into_iter())
            .map(|(node, version)| (node.to_string(), version))
            .collect(),
        sources: source_status(&status).into_iter().collect(),
    }
}

fn source_status(status: &AgentStatus) -> Option<v1::SourceStatus> {
    let (provider, endpoint) = status.source.clone()?;
    let nodes = status.nodes.iter().map(|(name, node)| v1::NodeStatus {
        name: name.to_string(),
        state: convert::node_state(node.state).into(),
        message: node.message.to_string(),
        version: node.version.as_deref().unwrap_or_default().to_owned(),
    });
    Some(v1::SourceStatus {
        provider: provider.into(),
        endpoint,
        state: status.state.into(),
        message: status.message.clone(),
        since: status.since.map(protobuf_timestamp),
        last_observation: status.last_observation.map(protobuf_timestamp),
        rate: status.rate(now()),
        funnel: Some(funnel(&status.funnel)),
        nodes: nodes.collect(),
        losses: status.losses.iter().map(|lost| convert::loss(lost, provider)).collect(),
    })
}

fn funnel(funnel: &Funnel) -> v1::Funnel {
    let skipped = funnel.skipped.iter().map(|(reason, count)| ((*reason).to_owned(), *count));
    v1::Funnel {
        received: funnel.received,
        learned: funnel.learned,
        skipped: skipped.collect(),
        uncovered: funnel.uncovered,
        violations: funnel.violations,
        errors: funnel.errors,
        lost: funnel.lost,
    }
}
