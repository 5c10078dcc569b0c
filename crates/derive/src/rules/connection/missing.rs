//! ConfigMaps and Secrets that a workload reads, and that are not in the manifests.

use std::collections::BTreeSet;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind};
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Unknown};
use crate::setting::Missing;
use crate::workload::Workload;

/// Reports them. A variable that is named like an address is a gap.
pub(super) fn report(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    missing: &[Missing<'_>],
) {
    let (inventory, own) = (compiler.inventory, EdgeEnd::Workload(workload.id.clone()));
    let may_have_address = |missing: &&Missing<'_>| {
        let is_for_it = |certificate: &Document| {
            certificate.value.text("spec.secretName") == Some(missing.name)
        };
        let mut keys = missing.key.into_iter().chain([missing.variable]);
        !missing.name.contains("root-c")
            && !keys.any(|key| Key::new(key).is_not_dialed())
            && !inventory.of_kind("Certificate").any(is_for_it)
    };
    let mut others = BTreeSet::new();
    for missing in missing.iter().filter(may_have_address) {
        let key = missing.key.map_or_default(|key| format!(" ({key})"));
        let name = format!("{} {}{key}", missing.kind, missing.name);
        let variable = Key::new(missing.variable);
        if !variable.is_certainly_address() && !variable.has_word("connection") {
            others.insert(name);
            continue;
        }
        let message = format!(
            "the address in {} gets no rule, since {name} is not in the manifests",
            missing.variable
        );
        let finding = Finding::new(FindingKind::Unreadable, &own, message)
            .about(missing.variable, "add it, or an intent");
        let evidence = Evidence {
            key: missing.variable.to_owned(),
            ..Evidence::new(Rule::Address, workload.document, &missing.path)
        };
        compiler.add_gap(
            &own,
            Unknown::Host(missing.variable.to_owned()),
            None,
            &evidence,
            finding,
        );
    }
    if !others.is_empty() {
        let (verb, pronoun) = if others.len() == 1 { ("is", "it") } else { ("are", "them") };
        let names = Vec::from_iter(others).join(", ");
        let message =
            format!("{names} {verb} not in the manifests, so addresses in {pronoun} get no rule");
        compiler.findings.insert(
            Finding::new(FindingKind::Unreadable, own, message)
                .about(names, "add it, or declare them in an intent"),
        );
    }
}
