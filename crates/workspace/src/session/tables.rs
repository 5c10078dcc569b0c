//! The tables in which the agent keeps the connections of a cluster.

use std::collections::BTreeSet;

use netenf_analysis::recorded_traffic::{
    DecodeError, GapCause, SavedTable, Tables, namespaces_of, subject,
};
use netenf_api::Direction;
use netenf_client::{ClientError, Connection};
use netenf_learn::Timestamp;
use netenf_learn::proposal::ObservedEdge;
use netenf_store::Stored;
use netenf_workflow::{Level, workload_of};

use super::Session;
use crate::cluster::Cluster;

/// How often a table is read and written while the agent changes it too.
const ATTEMPTS: usize = 5;

static NO_TABLES: Tables = Tables::new();

impl Session {
    /// Lets it read the tables of all namespaces, in any of which an ID may be. It has no effect once
    /// a table was read.
    pub fn read_all_tables(&self) {
        self.needs_all_tables.set(true);
    }

    /// The table of the selected namespace, or all. One that the installation lacks or that the user
    /// may not read is a gap, and no error.
    pub(super) fn tables(&self) -> Result<&Tables, ClientError> {
        let Some(store) = self.cluster() else { return Ok(&NO_TABLES) };
        self.tables.get_or_init(|| self.read_tables(store)).as_ref().map_err(Clone::clone)
    }

    /// The tables for a command that may end an outage, and so has to work without them.
    pub(super) fn available_tables(&self) -> &Tables {
        self.tables().unwrap_or(&NO_TABLES)
    }

    fn read_tables(&self, cluster: &dyn Cluster) -> Result<Tables, ClientError> {
        let selected = self.namespace();
        let mut scope = selected.filter(|_| !self.needs_all_tables.get());
        let mut listed = cluster.connection_tables(scope);
        if scope != selected && listed.as_ref().is_err_and(|error| error.code() == Some(403)) {
            (scope, listed) = (selected, cluster.connection_tables(selected));
        }
        let (found, otherwise) = match listed {
            Ok(found) => (found, GapCause::Missing),
            Err(error) if error.code() == Some(404) => (Vec::new(), GapCause::Missing),
            Err(error) if error.code() == Some(403) => {
                (Vec::new(), GapCause::Unreadable("you may not list connectiontables".to_owned()))
            }
            // A decision may end an outage, and most IDs are also in a status.
            Err(error) if self.needs_all_tables.get() => {
                (Vec::new(), GapCause::Unreadable(error.to_string()))
            }
            Err(error) => return Err(error),
        };
        let namespaces = self.listing.objects.iter().map(|stored| stored.object.key().namespace);
        let wanted = namespaces.filter(|name| scope.is_none_or(|scope| scope == name));
        let mut tables: Tables = wanted.map(|name| (name, Err(otherwise.clone()))).collect();
        for object in found {
            let table = SavedTable::decode(&object.spec).map_err(|error| match error {
                DecodeError::Version(_) => GapCause::Unreadable(error.to_string()),
                DecodeError::Damaged => GapCause::Damaged,
            });
            tables.insert(object.metadata.namespace.unwrap_or_default(), table);
        }
        super::recent_use::add_rows(&mut tables, &self.counts);
        Ok(tables)
    }

    /// Removes the connections of deleted proposals from a cluster's tables.
    pub fn forget_rows_of(&self, proposals: &[&Stored]) -> Result<(), ClientError> {
        let subjects: BTreeSet<_> = proposals
            .iter()
            .filter_map(|Stored { object, .. }| {
                workload_of(&subject(object)).zip(object.direction())
            })
            .collect();
        let is_selected = |row: &&ObservedEdge| {
            let ends = [(&row.source, Direction::Egress), (&row.destination, Direction::Ingress)];
            ends.into_iter().any(|(end, direction)| {
                end.peer.workload().is_some_and(|own| subjects.contains(&(own, direction)))
            })
        };
        let rows = self.tables()?.values().flatten().flat_map(SavedTable::passed);
        self.forget_rows(&rows.filter(is_selected).cloned().collect::<Vec<_>>());
        Ok(())
    }

    /// Removes connections from the tables of both ends. A failure is only a warning, since their rules
    /// are gone by now.
    pub(super) fn forget_rows(&self, edges: &[ObservedEdge]) {
        let Some(cluster) = self.connection().filter(|_| self.dry_run.is_none()) else { return };
        for namespace in edges.iter().flat_map(namespaces_of).collect::<BTreeSet<_>>() {
            let attempt = || forget_in(cluster, namespace, edges);
            let mut result = attempt();
            for _ in 1..ATTEMPTS {
                if result.as_ref().is_err_and(|error| error.code() == Some(409)) {
                    result = attempt();
                }
            }
            if let Err(error) = result {
                let text = format!("a preflight may still ask about the old connections: {error}");
                self.report([Level::Note.message(text)]);
            }
        }
    }
}

fn forget_in(
    cluster: &Connection,
    namespace: &str,
    edges: &[ObservedEdge],
) -> Result<(), ClientError> {
    let found = match cluster.connection_tables(Some(namespace)) {
        // The table of another team stays as it is, like its rules.
        Err(error) if matches!(error.code(), Some(403 | 404)) => return Ok(()),
        found => found?,
    };
    let now = Timestamp(i64::try_from(cluster.server_time().as_nanosecond()).unwrap_or_default());
    for mut object in found {
        if let Ok(mut table) = SavedTable::decode(&object.spec)
            && table.forget(edges, now)
        {
            object.spec = table.encode();
            cluster.replace_connection_table(&object)?;
        }
    }
    Ok(())
}
