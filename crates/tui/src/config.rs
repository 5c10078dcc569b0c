//! The user's configuration, in TOML.

use std::str::FromStr;

use regex_lite::Regex;
use serde::{Deserialize, Deserializer};

use crate::keymap::Keymap;

/// The user's configuration.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Config {
    /// Whether all changes are turned off.
    pub read_only: bool,
    /// Whether the review gets the events of the mouse.
    pub mouse: bool,
    /// Whether borders use only ASCII.
    pub ascii: bool,
    /// Matches the names of production contexts.
    #[serde(deserialize_with = "pattern")]
    pub(crate) production: Option<Regex>,
    pub(crate) keys: Keymap,
}

impl FromStr for Config {
    type Err = toml::de::Error;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        toml::from_str(text)
    }
}

fn pattern<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Regex>, D::Error> {
    Regex::new(&String::deserialize(deserializer)?).map(Some).map_err(serde::de::Error::custom)
}
