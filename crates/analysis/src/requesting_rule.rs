//! A rule at one end of a connection is a request to the namespace at the other end.
//!
//! Requests are not stored. They follow from the rules, so removing a rule withdraws its request. A
//! request names only the pods that its own policy selects, and it opens nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use netenf_api::{Backend, Direction, Mode, Provenance};
use netenf_learn::proposal::{ObservedEdge, ObservedEndpoint, Peer};
use netenf_learn::{ClusterLookup as _, Note, Workload};
use netenf_objects::{Index, translation};
use netenf_policy::{Labels, Protocol, Selector};
use netenf_proposals::connection::KeptBlocked;
use netenf_proposals::default_deny::is_default_deny;
use netenf_proposals::lifecycle::peer::subject;
use netenf_proposals::lifecycle::{
    AllowedPeer, MatchedEvidence, Resource, ResourceKey, SingleRule, rules_with_evidence,
};
use netenf_proposals::protection::Protection;
use netenf_proposals::render;

use crate::denied_traffic::find_denied_among;
use crate::fit::workload_of;
use crate::recorded_traffic::request::{Answer, MAX_WAITING, Request};

/// A rule for one port and for some pods of another namespace, which a person has written.
pub(crate) struct RequestingRule {
    pub(crate) namespace: Arc<str>,
    direction: Direction,
    pods: Selector,
    transport: (Protocol, u16),
    reason: Option<String>,
    is_manual: bool,
}

/// The requests of `objects` for the workloads in `index`, each with its answer.
pub fn find_requests(objects: &[&Resource], index: &Index) -> Vec<Request> {
    let mut requests = Vec::new();
    for object in objects {
        for rule in requesting_rules(object) {
            requests.extend(rule.requests(object, index));
        }
    }
    if !requests.is_empty() {
        add_answers(&mut requests, objects, index);
    }
    requests
}

/// The rules of `object` that are requests. A learned rule is none, since both ends have seen its flows.
pub(crate) fn requesting_rules(object: &Resource) -> Vec<RequestingRule> {
    let is_manual = |provenance| provenance == Provenance::Manual;
    let is_policy = object.as_policy().is_some();
    let may_have_any = is_policy || object.evidence().iter().any(|own| is_manual(own.provenance));
    if !may_have_any || object.backend() != Backend::Kubernetes {
        return Vec::new();
    }

    let own_namespace = object.key().namespace;
    let rules = rules_with_evidence(object).into_iter().filter_map(|found| {
        let entries = match &found.evidence {
            MatchedEvidence::None if is_policy => &[][..],
            MatchedEvidence::Certain(all) if all.iter().any(|own| is_manual(own.provenance)) => all,
            MatchedEvidence::None | MatchedEvidence::Certain(_) | MatchedEvidence::Possible(_) => {
                return None;
            }
        };
        let mut notes = entries.iter().flat_map(|entry| Note::all(&entry.notes));
        let reason = notes.find_map(Note::reason_for_allowing).map(str::to_owned);

        let rule = SingleRule { direction: found.direction, peer: found.peer, port: found.port };
        let namespace = rule.peer.namespace().filter(|name| *name != own_namespace)?;
        Some(RequestingRule {
            namespace: namespace.into(),
            direction: rule.direction,
            pods: labeled_pods(&rule.peer)?,
            transport: render::port_protocol(rule.protocol()).zip(rule.port_number())?,
            reason,
            is_manual: !entries.is_empty(),
        })
    });
    rules.collect()
}

/// The pods of a peer, unless it is for all pods of its namespaces.
pub(crate) fn labeled_pods(peer: &AllowedPeer) -> Option<Selector> {
    let AllowedPeer::Peer(peer) = peer else { return None };
    let pods = translation::selector(peer.pod_selector.as_ref()?).0;
    (!pods.labels.is_empty()).then_some(pods)
}

impl RequestingRule {
    /// One request for each workload of the other namespace that the rule selects.
    fn requests(&self, object: &Resource, index: &Index) -> Vec<Request> {
        let Some((workload, pods)) = requesting_workload(object, index) else { return Vec::new() };
        let selector = translation::selector(pods).0;
        // The workload has other labels while the rule is for its next release.
        let known = index.labels(&workload).filter(|labels| selector.matches(labels));
        let own = endpoint(&workload, known.unwrap_or(selector.labels));

        let (protocol, port) = self.transport;
        let direction = render::learned_direction(self.direction);
        let targets = index.selected_by(&self.namespace, &self.pods);
        let requests = targets.iter().map(|target| {
            let other = endpoint(target, index.labels(target).unwrap_or_default());
            let (source, destination) = direction.subject_and_peer(Arc::clone(&own), other);
            let (_, server) = direction.subject_and_peer(&workload, target);
            let edge = ObservedEdge {
                source,
                destination,
                protocol,
                port,
                port_names: index.port_names(server, port, protocol),
                count: 0,
                observations: 0,
                is_learned: true,
                has_only_failed: false,
                skipped: None,
                first: None,
                last: None,
            };
            Request {
                edge,
                requester: workload.namespace.to_string(),
                pods: pods.clone(),
                owner: self.namespace.to_string(),
                direction: match self.direction {
                    Direction::Egress => Direction::Ingress,
                    Direction::Ingress => Direction::Egress,
                },
                reason: self.reason.clone(),
                is_manual: self.is_manual,
                answer: Answer::Allowed,
            }
        });
        requests.collect()
    }
}

