//! Finds the ends of a call that deny it and do not list it: what the client's policy drops never
//! reaches the server's. Also checks that new rules have their effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::connection::{self, CallEnds, Route, Via};
use netenf_analysis::reachability::Reachability;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, Direction, Mode, PeerRef};
use netenf_learn::PeerType;
use netenf_objects::{Index, translation};
use netenf_policy::dns::DomainName;
use netenf_policy::{Endpoint, PodEndpoint};
use netenf_proposals::lifecycle::peer::address_blocks;
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};

use crate::allow::is_for;
use crate::call::{Call, Calls, Entry, Listing, workload_of};
use crate::default_deny;
use crate::message::RequestError;
use crate::store_view::StoreView;

/// Adds an entry for each such end.
pub(super) fn add_entries(store: &impl StoreView, index: &Index, call: &mut Call) {
    for direction in [Direction::Egress, Direction::Ingress] {
        let (subject, _) = call.subject_and_peer(direction);
        let objects = store.objects().iter().map(|stored| &stored.object);
        let own = objects
            .filter(|object| object.direction() == Some(direction) && is_for(object, subject));
        // A proposal beside a policy is left over from its promotion.
        let own = own.max_by_key(|object| object.mode());
        let is_protected = own.is_some_and(|object| object.mode() == Some(Mode::Protect));
        let closing = if is_protected { None } else { closing(store, index, subject, direction) };
        for object in own.into_iter().chain(closing) {
            let is_listed = call.entries.iter().any(|entry| entry.object == object.key());
            if !is_listed && denies(store, index, object, call).unwrap_or(true) {
                call.entries.extend(Entry::unlisted(object, call, index));
            }
        }
    }
}

/// The default-deny that applies to the pods of `subject`.
fn closing<'a>(
    store: &'a impl StoreView,
    index: &Index,
    subject: &PeerRef,
    direction: Direction,
) -> Option<&'a Resource> {
    let stored = default_deny::stored(store, subject.namespace.as_deref()?).into_iter();
    let policy =
        stored.map(|stored| &stored.object).find(|policy| policy.direction() == Some(direction))?;
    let pods = pods(store, index, subject);
    let mut labels = pods.iter().filter_map(Endpoint::as_pod).map(|pod| &pod.labels);
    if labels.any(|labels| default_deny::selects(policy, labels)) { Some(policy) } else { None }
}

/// Removes the unlisted entries of ends that are not known to deny their call.
pub(super) fn retain_denying(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    calls: &mut [Call],
) {
    let mut evaluated = BTreeMap::new();
    for call in calls {
        let mut entries = std::mem::take(&mut call.entries);
        entries.retain(|entry| {
            if entry.listing != Listing::Missing {
                return true;
            }
            let Some(Stored { object, .. }) = store.find(&entry.object) else { return true };
            // It has no workload under which it could list the call.
            if default_deny::is_default_deny(object) {
                return false;
            }
            let denied = evaluated.entry(entry.object.clone()).or_insert_with(|| {
                let calls = Calls::denied_by(&[object], store.objects(), traffic);
                let own = calls
                    .iter()
                    .filter(|call| call.entries.iter().any(|other| other.object == entry.object));
                own.map(Call::id).collect::<BTreeSet<_>>()
            });
            // Only between pods is it certain without the recorded or declared call.
            let is_between_pods =
                workload_of(&call.client).is_some() && workload_of(&call.server).is_some();
            denied.contains(&call.id())
                || (is_between_pods && denies(store, &traffic.index, object, call) == Some(true))
        });
        call.entries = entries;
    }
}

/// Fails if `object` denies a call between pods or outside addresses although it has got its rules.
pub(super) fn require_allowed(
    store: &impl StoreView,
    index: &Index,
    object: &Resource,
    call: &Call,
) -> Result<(), RequestError> {
    // The other kinds of peers are more than their addresses, and a name may not be asked for again.
    let is_plain = |peer: &PeerRef| {
        workload_of(peer).is_some()
            || (PeerType::from(&peer.kind) == PeerType::External && peer.names.is_empty())
    };
    if !is_plain(&call.client)
        || !is_plain(&call.server)
        || denies(store, index, object, call) != Some(true)
    {
        return Ok(());
    }
    let (client, server) = call.names();
    Err(RequestError::new(
        format!("the {} would deny {client} -> {server} also with a rule for it", object.key()),
        advice![
            "nothing was changed; ",
            Subcommand::Check.with(["--assume-protect"]),
            " with --from and --to shows why"
        ],
    ))
}

/// The pods of a workload. Without the cluster's objects, one with the labels of its selector stands
/// for them.
pub(super) fn pods(store: &impl StoreView, index: &Index, peer: &PeerRef) -> Vec<Endpoint> {
    let Some(workload) = workload_of(peer) else { return Vec::new() };
    if let Some(pods) = index.endpoints_of(&workload).filter(|pods| !pods.is_empty()) {
        return pods;
    }
    let selector = crate::allow::peer_selector(store, peer).ok().flatten();
    let pod = selector.map(|selector| PodEndpoint {
        labels: translation::selector(&selector).0.labels,
        ..index.pod_in(&workload.namespace)
    });
    Vec::from_iter(pod.map(Endpoint::Pod))
}

/// `None` if that is not known.
pub(super) fn denies(
    store: &impl StoreView,
    index: &Index,
    object: &Resource,
    call: &Call,
) -> Option<bool> {
    // A mesh knows a client by its identity, which only its own reports show.
    if object.backend() == Backend::Istio {
        return None;
    }
    let [clients, servers] = &[&call.client, &call.server].map(|end| endpoints(store, index, end));
    if clients.is_empty() || servers.is_empty() {
        return None;
    }
    let transport = render::port_protocol(call.protocol).zip(call.port)?;
    let reach = Reachability::new([&Arc::new(object.translate()?.0)]);
    Some(Via::declared(index, CallEnds { clients, servers }, transport, &[]).iter().any(|via| {
        let call = connection::Call { clients, servers, transport, via };
        Route::new(index, None, call).denial(&reach).is_some()
    }))
}

fn endpoints(store: &impl StoreView, index: &Index, peer: &PeerRef) -> Vec<Endpoint> {
    if peer.namespace.is_some() {
        // A pod may always reach itself, but not its replicas.
        let mut pods = pods(store, index, peer);
        for endpoint in &mut pods {
            if let Endpoint::Pod(pod) = endpoint {
                pod.name = None;
            }
        }
        return pods;
    }
    if let Some(name) = peer.names.first().and_then(|name| DomainName::parse(name)) {
        return vec![Endpoint::DomainName(name)];
    }
    let blocks = address_blocks(peer).into_iter();
    blocks.flat_map(|block| [block.network(), block.broadcast()]).map(Endpoint::Address).collect()
}
