//! Reads all objects of the folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use netenf_proposals::lifecycle::{Resource, ResourceKey, ResourceKind, is_leftover};

use super::name::{self, shown};
use super::parse::{Content, Document};
use super::source::{Extent, Source};
use super::{DirStore, UnloadedObjects};
use super::{read, walk};
use crate::diagnostic::{Diagnostic, Severity};
use crate::error::StoreError;
use crate::store::{Listing, Scope, Stored, Version};

/// How often the folder is listed at most, if files disappear while it is read.
const MAX_WALKS: usize = 20;

/// The position of an object: the index of the file, and of the document in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) source: usize,
    pub(super) document: usize,
}

/// The content of the folder.
#[derive(Debug, Default)]
pub(super) struct Collection {
    pub(super) sources: Vec<Source>,
    /// The positions of each object. More than one is an error, which does not affect other
    /// objects.
    pub(super) objects: BTreeMap<ResourceKey, Vec<Position>>,
    /// Problems with files and documents that cannot be read, with the path of the file.
    pub(super) broken: Vec<(PathBuf, Diagnostic)>,
    /// Other problems.
    notes: Vec<Diagnostic>,
    /// Temporary files that a killed process left behind.
    pub(super) temporary: Vec<PathBuf>,
}

/// Reads the folder.
pub(super) fn collect(store: &DirStore, extent: Extent<'_>) -> Result<Collection, StoreError> {
    collect_visiting(store, extent, &mut |_| {})
}

/// Reads the folder, and passes each object that is parsed to `visit`.
pub(super) fn collect_visiting(
    store: &DirStore,
    extent: Extent<'_>,
    visit: &mut dyn FnMut(&Resource),
) -> Result<Collection, StoreError> {
    let needle = if let Extent::Containing(needle) = extent { Some(needle) } else { None };
    let walk = walk::walk(&store.root, &store.real)?;
    let mut collection = Collection { temporary: walk.temporary, ..Collection::default() };
    for diagnostic in walk.diagnostics {
        match diagnostic.severity {
            Severity::Error => collection.broken.push((PathBuf::new(), diagnostic)),
            Severity::Warning | Severity::Note => collection.notes.push(diagnostic),
        }
    }
    let (mut files, mut next, mut walks) = (walk.files, 0, 1);
    while let Some(path) = files.get(next).cloned() {
        next += 1;
        match read::text(&path) {
            // The text may contain `needle` with YAML escapes.
            Ok(Some(text))
                if needle.is_none_or(|needle| text.contains(needle) || text.contains('\\')) =>
            {
                let version = read::version(text.as_bytes());
                let documents = store.cache.parse(&version, &text, extent, visit);
                collection.add(Source { path, version, documents });
            }
            Ok(_) => {}
            // Readers take no lock, so a writer may have replaced the file by one of another name.
            Err(_) if walks < MAX_WALKS && walk::is_removed(&path) => {
                walks += 1;
                let mut rest = walk::walk(&store.root, &store.real)?.files;
                files.truncate(next);
                files.sort_unstable();
                rest.retain(|path| files.binary_search(path).is_err());
                files.extend(rest);
            }
            Err(diagnostic) => match diagnostic.severity {
                Severity::Error => collection.broken.push((path, *diagnostic)),
                Severity::Warning | Severity::Note => collection.notes.push(*diagnostic),
            },
        }
    }
    if needle.is_none() {
        store.cache.keep(&collection.sources);
    }
    collection.load_namesakes()?;
    Ok(collection)
}

impl Collection {
    /// The object at `position`.
    pub(super) fn object(&self, position: Position) -> Option<&Resource> {
        match &self.sources[position.source].documents[position.document].content {
            Content::Ours { object, .. } => Some(object),
            Content::Foreign | Content::Unloaded(..) | Content::Broken(_) => None,
        }
    }

    /// The file of `position`, with the line if the file has several documents. For messages.
    pub(super) fn location(&self, position: Position) -> String {
        self.sources[position.source].location(position.document)
    }

