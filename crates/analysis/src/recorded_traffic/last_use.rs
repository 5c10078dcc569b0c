//! Finds when a rule was last used, from the rows of tables. A status has that time only to the day.

use foldhash::HashMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{Direction, PeerRef, Protocol, RuleEvidence};
use netenf_learn::PeerType;
use netenf_learn::proposal::{ObservedEdge, Peer};
use netenf_objects::time::api_time;
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::{is_listed_peer, is_same_or_wider, subject};
use netenf_proposals::render;

/// The direction, and the namespace, kind and name of a workload or service account.
type Subject = (Direction, [String; 3]);

/// Connections by the objects that can have a rule for them.
#[derive(Debug)]
pub struct LastUses<'a>(HashMap<Subject, Vec<&'a ObservedEdge>>);

/// The connections of one object.
#[derive(Debug, Clone, Copy)]
pub struct ObjectUses<'a> {
    direction: Direction,
    edges: &'a [&'a ObservedEdge],
}

impl<'a> LastUses<'a> {
    /// Indexes connections that passed.
    pub fn new(edges: impl IntoIterator<Item = &'a ObservedEdge>) -> Self {
        let mut by_subject = HashMap::<_, Vec<_>>::default();
        for edge in edges {
            for (direction, own) in
                [(Direction::Egress, &edge.source), (Direction::Ingress, &edge.destination)]
            {
                for name in names(&own.peer) {
                    by_subject.entry((direction, name.map(str::to_owned))).or_default().push(edge);
                }
            }
        }
        Self(by_subject)
    }

    /// The connections of the object's workload, in its direction.
    pub fn of(&self, object: &Resource) -> Option<ObjectUses<'_>> {
        let (direction, own) = (object.direction()?, subject(object));
        let edges = self.0.get(&(direction, [own.namespace?, own.kind?, own.name?]))?;
        Some(ObjectUses { direction, edges })
    }
}

impl ObjectUses<'_> {
    /// The time of the latest connection that the rule may be for.
    pub fn of_rule(self, rule: &RuleEvidence) -> Option<Time> {
        self.between(&rule.peer, rule.protocol, [rule.port, rule.end_port.or(rule.port)])
    }

    /// The time of the latest connection that may be with `peer`, from the first port to the last.
    pub fn between(
        self,
        peer: &PeerRef,
        protocol: Protocol,
        [first, last]: [Option<u16>; 2],
    ) -> Option<Time> {
        let matching = self.edges.iter().filter(|edge| {
            let other = match self.direction {
                Direction::Egress => &edge.destination,
                Direction::Ingress => &edge.source,
            };
            (first..=last).contains(&Some(edge.port))
                && render::protocol(edge.protocol) == protocol
                && may_be(peer, &other.peer)
        });
        matching.filter_map(|edge| edge.last).max().and_then(api_time)
    }
}

/// Whether the peer of a rule may stand for the `seen` one. In doubt it does, so that the rule stays.
fn may_be(listed: &PeerRef, seen: &Peer) -> bool {
    let name = [&listed.namespace, &listed.kind, &listed.name].map(Option::as_deref);
    match PeerType::from(&listed.kind) {
        PeerType::Workload | PeerType::Pod | PeerType::ServiceAccount => {
            names(seen).any(|own| own.map(Some) == name)
                || (listed.identity.is_some()
                    && listed.identity.as_deref() == seen.identity.as_deref())
        }
        PeerType::Dns => true,
        PeerType::NodePort | PeerType::Network => seen.namespace.is_none(),
        _ => {
            let seen = render::peer(seen);
            is_same_or_wider(listed, &seen) || is_listed_peer(listed, &seen)
        }
    }
}

/// The namespace, kind and name of the peer's workload, and of its service account.
fn names(peer: &Peer) -> impl Iterator<Item = [&str; 3]> {
    let workload =
        || Some([peer.namespace.as_deref()?, peer.kind.as_deref()?, peer.name.as_deref()?]);
    let account = || {
        let (namespace, name) =
            peer.identity.as_deref()?.split_once("/ns/")?.1.split_once("/sa/")?;
        Some([namespace, "ServiceAccount", name])
    };
    workload().into_iter().chain(account())
}
