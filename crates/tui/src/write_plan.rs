//! What writing the decisions changes, as the user sees it before confirming.

use netenf_api::Mode;
use netenf_proposals::lifecycle::{Resource, ResourceKey, has_rules};
use netenf_proposals::text::pluralize;

use crate::decision::{Decision, Draft, Pending};
use crate::diff::Diff;
use crate::line::{Line, Tone};

/// The most decisions that the summary in the history lists.
const MAX_SUMMARIZED: usize = 5;

/// The changes of one write.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct WritePlan {
    /// The objects to change.
    pub writes: Vec<ObjectWrite>,
    /// Objects that have decisions and no longer exist.
    missing: Vec<ResourceKey>,
}

/// The change of one object.
#[derive(Debug, Clone, PartialEq)]
pub struct ObjectWrite {
    /// The object as the user reviewed it.
    pub before: Resource,
    pub(crate) after: Resource,
    decisions: Vec<Decision>,
    warnings: Vec<String>,
    skipped: usize,
}

// === impl WritePlan ===

impl WritePlan {
    /// Plans the decisions in `namespace`, or in all. `find` returns the stored objects.
    pub fn new<'a>(
        pending: &Pending,
        namespace: Option<&str>,
        find: impl Fn(&ResourceKey) -> Option<&'a Resource>,
    ) -> Self {
        let mut plan = Self::default();
        let is_selected = |key: &ResourceKey| namespace.is_none_or(|own| own == key.namespace);
        for (key, decisions) in pending.iter().filter(|(key, _)| is_selected(key)) {
            match find(key) {
                Some(stored) => plan.writes.push(ObjectWrite::new(stored, decisions)),
                None => plan.missing.push(key.clone()),
            }
        }
        plan
    }

    /// Whether there are no decisions.
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty() && self.missing.is_empty()
    }

    /// The objects that have no pending decisions after the write.
    pub fn keys(&self) -> impl Iterator<Item = ResourceKey> {
        self.writes.iter().map(|write| write.before.key()).chain(self.missing.iter().cloned())
    }

    /// The diff. Its risks come first, so that they are seen without scrolling.
    pub fn preview(&self) -> Vec<Line> {
        let (mut risks, mut changes) = (Vec::new(), Vec::new());
        for write in &self.writes {
            let diff = Diff::new(Some(&write.before), &write.after);
            risks.extend(write.risks(&diff));
            changes.push(Tone::Strong.line(write.before.key().to_string()));
            changes.extend(diff.removed.into_iter().chain(diff.added));
            changes.extend(write.remarks());
        }
        let dropped = |key| format!("{key} no longer exists: its decisions are dropped");
        risks.extend(self.missing.iter().map(dropped));
        risks.iter().map(|risk| warning(risk)).chain(changes).collect()
    }
}

// === impl ObjectWrite ===

impl ObjectWrite {
    pub(crate) fn new(stored: &Resource, decisions: &[Decision]) -> Self {
        let Draft { object: after, mut decisions, warnings, skipped, .. } =
            Draft::new(stored, decisions);
        for decision in &skipped {
            if let Some(position) = decisions.iter().rposition(|other| other == decision) {
                decisions.remove(position);
            }
        }
        Self { before: stored.clone(), after, decisions, warnings, skipped: skipped.len() }
    }

    /// Applies the decisions to the `current` object, which may have newer counts. `None` if it or
    /// the result has other rules or another mode than the user confirmed.
    pub fn apply_to(&self, current: &Resource) -> Option<Resource> {
        let object = Draft::new(current, &self.decisions).object;
        (current.has_same_spec(&self.before) && object.has_same_spec(&self.after)).then_some(object)
    }

    /// The decisions in one line, for the history.
    pub fn summary(&self) -> String {
        let listed = self.decisions.iter().take(MAX_SUMMARIZED).map(ToString::to_string);
        let more = self.decisions.len().saturating_sub(MAX_SUMMARIZED);
        listed.chain((more > 0).then(|| format!("{more} more"))).collect::<Vec<_>>().join("; ")
    }

    /// The decisions that change no rule, and the warnings.
    pub(crate) fn remarks(&self) -> impl Iterator<Item = Line> {
        self.decisions
            .iter()
            .filter(|decision| decision.keeps_rules())
            .map(|decision| Tone::Plain.line(format!("~ {decision}")))
            .chain(self.warnings.iter().map(|text| warning(text)))
    }

    fn risks(&self, diff: &Diff) -> Vec<String> {
        let key = self.before.key();
        let mut risks = Vec::new();
        if self.after.mode() == Some(Mode::Protect) && !diff.removed.is_empty() {
            let denied = if has_rules(&self.after) {
                "what only the removed rules allow"
            } else {
                "everything"
            };
            risks.push(format!("{key} is in protect mode, and will deny {denied}"));
        }
        if !diff.added.is_empty() {
            risks.push(format!("widens {key} by {}", pluralize(diff.added.len(), "rule")));
        }
        if self.skipped > 0 {
            risks.push(format!("skips {} for {key}", pluralize(self.skipped, "decision")));
        }
        risks
    }
}

fn warning(text: &str) -> Line {
    Tone::Warning.line(format!("! {text}"))
}
