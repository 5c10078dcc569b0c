//! Decides what holds for pods that files show only in part, whatever the rest is.
//!
//! A pod of a chart or an operator may have more labels than those that are known, a namespace
//! without its object may have any, and no file has the address of a pod. A denial is certain only
//! if a policy isolates the pod in any case, and no rule allows the connection in any case.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_learn::AMBIENT_TUNNEL_PORT;
use netenf_objects::Index;
use netenf_policy::{
    Action, DecisionReason, Direction, Endpoint, ExplainedDecision, Labels, Layer, MeshMode,
    PodEndpoint, Policy, Port, PortMatch, PortRange, Protocol, Rule, Transport, TransportSet,
};

use super::Reachability;

mod matching;

use matching::Match;
pub use matching::{Assumption, PossibleEnd};

/// The labels whose value is the name of a program or of its release.
pub const NAMING_LABELS: [&str; 6] =
    ["app", "app.kubernetes.io/instance", "app.kubernetes.io/name", "k8s-app", "name", "release"];

/// The ports on which the proxies of Istio and Linkerd carry the connections to all others.
const TUNNEL_PORTS: [u16; 2] = [AMBIENT_TUNNEL_PORT, 4143];

/// One direction of a connection.
#[derive(Debug, Clone, Copy)]
pub struct Question<'a> {
    /// The direction at the subject.
    pub direction: Direction,
    /// The pod whose policies decide.
    pub subject: &'a PossibleEnd,
    /// The other end.
    pub peer: &'a PossibleEnd,
    /// The ports, of which the connection needs one.
    pub ports: &'a TransportSet,
}

/// The policies in force, for questions about pods that are not fully known.
#[derive(Debug)]
pub struct UnseenPods<'a> {
    index: &'a Index,
    /// The policies that apply to one namespace.
    by_namespace: BTreeMap<&'a str, NamespacePolicies<'a>>,
    others: Vec<&'a Policy>,
}

/// The policies of a namespace, so that a question need not look at those for other programs.
#[derive(Debug, Default)]
struct NamespacePolicies<'a> {
    /// By the key and the value of one label that they require.
    by_label: BTreeMap<&'a str, BTreeMap<&'a str, Vec<&'a Policy>>>,
    without_label: Vec<&'a Policy>,
    /// For the value of each of the [`NAMING_LABELS`], the keys with which it is required.
    names: BTreeMap<&'a str, BTreeSet<&'a str>>,
}

impl<'a> NamespacePolicies<'a> {
    fn add(&mut self, policy: &'a Policy) {
        let labels = || policy.subject.pods.labels.iter();
        let names = || labels().filter(|(key, _)| NAMING_LABELS.contains(key));
        for (_, name) in names() {
            let keys = labels().filter(|(_, value)| *value == name).map(|(key, _)| key);
            self.names.entry(name).or_default().extend(keys);
        }
        match names().chain(labels()).next() {
            Some((key, value)) => {
                self.by_label.entry(key).or_default().entry(value).or_default().push(policy);
            }
            None => self.without_label.push(policy),
        }
    }

    /// Those that do not require another value for a label of the pod.
    fn candidates(&self, pod: &PodEndpoint) -> impl Iterator<Item = &'a Policy> {
        let lists = self.by_label.iter().flat_map(|(key, by_value)| {
            let known = pod.labels.value(key);
            let all = by_value.values().take_while(move |_| known.is_none());
            known.and_then(|value| by_value.get(value)).into_iter().chain(all)
        });
        lists.flatten().chain(&self.without_label).copied()
    }
}

