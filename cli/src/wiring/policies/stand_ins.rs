//! Adds pods that the files do not show: those of operators, and those that a question is about.

use std::collections::BTreeSet;

use netenf_analysis::query::stand_in::{self, Installed};
use netenf_derive::declared::Declarations;
use netenf_learn::Workload;
use netenf_objects::{Index, Object};

use super::report_note;

/// Adds the pods of the custom resources among `objects`, and the stand-ins that `ends` need.
/// `unrendered` has the namespaces that get objects which the files do not show.
pub(super) fn add(
    index: &mut Index,
    objects: &[Object],
    unrendered: &BTreeSet<String>,
    namespace: Option<&str>,
    ends: &[String],
) {
    let mut declarations = Declarations::new(namespace);
    for object in objects {
        if let Object::Other(document) = object {
            declarations.add(document.clone());
        }
    }
    let releases: Vec<Workload> = declarations.releases().collect();
    for (workload, pod) in declarations.into_operands(index) {
        index.expect_workload(workload, &pod);
    }
    let installed = Installed { releases: &releases, unrendered };
    for note in stand_in::add(index, installed, namespace, ends) {
        report_note(&note);
    }
}
