//! Answers `Explain`: whether policies allow a connection, evaluated like `kubectl netenf check`
//! with the cluster's current objects.

use std::sync::{Arc, PoisonError};

use netenf_analysis::error::{Hint, QueryError, QueryErrorKind};
use netenf_analysis::monitor::MonitoredPolicy;
use netenf_analysis::query::{
    ApplicablePolicies, NoRecordedSelectors, PolicyScope, Query, QueryAnswer, QueryContext,
    in_scope, trust_domain, without_rules,
};
use netenf_analysis::reachability::Reachability;
use netenf_policy::{Direction, Endpoint, ExplainedDecision, Layer, Protocol};
use netenf_proposals::lifecycle::Resource;
use netenf_proto::netenf::v1;
use tonic::Status;

use super::{Service, convert};
use crate::object_key::ObjectKey;
use crate::violations::monitored_policies;

/// Maximum length of an endpoint, in bytes. Domain names and names of objects have at most 253
/// characters.
pub(super) const MAX_ENDPOINT_LENGTH: usize = 600;

/// A checked request.
#[derive(Debug)]
pub(super) struct ExplainQuery {
    source: String,
    destination: String,
    protocol: Protocol,
    port: u16,
    scope: PolicyScope,
}

// === impl ExplainQuery ===

impl ExplainQuery {
    pub(super) fn new(request: v1::ExplainRequest) -> Result<Self, Status> {
        let invalid = |message: String| Err(Status::invalid_argument(message));
        let endpoints = [("source", &request.source), ("destination", &request.destination)];
        for (field, endpoint) in endpoints {
            if endpoint.is_empty() {
                return invalid(format!("{field} is empty; name an endpoint"));
            }
            if endpoint.len() > MAX_ENDPOINT_LENGTH {
                return invalid(format!(
                    "{field} has {} bytes; the maximum is {MAX_ENDPOINT_LENGTH}",
                    endpoint.len()
                ));
            }
        }
        let protocol = match v1::Protocol::try_from(request.protocol) {
            Ok(v1::Protocol::Tcp | v1::Protocol::Unspecified) => Protocol::Tcp,
            Ok(v1::Protocol::Udp) => Protocol::Udp,
            Ok(v1::Protocol::Sctp) => Protocol::Sctp,
            Ok(v1::Protocol::Icmp | v1::Protocol::Icmpv6 | v1::Protocol::Other) | Err(_) => {
                return invalid(
                    "policies have no rules for the protocol; use TCP, UDP or SCTP".into(),
                );
            }
        };
        let port = u16::try_from(request.port).ok().filter(|port| *port > 0);
        let Some(port) = port else {
            return invalid(format!("port {} is not between 1 and 65535", request.port));
        };
        let scope = match v1::PolicyScope::try_from(request.scope) {
            Ok(v1::PolicyScope::Unspecified | v1::PolicyScope::InForce) => PolicyScope::InForce,
            Ok(v1::PolicyScope::AssumeProtect) => PolicyScope::AssumeProtect,
            Err(_) => return invalid(format!("scope {} is unknown", request.scope)),
        };
        let v1::ExplainRequest { source, destination, .. } = request;
        Ok(Self { source, destination, protocol, port, scope })
    }

    /// Whether all proposals have to be read.
    pub(super) fn includes_proposals(&self) -> bool {
        self.scope == PolicyScope::AssumeProtect
    }
}

/// Evaluates the query. This may take long if there are many policies.
pub(super) fn response(
    service: &Service,
    query: &ExplainQuery,
) -> Result<v1::ExplainResponse, Status> {
    let OwnObjects { resources, applicable, monitored_policies } =
        own_objects(service, query.scope);
    let lock_index = || service.index.read().unwrap_or_else(PoisonError::into_inner);
    let policies = in_scope(lock_index().policies_with(&applicable.policies), query.scope);
    // The index is unlocked meanwhile, so that changes of the cluster and learning do not wait.
    let reachability = Reachability::new(&policies);
    let index = lock_index();
    let context = QueryContext {
        index: &index,
        resources: &resources,
        namespace: None,
        recorded_selectors: &NoRecordedSelectors,
        trust_domain: trust_domain(&index, &policies),
    };
    let port = (query.protocol, query.port);
    let parsed = Query::parse(&context, &query.source, &query.destination, port);
    let parsed = parsed.map_err(|error| to_status(&error))?;
    let answer = parsed.evaluate(&context, &reachability).map_err(|error| to_status(&error))?;
    Ok(to_response(&reachability, &answer, parsed.note, &monitored_policies))
}

/// Our proposals and policies, as a query needs them.
pub(super) struct OwnObjects {
    /// All objects, without their rules.
    pub(super) resources: Vec<Resource>,
    /// The policies that the query evaluates.
    pub(super) applicable: ApplicablePolicies,
    /// Our policies with their modes.
    monitored_policies: Vec<MonitoredPolicy>,
}

