//! Compares what is allowed before and after a patch, and shows the patch.

use std::path::Path;

use netenf_analysis::query::Opening;
use netenf_analysis::reachability::{
    self, AllowedTransports, ReachabilityChange, ReachabilitySnapshot,
};
use netenf_patch::FileChange;
use serde_json::Value;

use crate::commands::diff::connectivity;
use crate::commands::explain::endpoint_text;
use crate::output::{colored, escaped};

/// The lines before and after a change in a diff.
const CONTEXT_LINES: usize = 3;

/// What a patch changes besides the connections that were asked for.
#[derive(Default)]
pub(super) struct SideEffects {
    /// The pairs between which more is allowed, with only their new ports.
    pub(super) opened: Vec<ReachabilityChange>,
    /// The same where that depends on something unknown, such as the address of a pod.
    pub(super) maybe_opened: Vec<ReachabilityChange>,
    /// A pair between which less is allowed, in words.
    pub(super) closed: Option<String>,
}

impl SideEffects {
    pub(super) fn new(snapshots: [ReachabilitySnapshot<'_>; 2], openings: &[&Opening]) -> Self {
        let mut effects = Self::compare(snapshots, openings);
        let permissive = snapshots.map(|snapshot| snapshot.reach.permissive());
        let possible =
            [0, 1].map(|side| ReachabilitySnapshot { reach: &permissive[side], ..snapshots[side] });
        effects.maybe_opened = Self::compare(possible, openings).opened;
        effects.maybe_opened.retain(|change| !effects.opened.contains(change));
        effects
    }

    /// Adds the effects that the same patch has with other policies in force.
    pub(super) fn add(&mut self, other: Self) {
        self.closed = self.closed.take().or(other.closed);
        for (known, mut new) in
            [(&mut self.opened, other.opened), (&mut self.maybe_opened, other.maybe_opened)]
        {
            new.retain(|change| !known.contains(change));
            known.append(&mut new);
        }
    }

    /// The lines that name what else is allowed.
    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        for (title, changes) in
            [("this also allows", &self.opened), ("this may also allow", &self.maybe_opened)]
        {
            if !changes.is_empty() {
                text.push_str(&format!("{title}:\n{}", connectivity::text(changes)));
            }
        }
        if text.is_empty() { "this allows nothing else\n".to_owned() } else { text }
    }

    fn compare([before, after]: [ReachabilitySnapshot<'_>; 2], openings: &[&Opening]) -> Self {
        let mut effects = Self::default();
        for change in reachability::compare(before, after, |_| true) {
            let ReachabilityChange { source, destination, before, after } = change;
            let any_pair = |first: &AllowedTransports, second: &AllowedTransports| {
                first
                    .any_pair
                    .difference(&second.any_pair)
                    .union(&first.every_pair.difference(&second.every_pair))
            };
            if !any_pair(&before, &after).is_empty() {
                effects.closed =
                    Some(format!("{} -> {}", endpoint_text(&source), endpoint_text(&destination)));
            }
            let asked = openings.iter().map(|opening| opening.asked_ports(&source, &destination));
            let new = asked.fold(any_pair(&after, &before), |new, asked| new.difference(&asked));
            if !new.is_empty() {
                let after = AllowedTransports {
                    every_pair: new.intersection(&after.every_pair),
                    any_pair: new,
                };
                effects.opened.push(ReachabilityChange {
                    source,
                    destination,
                    before: AllowedTransports::default(),
                    after,
                });
            }
        }
        effects
    }
}

/// The change of a file as a unified diff.
pub(super) fn diff(file: &Path, change: &FileChange) -> String {
    let mut old = change.old.clone().unwrap_or_default();
    // The lines beside a change may be those of another object, with a password.
    let objects = netenf_patch::yaml::objects(&old).unwrap_or_default();
    let may_have_secret = !objects.iter().all(|(_, object)| has_only_rules(object));
    if may_have_secret && !old.ends_with('\n') && change.new.ends_with('\n') {
        old.push_str(if old.contains("\r\n") { "\r\n" } else { "\n" });
    }
    let name = file.display().to_string();
    let old_name = if change.old.is_some() { &name } else { "/dev/null" };
    let text = similar::TextDiff::from_lines(&old, &change.new)
        .unified_diff()
        .context_radius(if may_have_secret { 0 } else { CONTEXT_LINES })
        .header(old_name, &name)
        .to_string();
    let line = |line: &str| {
        let shown = escaped(line.trim_start_matches('\u{feff}'));
        match line.as_bytes().first() {
            Some(b'+') => colored(32, &shown) + "\n",
            Some(b'-') => colored(31, &shown) + "\n",
            _ => shown + "\n",
        }
    };
    text.lines().map(line).collect()
}

/// Whether the object is a policy, or a kustomization that only lists files.
fn has_only_rules(object: &Value) -> bool {
    let is_plain =
        |field: &String| ["apiVersion", "kind", "namespace", "resources"].contains(&field.as_str());
    object["kind"].as_str().is_some_and(|kind| kind.ends_with("NetworkPolicy"))
        || object.as_object().is_some_and(|fields| fields.keys().all(is_plain))
}
