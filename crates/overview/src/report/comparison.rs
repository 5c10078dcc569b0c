//! What a change adds to the findings, and what it fixes.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Finding, Overview, Severity};

/// The findings from before a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Base {
    /// Those that are gone.
    pub fixed: Vec<Finding>,
    /// Those that stay.
    pub unchanged: Vec<Finding>,
}

impl Overview {
    /// Keeps only the findings that `base` lacks or accepts, or has with a lower severity.
    pub fn compare_with(&mut self, base: Self) {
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
            self.unread.is_empty() && finding.identity.iter().all(|part| !after.contains_key(part))
        });
        if !base.unread.is_empty() {
            self.notes.push(
                "a part of the base was not read, so old findings may count as new".to_owned(),
            );
        }
        for now in &self.namespaces {
            let Some(old) = base.namespaces.iter().find(|old| old.name == now.name) else {
                continue;
            };
            for (side, old, new) in
                [("ingress", old.ingress, now.ingress), ("egress", old.egress, now.egress)]
            {
                if new.protected < old.protected && new.open > old.open {
                    self.notes.push(format!(
                        "less protection: in {}, the workloads with open {side} go from {} to {}",
                        now.name, old.open, new.open
                    ));
                }
            }
        }
        self.base = Some(Base { fixed, unchanged });
    }
}

fn severities<'a>(findings: impl Iterator<Item = &'a Finding>) -> BTreeMap<String, Severity> {
    findings
        .flat_map(|finding| finding.identity.iter().map(|part| (part.clone(), finding.severity)))
        .collect()
}
