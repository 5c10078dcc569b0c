//! Lists the counts and times that the objects and tables lack.

use netenf_proto::netenf::v1::{ListCountsRequest, ListCountsResponse, ObjectCounts, TableCounts};

use crate::object_cache::SharedObjectCache;
use crate::pending_changes::WaitingObject;

/// Locks the cache for one object or table at a time, so that learning goes on.
pub(super) fn response(
    cache: &SharedObjectCache,
    request: &ListCountsRequest,
) -> ListCountsResponse {
    let namespace = Some(request.namespace.as_str()).filter(|name| !name.is_empty());
    let waiting = cache.lock().pending.waiting_objects(namespace);
    let objects = waiting.into_iter().map(|WaitingObject { key, counts, acknowledged }| {
        let learned_until = cache.lock().learned_until(&key);
        ObjectCounts {
            namespace: key.namespace,
            name: key.name,
            learned_until: learned_until.map_or(0, |time| time.0.as_microsecond()),
            counts: counts.0.iter().copied().collect(),
            acknowledged: acknowledged.iter().flat_map(serde_json::to_string).collect(),
        }
    });
    let objects = objects.collect();

    let mut namespaces = cache.lock().pending.tables.waiting_namespaces();
    namespaces.retain(|name| request.with_tables && namespace.is_none_or(|own| own == name));
    let mut tables = Vec::new();
    for namespace in namespaces {
        let waiting = cache.lock().pending.tables.waiting_rows(&namespace);
        tables.extend(waiting.into_iter().map(|mut rows| {
            let spec = rows.encode();
            TableCounts { namespace: namespace.clone(), version: spec.version, data: spec.data }
        }));
    }
    let counted_since =
        cache.lock().pending.counted_since().and_then(netenf_objects::time::api_time);
    ListCountsResponse {
        objects,
        tables,
        counted_since: counted_since.map_or(0, |time| time.0.as_second()),
    }
}
