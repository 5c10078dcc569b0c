//! What the check of a release knows about the ends that its user may not change.

use std::collections::BTreeSet;

use netenf_analysis::endpoint::EndpointPattern;
use netenf_analysis::preflight::{Check, CheckName};
use netenf_analysis::query::qualified_name;
use netenf_analysis::recorded_traffic::request::{Answer, Request};
use netenf_analysis::recorded_traffic::{NotJudged, RecordedTraffic, Release};
use netenf_api::Mode;
use netenf_learn::{ClusterLookup as _, Workload};
use netenf_objects::translation;
use netenf_proposals::connection::{ConnectionKey, End};
use netenf_proposals::render;

use crate::store_view::StoreView;
use crate::table::{Connection, Table, workload_of};

/// Takes the connections out of `undecided` for which the user can do nothing more. Returns the
/// requests among them that wait for an answer.
pub(super) fn take_waiting(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    release: &Release,
    undecided: &mut Vec<Connection>,
) -> Vec<Request> {
    let mut waiting = Vec::new();
    undecided.retain(|connection| {
        let objects = || connection.denials().map(|(object, _)| object);
        let is_own = |name: &String| *name == release.namespace || store.may_change(name);
        if objects().any(|object| is_own(&object.namespace) || store.find(object).is_none()) {
            return true;
        }

        // Another team's policy in monitor mode blocks nothing, and will show the connection to them.
        let mut policies = objects().filter_map(|object| store.find(object));
        if policies.all(|stored| stored.object.mode_in_force() != Some(Mode::Protect)) {
            return false;
        }

        let keys = connection.keys();
        let sent: Vec<_> = keys.iter().filter_map(|key| find_request(traffic, key)).collect();
        if sent.len() < keys.len() {
            return true;
        }
        for request in sent {
            if !waiting.contains(request) {
                waiting.push(request.clone());
            }
        }
        false
    });
    waiting
}

/// Fails for the connections of a release that the other end has refused.
pub(super) fn check_refused(
    traffic: &RecordedTraffic,
    release: &Release,
    table: &Table,
) -> Option<Check> {
    let is_of_release = |request: &&Request| {
        let key = request.key();
        let mut keys = key.for_namespaces().into_iter().chain([key]);
        request.requester == release.namespace && keys.any(|key| table.rows().contains_key(&key))
    };
    let refused = traffic.requests.iter().filter(is_of_release);
    let refused = refused.filter(|request| matches!(request.answer, Answer::Refused { .. }));
    let names: Vec<_> = refused
        .map(|request| format!("{} ({})", request.key(), request.describe_answer()))
        .collect();

    let message = "connections of the release that another namespace has refused";
    let hint = "remove them from the manifests, or ask that namespace again";
    Check::listing(CheckName::Blocked, message, names, hint)
}

/// The workloads of other namespaces with which a release has new connections, if the user cannot
/// see all that decides about them.
pub(super) fn find_unseen(
    store: &impl StoreView,
    traffic: &RecordedTraffic,
    release: &Release,
) -> Vec<NotJudged> {
    let seen = traffic.edges.iter().filter(|edge| edge.count > 0);
    let seen: BTreeSet<_> = seen.map(ConnectionKey::of_edge).collect();

    let mut peers = BTreeSet::new();
    for call in &release.declared {
        let (Some(client), Some(server)) = (workload_in(&call.client), workload_in(&call.server))
        else {
            continue;
        };
        let (protocol, port) = call.transport;
        let key = ConnectionKey {
            client: End::from(&client),
            server: End::from(&server),
            port: Some(port),
            protocol: render::protocol(protocol),
        };
        if !seen.contains(&key) {
            peers.extend([client, server]);
        }
    }

    // A workload with a new name or new labels makes its former connections anew.
    let inherited = release.inherited.keys().flat_map(|key| [&key.client, &key.server]);
    let inherited: BTreeSet<_> = inherited.collect();
    let workloads = traffic.index.top_workloads();
    peers.extend(workloads.filter(|workload| inherited.contains(&End::from(*workload))).cloned());

    let doubts =
        peers.iter().filter(|peer| *peer.namespace != *release.namespace).filter_map(|peer| {
            let namespace = &peer.namespace;
            let reason = if store.may_read(namespace) {
                store.neighbors()?.doubt_about(peer)?
            } else {
                format!("you may not read the policies of {namespace}")
            };
            Some(NotJudged::new(qualified_name(peer), reason))
        });
    doubts.collect()
}

/// The request for a connection, if it is for the next pods of the workload that asks.
fn find_request<'a>(traffic: &'a RecordedTraffic, key: &ConnectionKey) -> Option<&'a Request> {
    traffic.requests.iter().find(|request| {
        let ends = request.ends();
        let own = ends.iter().find(|end| end.namespace.as_ref() == Some(&request.requester));
        let labels = own.and_then(workload_of).and_then(|own| traffic.index.labels(&own));
        request.key() == *key
            && request.answer != Answer::Allowed
            && labels.is_none_or(|labels| translation::selector(&request.pods).0.matches(&labels))
    })
}

fn workload_in(pattern: &EndpointPattern) -> Option<Workload> {
    let EndpointPattern::Workload { namespace, kind, name } = pattern else { return None };
    Some(Workload::new(namespace.as_deref()?, &**kind, &**name))
}
