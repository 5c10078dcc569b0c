//! Finds the workloads that a change opens.

use std::collections::BTreeMap;

use netenf_learn::Workload;
use netenf_learn::wording::list_some;
use netenf_policy::Direction;

use super::{Check, Finding, ObjectName, Overview, Posture, Postures, Severity};

/// The most workloads that a finding names.
const MAX_NAMED: usize = 5;

/// How one workload is protected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exposure {
    pub(crate) workload: Workload,
    pub(crate) postures: Postures,
    /// The reason with which its Namespace accepts that a change opens workloads.
    pub(crate) accepted: Option<String>,
}

impl Exposure {
    fn posture(&self, direction: Direction) -> Posture {
        match direction {
            Direction::Ingress => self.postures.ingress,
            Direction::Egress => self.postures.egress,
        }
    }
}

impl Overview {
    /// Adds a finding for the workloads that `base` protects and that are open now. Those whose state
    /// has become unknown count as not evaluated.
    pub(super) fn add_opened(&mut self, base: &[Exposure]) {
        let before: BTreeMap<_, _> = base.iter().map(|old| (&old.workload, old)).collect();
        let same_namespace = |previous: &Exposure, next: &Exposure| {
            previous.workload.namespace == next.workload.namespace
        };

        for current in self.exposures.chunk_by(same_namespace) {
            let namespace = &current[0].workload.namespace;
            for direction in [Direction::Ingress, Direction::Egress] {
                let is_protected = |old: &Exposure| old.posture(direction) == Posture::Protected;
                // A renamed workload may have left its policy behind.
                let has_lost_protected_workload = base.iter().any(|old| {
                    old.workload.namespace == *namespace
                        && is_protected(old)
                        && current.iter().all(|new| new.workload != old.workload)
                });
                let weakened = current.iter().filter(|new| {
                    !is_protected(new)
                        && before
                            .get(&new.workload)
                            .map_or(has_lost_protected_workload, |old| is_protected(old))
                });
                let (unknown, open): (Vec<_>, Vec<_>) =
                    weakened.partition(|new| new.posture(direction) == Posture::Unknown);

                if !unknown.is_empty() {
                    let side = direction.name();
                    let names = names(&unknown);
                    self.unread.push(format!("whether the {side} of {names} stays protected"));
                }
                if !open.is_empty() {
                    self.findings.insert(0, finding(&open, direction));
                }
            }
        }
    }
}

fn finding(open: &[&Exposure], direction: Direction) -> Finding {
    let name = open[0].workload.namespace.to_string();
    let side = direction.name();
    let identity = vec![format!("{} {name} {side}", Check::Opened.name())];
    Finding {
        check: Check::Opened,
        severity: Severity::High,
        object: ObjectName { namespace: None, kind: "Namespace".to_owned(), name },
        rule: None,
        message: format!("the change opens the {side} of {}", names(open)),
        fix: format!("keep a policy that selects these pods and restricts their {side}"),
        proposal: None,
        connection: None,
        accepted: open[0].accepted.clone(),
        file: None,
        environments: Vec::new(),
        workloads: Vec::new(),
        identity,
    }
}

fn names(exposures: &[&Exposure]) -> String {
    let names = exposures.iter().map(|exposure| &exposure.workload);
    list_some(names.map(netenf_analysis::query::qualified_name), MAX_NAMED)
}
