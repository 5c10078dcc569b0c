//! What a change allows and no longer allows, what it adds to the findings, and what it fixes.

use std::collections::BTreeMap;

use netenf_learn::wording::list_some;
use serde::Serialize;

use super::{Finding, ObjectName, Overview, Severity};

/// The findings from before a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Base {
    /// Those that are gone.
    pub fixed: Vec<Finding>,
    /// Those that stay.
    pub unchanged: Vec<Finding>,
    /// What the change does to connections.
    #[serde(flatten)]
    pub changes: Changes,
}

/// What a change of policies and labels does to connections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Changes {
    /// What was allowed, and is not any more.
    pub no_longer_allowed: Vec<Change>,
    /// What was not allowed, and now is.
    pub newly_allowed: Vec<Change>,
    /// The changed policies whose effect is not known.
    pub not_judged: Vec<NotJudged>,
    /// The other changed policies: all that was compared is allowed as before.
    pub no_effect_found: Vec<ObjectName>,
    /// The old and the new name of each policy that is only renamed.
    #[serde(skip)]
    pub(crate) renamed: Vec<[ObjectName; 2]>,
}

/// Connections for which the verdict of one end changes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Change {
    /// The changed policy; `None` if labels change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<ObjectName>,
    /// The clients, in words.
    pub from: String,
    /// The servers, in words.
    pub to: String,
    /// The ports, such as `80/TCP`.
    pub ports: String,
    /// The environments that have it, if several are audited.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub environments: Vec<String>,
}

/// A changed policy whose effect is not known.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct NotJudged {
    /// The policy.
    pub object: ObjectName,
    /// Why its effect is not known.
    pub reason: String,
}

impl Changes {
    /// The policies in all lists.
    pub fn objects(&self) -> impl Iterator<Item = &ObjectName> {
        let changes = self.no_longer_allowed.iter().chain(&self.newly_allowed);
        changes
            .filter_map(|change| change.object.as_ref())
            .chain(self.not_judged.iter().map(|entry| &entry.object))
            .chain(&self.no_effect_found)
    }

    /// The lists that are not empty, each with its title and a line for each entry.
    pub fn sections(&self) -> Vec<(&'static str, Vec<String>)> {
        let lines = |changes: &[Change]| changes.iter().map(ToString::to_string).collect();
        let not_judged =
            self.not_judged.iter().map(|entry| format!("{}: {}", entry.object, entry.reason));
        let mut all: Vec<(_, Vec<String>)> = vec![
            ("no longer allowed", lines(&self.no_longer_allowed)),
            ("newly allowed", lines(&self.newly_allowed)),
            ("not checked", not_judged.collect()),
            (
                "changed with no effect found",
                self.no_effect_found.iter().map(ToString::to_string).collect(),
            ),
        ];
        all.retain(|(_, lines)| !lines.is_empty());
        all
    }
}

impl std::fmt::Display for Change {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{} -> {} on {}; changed: ", self.from, self.to, self.ports)?;
        match &self.object {
            Some(object) => write!(formatter, "{object}")?,
            None => formatter.write_str("labels or ports")?,
        }
        if self.environments.is_empty() {
            return Ok(());
        }
        write!(formatter, " in {}", list_some(&self.environments, 3))
    }
}

impl Overview {
    /// Keeps only the findings that `base` lacks or accepts, or has with a lower severity.
    /// What `base` could not read either becomes a note. `without_place` removes from such a message
    /// what differs between the versions.
    pub fn compare_with(
        &mut self,
        mut base: Self,
        changes: Changes,
        without_place: impl Fn(&str) -> String,
    ) {
        let renamed: BTreeMap<_, _> = changes.renamed.iter().map(|[old, new]| (old, new)).collect();
        for finding in &mut base.findings {
            let Some(new) = renamed.get(&finding.object) else { continue };
            let [old, new] = [&finding.object, new].map(|object| format!(" {object} "));
            finding.identity.iter_mut().for_each(|part| *part = part.replacen(&old, &new, 1));
        }
        // A release that is no longer rendered hides its findings.
        let has_lost_release = self
            .releases
            .zip(base.releases)
            .is_some_and(|(new, old)| new.rendered < old.rendered && new.total >= old.total);
        let mut old_unread = BTreeMap::<String, usize>::new();
        for text in &base.unread {
            *old_unread.entry(without_place(text)).or_default() += 1;
        }
        let is_in_base = |text: &mut String| {
            old_unread
                .get_mut(&without_place(text))
                .filter(|count| **count > 0)
                .map(|count| *count -= 1)
                .is_some()
        };
        let old: Vec<String> = self.unread.extract_if(.., is_in_base).collect();
        self.notes.splice(..0, old.iter().map(|text| format!("not read, as in the base: {text}")));
        let [before, after] = [severities(base.open_findings()), severities(self.findings.iter())];
        let is_old = |finding: &mut Finding| {
            finding.accepted.is_some()
                || finding
                    .identity
                    .iter()
                    .all(|part| before.get(part).is_some_and(|old| *old >= finding.severity))
        };
        let unchanged = self.findings.extract_if(.., is_old).collect();
        let mut fixed = base.findings;
        // A finding about an object that was not read is not fixed.
        fixed.retain(|finding| {
            self.unread.is_empty()
                && !has_lost_release
                && finding.identity.iter().all(|part| !after.contains_key(part))
        });
        if base.unread.len() > old.len() {
            self.notes.push(
                "a part of the base was not read, so old findings may count as new".to_owned(),
            );
        }
        self.add_opened(&base.exposures);
        self.base = Some(Base { fixed, unchanged, changes });
    }
}

fn severities<'a>(findings: impl Iterator<Item = &'a Finding>) -> BTreeMap<String, Severity> {
    findings
        .flat_map(|finding| finding.identity.iter().map(|part| (part.clone(), finding.severity)))
        .collect()
}
