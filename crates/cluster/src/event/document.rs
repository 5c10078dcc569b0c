//! Builds the `events.k8s.io/v1` object of an Event, within the limits of that API (Kubernetes API
//! reference, Event).

use std::fmt::Write as _;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::ObjectReference;
use k8s_openapi::api::events::v1::{Event as Document, EventSeries};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta};
use sha2::{Digest as _, Sha256};

use super::Event;
use crate::writer::FIELD_MANAGER;

/// Maximum length of a note, in bytes.
const MAX_NOTE: usize = 1024;

/// Maximum length of a reason, an action and the name of an instance, in bytes.
const MAX_WORD: usize = 128;

/// Maximum length of the name of an object, in bytes.
const MAX_NAME: usize = 253;

/// Namespace of the Events about cluster-wide objects.
const CLUSTER_EVENTS_NAMESPACE: &str = "default";

/// Hash of an Event. Occurrences with the same hash are counted in one Event object.
pub(super) type Id = u64;

/// An Event about an object, shortened and escaped for the API.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct PreparedEvent {
    pub(super) id: Id,
    name: String,
    instance: String,
    event: Event,
    object: ObjectReference,
}

// === impl PreparedEvent ===

impl PreparedEvent {
    pub(super) fn new(event: Event, object: ObjectReference, instance: &str) -> Self {
        let Event { type_, reason, action, note } = event;
        let event = Event {
            type_,
            reason: truncate(&reason, MAX_WORD).to_owned(),
            action: truncate(&action, MAX_WORD).to_owned(),
            note: escape_note(&note),
        };
        let instance = truncate(instance, MAX_WORD).to_owned();
        let id = hash(&event, &object, &instance);
        let name = name(object.name.as_deref().unwrap_or_default(), id);
        Self { id, name, instance, event, object }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    pub(super) fn namespace(&self) -> &str {
        self.object.namespace.as_deref().unwrap_or(CLUSTER_EVENTS_NAMESPACE)
    }

    /// The API object of an Event that happened `times` times, the last time `now`.
    pub(super) fn document(&self, times: u32, now: Timestamp) -> Document {
        let series = (times > 1).then(|| EventSeries {
            count: i32::try_from(times).unwrap_or(i32::MAX),
            last_observed_time: MicroTime(now),
        });
        Document {
            metadata: ObjectMeta {
                name: Some(self.name.clone()),
                namespace: Some(self.namespace().to_owned()),
                ..ObjectMeta::default()
            },
            type_: Some(self.event.type_.to_string()),
            reason: Some(self.event.reason.clone()),
            action: Some(self.event.action.clone()),
            note: Some(self.event.note.clone()),
            event_time: Some(MicroTime(now)),
            regarding: Some(self.object.clone()),
            reporting_controller: Some(FIELD_MANAGER.to_owned()),
            reporting_instance: Some(self.instance.clone()),
            series,
            ..Document::default()
        }
    }
}

/// How often the stored Event happened.
pub(super) fn times(stored: &Document) -> u32 {
    stored.series.as_ref().map_or(1, |series| u32::try_from(series.count).unwrap_or(1))
}

/// Hashes all fields that cannot change after an Event is created.
fn hash(event: &Event, object: &ObjectReference, instance: &str) -> Id {
    let part = |text: &Option<String>| text.clone().unwrap_or_default();
    let parts = [
        event.type_.to_string(),
        event.reason.clone(),
        event.action.clone(),
        event.note.clone(),
        instance.to_owned(),
        part(&object.api_version),
        part(&object.kind),
        part(&object.namespace),
        part(&object.name),
        part(&object.uid),
    ];
    let digest = Sha256::digest(parts.join("\0"));
    digest.iter().take(8).fold(0, |id, byte| id << 8 | u64::from(*byte))
}

/// The name of an Event object: the name of its subject, shortened to fit, and the hash.
///
/// Names of Kubernetes objects need a letter or a digit before a dot.
fn name(object: &str, id: Id) -> String {
    let room = MAX_NAME - ".0123456789abcdef".len();
    let is_alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let name: String = object
        .chars()
        .map(|c| if is_alphanumeric(c) || c == '.' { c } else { '-' })
        .take(room)
        .collect();
    let name = name.trim_matches(|c| !is_alphanumeric(c));
    let name = if name.is_empty() { "unnamed" } else { name };
    format!("{name}.{id:016x}")
}

/// Escapes control characters and characters that change the text direction, and shortens the note
/// to the maximum length.
fn escape_note(note: &str) -> String {
    const ELLIPSIS: &str = "…";
    let mut text = String::with_capacity(note.len());
    for character in note.chars() {
        let length = text.len();
        if must_escape(character) {
            let _ = write!(text, "{}", character.escape_default());
        } else {
            text.push(character);
        }
        if text.len() > MAX_NOTE {
            text.truncate(length);
            text.truncate(text.floor_char_boundary(MAX_NOTE - ELLIPSIS.len()));
            return text + ELLIPSIS;
        }
    }
    text
}

fn must_escape(character: char) -> bool {
    let changes_direction = matches!(character, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    character.is_control() || changes_direction
}

fn truncate(text: &str, limit: usize) -> &str {
    &text[..text.floor_char_boundary(limit)]
}

#[cfg(test)]
mod tests;
