//! Names from the folder, the kubeconfig and the cluster.
//!
//! A failure or a slow cluster gives no candidates and no message. A login plugin gets no terminal.

use std::time::Duration;

use netenf_client::{ClusterStore, Connection, Options};
use netenf_store::{DirStore, Resource, Scope, Store};

use crate::args::GlobalArgs;
use crate::output;

/// The time limit of a login plugin. It is below [`TIME_LIMIT`], so that the plugin is ended first.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(2500);

/// How long the user waits for a cluster at most.
const TIME_LIMIT: Duration = Duration::from_secs(3);

/// Words with their descriptions.
pub(super) type Candidates = Vec<(String, String)>;

/// What an argument names.
#[derive(Debug, Clone, Copy)]
pub(super) enum Names {
    Contexts,
    Clusters,
    Users,
    Namespaces,
    Workloads,
    /// Uncovered items, suggestions and violations.
    Ids,
    Uncovered,
    Violations,
    Acknowledged,
}

// === impl Names ===

impl Names {
    /// The sorted candidates.
    pub(super) fn list(self, global: &GlobalArgs) -> Candidates {
        let mut candidates = self.find(global).unwrap_or_default();
        candidates.sort();
        candidates.dedup();
        candidates
    }

    fn find(self, global: &GlobalArgs) -> Option<Candidates> {
        let kubeconfig = || netenf_client::read_kubeconfig(&global.kube.options()).ok();
        Some(match self {
            Self::Contexts => plain(kubeconfig()?.contexts.into_iter().map(|one| one.name)),
            Self::Clusters => plain(kubeconfig()?.clusters.into_iter().map(|one| one.name)),
            Self::Users => plain(kubeconfig()?.auth_infos.into_iter().map(|one| one.name)),
            Self::Namespaces => plain(namespaces(global)?),
            Self::Workloads => plain(
                objects(global)?.iter().filter_map(Resource::target_ref).map(output::workload),
            ),
            Self::Ids => ids(global, &[uncovered, suggestions, violations])?,
            Self::Uncovered => ids(global, &[uncovered])?,
            Self::Violations => ids(global, &[violations])?,
            Self::Acknowledged => ids(global, &[acknowledged])?,
        })
    }
}

fn plain(words: impl IntoIterator<Item = String>) -> Candidates {
    words.into_iter().map(|word| (word, String::new())).collect()
}

/// IDs, each with the name of its object.
fn ids(global: &GlobalArgs, lists: &[fn(&Resource) -> Vec<&String>]) -> Option<Candidates> {
    let mut candidates = Candidates::new();
    for object in objects(global)? {
        let ids = lists.iter().flat_map(|list| list(&object));
        candidates.extend(ids.map(|id| (id.clone(), object.key().name)));
    }
    Some(candidates)
}

fn uncovered(object: &Resource) -> Vec<&String> {
    object.uncovered().iter().map(|item| &item.id).collect()
}

fn suggestions(object: &Resource) -> Vec<&String> {
    object.suggestions().iter().map(|item| &item.id).collect()
}

fn violations(object: &Resource) -> Vec<&String> {
    object.violations().iter().map(|item| &item.id).collect()
}

fn acknowledged(object: &Resource) -> Vec<&String> {
    object.acknowledged().iter().map(|item| &item.violation.id).collect()
}

fn namespaces(global: &GlobalArgs) -> Option<Vec<String>> {
    let of_objects = |store: &dyn Store| {
        Some(list(store, None)?.iter().map(|object| object.key().namespace).collect())
    };
    match global.folder() {
        Some(folder) => of_objects(&DirStore::open(folder).ok()?),
        // A reviewer may be allowed to list proposals, but not namespaces.
        None => query_cluster(global, move |cluster| {
            cluster.namespaces().ok().or_else(|| of_objects(&ClusterStore::new(cluster)))
        }),
    }
}

/// The proposals and policies of the selected namespace.
fn objects(global: &GlobalArgs) -> Option<Vec<Resource>> {
    if let Some(folder) = global.folder() {
        return list(&DirStore::open(folder).ok()?, global.selected_namespace());
    }
    let (namespace, is_all) = (global.namespace.clone(), global.all_namespaces);
    query_cluster(global, move |cluster| {
        let namespace = namespace.unwrap_or_else(|| cluster.namespace().to_owned());
        list(&ClusterStore::new(cluster), (!is_all).then_some(&namespace))
    })
}

fn list(store: &dyn Store, namespace: Option<&str>) -> Option<Vec<Resource>> {
    let listing = store.list(namespace.map_or(Scope::All, Scope::Namespace)).ok()?;
    Some(listing.objects.into_iter().map(|stored| stored.object).collect())
}

/// Runs `query` on a thread, which ends with the process if it is too slow.
fn query_cluster<T: Send + 'static>(
    global: &GlobalArgs,
    query: impl FnOnce(Connection) -> Option<T> + Send + 'static,
) -> Option<T> {
    let options =
        Options { timeout: Some(REQUEST_TIMEOUT), is_unattended: true, ..global.kube.options() };
    let (sender, receiver) = std::sync::mpsc::sync_channel(1);
    std::thread::spawn(move || sender.send(Connection::open(&options).ok().and_then(query)));
    receiver.recv_timeout(TIME_LIMIT).ok()?
}
