//! Joins the audits of environments that are not deployed together.

use std::collections::{BTreeMap, BTreeSet};

use super::{Base, Change, Changes, Check, Finding, NamespaceSummary, Overview};

impl Overview {
    /// One audit of all environments. A finding that several have is listed once.
    pub fn of_environments(all: Vec<(String, Self)>) -> Self {
        let mut joined = Self::default();
        let [mut findings, mut fixed, mut unchanged] = [(); 3].map(|()| Findings::default());
        let has_base = all.iter().any(|(_, overview)| overview.base.is_some());
        let (mut lost, mut gained, mut not_judged) =
            (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
        let mut without_effect = BTreeSet::new();
        for (name, overview) in all {
            if let Some(releases) = overview.releases {
                *joined.releases.get_or_insert_default() += releases;
            }
            joined.window = overview.window;
            joined.unread.extend(overview.unread);
            joined.notes.extend(overview.notes);
            joined.exposures.extend(overview.exposures);
            let namespaces = overview.namespaces.into_iter();
            joined.namespaces.extend(
                namespaces
                    .map(|summary| NamespaceSummary { environment: Some(name.clone()), ..summary }),
            );
            findings.add(&name, overview.findings);
            if let Some(base) = overview.base {
                fixed.add(&name, base.fixed);
                unchanged.add(&name, base.unchanged);
                add_changes(&mut lost, &name, base.changes.no_longer_allowed);
                add_changes(&mut gained, &name, base.changes.newly_allowed);
                not_judged.extend(base.changes.not_judged);
                without_effect.extend(base.changes.no_effect_found);
            }
        }
        for texts in [&mut joined.unread, &mut joined.notes] {
            let mut seen = BTreeSet::new();
            texts.retain(|text| seen.insert(text.clone()));
        }
        joined.findings = findings.all;
        joined.findings.sort_by_key(|finding| {
            (std::cmp::Reverse(finding.severity), Check::NotEnforced.min(finding.check))
        });
        let [no_longer_allowed, newly_allowed] = [lost, gained].map(|changes| {
            changes
                .into_iter()
                .map(|(change, environments)| Change { environments, ..change })
                .collect()
        });
        let mut changes = Changes {
            no_longer_allowed,
            newly_allowed,
            not_judged: Vec::from_iter(not_judged),
            ..Changes::default()
        };
        for object in changes.objects() {
            without_effect.remove(object);
        }
        changes.no_effect_found = Vec::from_iter(without_effect);
        joined.base =
            has_base.then_some(Base { fixed: fixed.all, unchanged: unchanged.all, changes });
        joined
    }
}

fn add_changes(all: &mut BTreeMap<Change, Vec<String>>, environment: &str, changes: Vec<Change>) {
    for change in changes {
        all.entry(change).or_default().push(environment.to_owned());
    }
}

#[derive(Default)]
struct Findings {
    all: Vec<Finding>,
    positions: BTreeMap<String, usize>,
}

impl Findings {
    fn add(&mut self, environment: &str, findings: Vec<Finding>) {
        for finding in findings {
            let key = serde_json::to_string(&finding).unwrap_or_default();
            let position = *self.positions.entry(key).or_insert_with(|| {
                self.all.push(finding);
                self.all.len() - 1
            });
            self.all[position].environments.push(environment.to_owned());
        }
    }
}