/// Reads our objects from the cache.
///
/// Proposals are many and have many rules. They are read one at a time, so that the cache is not
/// locked for long and only one is in memory. A proposal that becomes a policy in the meantime
/// counts as a policy.
pub(super) fn own_objects(service: &Service, scope: PolicyScope) -> OwnObjects {
    let proposal_keys: Vec<ObjectKey> = match scope {
        PolicyScope::AssumeProtect => service.cache.lock().proposals.keys().cloned().collect(),
        PolicyScope::InForce => Vec::new(),
    };
    let (mut resources, mut applicable) = (Vec::new(), ApplicablePolicies::default());
    for key in &proposal_keys {
        let Some(proposal) = service.cache.lock().proposal(key) else { continue };
        let proposal = Arc::new(proposal);
        applicable.add(&Resource::Proposal(Arc::clone(&proposal)));
        resources.push(without_rules(Arc::unwrap_or_clone(proposal)));
    }
    let cache = service.cache.lock();
    applicable.remove_where(|namespace, name| {
        cache.policies.contains_key(&ObjectKey::new(namespace, name))
    });
    resources.extend(cache.policies.values().map(|policy| policy.outline.clone().into()));
    let policies: Vec<_> =
        cache.policies.values().filter_map(|policy| policy.monitored.clone()).collect();
    let monitored_policies = monitored_policies(&cache, service.backend);
    drop(cache);
    let applying = policies.iter().filter(|policy| {
        scope == PolicyScope::AssumeProtect || policy.mode == netenf_api::Mode::Protect
    });
    applicable.policies.extend(applying.map(MonitoredPolicy::in_protect_mode));
    applicable.leave_open(&resources, scope);
    OwnObjects { resources, applicable, monitored_policies }
}

fn to_response(
    reachability: &Reachability,
    answer: &QueryAnswer,
    note: Option<String>,
    policies: &[MonitoredPolicy],
) -> v1::ExplainResponse {
    let (source, destination) = &answer.endpoints;
    let (egress, ingress) = (&answer.explanation.egress, &answer.explanation.ingress);
    let is_partial = answer.denied > 0 && answer.denied < answer.pairs;
    let partial = match &answer.families {
        Some(families) => Some(families.to_string()),
        None => is_partial
            .then(|| format!("for {} of {} pairs of endpoints", answer.denied, answer.pairs)),
    };
    let notes = partial.into_iter().chain(answer.remarks.iter().cloned()).chain(note);
    let notes: Vec<String> = notes.chain(answer.notes.iter().cloned()).collect();
    let explanation = |direction, subject, decision| {
        explanation(reachability, (direction, subject), decision, (&notes, policies))
    };
    v1::ExplainResponse {
        verdict: convert::query_verdict(answer.verdict).into(),
        egress: Some(explanation(Direction::Egress, source, egress)),
        ingress: Some(explanation(Direction::Ingress, destination, ingress)),
    }
}

fn explanation(
    reachability: &Reachability,
    (direction, subject): (Direction, &Endpoint),
    decision: &ExplainedDecision,
    (notes, policies): (&[String], &[MonitoredPolicy]),
) -> v1::Explanation {
    let mut text = decision.reason.to_string();
    if let Some(nearest) = decision.nearest_rule.as_ref().filter(|rule| rule.is_close()) {
        text.push_str(&format!("; nearest: {nearest}"));
    }
    for note in notes {
        text.push_str(&format!("; {note}"));
    }
    let subject = std::slice::from_ref(subject);
    let applying =
        Layer::ALL.map(|layer| reachability.applying(layer, direction, subject).policies);
    v1::Explanation {
        decision: Some(convert::decision(decision, policies)),
        considered: applying
            .iter()
            .flatten()
            .map(|applying| convert::policy_ref(&applying.policy.object))
            .collect(),
        nearest: decision.nearest_rule.as_ref().map(|nearest| convert::rule_ref(&nearest.rule)),
        text,
    }
}

/// Converts an error, with hints that apply to the gRPC API.
pub(super) fn to_status(error: &QueryError) -> Status {
    let hints = error.hints.iter().filter_map(|hint| match hint {
        Hint::Text(hint) => Some(hint.clone()),
        Hint::Namespace(Some(form)) => Some(format!("write {form}")),
        Hint::Namespace(None) => Some("name its namespace".to_owned()),
        // This hint is about files with objects. The agent reads the cluster.
        Hint::Objects(_) => None,
    });
    let parts: Vec<String> = std::iter::once(error.message.clone()).chain(hints).collect();
    let message = parts.join("; ");
    match error.kind {
        QueryErrorKind::Malformed => Status::invalid_argument(message),
        QueryErrorKind::NotFound => Status::not_found(message),
    }
}
