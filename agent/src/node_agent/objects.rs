//! Passes watched objects to the engine, and knows how current and complete they are.

use std::collections::{BTreeMap, BTreeSet};

use netenf_cluster::Kind;
use netenf_cluster::watch::{Change, UnreadableObject};
use netenf_objects::enforcer::resource_version;
use netenf_objects::{EngineFeed, Object};
use netenf_policy::Engine;
use netenf_policy::cluster::ObjectKey;

pub(super) struct Objects {
    pub(super) feed: EngineFeed,
    /// Kinds that were not listed yet.
    pending: BTreeSet<Kind>,
    /// The `resourceVersion` of each NetworkPolicy.
    versions: BTreeMap<ObjectKey, u64>,
    /// The largest of those since the last list; at least 1. After a restore of etcd it falls.
    pub(super) policy_version: u64,
    /// Why each of these cannot be parsed. An earlier version of it stays in force.
    unreadable: BTreeMap<(netenf_objects::object::Kind, ObjectKey), String>,
}

impl Objects {
    pub(super) fn new(node: &str) -> Self {
        Self {
            feed: EngineFeed::new(node),
            pending: Kind::for_enforcing().collect(),
            versions: BTreeMap::new(),
            policy_version: 1,
            unreadable: BTreeMap::new(),
        }
    }

    pub(super) fn are_listed(&self) -> bool {
        self.pending.is_empty()
    }

    /// Describes an object that cannot be parsed.
    pub(super) fn fault(&self) -> Option<String> {
        self.unreadable.values().next().cloned()
    }

    pub(super) fn apply(&mut self, change: Change, engine: &mut Engine) {
        match change {
            Change::Applied(object) => {
                self.unreadable.remove(&(object.kind(), EngineFeed::key(&object)));
                if let Object::NetworkPolicy(policy) = &object {
                    let version = resource_version(&policy.metadata).unwrap_or_default();
                    self.versions.insert(EngineFeed::key(&object), version);
                    self.policy_version = version.max(self.policy_version);
                }
                self.feed.apply(object, engine);
            }
            Change::Deleted(object) => self.remove(object.kind(), EngineFeed::key(&object), engine),
            Change::Listed(kind, names) => {
                self.feed.remove_unlisted(&kind.into(), &names, engine);
                self.unreadable.retain(|(other, key), _| {
                    *other != kind.into() || names.contains(&key.0, &key.1)
                });
                self.pending.remove(&kind);
                if kind == Kind::NetworkPolicy {
                    self.versions.retain(|key, _| names.contains(&key.0, &key.1));
                    self.policy_version = self.versions.values().copied().fold(1, u64::max);
                }
            }
            Change::Unreadable(UnreadableObject {
                kind,
                namespace,
                name,
                is_deleted,
                message,
                ..
            }) => {
                let key = (namespace.into(), name.as_str().into());
                if is_deleted {
                    return self.remove(kind.into(), key, engine);
                }
                self.unreadable.insert(
                    (kind.into(), key),
                    format!("cannot read {kind} {name}: {message}; correct or delete it"),
                );
            }
        }
    }

    fn remove(&mut self, kind: netenf_objects::object::Kind, key: ObjectKey, engine: &mut Engine) {
        self.feed.remove(&kind, &key, engine);
        if kind == Kind::NetworkPolicy.into() {
            self.versions.remove(&key);
        }
        self.unreadable.remove(&(kind, key));
    }
}

#[cfg(test)]
mod tests {
    use netenf_objects::ObjectNames;
    use netenf_objects::object::parse_objects;

    use super::*;

    fn policy(version: u64) -> Change {
        let text = format!(
            "{{kind: NetworkPolicy, metadata: {{namespace: shop, name: db, resourceVersion: '{version}'}}, spec: {{podSelector: {{}}}}}}"
        );
        Change::Applied(parse_objects("test", &text).0.remove(0))
    }

    #[test]
    fn the_version_falls_with_the_list_after_a_restore() {
        let (mut objects, mut engine, mut names) =
            (Objects::new("n1"), Engine::default(), ObjectNames::default());
        names.insert(Some("shop"), "db");
        for change in [policy(900), policy(7), Change::Listed(Kind::NetworkPolicy, names)] {
            objects.apply(change, &mut engine);
        }
        assert_eq!(objects.policy_version, 7);
    }

    #[test]
    fn an_unreadable_policy_is_a_fault_and_stays_in_force_until_it_is_deleted() {
        let (mut objects, mut engine) = (Objects::new("n1"), Engine::default());
        objects.apply(policy(7), &mut engine);
        for is_deleted in [false, true] {
            let [namespace, name, message] = ["shop", "db", "broken"].map(str::to_owned);
            let object = UnreadableObject {
                kind: Kind::NetworkPolicy,
                namespace,
                name,
                uid: None,
                is_deleted,
                message,
                document: serde_json::Value::Null,
            };
            objects.apply(Change::Unreadable(object), &mut engine);
            objects.feed.finish(&mut engine);
            assert_eq!(
                [objects.fault().is_none(), engine.cluster().policies.is_empty()],
                [is_deleted; 2]
            );
        }
    }
}
