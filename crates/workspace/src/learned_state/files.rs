//! The files of the learned state.
//!
//! `learned.json` holds the version of the folder's format and the enforcer. The rest is in
//! `learned/NAMESPACE.jsonl`.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_analysis::coverage::RecordedInput;
use netenf_learn::PeerType;
use netenf_learn::name::is_namespace_name;
use netenf_learn::proposal::ObservedEdge;
use netenf_objects::Index;
use netenf_objects::index::Enforcement;
use netenf_store::{DirStore, Staging, Store as _, Version};
use serde::Deserialize;
use serde_json::json;

use super::{LIMITS, LearnedState, SavedEdge, migrate, record};
use crate::error::CommandError;

const STATE: &str = "learned";
const VERSION: u32 = 2;

/// Argo CD takes every other JSON file for a manifest.
const NO_MANIFEST: &str = "+argocd:skip-file-rendering";

/// The parts of a folder's state.
#[derive(Debug, Default)]
pub(crate) struct StateFiles {
    parts: BTreeMap<String, LearnedState>,
    enforcement: Option<Enforcement>,
    /// The parts to write, or to remove if they are missing.
    changed: BTreeSet<String>,
    /// The version of `learned.json` that was read.
    expected: Option<Version>,
}

/// What every `learned.json` has, also that of a later release.
#[derive(Deserialize)]
struct Format {
    #[serde(default = "migrate::first_version")]
    version: u32,
}

#[derive(Deserialize)]
struct Header {
    #[serde(default = "migrate::first_version")]
    version: u32,
    #[serde(default, deserialize_with = "migrate::read_enforcement")]
    enforcement: Option<Enforcement>,
}

impl StateFiles {
    /// Fails if a later release has written the folder. Other problems are left to [`Self::read`],
    /// since many commands need no state.
    pub(crate) fn refuse_newer(store: &DirStore) -> Result<(), CommandError> {
        let Some(version) = stored_version(store).filter(|version| *version > VERSION) else {
            return Ok(());
        };
        Err(CommandError::failed(format!("{} has the unknown version {version}", location(store)))
            .with_hint("upgrade kubectl netenf"))
    }

    /// Reads the state of a folder that [`Self::refuse_newer`] has accepted.
    pub(crate) fn read(store: &DirStore) -> Result<Self, CommandError> {
        let mut files = Self::default();
        if let Some(saved) = store.state(STATE)? {
            let header: Header = parse(store, &saved.text)?;
            (files.enforcement, files.expected) = (header.enforcement, Some(saved.version));
            if header.version < VERSION {
                files.parts = migrate::into_parts(parse(store, &saved.text)?);
                files.changed =
                    files.parts.keys().cloned().chain(store.state_parts(STATE)?).collect();
                return Ok(files);
            }
        }
        for name in store.state_parts(STATE)? {
            let (location, text) = store.open_state_part(STATE, &name)?;
            files.parts.insert(name, record::read(&location, text)?);
        }
        Ok(files)
    }

    /// A state without recordings, which replaces that of the folder. The cluster is still the same.
    pub(crate) fn fresh(store: &DirStore) -> Result<Self, CommandError> {
        let saved = store.state(STATE)?;
        let enforcement =
            saved.as_ref().and_then(|saved| parse::<Header>(store, &saved.text).ok()?.enforcement);
        Ok(Self {
            parts: BTreeMap::new(),
            enforcement,
            changed: store.state_parts(STATE)?.into_iter().collect(),
            expected: saved.map(|saved| saved.version),
        })
    }

    /// Whether the next write migrates the state.
    pub(crate) fn is_outdated(store: &DirStore) -> bool {
        stored_version(store).is_some_and(|version| version < VERSION)
    }

    /// The sum of all parts.
    pub(crate) fn into_state(self) -> LearnedState {
        let mut state = LearnedState { enforcement: self.enforcement, ..LearnedState::default() };
        let mut parts: Vec<_> = self.parts.into_values().collect();
        parts.sort_by_key(|part| part.last.clone());
        for part in parts {
            state.append(part);
        }
        state.normalize(LIMITS.edges);
        state
    }

