//! What a step is for: a whole namespace, or some of its proposals and policies.

use std::collections::BTreeSet;

use netenf_proposals::lifecycle::Stored;
use netenf_proposals::text::{Command, Subcommand};

use crate::store_view::StoreView;

/// What a step is for in one namespace.
#[derive(Debug, Clone, Copy)]
pub struct Target<'a> {
    /// The namespace.
    pub namespace: &'a str,
    /// The names of the selected proposals and policies; `None` for the namespace as a whole.
    pub names: Option<&'a BTreeSet<String>>,
}

impl<'a> Target<'a> {
    /// A namespace as a whole, with its scopes and its later pods.
    pub const fn whole(namespace: &'a str) -> Self {
        Self { namespace, names: None }
    }

    /// Whether it is a namespace as a whole.
    pub const fn is_whole(self) -> bool {
        self.names.is_none()
    }

    /// Its proposals and policies.
    pub fn stored(self, store: &impl StoreView) -> Vec<&Stored> {
        let is_selected = |stored: &&Stored| {
            self.names.is_none_or(|names| names.contains(&stored.object.key().name))
        };
        store.stored_in(self.namespace).iter().filter(is_selected).collect()
    }

    /// The command `verb` for it.
    pub fn command(self, verb: Subcommand) -> Command {
        match self.names {
            None => verb.with([format!("namespace/{}", self.namespace)]),
            Some(names) => verb.with(names).in_namespace(self.namespace),
        }
    }
}
