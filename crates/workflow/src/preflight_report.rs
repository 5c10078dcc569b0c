//! The preflight of the verbs that put policies into force without asking: `export`, `apply` and
//! `promote --resume`. Scripts rely on their exit codes, so they only report it.

use std::collections::BTreeSet;

use netenf_analysis::preflight::{CheckName, CheckResult};
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_proposals::lifecycle::{self, Resource};
use netenf_proposals::text::pluralize;

use crate::default_deny::is_default_deny;
use crate::message::{Level, UserMessage};
use crate::promote::{Candidate, PromoteRequest};
use crate::store_view::StoreView;

/// The most warnings about policies; the others are counted.
const MAX_WARNINGS: usize = 50;

/// Warnings about what `objects` would block in protect mode, and about what was not watched.
pub fn preflight_warnings(
    store: &impl StoreView,
    objects: &[&Resource],
    traffic: &RecordedTraffic,
) -> Vec<UserMessage> {
    let own = objects.iter().filter(|object| !is_default_deny(object));
    let candidates: Vec<_> = own.map(|&object| Candidate { object, policy: object }).collect();
    let checks = PromoteRequest::default()
        .run_preflight(store, store.objects(), traffic, &candidates)
        .checks;
    let (mut warnings, mut listed) = (Vec::new(), BTreeSet::new());
    for (Candidate { object, .. }, checks) in candidates.into_iter().zip(checks) {
        let key = object.key();
        let mut lines = Vec::new();
        if object.as_proposal().is_some() && !lifecycle::has_rules(object) {
            lines.push("no rules: everything would be denied".to_owned());
        }
        // The others say whether it is time to begin, or whether the policy has an effect.
        // `export` has its own warning about other namespaces.
        let is_about_traffic = |name| {
            ![CheckName::Window, CheckName::Quiet, CheckName::Enforcer, CheckName::Namespaces]
                .contains(&name)
        };
        for check in checks
            .into_iter()
            .filter(|check| check.result == CheckResult::Fail && is_about_traffic(check.name))
        {
            // A silent source and an unreadable object are the same for all.
            if matches!(check.name, CheckName::Source | CheckName::Unseen)
                && !listed.insert((check.message.clone(), check.details.clone()))
            {
                continue;
            }
            lines.push(check.message);
            lines.extend(check.details.iter().map(|detail| format!("- {detail}")));
        }
        if !lines.is_empty() {
            let text = format!(
                "{}/{} fails the preflight\n  {}",
                key.namespace,
                key.name,
                lines.join("\n  ")
            );
            warnings.push(Level::Warning.message(text));
        }
    }
    if let more @ 1.. = warnings.len().saturating_sub(MAX_WARNINGS) {
        warnings.truncate(MAX_WARNINGS);
        warnings.push(
            Level::Warning.message(format!(
                "the preflight also fails for {}",
                pluralize(more, "other object")
            )),
        );
    }
    warnings
}
