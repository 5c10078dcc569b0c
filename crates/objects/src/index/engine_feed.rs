//! Applies changes of objects to an engine, for a program that decides about packets.

use std::sync::Arc;

use ipnet::IpNet;
use netenf_learn::Timestamp;
use netenf_policy::Engine;
use netenf_policy::cluster::PodAddresses;

use super::apply::object_key;
use super::{Index, ObjectKey, ObjectNames, Pod, Revision};
use crate::object::{Kind, Object};
use seen_addresses::SeenAddresses;

mod seen_addresses;

/// Keeps one [`Engine`] equal to [`Index::cluster`] of the objects so far. A change costs as much
/// as the changed object.
///
/// Pods are kept in the engine only, which needs far less of them than learning does.
#[derive(Debug)]
pub struct EngineFeed {
    /// All objects but pods.
    index: Index,
    /// The policies that the engine has.
    compiled: Revision,
    /// Whether a pod, a namespace or a node changed.
    has_changed: bool,
    seen: SeenAddresses,
}

/// What changed in an engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModelChange {
    /// Only pods, namespaces or nodes.
    Endpoints,
    /// Policies, and maybe more.
    Policies,
}

impl EngineFeed {
    /// The feed of the agent on `node`, without objects.
    pub fn new(node: &str) -> Self {
        Self {
            index: Index::for_enforcing(),
            compiled: Revision::default(),
            has_changed: false,
            seen: SeenAddresses::new(node),
        }
    }

    /// Takes the addresses that a node sees in its pods. Returns whether they are new.
    pub fn set_seen_addresses(&mut self, node: &str, addresses: PodAddresses) -> bool {
        self.seen.set(node, addresses)
    }

    /// The pods of this node for which the API server has no address, with those that the engine has.
    pub fn starting_pods(&self) -> PodAddresses {
        self.seen.starting_here()
    }

    /// Adds an object or replaces its older version.
    pub fn apply(&mut self, object: Object, engine: &mut Engine) {
        let (kind, key) = (object.kind(), object_key(&object));
        if let Object::Pod(pod) = object {
            let pod = Pod::read(&key, pod);
            let pod = self.seen.apply_pod(pod.uid.clone(), pod.model(&key));
            self.has_changed |= engine.cluster().pods.get(&key) != Some(&pod);
            return engine.apply_pod(pod);
        }
        self.update(&kind, &key, engine, |index| index.apply(object));
    }

    /// The namespace and the name of an object, for [`Self::remove`].
    pub fn key(object: &Object) -> ObjectKey {
        object_key(object)
    }

    /// Removes the objects of a kind that are not in a complete list.
    pub fn remove_unlisted(&mut self, kind: &Kind, listed: &ObjectNames, engine: &mut Engine) {
        let known = if *kind == Kind::Pod {
            engine.cluster().pods.keys().cloned().collect()
        } else {
            self.index.keys_of(kind)
        };
        for key in known.iter().filter(|(namespace, name)| !listed.contains(namespace, name)) {
            self.remove(kind, key, engine);
        }
    }

    /// Compiles the policies that changed. Returns what changed since the last call, of all that
    /// verdicts depend on.
    pub fn finish(&mut self, engine: &mut Engine) -> Option<ModelChange> {
        self.has_changed |= self.seen.assign(&self.index, engine);
        let mut change = std::mem::take(&mut self.has_changed).then_some(ModelChange::Endpoints);
        let revision = self.index.revision();
        let since = std::mem::replace(&mut self.compiled, revision);
        if since != revision {
            let all = || {
                let removed = engine.cluster().policies.keys().map(|object| (object.clone(), None));
                let present = self
                    .index
                    .policies()
                    .map(|policy| (policy.object.clone(), Some(policy.clone())));
                removed.chain(present).collect()
            };
            for (object, policy) in self.index.policy_changes(since, [], []).unwrap_or_else(all) {
                match policy {
                    Some(policy) => engine.apply_policy(policy),
                    None => engine.delete_policy(&object),
                }
            }
            engine.compile();
            change = Some(ModelChange::Policies);
        }
        // Nothing here asks for deleted objects.
        self.index.remove_expired(Timestamp(i64::MAX));
        change
    }

    /// The address ranges of pods, each with the name of its node.
    pub fn pod_ranges(&self) -> Vec<(Arc<str>, IpNet)> {
        let nodes = self.index.nodes.iter();
        nodes
            .flat_map(|(name, node)| node.pod_ranges.iter().map(|range| (name.clone(), *range)))
            .collect()
    }

    /// The objects other than pods.
    pub fn index(&self) -> &Index {
        &self.index
    }

    /// Removes an object by its namespace and name.
    pub fn remove(&mut self, kind: &Kind, key: &ObjectKey, engine: &mut Engine) {
        if *kind == Kind::Pod {
            self.seen.remove_pod(key);
            self.has_changed |= engine.cluster().pods.contains_key(key);
            return engine.delete_pod(&key.0, &key.1);
        }
        self.update(kind, key, engine, |index| index.remove(kind, key, Timestamp(0)));
    }

    /// Makes a change of one object in the index, and passes it on to the engine.
    fn update(
        &mut self,
        kind: &Kind,
        (_, name): &ObjectKey,
        engine: &mut Engine,
        change: impl FnOnce(&mut Index),
    ) {
        let ranges = |index: &Index| index.nodes.get(name).map(|node| node.pod_ranges.clone());
        let ranges_before = ranges(&self.index);
        change(&mut self.index);
        if *kind == Kind::Namespace {
            let is_known = self.index.namespaces.contains_key(name);
            let labels = is_known.then(|| self.index.namespace_labels(name));
            self.has_changed |= engine.cluster().namespaces.get(name) != labels.as_ref();
            match labels {
                Some(labels) => engine.apply_namespace(name, labels),
                None => engine.delete_namespace(name),
            }
        } else if *kind == Kind::Node {
            let node = self.index.nodes.get(name).map(super::IndexedNode::with_tunnels);
            self.has_changed |= engine.cluster().nodes.get(name) != node.as_ref()
                || ranges(&self.index) != ranges_before;
            match node {
                Some(node) => engine.apply_node(node),
                None => {
                    self.seen.set(name, PodAddresses::new());
                    engine.delete_node(name);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