impl<'a> UnseenPods<'a> {
    /// Prepares `policies`.
    pub fn new(index: &'a Index, policies: &'a [Arc<Policy>]) -> Self {
        let (mut by_namespace, mut others) =
            (BTreeMap::<_, NamespacePolicies<'_>>::new(), Vec::new());
        for policy in policies.iter().filter(|policy| !policy.is_staged) {
            match policy.subject.only_namespace() {
                Some(namespace) => by_namespace.entry(namespace).or_default().add(policy),
                // It is about the pods of a release, and these are among the objects.
                None if policy.object.is_release() => {}
                None => others.push(&**policy),
            }
        }
        Self { index, by_namespace, others }
    }

    /// A pod that has at least these labels.
    pub fn pod(&self, namespace: &str, labels: Labels) -> PossibleEnd {
        PossibleEnd::Partial(PodEndpoint { labels, ..self.index.pod_in(&namespace.into()) })
    }

    /// The labels by which the policies of a namespace select the program with this name.
    pub fn labels_of_name(&self, namespace: &str, name: &str) -> Labels {
        let keys = self.by_namespace.get(namespace).and_then(|own| own.names.get(name));
        keys.into_iter().flatten().map(|key| (*key, name)).collect()
    }

    /// A policy that denies the connection in any case. One that is written for these pods comes
    /// before one for their whole namespace.
    pub fn denial<'r>(
        &self,
        reach: &'r Reachability,
        question: Question<'_>,
    ) -> Option<&'r Policy> {
        let Question { direction, subject, .. } = question;
        let pod = subject.pod()?.clone();
        let is_known = matches!(subject, PossibleEnd::Known(_));
        // Nothing shows whether a pod that is known in part is in the mesh.
        let is_in_mesh = is_known && pod.traits.mesh.is_some_and(|mode| mode != MeshMode::Outside);
        let compiled = reach.prepare(Endpoint::Pod(if is_known {
            pod
        } else {
            self.index.with_traits(pod, None)
        }));
        let skips_proxy = question.ports.ports(Protocol::Tcp).any(|range| {
            compiled.endpoint.skips_proxy(direction, Transport::Port(Protocol::Tcp, *range.start()))
        });
        let selecting: Vec<&Policy> =
            reach.in_force(direction, &compiled).map(|policy| &**policy).collect();
        let mut layers = Layer::ALL
            .into_iter()
            .filter(|layer| *layer == Layer::Network || (is_in_mesh && !skips_proxy));
        layers.find_map(|layer| {
            let own = || selecting.iter().copied().filter(|policy| policy.tier.layer == layer);
            let isolating = own()
                .filter(|policy| {
                    policy.tier.isolates() && self.selects(policy, subject) == Match::Yes
                })
                .min_by_key(|policy| policy.subject.pods.is_empty())?;
            // Most connections are allowed by one of the few policies that the engine has found.
            let may_allow = self.matches(own(), question).any(|found| found != Match::No)
                || self
                    .matches(self.candidates(layer, subject), question)
                    .any(|found| found != Match::No);
            (!may_allow).then_some(isolating)
        })
    }

    /// What a denial by the isolation in `layer` assumes; `None` if no rule may allow the connection
    /// because of labels or addresses that are not known.
    pub fn assumption(&self, layer: Layer, question: Question<'_>) -> Option<Assumption> {
        self.matches(self.candidates(layer, question.subject), question).find_map(|found| {
            match found {
                Match::Maybe(assumption) if assumption != Assumption::Other => Some(assumption),
                Match::No | Match::Maybe(_) | Match::Yes => None,
            }
        })
    }

    /// Whether labels that are not known may change a decision about one direction.
    pub fn may_change(&self, decision: &ExplainedDecision, question: Question<'_>) -> bool {
        if !decision.is_allowed {
            let mut found =
                self.matches(self.candidates(Layer::Network, question.subject), question);
            return found.any(|found| found == Match::Maybe(Assumption::PodLabels));
        }
        let isolates =
            |policy: &Policy| policy.tier.isolates() && policy.rules(question.direction).is_some();
        decision.reason == DecisionReason::Default
            && self.possible_policies(question.subject).any(isolates)
    }

    /// The network plugin's policies that may apply to a pod.
    pub fn possible_policies(&self, subject: &PossibleEnd) -> impl Iterator<Item = &'a Policy> {
        self.candidates(Layer::Network, subject)
            .filter(|policy| self.selects(policy, subject) != Match::No)
    }

    fn candidates(&self, layer: Layer, subject: &PossibleEnd) -> impl Iterator<Item = &'a Policy> {
        let own = subject
            .pod()
            .and_then(|pod| Some(self.by_namespace.get(&*pod.namespace)?.candidates(pod)));
        own.into_iter()
            .flatten()
            .chain(self.others.iter().copied())
            .filter(move |policy| policy.tier.layer == layer)
    }

    fn selects(&self, policy: &Policy, subject: &PossibleEnd) -> Match {
        let by_condition =
            policy.condition.as_ref().map_or(Match::Yes, |own| subject.meets(self.index, own));
        subject.is_in(self.index, &policy.subject).min(by_condition)
    }

    /// How far each rule that accepts or passes matches the connection.
    fn matches<'p>(
        &self,
        policies: impl Iterator<Item = &'p Policy>,
        Question { direction, subject, peer, ports }: Question<'_>,
    ) -> impl Iterator<Item = Match> {
        let index = self.index;
        let (_, server) = direction.subject_and_peer(subject, peer);
        let applying = policies
            .map(move |policy| (policy, self.selects(policy, subject)))
            .filter(|(_, applies)| *applies != Match::No);
        applying.flat_map(move |(policy, applies)| {
            let rules = policy.rules(direction).into_iter().flatten();
            rules.filter(|rule| rule.action != Action::Deny).map(move |rule| {
                let by_peer = rule.peers.iter().map(|named| peer.is(index, named)).max();
                let by_subject =
                    rule.subject_condition().map_or(Match::Yes, |own| subject.meets(index, own));
                applies
                    .min(by_subject)
                    .min(by_peer.unwrap_or(Match::No))
                    .min(has_port(rule, server, ports))
            })
        })
    }
}

fn has_port(rule: &Rule, server: &PossibleEnd, ports: &TransportSet) -> Match {
    let named = server.pod().map_or(&[][..], |pod| &pod.ports);
    let allowed = rule.transports(named);
    let may_be_declared = |port: &Port| match port {
        Port::Named(name) | Port::Protocol(PortMatch { range: PortRange::Named(name), .. }) => {
            !name.starts_with("dns") && named.iter().all(|known| known.name != *name)
        }
        Port::Protocol(_) | Port::Other(_) | Port::Unknown => false,
    };
    if !allowed.intersection(ports).is_empty() {
        Match::Yes
    } else if !matches!(server, PossibleEnd::Known(_))
        && rule.ports.iter().flatten().any(may_be_declared)
    {
        Match::Maybe(Assumption::PodLabels)
    } else if TUNNEL_PORTS
        .iter()
        .any(|port| allowed.contains(Transport::Port(Protocol::Tcp, *port)))
    {
        Match::Maybe(Assumption::Other)
    } else {
        Match::No
    }
}
