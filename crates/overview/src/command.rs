//! The commands that an overview suggests.

use netenf_proposals::text::{Place, Subcommand};

/// The verb with these arguments, quoted so that a shell takes names as text.
pub(crate) fn command(verb: Subcommand, words: &[&str], flags: &[&[String]]) -> String {
    verb.with(words).with(flags.concat()).line(&Place::default())
}
