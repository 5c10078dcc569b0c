//! The rules and the diff or YAML of the selected object. They are computed when it changes.

use netenf_proposals::lifecycle::{Resource, ResourceKey};

use super::objects::{ListedObject, Objects};
use crate::decision::Decision;
use crate::diff::Diff;
use crate::line::{Line, Tone};
use crate::list::List;
use crate::row::rule;
use crate::write_plan::ObjectWrite;

#[derive(Debug)]
pub(crate) struct Review {
    pub(crate) key: Option<ResourceKey>,
    pub(crate) rules: List,
    /// The number of rules that were learned since the review listed the object.
    pub(crate) new_rules: usize,
    pub(crate) format: Format,
    pub(crate) detail: Vec<Line>,
    pub(crate) scroll: usize,
    /// What the rules and the detail were computed from.
    inputs: Option<(Resource, Vec<Decision>, Format)>,
    to_yaml: fn(&Resource) -> String,
}

/// What the detail pane shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Format {
    Diff,
    Yaml,
}

impl Review {
    pub(super) fn new(to_yaml: fn(&Resource) -> String) -> Self {
        Self {
            key: None,
            rules: List::new(&rule::COLUMNS),
            new_rules: 0,
            format: Format::Diff,
            detail: Vec::new(),
            scroll: 0,
            inputs: None,
            to_yaml,
        }
    }

    /// Shows the current state of the object `key`.
    pub(crate) fn show(&mut self, objects: &Objects, key: Option<&ResourceKey>) {
        if self.key.as_ref() != key {
            *self = Self { key: key.cloned(), format: self.format, ..Self::new(self.to_yaml) };
        }
        let Some((key, entry)) = key.and_then(|key| Some((key, objects.entry(key)?))) else {
            return;
        };
        let decisions = objects.decisions.of(key);
        let known = self.inputs.as_ref().map(|(stored, all, format)| (stored, &all[..], *format));
        if known != Some((&entry.stored, decisions, self.format)) {
            self.compute(entry, decisions);
        }
    }

    fn compute(
        &mut self,
        ListedObject { stored, baseline }: &ListedObject,
        decisions: &[Decision],
    ) {
        let write = ObjectWrite::new(stored, decisions);
        self.rules.set_rows(rule::changed_rows(stored, &write.after, baseline));
        self.new_rules = baseline.count_new(stored);
        self.detail = match self.format {
            Format::Diff => diff(&write),
            Format::Yaml => {
                (self.to_yaml)(&write.after).lines().map(|it| Tone::Plain.line(it)).collect()
            }
        };
        self.inputs = Some((stored.clone(), decisions.to_vec(), self.format));
    }
}

fn diff(write: &ObjectWrite) -> Vec<Line> {
    let (heading, before) = if write.before != write.after {
        ("Writing changes:", Some(&write.before))
    } else if write.before.as_policy().is_some() {
        ("The policy allows:", Some(&write.before))
    } else {
        ("Promoting allows:", None)
    };
    let mut lines = vec![Tone::Strong.line(heading)];
    lines.extend(Diff::new(before, &write.after).into_lines());
    if lines.len() == 1 {
        lines.push(Tone::Faint.line("  nothing"));
    }
    lines.extend(write.remarks());
    let gaps = write.after.gaps().iter();
    lines
        .extend(gaps.map(|gap| Tone::Warning.line(format!("! flows were missed: {}", gap.reason))));
    lines
}
