//! What verbs read from a folder or a cluster.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::neighbors::Neighbors;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_api::{Backend, Mode, Violation};
use netenf_learn::proposal::ObservedEdge;
use netenf_proposals::lifecycle::{Refusal, Resource, ResourceKey, Revision, Stored};
use netenf_proposals::protection::{Phase, Protection};

use crate::message::RequestError;

/// A folder or a cluster, as it was read for one command.
///
/// The author and everything that can fail may be slow to read, so verbs only ask for them if they
/// need them.
pub trait StoreView {
    /// The error of reading, and of a verb.
    type Error: From<RequestError> + From<Refusal>;

    /// The proposals and policies, sorted by key.
    fn objects(&self) -> &[Stored];

    /// Whether the store is a cluster.
    fn is_cluster(&self) -> bool;

    /// The backend of a cluster's agent, if that is known.
    fn backend(&self) -> Option<Backend> {
        None
    }

    /// Whether the plan is written to manifests instead of the store.
    fn writes_manifests(&self) -> bool {
        false
    }

    /// Whether the plan will only be shown.
    fn is_dry_run(&self) -> bool;

    /// The current time.
    fn now(&self) -> Time;

    /// The name of the user.
    fn author(&self) -> Option<String>;

    /// The revisions of an object, oldest first.
    fn revisions(&self, key: &ResourceKey) -> Result<Vec<Revision>, Self::Error>;

    /// The last revision of each policy of a namespace that has a history in the folder, and no file.
    fn missing_files(&self, _namespace: &str) -> Vec<Resource> {
        Vec::new()
    }

    /// The recorded traffic, without the cluster's objects. In a cluster, workloads have only the
    /// labels of their selectors here.
    fn traffic(&self) -> Result<RecordedTraffic, Self::Error>;

    /// The recorded connections, with all labels of their workloads.
    fn edges(&self) -> Result<&[ObservedEdge], Self::Error>;

    /// The connections that policies of others denied: those of the folder, or those that the agent lists.
    fn denied_by_others(&self) -> Result<Vec<Violation>, Self::Error>;

    /// The cluster's objects; `None` if a folder does not know where they are.
    fn cluster_objects(&self) -> Result<Option<&netenf_objects::Index>, Self::Error> {
        Ok(None)
    }

    /// Which extended rules the enforcer enforces; `None` if it is unknown.
    fn extended_support(&self) -> Result<Option<netenf_objects::ExtendedSupport>, Self::Error> {
        Ok(None)
    }

    /// Whether the enforcer is known to match nodes and the API server as entities, and not by their
    /// addresses.
    fn needs_entities(&self) -> Result<bool, Self::Error> {
        Ok(false)
    }

    /// Whether the enforcer is known to match nodes by address.
    fn matches_nodes(&self) -> Result<bool, Self::Error> {
        Ok(false)
    }

    /// What the agent shows of other namespaces, if the user may list only one.
    fn neighbors(&self) -> Option<&Neighbors> {
        None
    }

    /// Whether the objects have the policies of a namespace, or the agent's copies of them.
    fn may_read(&self, _namespace: &str) -> bool {
        true
    }

    /// Whether the user may read and change the policies of a namespace.
    fn may_change(&self, _namespace: &str) -> bool {
        true
    }

    /// Whether it is a proposal that has a policy. An interrupted promotion leaves its proposal until
    /// the agent removes it.
    fn is_replaced(&self, object: &Resource) -> bool {
        object.as_proposal().is_some() && self.find(&object.key().counterpart()).is_some()
    }

    /// The proposals and policies of a namespace.
    fn objects_in<'a>(&'a self, namespace: &str) -> impl Iterator<Item = &'a Resource> + Clone {
        self.stored_in(namespace).iter().map(|stored| &stored.object)
    }

    /// The same with their versions, for a change.
    fn stored_in(&self, namespace: &str) -> &[Stored] {
        let order =
            |stored: &Stored| stored.object.metadata().namespace.as_deref().cmp(&Some(namespace));
        let all = self.objects();
        let start = all.partition_point(|stored| order(stored).is_lt());
        let end = all.partition_point(|stored| order(stored).is_le());
        &all[start..end]
    }

    /// Where a namespace stands.
    fn protection(&self, namespace: &str) -> Protection<'_> {
        Protection::of(namespace, self.objects_in(namespace))
    }

    /// The phase of a namespace, with the demotions that only its history shows.
    fn phase(&self, namespace: &str) -> Phase {
        let has_protected = |object: &Resource| {
            let policy = ResourceKey::policy(namespace, object.key().name);
            // An unreadable history may hide a demotion, which a release must not undo.
            self.revisions(&policy).map_or(true, |revisions| {
                revisions.iter().any(|revision| revision.object.mode() == Some(Mode::Protect))
            })
        };
        let phase = self.protection(namespace).phase();
        if phase.is_before_protection() && self.objects_in(namespace).any(has_protected) {
            return Phase::Demoted;
        }
        phase
    }

    /// The object with this key.
    fn find(&self, key: &ResourceKey) -> Option<&Stored> {
        Stored::find(self.objects(), key)
    }
}
