//! Finds the policy at the other end of a connection that denies it too.

use netenf_analysis::recorded_traffic::subject;
use netenf_api::{PeerRef, Protocol};
use netenf_objects::{Index, translation};
use netenf_policy::{Endpoint, Layer, PodEndpoint, Transport};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::violation_peer;
use netenf_proposals::text::{Advice, Subcommand};
use netenf_proposals::{advice, render, text};

/// The ID, peer, protocol and port of each violation and uncovered item.
fn entries(object: &Resource) -> impl Iterator<Item = (&str, &PeerRef, (Protocol, Option<u16>))> {
    let violations = object
        .violations()
        .iter()
        .map(|entry| (&*entry.id, violation_peer(entry), (entry.protocol, entry.dst_port)));
    violations.chain(
        object.uncovered().iter().map(|item| (&*item.id, &item.peer, (item.protocol, item.port))),
    )
}

/// Says what is left to do after the entry `id` of `object` was allowed, if the object of its peer
/// among `objects` has no rule for the same connection.
pub(super) fn next_step<'a>(
    object: &Resource,
    id: &str,
    mut objects: impl Iterator<Item = &'a Resource>,
) -> Option<Advice> {
    let (_, peer, (protocol, port)) = entries(object).find(|entry| entry.0 == id)?;
    let other =
        objects.find(|other| is_for(other, peer) && other.direction() != object.direction())?;
    let key = other.key();
    let same = entries(other)
        .find(|(_, peer, transport)| is_for(object, peer) && *transport == (protocol, port));
    if let Some((same, ..)) = same {
        let command = Subcommand::Allow.with([same]).in_namespace(&key.namespace);
        return Some(advice![format!("the {key} has no rule for it either; run "), command]);
    }
    // A proposal learns it with the next connection.
    other.as_policy()?;
    let (model, _) = other.translate().filter(|(model, _)| model.tier.layer == Layer::Network)?;
    let labels = translation::selector(object.selector()?).0.labels;
    let pod = PodEndpoint { labels, ..Index::default().pod_in(&object.key().namespace.into()) };
    let transport = Transport::Port(render::port_protocol(protocol)?, port?);
    let is_allowed =
        model.allows(render::learned_direction(other.direction()?), &Endpoint::Pod(pod), transport);
    if is_allowed {
        return None;
    }
    let own = subject(object);
    let (client, server) =
        render::learned_direction(object.direction()?).subject_and_peer(&own, peer);
    let to = format!("{}:{}", text::peer(server), text::port_name(port, None, protocol));
    let command = Subcommand::Allow.with(["--from", &text::peer(client), "--to", &to]);
    Some(advice![format!("the {key} has no rule for it either; run "), command])
}

/// Whether the object is for the workload of `peer`.
pub(crate) fn is_for(object: &Resource, peer: &PeerRef) -> bool {
    peer.namespace == object.metadata().namespace
        && object.target_ref().is_some_and(|target| {
            Some(target.workload_kind()) == peer.kind.as_deref()
                && Some(&target.name) == peer.name.as_ref()
        })
}
