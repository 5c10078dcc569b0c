//! The rows of a boundary: one for two namespaces and a port, with the workloads as its evidence.

use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, UncoveredPeer, UncoveredReason};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_proposals::boundary::{is_member, namespace_peer, reaches};
use netenf_proposals::connection::{ConnectionKey, namespaces_of};
use netenf_proposals::default_deny::is_for_all_pods;
use netenf_proposals::lifecycle::peer::has_pods;
use netenf_proposals::lifecycle::{Resource, Stored};
use netenf_proposals::merge::allows_item;

use super::{Entry, Evaluation, Row, Table, workload_of};
use crate::store_view::StoreView;

impl Table {
    /// The row in which `policy` lists the call of `row`.
    pub(super) fn get_or_insert_for(&mut self, policy: &Resource, row: Row) -> &mut Row {
        let Some(namespaces) = namespaces_of(policy, [&row.client, &row.server]) else {
            return self.get_or_insert(row);
        };

        // A decision about the two workloads answers the question for them.
        let wide = Row::new(namespaces, row.protocol, row.port);
        if self.kept_blocked.contains(&row.key()) && !self.kept_blocked.contains(&wide.key()) {
            return self.get_or_insert(row);
        }
        let wide = self.get_or_insert(wide);
        wide.calls.insert([row.client, row.server]);
        wide
    }

    /// The table as it would be if the stored boundaries of these namespaces protected.
    pub(crate) fn of_boundaries(
        store: &impl StoreView,
        namespaces: &[&str],
        traffic: &RecordedTraffic,
    ) -> Self {
        let objects = namespaces.iter().flat_map(|name| store.objects_in(name));
        let members: Vec<_> =
            objects.filter(|object| object.as_policy().is_some() && is_member(object)).collect();
        if members.is_empty() {
            return Self::listed(
                store.objects().iter().map(|stored| &stored.object),
                &traffic.index,
            );
        }
        Evaluation::new(&members, store.objects(), traffic).table
    }

    /// Whether the call is a question or stays blocked, so that only `allow` may give it a rule.
    pub(crate) fn needs_person(&self, call: &ConnectionKey) -> bool {
        let of_namespaces = call.for_namespaces().and_then(|key| self.rows.get(&key));
        self.rows.contains_key(call)
            || self.kept_blocked.contains(call)
            || of_namespaces.is_some_and(|row| row.keys_of_calls().any(|key| key == *call))
    }

    /// Lets the boundaries among `policies` ask about the calls across them that were never answered.
    /// No recording has these. Only the proposals of the workloads list them.
    pub(super) fn add_unanswered(
        &mut self,
        policies: &[&Resource],
        stored: &[Stored],
        index: &Index,
    ) {
        let boundaries =
            policies.iter().filter(|policy| is_member(policy) && is_for_all_pods(policy));
        for boundary in boundaries {
            let key = boundary.key();
            let is_crossing = |entry: &Entry| {
                let UncoveredPeer { peer, port, protocol, reason, accepted, .. } = &entry.item;
                let namespace = peer.namespace.as_ref().filter(|_| has_pods(peer));
                let is_admitted =
                    namespace.is_some_and(|name| reaches(boundary, name, *protocol, *port));
                let lacks_exception = |Stored { object, .. }: &Stored| {
                    let mut exceptions = policies.iter().filter(|policy| {
                        is_member(policy)
                            && (policy.selector(), policy.direction())
                                == (object.selector(), object.direction())
                            && policy.key().namespace == key.namespace
                    });
                    object.direction() == boundary.direction()
                        && !exceptions.any(|exception| allows_item(exception, &entry.item))
                };
                *reason == UncoveredReason::Unanswered
                    && !accepted
                    && !is_admitted
                    && entry.object.namespace == key.namespace
                    && Stored::find(stored, &entry.object).is_some_and(lacks_exception)
            };

            for row in self.rows.values_mut() {
                if row.entries.iter().any(is_crossing)
                    && row.entries.iter().all(|own| own.object != key)
                {
                    let Some(mut entry) = Entry::unlisted(boundary, row, index) else { continue };
                    entry.item.reason = UncoveredReason::Unanswered;
                    row.entries.push(entry);
                }
            }
        }
    }

    /// Adds a row for the calls between two namespaces of which one has a boundary, so that its ID is found.
    pub(crate) fn add_rows_of_namespaces(&mut self, has_boundary: impl Fn(&str) -> bool) {
        let crossing = self.rows.iter().filter_map(|(key, row)| {
            key.for_namespaces()?;
            let names = [row.client.namespace.as_deref()?, row.server.namespace.as_deref()?];
            let wide = names.into_iter().any(&has_boundary).then(|| names.map(namespace_peer))?;
            Some((Row::new(wide, row.protocol, row.port), [row.client.clone(), row.server.clone()]))
        });
        for (wide, call) in crossing.collect::<Vec<_>>() {
            self.get_or_insert(wide).calls.insert(call);
        }
    }
}

/// Gives the client of a declared call the identity by which a boundary on Istio knows its namespace.
pub(super) fn add_identity(row: &mut Row, policy: &Resource, index: &Index) {
    if is_member(policy) && policy.backend() == Backend::Istio && row.client.identity.is_none() {
        let identity = workload_of(&row.client).and_then(|client| index.mesh_identity(&client));
        row.client.identity = identity.map(|identity| identity.to_string());
    }
}
