//! Finds the ends of a call that deny it and do not list it: what the client's policy drops never
//! reaches the server's. Also checks that new rules have their effect.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use netenf_analysis::connection::{self, CallEnds, Route, Via};
use netenf_analysis::reachability::Reachability;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, Direction, PeerRef};
use netenf_learn::{ClusterLookup as _, PeerType};
use netenf_objects::{Index, translation};
use netenf_policy::dns::DomainName;
use netenf_policy::{Endpoint, PodEndpoint};
use netenf_proposals::boundary::{has_namespace, whole_namespace};
use netenf_proposals::connection::{ConnectionKey, End};
use netenf_proposals::lifecycle::Resource;
use netenf_proposals::lifecycle::peer::{address_blocks, has_pods};
use netenf_proposals::text::Subcommand;
use netenf_proposals::{advice, render};

use crate::boundary;
use crate::changes::Changes;
use crate::default_deny;
use crate::message::RequestError;
use crate::migrate;
use crate::new_policy::DIRECTIONS;
use crate::own_policy;
use crate::store_view::StoreView;
use crate::table::{Entry, Evaluation, Listing, Row, workload_of};

/// Adds an entry for each such end.
pub(crate) fn add_entries(store: &impl StoreView, changes: &Changes, index: &Index, row: &mut Row) {
    for direction in DIRECTIONS {
        let (subject, _) = row.subject_and_peer(direction);
        let own = own_policy::find(changes.objects(store), index, subject, direction)
            .or_else(|| find_without_workload(store, changes, index, subject, direction));
        let closing = subject
            .namespace
            .as_ref()
            .and_then(|namespace| changes.get(store, &default_deny::key(namespace, direction)));
        let goals = subject.namespace.as_ref().map(|name| store.protection(name).goals());
        let closing = closing.filter(|closing| goals.is_some_and(|goals| goals.includes(closing)));
        let closing = closing.filter(|closing| match own {
            Some(own) if own_policy::is_outdated(own, index, subject) => {
                closing.mode() == Some(netenf_api::Mode::Protect)
            }
            Some(object) => {
                object.as_proposal().is_some()
                    && store.protection(&object.key().namespace).denies_pods_of(object)
            }
            None => applies_to(store, index, closing, subject),
        });
        for object in own.into_iter().chain(closing) {
            let is_listed = row.entries.iter().any(|entry| entry.object == object.key());
            if !is_listed && denies(store, index, object, row).unwrap_or(true) {
                row.entries.extend(Entry::unlisted(object, row, index));
            }
        }

        let boundary = find_denying_boundary(store, changes, index, row, direction);
        if let Some(boundary) =
            boundary.filter(|own| goals.is_some_and(|goals| goals.includes(own)))
        {
            row.entries.extend(Entry::unlisted(boundary, row, index));
        }
    }
}

/// A hand-written policy that names no workload, and selects the pods of `subject`.
fn find_without_workload<'a>(
    store: &'a impl StoreView,
    changes: &'a Changes,
    index: &Index,
    subject: &PeerRef,
    direction: Direction,
) -> Option<&'a Resource> {
    let mut unnamed = store.objects_in(subject.namespace.as_ref()?).filter(|object| {
        object.target_ref().is_none()
            && object.direction() == Some(direction)
            && !default_deny::is_default_deny(object)
            && !boundary::is_member(object)
    });
    let found = unnamed.find(|object| selects(object, &pods(store, index, subject)))?;
    changes.get(store, &found.key())
}

fn selects(object: &Resource, pods: &[Endpoint]) -> bool {
    let mut pods = pods.iter().filter_map(Endpoint::as_pod);
    pods.any(|pod| own_policy::pods_of(object).matches(&pod.labels))
}

/// The boundary at one end of `row`, unless it lists the call, or it or an exception allows it.
fn find_denying_boundary<'a>(
    store: &'a impl StoreView,
    changes: &'a Changes,
    index: &Index,
    row: &Row,
    direction: Direction,
) -> Option<&'a Resource> {
    let (subject, peer) = row.subject_and_peer(direction);
    let boundary = changes.get(store, &boundary::key(subject.namespace.as_ref()?, direction))?;
    let is_listed = row.entries.iter().any(|entry| entry.object == boundary.key());
    let is_selected = has_pods(subject)
        && workload_of(subject).is_none_or(|workload| !index.is_host_network(&workload));
    if is_listed || !is_selected {
        return None;
    }

    // Istio does not know the namespace of a client outside the mesh.
    let entry = Entry::unlisted(boundary, row, index)?;
    let is_known = boundary.backend() == Backend::Kubernetes
        || entry.item.peer.identity.is_some()
        || whole_namespace(peer).is_some();
    let namespace = peer.namespace.as_ref().filter(|_| has_pods(peer) && is_known);
    if namespace.is_some_and(|name| has_namespace(boundary, name, row.protocol, row.port)) {
        return None;
    }

    let exception = own_policy::find_exception(changes.objects(store), index, subject, direction);
    let mut members = [boundary].into_iter().chain(exception);
    members.all(|member| denies(store, index, member, row) != Some(false)).then_some(boundary)
}

