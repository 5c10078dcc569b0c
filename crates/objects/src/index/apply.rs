//! Applies and deletes objects.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time};
use netenf_learn::Timestamp;
use netenf_policy::Protocol;

use super::platform::Served;
use super::small_set::ValueSet;
use super::{DEFAULT_NAMESPACE, Index, NamedPort, ObjectKey, is_written_by_us, key};
use crate::enforcer;
use crate::label::labels;
use crate::object::{Kind, Object, PolicyKind};
use crate::translation::UnsupportedPolicy;

/// How long deleted objects are kept, so that flows that arrive late can be resolved.
const RETENTION: Duration = Duration::from_mins(5);

/// Namespaces and names of all objects of one kind.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ObjectNames(BTreeSet<ObjectKey>, Served);

impl ObjectNames {
    /// The empty list of a kind that cannot be listed.
    pub const NOT_SERVED: Self = Self(BTreeSet::new(), Served::No);

    /// Adds an object by its names. Cluster-wide objects have no namespace.
    pub fn insert(&mut self, namespace: Option<&str>, name: &str) {
        self.0.insert((namespace.unwrap_or(DEFAULT_NAMESPACE).into(), name.into()));
    }

    /// Whether the object with these names is among them.
    pub fn contains(&self, namespace: &str, name: &str) -> bool {
        self.0.contains(&(namespace.into(), name.into()))
    }

    /// Namespace and name of each object, sorted. Cluster-wide objects are in `default`.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &str)> {
        self.0.iter().map(|(namespace, name)| (&**namespace, &**name))
    }
}

impl Index {
    /// Adds an object or replaces its older version. Of two pods with one name and different UIDs
    /// the one that was created later stays; the other counts as deleted since then.
    pub fn apply(&mut self, object: Object) {
        self.change_count.0 +=
            u64::from(!matches!(object, Object::Proposal(_) | Object::Policy(_)));
        self.detect_plugin(&object);
        self.detect_unsupported_policy(&object);
        let (kind, key) = (object.kind(), object_key(&object));
        self.istio.apply(key.clone(), &object);
        self.apply_for_languages(&object);
        self.set_signs(&kind, &key, super::platform::signs(&object));
        if let Object::DaemonSet(set) = &object {
            self.node_counts
                .insert(key.clone(), crate::enforcer::node_count(set).unwrap_or(usize::MAX));
            let pod = set.spec.as_ref().and_then(|spec| spec.template.spec.as_ref());
            self.node_selectors
                .insert(key.clone(), labels(pod.and_then(|pod| pod.node_selector.as_ref())));
            self.dns_caches.insert(key.clone(), crate::dns_cache::addresses(set));
        }
        match object {
            Object::Pod(pod) => self.apply_pod(pod),
            Object::Service(service) => self.apply_service(service),
            Object::EndpointSlice(slice) => self.apply_slice(&slice),
            Object::Endpoints(endpoints) => self.apply_endpoints(&endpoints),
            Object::Node(node) => self.apply_node(node),
            Object::Namespace(namespace) => {
                let name: Arc<str> = namespace.metadata.name.as_deref().unwrap_or_default().into();
                let proxy = super::ProxyAnnotations::of(&namespace.metadata);
                if proxy.is_empty() {
                    self.namespace_proxies.remove(&name);
                } else {
                    self.namespace_proxies.insert(Arc::clone(&name), proxy);
                }
                match &namespace.metadata.creation_timestamp {
                    Some(time) => self.namespace_creations.insert(name.clone(), timestamp(time)),
                    None => self.namespace_creations.remove(&name),
                };
                self.namespaces.insert(name, labels(namespace.metadata.labels.as_ref()));
            }
            Object::NetworkPolicy(policy) => self.apply_network_policy(policy),
            Object::PolicyDocument(policy) => self.apply_policy_document(&policy),
            Object::Proposal(_) | Object::Policy(_) => {}
            workload => self.apply_workload(workload),
        }
        self.check_translation(&kind, &key);
    }