    /// Whether no recording was learned.
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.values().all(|part| part.received == 0)
    }

    /// Whether the connections were recorded for Istio's policies, which name service accounts.
    pub(crate) fn has_service_accounts(&self) -> bool {
        let mut edges =
            self.parts.values().flat_map(|part| part.edges.iter().chain(&part.attempts));
        edges.any(|edge| PeerType::from(&edge.source.peer.kind) == PeerType::ServiceAccount)
    }

    /// The times of the first and the last flow.
    pub(crate) fn window(&self) -> Option<(Time, Time)> {
        let times = self.parts.values().flat_map(|part| part.first.iter().chain(&part.last));
        times.clone().min().cloned().zip(times.max().cloned())
    }

    /// Adds a recording. One that was learned for a `namespace` changes only that part.
    pub(crate) fn add(&mut self, mut new: LearnedState, namespace: Option<&str>, index: &Index) {
        self.enforcement = index.enforcement().or(self.enforcement.take());
        let parts = match namespace.filter(|name| is_namespace_name(name)) {
            Some(namespace) => {
                self.narrow(&mut new, namespace);
                BTreeMap::from([(namespace.to_owned(), new)])
            }
            None => new.split(),
        };
        let mut room =
            LIMITS.edges.saturating_sub(self.parts.values().map(|part| part.edges.len()).sum());
        for (name, new) in parts {
            let part = self.parts.entry(name.clone()).or_default();
            room += part.edges.len();
            part.append(new);
            part.normalize(room);
            room -= part.edges.len();
            self.changed.insert(name);
        }
    }

    /// Forgets the problems of the recordings that `inputs` replace.
    pub(crate) fn forget_unreadable(&mut self, inputs: &[RecordedInput]) {
        let is_replaced =
            |earlier: &mut RecordedInput| inputs.iter().any(|input| input.replaces(earlier));
        for (name, part) in &mut self.parts {
            if part.unreadable.extract_if(.., is_replaced).count() > 0 {
                self.changed.insert(name.clone());
            }
        }
    }

    /// Removes connections whose rules were pruned, so that they do not count as denied.
    pub(crate) fn forget(&mut self, edges: &[ObservedEdge]) {
        let edges: Vec<_> =
            edges.iter().map(|edge| SavedEdge::new(edge, &mut HashMap::new())).collect();
        let keys: HashSet<_> = edges.iter().map(SavedEdge::key).collect();
        for (name, part) in &mut self.parts {
            if part.edges.extract_if(.., |edge| keys.contains(&edge.key())).count() > 0 {
                self.changed.insert(name.clone());
            }
        }
    }

    /// Adds the changed files to a write.
    pub(crate) fn stage(&self, staging: &mut Staging<'_>) -> Result<(), CommandError> {
        for name in &self.changed {
            let text = self.parts.get(name).map(record::write).transpose().map_err(|error| {
                CommandError::failed("cannot write the folder's counters").with_cause(error)
            })?;
            staging.set_state_part(STATE, name, text)?;
        }
        let header = json!({"version": VERSION, "edges": migrate::MOVED, "enforcement": self.enforcement, "note": NO_MANIFEST});
        Ok(staging
            .add_state(STATE, self.expected.as_ref(), |writer| writeln!(writer, "{header:#}"))?)
    }

    /// Keeps the connections of other namespaces only if no other part has them, since their preflight needs
    /// them. Otherwise each team's part would hold the whole cluster.
    fn narrow(&self, new: &mut LearnedState, namespace: &str) {
        let others = self.parts.iter().filter(|(name, _)| *name != namespace);
        let known: HashSet<_> =
            others.flat_map(|(_, part)| &part.edges).map(SavedEdge::key).collect();
        new.edges.retain(|edge| {
            [&edge.source, &edge.destination]
                .iter()
                .any(|end| end.peer.namespace.as_deref() == Some(namespace))
                || !known.contains(&edge.key())
        });
        new.active.retain(|name, _| name == namespace);
    }
}

/// `None` without a state, or if it cannot be read.
fn stored_version(store: &DirStore) -> Option<u32> {
    let saved = store.state(STATE).ok()??;
    Some(parse::<Format>(store, &saved.text).ok()?.version)
}

fn location(store: &DirStore) -> String {
    format!("{}/.netenf/{STATE}.json", store.folder().display())
}

fn parse<'a, T: Deserialize<'a>>(store: &DirStore, text: &'a str) -> Result<T, CommandError> {
    let location = location(store);
    for (line, number) in text.lines().zip(1..) {
        record::refuse_conflict(
            &location,
            number,
            line,
            "keep one side; if the other lists edges, learn its recordings again",
        )?;
    }
    serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| {
        CommandError::failed("cannot read the folder's counters")
            .with_cause(error)
            .with_hint("learn again with --fresh to reset them; this keeps proposals and policies")
    })
}