/// Whether a default-deny applies to a workload without policies, or will after the next promotion.
fn applies_to(
    store: &impl StoreView,
    index: &Index,
    closing: &Resource,
    subject: &PeerRef,
) -> bool {
    let Some(workload) = workload_of(subject) else { return false };
    let pods = pods(store, index, subject);
    // A policy without a workload is for all of its pods. An unknown name may be one of a known workload.
    let is_covered = store.objects_in(&workload.namespace).any(|other| {
        let may_be_own = other.target_ref().is_none() || !index.has_workload(&workload);
        may_be_own
            && other.direction() == closing.direction()
            && !default_deny::is_default_deny(other)
            && !boundary::is_member(other)
            && selects(other, &pods)
    });
    // The others are monitored before a default-deny begins to select them.
    let is_closed_at_once = index.has_objects_in(&workload.namespace)
        && (workload.is_short_lived() || !index.has_workload(&workload));
    !is_covered
        && !index.is_host_network(&workload)
        && (is_closed_at_once || (store.find(&closing.key()).is_some() && selects(closing, &pods)))
}

/// Removes the unlisted entries of ends that are not known to deny their call.
pub(crate) fn retain_denying(
    store: &impl StoreView,
    changes: &Changes,
    traffic: &RecordedTraffic,
    rows: &mut [Row],
) {
    let mut evaluated = BTreeMap::new();
    for row in rows {
        let mut entries = std::mem::take(&mut row.entries);
        // The entries of a group's members cannot hold the decision about the group.
        let is_listed =
            entries.iter().any(|entry| entry.listing != Listing::Missing) && !row.has_pod_group();
        entries.retain(|entry| {
            if entry.listing != Listing::Missing {
                return true;
            }
            let Some(object) = changes.get(store, &entry.object).filter(|_| !entry.item.accepted)
            else {
                return true;
            };
            // It keeps only the decisions that have no other place.
            if default_deny::is_default_deny(object) && is_listed {
                return false;
            }
            let object = &migrate::for_all_pods(object.clone());
            let denied = evaluated.entry(entry.object.clone()).or_insert_with(|| {
                // A boundary allows the inside only until the policies of the workloads replace it.
                let mut others = store.objects().to_vec();
                others.retain(|other| {
                    boundary::is_member(object) || !boundary::is_member(&other.object)
                });
                let table = Evaluation::new(&[object], &others, traffic).table;
                let own = table
                    .rows()
                    .values()
                    .filter(|row| row.entries.iter().any(|other| other.object == entry.object));
                let mut keys: BTreeSet<_> = own.map(Row::key).collect();
                let of_groups = keys.iter().filter_map(|key| table.kept_blocked.for_group(key));
                keys.extend(of_groups.collect::<Vec<_>>());
                keys
            });
            // Only between pods is it certain without the recorded or declared call.
            let is_between_pods =
                workload_of(&row.client).is_some() && workload_of(&row.server).is_some();
            let key = row.key();
            let is_joined = |other: &ConnectionKey| {
                matches!(other.client, End::Outside(_)) && other.for_world() == key
            };
            denied.contains(&key)
                || denied.iter().any(is_joined)
                || (is_between_pods && denies(store, &traffic.index, object, row) == Some(true))
        });
        row.entries = entries;
    }
}

/// Fails if `object` denies a call between pods or outside addresses although it has got its rules.
pub(crate) fn require_allowed(
    store: &impl StoreView,
    index: &Index,
    object: &Resource,
    row: &Row,
) -> Result<(), RequestError> {
    // The other kinds of peers are more than their addresses, and a name may not be asked for again.
    let is_plain = |peer: &PeerRef| {
        workload_of(peer).is_some()
            || (PeerType::from(&peer.kind) == PeerType::External && peer.names.is_empty())
    };
    if !is_plain(&row.client)
        || !is_plain(&row.server)
        || denies(store, index, object, row) != Some(true)
    {
        return Ok(());
    }
    let (client, server) = row.names();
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
pub(crate) fn pods(store: &impl StoreView, index: &Index, peer: &PeerRef) -> Vec<Endpoint> {
    let Some(workload) = workload_of(peer) else { return Vec::new() };
    if let Some(pods) = index.endpoints_of(&workload).filter(|pods| !pods.is_empty()) {
        return pods;
    }
    let selector = crate::peer_selector::peer_selector(store, peer).ok().flatten();
    let pod = selector.map(|selector| PodEndpoint {
        labels: translation::selector(&selector).0.labels,
        ..index.pod_in(&workload.namespace)
    });
    Vec::from_iter(pod.map(Endpoint::Pod))
}

/// `None` if that is not known.
pub(crate) fn denies(
    store: &impl StoreView,
    index: &Index,
    object: &Resource,
    row: &Row,
) -> Option<bool> {
    // A mesh knows a client by its identity, which only its own reports show.
    if object.backend() == Backend::Istio {
        return None;
    }
    let [clients, servers] = &[&row.client, &row.server].map(|end| match &row.request {
        Some(request) if end.namespace.as_ref() == Some(&request.requester) => {
            let pod = index.pod_in(&request.requester.as_str().into());
            vec![Endpoint::Pod(PodEndpoint { labels: request.labels(), ..pod })]
        }
        Some(_) | None => endpoints(store, index, end),
    });
    if clients.is_empty() || servers.is_empty() {
        return None;
    }
    let transport = render::port_protocol(row.protocol).zip(row.port)?;
    let reach =
        Reachability::new([&Arc::new(migrate::for_all_pods(object.clone()).translate()?.0)]);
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