    /// Removes an object that was deleted at `at`; only its kind, key and UID are used. Pods and
    /// workloads are kept until [`remove_expired`](Self::remove_expired) drops them.
    pub fn delete(&mut self, object: &Object, at: Timestamp) {
        // A newer pod may already have this name.
        if let Object::Pod(pod) = object
            && self.is_replaced(&pod.metadata)
        {
            return;
        }
        self.remove(&object.kind(), &object_key(object), at);
    }

    /// Removes the objects of a kind that are not in a complete list, as when a watch starts again.
    /// They count as deleted at `at`.
    pub fn remove_unlisted(&mut self, kind: &Kind, listed: &ObjectNames, at: Timestamp) {
        if let Kind::PolicyDocument(kind) = kind {
            self.set_served(*kind, listed.1);
        }
        let deleted = self.keys_of(kind).into_iter().filter(|key| !listed.0.contains(key));
        for key in deleted.collect::<Vec<_>>() {
            self.remove(kind, &key, at);
        }
    }

    /// Drops what was kept of objects that were deleted more than five minutes before `now`.
    pub fn remove_expired(&mut self, now: Timestamp) {
        let retention = i64::try_from(RETENTION.as_nanos()).unwrap_or(i64::MAX);
        let first = Timestamp(now.0.saturating_sub(retention));
        self.deleted_pods.forget(first);
        self.deleted_workloads.retain(|_, deletion| deletion.at >= first);
        self.forget_owners(first);
    }

    fn detect_plugin(&mut self, object: &Object) {
        let detected = match object {
            Object::DaemonSet(set) => enforcer::detect_in_daemon_set(set),
            Object::Node(node) => enforcer::detect_in_node(node),
            Object::Other(document) => enforcer::detect_in_document(document),
            _ => return,
        };
        let key = (object.kind(), object_key(object));
        let old = match detected {
            Some(plugin) => self.detected_plugins.insert(key, plugin),
            None => self.detected_plugins.remove(&key),
        };
        if old != detected {
            self.address_matching = enforcer::address_matching(&self.detected_plugins);
        }
    }

    fn detect_unsupported_policy(&mut self, object: &Object) {
        let Object::Other(document) = object else { return };
        let key = (object.kind(), object_key(object));
        // The policy that an object of ours was written for is evaluated instead.
        let is_evaluated =
            is_written_by_us(document) || PolicyKind::of_document(document).is_some();
        match UnsupportedPolicy::read(document).filter(|_| !is_evaluated) {
            Some(policy) => drop(self.unsupported_policies.insert(key, policy)),
            None => drop(self.unsupported_policies.remove(&key)),
        }
    }

    pub(super) fn remove(&mut self, kind: &Kind, key: &ObjectKey, at: Timestamp) {
        self.change_count.0 += 1;
        if matches!(kind, Kind::DaemonSet | Kind::Node | Kind::Other(_)) {
            let object = (kind.clone(), key.clone());
            self.unsupported_policies.remove(&object);
            if self.detected_plugins.remove(&object).is_some() {
                self.address_matching = enforcer::address_matching(&self.detected_plugins);
            }
        }
        self.istio.remove(kind, key);
        self.set_signs(kind, key, Vec::new());
        self.remove_for_languages(kind, key);
        match kind {
            Kind::Pod => self.delete_pod(key, at),
            Kind::Service => self.remove_service(key),
            Kind::EndpointSlice | Kind::Endpoints => self.remove_listing(kind, key),
            Kind::Node => self.remove_node(&key.1),
            Kind::Namespace => {
                self.namespaces.remove(&key.1);
                self.namespace_proxies.remove(&key.1);
                self.namespace_creations.remove(&key.1);
            }
            Kind::NetworkPolicy => self.remove_network_policy(key),
            Kind::PolicyDocument(kind) => self.remove_policy(kind.object(&key.0, &key.1)),
            Kind::Proposal | Kind::Policy => {}
            Kind::ReplicaSet
            | Kind::Deployment
            | Kind::StatefulSet
            | Kind::DaemonSet
            | Kind::Job
            | Kind::CronJob
            | Kind::Other(_) => self.remove_workload(kind, key, at),
        }
        if *kind == Kind::DaemonSet {
            self.node_counts.remove(key);
            self.dns_caches.remove(key);
            self.node_selectors.remove(key);
        }
        self.check_translation(kind, key);
    }

