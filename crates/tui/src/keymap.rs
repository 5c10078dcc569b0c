//! The keys of the actions: the defaults, and the user's changes.

use std::collections::BTreeMap;

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use serde::Deserialize;

use crate::action::Action;

/// The key that always quits.
pub(crate) const INTERRUPT: &str = "ctrl-c";

const NAMED_KEYS: [(&str, KeyCode); 15] = [
    ("space", KeyCode::Char(' ')),
    ("enter", KeyCode::Enter),
    ("esc", KeyCode::Esc),
    ("tab", KeyCode::Tab),
    ("shift-tab", KeyCode::BackTab),
    ("backspace", KeyCode::Backspace),
    ("delete", KeyCode::Delete),
    ("up", KeyCode::Up),
    ("down", KeyCode::Down),
    ("left", KeyCode::Left),
    ("right", KeyCode::Right),
    ("pgup", KeyCode::PageUp),
    ("pgdn", KeyCode::PageDown),
    ("home", KeyCode::Home),
    ("end", KeyCode::End),
];

/// Names of keys with their actions. A key has at most one action.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "BTreeMap<String, Vec<String>>")]
pub(crate) struct Keymap(Vec<(String, Action)>);

/// Why the user's keys are refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeymapError {
    #[error("{name:?} with the keys {keys:?} is not an action")]
    UnknownAction { name: String, keys: Vec<String> },
    #[error("{key:?} of {action} is not a key; write for example x, ctrl-x, enter or f5")]
    UnknownKey { key: String, action: &'static str },
    #[error("{key:?} is the key of both {one} and {other}")]
    Conflict { key: String, one: &'static str, other: &'static str },
    #[error("quit needs a key")]
    NoQuit,
}

/// The name of a pressed key, such as `G`, `enter` or `ctrl-r`.
pub(crate) fn key_name(key: KeyEvent) -> Option<String> {
    let name = match (NAMED_KEYS.iter().find(|(_, code)| *code == key.code), key.code) {
        (Some((name, _)), _) => (*name).to_owned(),
        (None, KeyCode::Char(character)) => character.to_string(),
        (None, KeyCode::F(number)) => format!("f{number}"),
        (None, _) => return None,
    };
    let prefix = match key.modifiers - KeyModifiers::SHIFT {
        KeyModifiers::CONTROL => "ctrl-",
        KeyModifiers::ALT => "alt-",
        // Windows reports AltGr as both.
        _ => "",
    };
    Some(format!("{prefix}{name}"))
}

// === impl Keymap ===

impl Keymap {
    pub(crate) fn action(&self, key: &str) -> Option<Action> {
        self.0.iter().find(|(own, _)| own == key).map(|(_, action)| *action)
    }

    pub(crate) fn keys(&self, action: Action) -> impl Iterator<Item = &str> {
        self.0.iter().filter(move |(_, own)| *own == action).map(|(key, _)| key.as_str())
    }

    /// The key to name in a hint; the action's name in the help if it has none.
    pub(crate) fn hint(&self, action: Action) -> &str {
        self.keys(action).next().unwrap_or(action.name())
    }

    fn bind(&mut self, key: String, action: Action) -> Result<(), KeymapError> {
        if !is_key(&key) {
            return Err(KeymapError::UnknownKey { key, action: action.name() });
        }
        let bound = if key == INTERRUPT { Some(Action::Quit) } else { self.action(&key) };
        if let Some(other) = bound.filter(|other| *other != action) {
            return Err(KeymapError::Conflict { key, one: action.name(), other: other.name() });
        }
        self.0.push((key, action));
        Ok(())
    }
}

impl Default for Keymap {
    fn default() -> Self {
        let bindings = |&action: &Action| {
            action.default_keys().iter().map(move |key| ((*key).to_owned(), action))
        };
        Self(Action::ALL.iter().flat_map(bindings).collect())
    }
}

impl TryFrom<BTreeMap<String, Vec<String>>> for Keymap {
    type Error = KeymapError;

    fn try_from(changes: BTreeMap<String, Vec<String>>) -> Result<Self, KeymapError> {
        let mut keymap = Self::default();
        keymap
            .0
            .retain(|(_, action)| changes.keys().all(|name| action_named(name) != Some(*action)));
        for (name, keys) in changes {
            let Some(action) = action_named(&name) else {
                return Err(KeymapError::UnknownAction { name, keys });
            };
            keys.into_iter().try_for_each(|key| keymap.bind(key, action))?;
        }
        keymap.keys(Action::Quit).next().ok_or(KeymapError::NoQuit)?;
        Ok(keymap)
    }
}

fn action_named(name: &str) -> Option<Action> {
    Action::ALL.iter().copied().find(|action| action.name() == name)
}

fn is_key(text: &str) -> bool {
    let name = text.strip_prefix("ctrl-").or_else(|| text.strip_prefix("alt-")).unwrap_or(text);
    name.parse::<char>().is_ok_and(|character| character != ' ' && !character.is_control())
        || NAMED_KEYS.iter().any(|(known, _)| *known == name)
        || (1..=12).any(|number| name == format!("f{number}"))
}