    /// The position of the object with this key, if it exists.
    ///
    /// # Errors
    /// If it exists more than once.
    pub(super) fn locate(&self, key: &ResourceKey) -> Result<Option<Position>, StoreError> {
        match self.objects.get(key).map_or(&[][..], Vec::as_slice) {
            [] => Ok(None),
            [only] => Ok(Some(*only)),
            [first, second, ..] => Err(StoreError::Duplicate {
                key: key.clone(),
                first: self.location(*first),
                second: self.location(*second),
            }),
        }
    }

    /// Returns an error if the object with this key may be in a file that cannot be read.
    pub(super) fn check_broken(&self, key: &ResourceKey) -> Result<(), StoreError> {
        let may_contain = |path: &Path| match read::text(path) {
            Ok(text) => text.is_some_and(|text| name::mentions(&text, &key.name)),
            Err(_) => name::mentions(&path.to_string_lossy(), &key.name),
        };
        match self.broken.iter().find(|(path, _)| may_contain(path)) {
            Some((_, diagnostic)) => {
                Err(StoreError::UnreadableObject(Box::new(diagnostic.clone())))
            }
            None => Ok(()),
        }
    }

    /// The position of an object that is about to change, which must have the `expected` version.
    pub(super) fn locate_version(
        &self,
        key: &ResourceKey,
        expected: &Version,
    ) -> Result<Position, StoreError> {
        let Some(position) = self.locate(key)? else {
            self.check_broken(key)?;
            return Err(StoreError::Changed { location: key.to_string() });
        };
        let source = &self.sources[position.source];
        if source.version != *expected {
            return Err(StoreError::Changed { location: shown(&source.path) });
        }
        Ok(position)
    }

    /// Returns an error if writing `new` at `position` would remove unknown fields. Those of the
    /// status do not stop a change of mode.
    pub(super) fn check_fields(
        &self,
        position: Position,
        new: &Resource,
    ) -> Result<(), StoreError> {
        match &self.sources[position.source].documents[position.document].content {
            Content::Ours { object, unknown } if !unknown.is_empty() => {
                let changes_mode =
                    (object.mode(), object.suspension()) != (new.mode(), new.suspension());
                if changes_mode
                    && unknown.iter().all(|path| path.split('.').next() == Some("status"))
                {
                    return Ok(());
                }
                let location = self.location(position);
                Err(StoreError::UnknownFields { location, fields: unknown.clone() })
            }
            Content::Ours { .. }
            | Content::Foreign
            | Content::Unloaded(..)
            | Content::Broken(_) => Ok(()),
        }
    }

    /// Proposals that an interrupted promotion left behind.
    pub(super) fn leftovers(&self) -> Vec<(ResourceKey, Position)> {
        let keys = self.objects.keys();
        keys.filter_map(|key| self.leftover(key).map(|position| (key.clone(), position))).collect()
    }

    /// The position of the object with this key, if an interrupted promotion left it behind.
    pub(super) fn leftover(&self, key: &ResourceKey) -> Option<Position> {
        let [position] = **self.objects.get(key)? else { return None };
        let proposal = self.object(position)?.as_proposal()?;
        let [policy] = **self.objects.get(&key.with_kind(ResourceKind::Policy))? else {
            return None;
        };
        is_leftover(proposal, self.object(policy)?.as_policy()?).then_some(position)
    }

    /// The position of the object with this key, as users see the folder: without leftovers.
    pub(super) fn find(&self, key: &ResourceKey) -> Result<Option<Position>, StoreError> {
        match self.locate(key)?.filter(|_| self.leftover(key).is_none()) {
            Some(position) => Ok(Some(position)),
            None => self.check_broken(key).map(|()| None),
        }
    }

    /// The objects that are not in memory.
    pub(super) fn unloaded(&self) -> UnloadedObjects {
        let unloaded = self.sources.iter().filter_map(|source| {
            let Content::Unloaded(key, backend) = &source.documents.first()?.content else {
                return None;
            };
            Some((key.clone(), (*backend, source.version.clone())))
        });
        unloaded.collect()
    }

