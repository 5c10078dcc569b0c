//! Compares what is allowed before and after a patch, and shows the patch.

use std::path::Path;

use netenf_analysis::query::Opening;
use netenf_analysis::reachability::{
    self, AllowedTransports, ReachabilityChange, ReachabilitySnapshot,
};
use netenf_patch::FileChange;

use crate::commands::explain::endpoint_text;
use crate::output::{colored, escaped};

/// The lines before and after a change in a diff.
const CONTEXT_LINES: usize = 3;

/// What a patch changes besides the connections that were asked for.
#[derive(Default)]
pub(super) struct SideEffects {
    /// The pairs between which more is allowed, with only their new ports.
    pub(super) opened: Vec<ReachabilityChange>,
    /// A pair between which less is allowed, in words.
    pub(super) closed: Option<String>,
}

impl SideEffects {
    pub(super) fn new(
        [before, after]: [ReachabilitySnapshot<'_>; 2],
        openings: &[Opening],
    ) -> Self {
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
    // The lines beside a change may be those of a Secret or of a generator of one.
    let has_secret = old.contains("Secret") || old.contains("secretGenerator");
    if has_secret && !old.ends_with('\n') && change.new.ends_with('\n') {
        old.push_str(if old.contains("\r\n") { "\r\n" } else { "\n" });
    }
    let name = file.display().to_string();
    let old_name = if change.old.is_some() { &name } else { "/dev/null" };
    let text = similar::TextDiff::from_lines(&old, &change.new)
        .unified_diff()
        .context_radius(if has_secret { 0 } else { CONTEXT_LINES })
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
