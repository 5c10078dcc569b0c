//! Asks once about all runs of a Job, and once about a client without labels.

use std::collections::BTreeMap;

use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_proposals::connection::{ConnectionKey, End};

use super::{Connection, Row, Table};

impl Table {
    /// Whether no NetworkPolicy can select the pods of this client.
    pub(crate) fn lacks_labels(&self, client: &End) -> bool {
        self.unlabeled.contains(client)
    }

    /// The rows of the same connection, from the same Job under other names.
    pub(crate) fn other_runs<'a>(
        &'a self,
        key: &'a ConnectionKey,
    ) -> impl Iterator<Item = &'a Row> {
        let is_job = matches!(&key.client, End::Namespaced { kind, .. } if kind == "job");
        let common = self.kept_blocked.for_any_run(key);
        let near = self.rows.iter().take_while(move |_| is_job).filter(move |(other, _)| {
            other.port == key.port && other.server == key.server && *other != key
        });
        near.filter(move |(other, _)| self.kept_blocked.for_any_run(other) == common)
            .map(|(_, row)| row)
    }

    /// Finds the Jobs with equal labels, and the workloads without any.
    pub(super) fn find_jobs(&mut self, index: &Index) {
        let (mut first_runs, mut runs) = (BTreeMap::new(), BTreeMap::new());
        for workload in index.top_workloads().filter(|workload| workload.is_short_lived()) {
            let Some(pods) = index.selector(workload) else { continue };
            let mut stem = "";
            if pods.is_empty() {
                self.unlabeled.insert(workload.into());
                let numbered = workload
                    .name
                    .rsplit_once('-')
                    .filter(|(_, end)| end.contains(|letter: char| letter.is_ascii_digit()));
                stem = numbered.map_or(&workload.name, |(stem, _)| stem);
            }
            if &*workload.kind == "Job" {
                let first = first_runs.entry((&workload.namespace, pods, stem)).or_insert(workload);
                runs.insert(End::from(workload), End::from(*first));
            }
        }
        self.kept_blocked.join_runs(runs);
    }

    /// The questions about these rows.
    pub(super) fn join_jobs<'a>(
        &self,
        rows: impl Iterator<Item = (&'a ConnectionKey, &'a Row)>,
    ) -> Vec<Connection> {
        let mut joined = BTreeMap::<ConnectionKey, Row>::new();
        for (key, row) in rows {
            let known = joined.entry(self.kept_blocked.for_any_run(key));
            known
                .and_modify(|known| known.entries.extend_from_slice(&row.entries))
                .or_insert_with(|| row.clone());
        }
        let mut unlabeled = BTreeMap::<End, Vec<Row>>::new();
        for (_, row) in joined.extract_if(.., |key, _| self.lacks_labels(&key.client)) {
            unlabeled.entry(End::client(&row.client)).or_default().push(row);
        }
        let mut questions = Connection::of_rows(joined.into_values());
        questions.extend(unlabeled.into_values().map(Connection::of_unlabeled));
        questions
    }
}