    /// Like [`Self::remove_unlisted`], for a list of only the objects with this name.
    pub fn remove_unlisted_named(
        &mut self,
        (kind, name): (&Kind, &str),
        listed: &ObjectNames,
        at: Timestamp,
    ) {
        let with_signs = self
            .signs
            .values()
            .flatten()
            .filter(|(own, _)| own == kind)
            .map(|(_, key)| key.clone());
        let deleted = self
            .keys_of(kind)
            .into_iter()
            .chain(with_signs)
            .filter(|key| *key.1 == *name && !listed.0.contains(key));
        for key in deleted.collect::<Vec<_>>() {
            self.remove(kind, &key, at);
        }
    }

    /// The keys of all objects of a kind.
    pub(super) fn keys_of(&self, kind: &Kind) -> BTreeSet<ObjectKey> {
        let cluster_wide = |name: &Arc<str>| (Arc::from(DEFAULT_NAMESPACE), name.clone());
        match kind {
            Kind::Node => self.nodes.keys().map(cluster_wide).collect(),
            Kind::Namespace => self.namespaces.keys().map(cluster_wide).collect(),
            Kind::PolicyDocument(kind) => self
                .keys_of_policies(*kind)
                .chain(self.keys_for_languages(&Kind::PolicyDocument(*kind)))
                .collect(),
            namespaced => {
                let all = self.objects_by_namespace.iter().flat_map(|(namespace, objects)| {
                    objects
                        .iter()
                        .map(move |(kind, name)| (kind, (namespace.clone(), name.clone())))
                });
                all.filter(|(kind, _)| *kind == namespaced)
                    .map(|(_, key)| key)
                    .chain(self.keys_for_languages(kind))
                    .collect()
            }
        }
    }

    pub(super) fn register_object(&mut self, kind: Kind, metadata: &ObjectMeta) -> ObjectKey {
        let (namespace, name) = key(metadata);
        // All objects of a namespace share its name.
        let known = self.objects_by_namespace.get_key_value(&namespace);
        let namespace = known.map_or(namespace, |(known, _)| known.clone());
        let objects = self.objects_by_namespace.entry(namespace.clone()).or_default();
        objects.insert((kind, name.clone()));
        (namespace, name)
    }

    pub(super) fn unregister_object(&mut self, kind: &Kind, (namespace, name): &ObjectKey) {
        if let Some(objects) = self.objects_by_namespace.get_mut(namespace) {
            objects.remove(&(kind.clone(), name.clone()));
            if objects.is_empty() {
                self.objects_by_namespace.remove(namespace);
            }
        }
    }
}

/// Namespace and name of an object. Cluster-wide objects get the default namespace.
pub(super) fn object_key(object: &Object) -> ObjectKey {
    let (namespace, name) = object.key();
    (namespace.unwrap_or(DEFAULT_NAMESPACE).into(), name.into())
}

/// Removes `value` from the values of `key`, and the key with its last value.
pub(super) fn remove_value<K: Eq + Hash, V>(
    map: &mut HashMap<K, impl ValueSet<V>>,
    key: &K,
    value: &V,
) {
    if let Some(values) = map.get_mut(key) {
        values.remove_value(value);
        if !values.has_values() {
            map.remove(key);
        }
    }
}

pub(super) fn named_port(
    name: Option<&str>,
    protocol: Option<&str>,
    number: i32,
) -> Option<NamedPort> {
    let name = name.filter(|name| !name.is_empty()).map(Arc::from);
    let number = u16::try_from(number).ok().filter(|number| *number > 0)?;
    Some(NamedPort { name, protocol: protocol_of(protocol)?, number })
}

pub(super) fn protocol_of(protocol: Option<&str>) -> Option<Protocol> {
    match protocol.unwrap_or("TCP") {
        "TCP" => Some(Protocol::Tcp),
        "UDP" => Some(Protocol::Udp),
        "SCTP" => Some(Protocol::Sctp),
        _ => None,
    }
}

pub(super) fn timestamp(time: &Time) -> Timestamp {
    Timestamp(i64::try_from(time.0.as_nanosecond()).unwrap_or(i64::MAX))
}

#[cfg(test)]
mod tests;