    /// The objects in `scope`, and all problems.
    pub(super) fn into_listing(mut self, scope: Scope<'_>) -> Listing {
        let leftovers = self.leftovers();
        for (key, position) in &leftovers {
            let diagnostic = leftover(key, self.location(*position));
            self.notes.push(diagnostic);
            self.objects.remove(key);
        }
        let mut listing = Listing::default();
        for (key, positions) in &self.objects {
            if !scope.contains(&key.namespace) {
                continue;
            }
            match positions.as_slice() {
                [only] => listing.objects.extend(self.stored(*only)),
                several => listing.diagnostics.extend(self.duplicate(key, several)),
            }
        }
        let unknown = self.unknown_fields();
        let broken = self.broken.into_iter().map(|(_, diagnostic)| diagnostic);
        let diagnostics = broken.chain(self.notes).chain(unknown);
        listing.diagnostics.extend(diagnostics.filter(|diagnostic| {
            diagnostic.object.as_ref().is_none_or(|key| scope.contains(&key.namespace))
        }));
        listing.diagnostics.sort_by(|one, other| {
            (&one.location, one.line, &one.cause).cmp(&(&other.location, other.line, &other.cause))
        });
        listing
    }

    /// The object at `position`, if it is in memory.
    pub(super) fn stored(&self, position: Position) -> Option<Stored> {
        self.sources[position.source].stored(position.document)
    }

    fn add(&mut self, source: Source) {
        for (index, document) in source.documents.iter().enumerate() {
            let key = match &document.content {
                Content::Foreign => continue,
                Content::Ours { object, .. } => object.key(),
                Content::Unloaded(key, _) => key.clone(),
                Content::Broken(problem) => {
                    let diagnostic = Diagnostic {
                        severity: Severity::Error,
                        location: shown(&source.path),
                        line: Some(problem.line),
                        cause: problem.cause.clone(),
                        next_step: problem.next_step.clone(),
                        object: None,
                    };
                    self.broken.push((source.path.clone(), diagnostic));
                    continue;
                }
            };
            let position = Position { source: self.sources.len(), document: index };
            self.objects.entry(key).or_default().push(position);
        }
        self.sources.push(source);
    }

    /// Loads the proposals and policies with the same name, because the proposal may be a leftover.
    fn load_namesakes(&mut self) -> Result<(), StoreError> {
        for source in &mut self.sources {
            if let [Document { content: Content::Unloaded(key, _), .. }] = &**source.documents
                && self.objects.contains_key(&key.counterpart())
            {
                *source = source.reload()?.1;
            }
        }
        Ok(())
    }

    fn duplicate(&self, key: &ResourceKey, positions: &[Position]) -> Vec<Diagnostic> {
        let (Some(first), Some(second)) = (positions.first(), positions.get(1)) else {
            return Vec::new();
        };
        let (first, second) = (self.location(*first), self.location(*second));
        vec![Diagnostic {
            severity: Severity::Error,
            cause: format!("the {key} also exists in {second}; both are ignored"),
            location: first,
            line: None,
            next_step: "delete one of the two".to_owned(),
            object: Some(key.clone()),
        }]
    }

    fn unknown_fields(&self) -> Vec<Diagnostic> {
        let documents = self
            .sources
            .iter()
            .flat_map(|source| source.documents.iter().map(|document| (&source.path, document)));
        let diagnostics = documents.filter_map(|(path, document)| match &document.content {
            Content::Ours { object, unknown } if !unknown.is_empty() => Some(Diagnostic {
                severity: Severity::Warning,
                location: shown(path),
                line: Some(document.line),
                cause: format!("unknown fields are ignored: {}", unknown.join(", ")),
                next_step: "correct their spelling, or use a newer netenf".to_owned(),
                object: Some(object.key()),
            }),
            Content::Ours { .. }
            | Content::Foreign
            | Content::Unloaded(..)
            | Content::Broken(_) => None,
        });
        diagnostics.collect()
    }
}

fn leftover(key: &ResourceKey, location: String) -> Diagnostic {
    Diagnostic {
        severity: Severity::Note,
        location,
        line: None,
        cause: format!("the {key} was promoted, but not removed: the promotion was interrupted"),
        next_step: "the next command that writes to the folder removes it".to_owned(),
        object: Some(key.clone()),
    }
}