/// The workload for which `object` asks, with the selector of its pods.
fn requesting_workload<'a>(
    object: &'a Resource,
    index: &Index,
) -> Option<(Workload, &'a LabelSelector)> {
    let pods = object.selector()?;
    let selector = translation::selector(pods).0;
    if selector.labels.is_empty() {
        return None;
    }

    let selected = || index.selected_by(&object.key().namespace.into(), &selector).pop();
    Some((workload_of(&subject(object)).or_else(selected)?, pods))
}

fn endpoint(workload: &Workload, labels: Labels) -> Arc<ObservedEndpoint> {
    let Workload { namespace, kind, name } = workload.clone();
    let peer =
        Peer { kind: Some(kind), namespace: Some(namespace), name: Some(name), ..Peer::default() };
    Arc::new(ObservedEndpoint { peer, labels: Some(labels) })
}

fn add_answers(requests: &mut [Request], objects: &[&Resource], index: &Index) {
    let owners: BTreeSet<_> = requests.iter().map(|request| request.owner.clone()).collect();
    let mut of_owners = objects.to_vec();
    of_owners.retain(|object| owners.contains(&object.key().namespace));

    let edges: Vec<_> = requests.iter().map(|request| request.edge.clone()).collect();
    let deciding = deciding_policies(&owners, &of_owners);
    let (denied, _) = find_denied_among(of_owners.iter().copied(), &deciding, index, &edges);
    let mut denials = BTreeMap::<_, Vec<_>>::new();
    for found in denied {
        let ObservedEdge { source, destination, protocol, port, .. } = found.edge;
        let policies = denials.entry((source, destination, protocol, port, found.direction));
        policies.or_default().push(ResourceKey::policy(found.policy.0, found.policy.1));
    }

    let kept_blocked = KeptBlocked::of(of_owners.iter().copied());
    let mut waiting = BTreeMap::<_, usize>::new();
    for request in requests {
        let ObservedEdge { source, destination, protocol, port, .. } = request.edge.clone();
        let Some(policies) = denials.get(&(source, destination, protocol, port, request.direction))
        else {
            continue;
        };
        let mut denying = of_owners.iter().filter(|object| policies.contains(&object.key()));
        if denying.any(|policy| kept_blocked.contains_denied_by(policy, &request.key())) {
            let reason = reason_for_refusal(request, &of_owners);
            request.answer = Answer::Refused { denying: policies.clone(), reason };
            continue;
        }

        let count = waiting.entry((request.requester.clone(), request.owner.clone())).or_default();
        *count += 1;
        request.answer = if *count > MAX_WAITING {
            Answer::OverQuota
        } else {
            Answer::Waiting(policies.clone())
        };
    }
}

/// The policies of these namespaces that protect, or are on their way to that.
fn deciding_policies<'a>(
    namespaces: &BTreeSet<String>,
    objects: &[&'a Resource],
) -> Vec<&'a Resource> {
    let goals = namespaces.iter().map(|name| (name, Protection::of(name, objects.iter().copied())));
    let goals: BTreeMap<_, _> =
        goals.map(|(name, protection)| (name, protection.goals())).collect();

    let policies = objects.iter().copied().filter(|object| match object.mode() {
        Some(Mode::Protect) => true,
        Some(Mode::Monitor) => {
            !is_default_deny(object) && goals[&object.key().namespace].includes(object)
        }
        None => false,
    });
    policies.collect()
}

fn reason_for_refusal(request: &Request, objects: &[&Resource]) -> String {
    let key = request.key();
    let names = [key.for_namespaces(), Some(key)].map(|key| key.map(|key| key.to_string()));
    let own = objects.iter().filter(|object| object.key().namespace == request.owner);
    let mut reasons = own.flat_map(|object| KeptBlocked::reasons(object));
    let found = reasons.find(|(name, _)| names.iter().flatten().any(|wanted| wanted == name));
    found.map_or_default(|(_, reason)| reason)
}
