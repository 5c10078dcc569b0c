//! ConfigMaps and Secrets that a workload reads, and that are not in the manifests.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::unchecked::UnreadAddress;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::json::Fields as _;
use crate::key::Key;
use crate::peer::{EdgeEnd, Unknown};
use crate::setting::Missing;
use crate::workload::Workload;

/// The words in the name of a Secret that has only keys and certificates.
const CREDENTIALS: [&str; 7] = ["ca", "cert", "certs", "jwt", "ssh", "tls", "token"];

/// Collects those that may have an address. A variable that is named like an address is a gap.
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
        let is_likely = match missing.key {
            Some(key) => [key, missing.variable].iter().any(|key| Key::new(key).is_address()),
            None => !CREDENTIALS.iter().any(|word| Key::new(missing.name).has_word(word)),
        };
        if !is_likely {
            others.insert(name);
            continue;
        }

        compiler.unread_addresses.insert(UnreadAddress {
            workload: workload.id.clone(),
            kind: missing.kind,
            name: missing.name.to_owned(),
            variable: missing.key.map(|_| missing.variable.to_owned()),
            path: missing.path.clone(),
        });
        if !is_named_like_address(missing.variable) {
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
        compiler.findings.insert(finding(&own, others).with_risk(Risk::None));
    }
}

/// Forgets the objects that intents ignore, and reports those that have no gap.
pub(in crate::rules) fn report_objects(compiler: &mut Compiler<'_, '_>) {
    let Compiler { unread_addresses, ignored, findings, .. } = compiler;
    unread_addresses.retain(|unread| {
        let mut names = unread.variable.iter().chain([&unread.name]);
        !names.any(|name| ignored.contains(&(unread.workload.clone(), name.clone())))
    });

    let mut by_workload = BTreeMap::<_, BTreeSet<String>>::new();
    for UnreadAddress { workload, kind, name, variable, .. } in &*unread_addresses {
        if !variable.as_deref().is_some_and(is_named_like_address) {
            by_workload.entry(workload).or_default().insert(format!("{kind} {name}"));
        }
    }
    for (workload, names) in by_workload {
        let reader = EdgeEnd::Workload(workload.clone());
        findings.insert(finding(&reader, names).with_risk(Risk::UnknownServer));
    }
}

fn is_named_like_address(variable: &str) -> bool {
    let variable = Key::new(variable);
    variable.is_certainly_address() || variable.has_word("connection")
}

fn finding(reader: &EdgeEnd, names: BTreeSet<String>) -> Finding {
    let (verb, pronoun) = if names.len() == 1 { ("is", "it") } else { ("are", "them") };
    let names = Vec::from_iter(names).join(", ");
    let message =
        format!("{names} {verb} not in the manifests, so addresses in {pronoun} get no rule");
    Finding::new(FindingKind::Unreadable, reader, message)
        .about(names, "add it, or declare them in an intent and list its name under ignore")
}
