//! Saves the waiting counts in `ConfigMaps`, and adds those of the leader before to the objects.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ObjectMeta;
use kube::{Api, Client};
use netenf_cluster::lease::Leadership;
use netenf_cluster::writer::{Cause, WriteError, Writer};
use netenf_learn::Timestamp;
use netenf_proposals::lifecycle::Resource;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{MAX_PARTS, SavedCounts, SavedObject};
use crate::object_cache::SharedObjectCache;
use crate::object_key::ObjectKey;

/// Prefix of the names of the `ConfigMaps`. `agent/rbac.yaml` lists all names.
const NAME: &str = "netenf-waiting-counts";

/// The key of the content.
const DATA_KEY: &str = "counts";

/// Time limit of reading a `ConfigMap`.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Number of objects that are written at the same time.
const WRITERS: usize = 8;

/// How often an object is tried, and the pause in between: a watch may have to report a change.
const ATTEMPTS: usize = 5;
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// The `ConfigMaps` with the counts.
#[derive(Clone)]
pub(crate) struct CountStore {
    pub(crate) client: Client,
    pub(crate) writer: Writer,
    pub(crate) leadership: Leadership,
    pub(crate) cache: SharedObjectCache,
    /// The agent's namespace.
    pub(crate) namespace: String,
}

/// What the leader before left.
#[derive(Debug, Default)]
pub(crate) struct RestoredCounts {
    /// The changed objects, with the time until which they count now.
    pub(crate) objects: HashMap<ObjectKey, Timestamp>,
    /// When it last saved counts, if it did not end properly.
    pub(crate) incomplete_since: Option<Timestamp>,
}

// === impl CountStore ===

impl CountStore {
    /// Saves the counts in place of the last ones.
    pub(crate) async fn save(&self, counts: &SavedCounts) {
        let (parts, dropped) = tokio::task::block_in_place(|| counts.encode());
        if dropped > 0 {
            tracing::warn!(
                objects = dropped,
                "too many counts wait; those of some objects are not saved"
            );
        }
        for (number, part) in parts.into_iter().enumerate() {
            if !self.leadership.is_held() {
                return;
            }
            if let Err(error) = self.write_part(number, part).await {
                tracing::warn!(%error, cause = %error.cause, "cannot save waiting counts; retrying later");
                return;
            }
        }
    }

    async fn write_part(&self, number: usize, part: Vec<u8>) -> Result<(), WriteError> {
        let map = ConfigMap {
            metadata: ObjectMeta {
                name: Some(format!("{NAME}-{number}")),
                namespace: Some(self.namespace.clone()),
                ..ObjectMeta::default()
            },
            binary_data: Some([(DATA_KEY.to_owned(), ByteString(part))].into()),
            ..ConfigMap::default()
        };
        match self.writer.replace(&map).await {
            Err(WriteError { cause: Cause::NotFound(_), .. }) => {
                self.writer.create(&map).await.map(drop)
            }
            written => written.map(drop),
        }
    }

    /// Adds the counts that the leader before saved to the objects, and reports which counts may be
    /// missing.
    pub(crate) async fn restore(&self) -> RestoredCounts {
        let counts = match self.load().await {
            Ok(Some(counts)) if !counts.is_final => Arc::new(counts),
            Ok(_) => return RestoredCounts::default(),
            Err(error) => {
                tracing::warn!(%error, "cannot read saved counts; up to ten minutes of them may be missing");
                return RestoredCounts::default();
            }
        };
        let (mut tasks, mut restored, mut failed) = (JoinSet::new(), HashMap::new(), 0_usize);
        let mut count = |result| match result {
            Some(Ok(Restored::Written(key))) => drop(restored.insert(key, counts.until)),
            Some(Ok(Restored::Failed) | Err(_)) => failed += 1,
            Some(Ok(Restored::Unneeded)) | None => {}
        };
        for number in 0..counts.objects.len() {
            if tasks.len() >= WRITERS {
                count(tasks.join_next().await);
            }
            let (store, counts) = (self.clone(), Arc::clone(&counts));
            tasks
                .spawn(async move { store.restore_object(&counts, &counts.objects[number]).await });
        }
        while !tasks.is_empty() {
            count(tasks.join_next().await);
        }
        // They must not be added again after the next restart.
        let none = SavedCounts {
            collected: counts.collected,
            until: counts.until,
            is_final: false,
            objects: Vec::new(),
        };
        self.save(&none).await;
        let since =
            counts.until.and_then(|until| jiff::Timestamp::from_nanosecond(until.0.into()).ok());
        tracing::warn!(
            since = since.map(|since| since.to_string()),
            restored = restored.len(),
            failed,
            "the leader before did not end properly: connections after `since` may be missing in \
             the counts of known rules"
        );
        let objects = restored.into_iter().filter_map(|(key, until)| Some((key, until?))).collect();
        RestoredCounts { objects, incomplete_since: Some(counts.collected) }
    }

    /// The saved counts; `None` if there are none.
    async fn load(&self) -> anyhow::Result<Option<SavedCounts>> {
        let maps = Api::<ConfigMap>::namespaced(self.client.clone(), &self.namespace);
        let mut parts = Vec::new();
        for number in 0..MAX_PARTS {
            let map = timeout(TIMEOUT, maps.get_opt(&format!("{NAME}-{number}"))).await??;
            let Some(map) = map else { break };
            parts.extend(map.binary_data.and_then(|mut data| data.remove(DATA_KEY)).map(|it| it.0));
        }
        Ok(SavedCounts::decode(&parts))
    }

    async fn restore_object(&self, counts: &SavedCounts, object: &SavedObject) -> Restored {
        for _ in 0..ATTEMPTS {
            let restored = counts.restore(object, &self.cache.lock());
            let Some(restored) = restored else { return Restored::Unneeded };
            let written = match restored {
                Resource::Proposal(proposal) => {
                    self.writer.replace_status(&*proposal).await.map(drop)
                }
                Resource::Policy(policy) => self.writer.replace_status(&*policy).await.map(drop),
            };
            match written {
                Ok(()) => return Restored::Written(object.key()),
                Err(WriteError { cause: Cause::NotFound(_), .. }) => return Restored::Unneeded,
                Err(error) => {
                    tracing::debug!(%error, cause = %error.cause, "cannot restore counts");
                }
            }
            sleep(RETRY_PAUSE).await;
        }
        Restored::Failed
    }
}

/// What happened to the counts of an object.
enum Restored {
    Written(ObjectKey),
    /// The object contains them already, or does not exist.
    Unneeded,
    Failed,
}
