//! Lets a team, which may read only its own namespace, evaluate the other ends of its connections.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use netenf_analysis::neighbors::{MAX_WANTED_SERVICES, Neighbors};
use netenf_learn::wording::list_some;
use netenf_loader::StateArgs;
use netenf_proposals::lifecycle::{Change, Stored, Version};
use netenf_workflow::{Level, StoreView as _, ask_for_services, missing_services, service_named};

use super::Session;
use super::agent_answer::DEFAULT_TIMEOUT;
use crate::error::CommandError;
use crate::reporter::Reporter;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

impl Session {
    /// Adds the agent's copies of other namespaces' policies to a listing of one namespace.
    pub fn add_neighbors(&mut self) {
        if self.has_all_namespaces || self.neighbors.is_some() {
            return;
        }
        let Some(neighbors) = self.read_neighbors() else { return };

        let copies = neighbors.resources().map(|object| Stored {
            location: format!("the agent's copy of the {}", object.key()),
            object,
            version: Version::new(""),
            unknown_fields: Vec::new(),
        });
        let own = self.namespace().map(str::to_owned);
        let objects = &mut self.listing.objects;
        objects.extend(copies.filter(|copy| copy.object.metadata().namespace != own));
        objects.sort_by_cached_key(|stored| stored.object.key());
        self.neighbors = Some(neighbors);
    }

    /// Undoes [`Self::add_neighbors`], for a caller that counts the objects.
    pub fn remove_neighbors(&mut self) {
        let Some(neighbors) = self.neighbors.take() else { return };
        let is_copy = |stored: &Stored| neighbors.has_namespace(&stored.object.key().namespace);
        self.listing.objects.retain(|stored| !is_copy(stored));
    }

    /// Lets the agent describe the Services of other namespaces that the `objects` call, and the
    /// `server` that the user has named. It does nothing for a user who may read all namespaces.
    pub fn look_up_services(
        self,
        objects: &StateArgs,
        server: Option<&str>,
    ) -> Result<Self, CommandError> {
        let mut session = self;
        let wanted = session.find_unknown_services(objects, server)?;
        let Some(namespace) = session.namespace().filter(|_| !wanted.is_empty()) else {
            return Ok(session);
        };

        let may_ask = session.dry_run.is_none() && session.may_change(namespace);
        let change = ask_for_services(&session, namespace, &wanted).filter(|_| may_ask);
        if let Some(change) = change {
            session.write(vec![change], Vec::new())?;
            session.await_services(&wanted);
            session = Self { dry_run: None, ..Self::open(&session.workspace)? };
            session.add_neighbors();
        }

        let missing: Vec<_> = wanted.iter().filter(|name| !session.has_looked_up(name)).collect();
        if !missing.is_empty() {
            let text =
                format!("not checked: you may not read the Services {}", list_some(missing, 5));
            let hint = "a promoter's command without --dry-run asks the agent about them";
            session.report([Level::Note.message(text).with_hint(hint)]);
        }
        Ok(session)
    }

    fn find_unknown_services(
        &mut self,
        objects: &StateArgs,
        server: Option<&str>,
    ) -> Result<BTreeSet<String>, CommandError> {
        if self.neighbors.is_none() {
            return Ok(BTreeSet::new());
        }

        // The step reads the objects again, and reports their problems.
        let reporter = self.replace_reporter(Reporter::silent());
        let traffic = self.expected_traffic(objects);
        self.replace_reporter(reporter);
        let traffic = traffic?;

        let mut wanted = missing_services(&traffic);
        wanted.extend(server.and_then(service_named));
        wanted.retain(|service| {
            let (namespace, name) = service.split_once('/').unwrap_or_default();
            Some(namespace) != self.namespace()
                && traffic.index.selector_of_service(namespace, name).is_none()
                && !self.has_looked_up(service)
        });
        Ok(wanted.into_iter().take(MAX_WANTED_SERVICES).collect())
    }

    fn has_looked_up(&self, service: &str) -> bool {
        self.neighbors.as_ref().is_some_and(|neighbors| neighbors.has_looked_up(service))
    }

    /// Waits until the agent has described the `services`, or until the time of `--timeout` is over.
    fn await_services(&self, services: &BTreeSet<String>) {
        let deadline = Instant::now() + self.workspace.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let is_answered =
            |neighbors: Neighbors| services.iter().all(|name| neighbors.has_looked_up(name));
        while Instant::now() < deadline
            && self.read_neighbors().is_some_and(|own| !is_answered(own))
        {
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Whether the listing has only copies of this namespace's objects.
    pub(super) fn is_neighbor(&self, namespace: &str) -> bool {
        self.neighbors.as_ref().is_some_and(|neighbors| neighbors.has_namespace(namespace))
    }

    /// Fails if a change is about a copy, which lacks most rules of its original.
    pub(super) fn refuse_change_of_neighbors(
        &self,
        changes: &[Change],
    ) -> Result<(), CommandError> {
        let mut keys = changes.iter().map(|change| match change {
            Change::Delete { key, .. } => key.clone(),
            Change::Create(object)
            | Change::Replace { object, .. }
            | Change::Convert { object, .. } => object.key(),
        });
        let Some(key) = keys.find(|key| self.is_neighbor(&key.namespace)) else { return Ok(()) };

        Err(CommandError::negative(format!(
            "nothing was changed: the {key} is of another namespace"
        ))
        .with_hint(format!("its owner can run the command with -n {}", key.namespace)))
    }

    /// Without them, the commands name the other namespaces as unknown.
    fn read_neighbors(&self) -> Option<Neighbors> {
        let stored = self.connection()?.neighbors(self.namespace()?).ok()??;
        let decoded = Neighbors::decode(&stored.spec).inspect_err(|error| {
            let text = format!("cannot read what the agent says about other namespaces: {error}");
            self.report([Level::Warning.message(text)]);
        });
        decoded.ok()
    }
}
