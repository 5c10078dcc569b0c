//! An object as a folder or a cluster stores it, and its changes.

use super::resource::{Resource, ResourceKey};

/// Identifies the content that was read, so that a later write can detect changes in between.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Version(String);

/// An object as it was read.
#[derive(Debug, Clone, PartialEq)]
pub struct Stored {
    /// The object.
    pub object: Resource,
    /// The version to pass to a change of the object.
    pub version: Version,
    /// Where the object is stored, for messages.
    pub location: String,
    /// The paths of fields that this version does not know. They are not in `object`.
    pub unknown_fields: Vec<String>,
}

/// A change of one object.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// Creates an object that must not exist yet.
    Create(Resource),
    /// Replaces an object that was read.
    Replace {
        /// The new object.
        object: Resource,
        /// The version that was read.
        expected: Version,
    },
    /// Promotes or demotes: creates an object in place of the one of the other kind with its name.
    Convert {
        /// The new object.
        object: Resource,
        /// The version of the other object that was read.
        expected: Version,
    },
    /// Deletes an object that was read.
    Delete {
        /// The key of the object.
        key: ResourceKey,
        /// The version that was read.
        expected: Version,
    },
}

impl Version {
    /// Creates a version from its text.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The version as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Stored {
    /// The unknown fields that may be misspelt parts of a rule or a selector.
    pub fn unknown_fields_in_spec(&self) -> impl Iterator<Item = &String> {
        self.unknown_fields.iter().filter(|field| field.starts_with("spec."))
    }

    /// The object with this key among `objects`, which are sorted by key.
    pub fn find<'a>(objects: &'a [Self], key: &ResourceKey) -> Option<&'a Self> {
        let index = objects.binary_search_by(|stored| stored.object.key().cmp(key)).ok()?;
        Some(&objects[index])
    }

    /// The change that replaces this object with `object`, which may be of the other kind.
    pub fn replace(&self, object: impl Into<Resource>) -> Change {
        let (object, expected) = (object.into(), self.version.clone());
        if object.kind() == self.object.kind() {
            Change::Replace { object, expected }
        } else {
            Change::Convert { object, expected }
        }
    }

    /// The change that deletes this object.
    pub fn delete(&self) -> Change {
        Change::Delete { key: self.object.key(), expected: self.version.clone() }
    }
}

impl Change {
    /// The object that is written.
    pub fn object(&self) -> Option<&Resource> {
        match self {
            Self::Create(object) | Self::Replace { object, .. } | Self::Convert { object, .. } => {
                Some(object)
            }
            Self::Delete { .. } => None,
        }
    }

    /// The keys of the objects that are written or deleted.
    pub fn keys(&self) -> impl Iterator<Item = ResourceKey> + use<> {
        let deleted = match self {
            Self::Create(_) | Self::Replace { .. } => None,
            Self::Convert { object, .. } => Some(object.key().counterpart()),
            Self::Delete { key, .. } => Some(key.clone()),
        };
        self.object().map(Resource::key).into_iter().chain(deleted)
    }
}
