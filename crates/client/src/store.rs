//! The cluster store: proposals, policies and their history as custom resources.
//!
//! The API server has no transactions. A batch is first sent as a dry run, so that a refusal
//! changes nothing; after that, each object changes in one write. If the connection fails in
//! between, the error names what was written.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use netenf_proposals::lifecycle::Decisions;
use netenf_store::{
    Applied, Batch, History, Listing, Resource, ResourceKey, SavedState, Scope, Store, StoreError,
    Stored,
};

use crate::connection::Connection;
use crate::error::ClientError;
use crate::resource;

mod answer;
mod history;
mod operation;
mod write;

pub use answer::Answer;
use operation::Operation;
use write::Writer;

/// Stores proposals and policies in a cluster. It changes only objects that it has read.
#[derive(Debug)]
pub struct ClusterStore {
    connection: Connection,
    /// The objects as they were read, which show what a change is meant to change.
    read: Mutex<BTreeMap<ResourceKey, Resource>>,
    /// What the agent is to move to the status of the written objects.
    sent: Mutex<BTreeMap<ResourceKey, Decisions>>,
}

// === impl ClusterStore ===

impl ClusterStore {
    /// Creates a store without sending a request.
    pub fn new(connection: Connection) -> Self {
        Self { connection, read: Mutex::default(), sent: Mutex::default() }
    }

    /// The connection to the API server.
    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    /// Lets the API server check permissions, validation and admission, and stores nothing.
    pub fn dry_run(&self, batch: &Batch) -> Result<(), StoreError> {
        let writer = Writer { connection: &self.connection, dry_run: true };
        self.plan(batch)?.iter().try_for_each(|operation| writer.write(operation).map(drop))
    }

    fn plan(&self, batch: &Batch) -> Result<Vec<Operation>, StoreError> {
        operation::plan(&batch.changes, &self.read())
    }

    fn remember<'a>(&self, objects: impl IntoIterator<Item = &'a Stored>) {
        let objects = objects.into_iter();
        self.read().extend(objects.map(|stored| (stored.object.key(), stored.object.clone())));
    }

    fn read(&self) -> MutexGuard<'_, BTreeMap<ResourceKey, Resource>> {
        self.read.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn sent(&self) -> MutexGuard<'_, BTreeMap<ResourceKey, Decisions>> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Store for ClusterStore {
    fn list(&self, scope: Scope<'_>) -> Result<Listing, StoreError> {
        let list = resource::list(&self.connection, scope.namespace());
        let (listing, _) = self.connection.block_on(list)?;
        self.remember(&listing.objects);
        Ok(listing)
    }

    fn get(&self, key: &ResourceKey) -> Result<Option<Stored>, StoreError> {
        let object = resource::get(&self.connection, key)?;
        let stored = object.map(|object| resource::parse(key.kind, &object.to_string()));
        let stored = stored.transpose().map_err(StoreError::UnreadableObject)?;
        self.remember(&stored);
        Ok(stored)
    }

    fn apply(&self, batch: &Batch) -> Result<Applied, StoreError> {
        self.dry_run(batch)?;
        let writer = Writer { connection: &self.connection, dry_run: false };
        let mut applied = Applied::default();
        for operation in self.plan(batch)? {
            let version = writer.write(&operation).map_err(|error| partial(error, &applied))?;
            let Some(key) = operation.after().map(Resource::key) else { continue };
            let records = batch.records.iter().filter(|record| record.object.key() == key);
            history::record(&self.connection, operation.before(), records.collect(), &mut applied);
            if let Operation::Update { before, after } | Operation::Promote { before, after } =
                &operation
            {
                self.sent().insert(key.clone(), Decisions::between(before, after));
            }
            applied.written.push((key, version));
        }
        history::limit::enforce(&self.connection, &mut applied);
        Ok(applied)
    }

    fn history(&self, namespace: &str, name: &str) -> Result<History, StoreError> {
        Ok(history::read(&self.connection, namespace, name)?)
    }

    /// There is none: in a cluster, the agent learns.
    fn state(&self, _name: &str) -> Result<Option<SavedState>, StoreError> {
        Ok(None)
    }
}

impl From<ClientError> for StoreError {
    fn from(error: ClientError) -> Self {
        let (message, next_step) = (error.to_string(), error.next_step());
        Self::Cluster { code: error.code(), message, next_step }
    }
}

fn partial(error: StoreError, applied: &Applied) -> StoreError {
    if applied.written.is_empty() {
        return error;
    }
    let written = applied.written.iter().map(|(key, _)| key.to_string()).collect();
    StoreError::Partial { cause: Box::new(error), written }
}
