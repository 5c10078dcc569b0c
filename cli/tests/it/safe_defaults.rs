//! The shortest command is the safe one: a known fault stops it.

mod folder;
mod force;
mod manifests;
