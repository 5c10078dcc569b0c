//! A workload whose ServiceAccount is bound to a role connects to the API server.

use serde_json::Value;

use crate::compiler::Compiler;
use crate::document::Document;
use crate::edge::{Confidence, Evidence, Rule};
use crate::finding::{Finding, FindingKind, Risk};
use crate::inventory::Inventory;
use crate::json::Fields as _;
use crate::peer::{EdgeEnd, Symbol};
use crate::workload::{Origin, Workload};

/// The prefixes of OpenShift's roles that only let a pod start.
const ROLES_WITHOUT_CALLS: [&str; 2] = ["system:image-puller", "system:openshift:scc:"];

pub(super) fn add(compiler: &mut Compiler<'_, '_>) {
    let inventory = compiler.inventory;
    for workload in inventory.declared_workloads().filter(|it| it.origin == Origin::Manifest) {
        let (pod, account) = (&workload.template()["spec"], account(workload));
        let object = inventory.find("ServiceAccount", &workload.document.namespace, account);
        if !has_token(pod, object) || add_account(compiler, workload, account) {
            continue;
        }
        let (kind, cause) = if object.is_none() && account != "default" {
            (FindingKind::Unreadable, "and its roles are not in the manifests")
        } else {
            (FindingKind::UnusedToken, "is bound to no role")
        };
        let message = format!(
            "ServiceAccount {account} {cause}, so the API server gets no rule; declare apiserver in an intent if it is needed"
        );
        let finding = Finding::new(kind, EdgeEnd::Workload(workload.id.clone()), message);
        let risk = if kind.is_grave() { Risk::Egress } else { Risk::None };
        compiler
            .findings
            .insert(finding.with_risk(risk).answered_by(&workload.id, Symbol::ApiServer));
    }
}

/// The bindings that name the account of a workload, if it has a token.
pub(super) fn of_workload<'a>(
    inventory: &Inventory<'a>,
    workload: &Workload<'a>,
) -> Vec<&'a Document> {
    let (namespace, account) = (&workload.document.namespace, account(workload));
    if !has_token(
        &workload.template()["spec"],
        inventory.find("ServiceAccount", namespace, account),
    ) {
        return Vec::new();
    }
    let all = inventory.of_kind("RoleBinding").chain(inventory.of_kind("ClusterRoleBinding"));
    let own = all.filter(|binding| {
        let mut subjects = binding.value.items("subjects").iter();
        subjects.any(|subject| names(subject, binding, namespace, account) == Some(true))
    });
    own.collect()
}

fn account<'a>(workload: &Workload<'a>) -> &'a str {
    let pod = &workload.template()["spec"];
    pod.text("serviceAccountName").or(pod.text("serviceAccount")).unwrap_or("default")
}

/// Adds the edge if the account is bound, and returns whether it is.
pub(super) fn add_account(
    compiler: &mut Compiler<'_, '_>,
    workload: &Workload<'_>,
    account: &str,
) -> bool {
    let mut bindings = bindings(compiler.inventory, &workload.id.namespace, account);
    if bindings.iter().any(|evidence| evidence.confidence != Confidence::Hint) {
        bindings.retain(|evidence| evidence.confidence != Confidence::Hint);
    }
    for evidence in &bindings {
        compiler.add(
            &EdgeEnd::Workload(workload.id.clone()),
            &EdgeEnd::Symbol(Symbol::ApiServer),
            None,
            evidence,
        );
    }
    !bindings.is_empty()
}

fn bindings(inventory: &Inventory<'_>, namespace: &str, account: &str) -> Vec<Evidence> {
    let mut found = Vec::new();
    for binding in inventory.of_kind("RoleBinding").chain(inventory.of_kind("ClusterRoleBinding")) {
        let role = binding.value.text("roleRef.name").unwrap_or_default();
        if ROLES_WITHOUT_CALLS.iter().any(|prefix| role.starts_with(prefix)) {
            continue;
        }
        for (index, subject) in binding.value.items("subjects").iter().enumerate() {
            let Some(is_by_name) = names(subject, binding, namespace, account) else { continue };
            let evidence = Evidence::new(Rule::RoleBinding, binding, format!("subjects[{index}]"));
            let evidence = evidence.matching(subject.text("name").unwrap_or_default());
            found.push(if is_by_name { evidence } else { evidence.into_hint() });
        }
    }
    found
}

/// Whether a subject includes the account: true by its name or namespace, false as one of all
/// accounts, which says little about a single one.
fn names(subject: &Value, binding: &Document, namespace: &str, account: &str) -> Option<bool> {
    let name = subject.text("name")?;
    let is_own = match subject.text("kind")? {
        "ServiceAccount" => {
            name == account && subject.text("namespace").unwrap_or(&binding.namespace) == namespace
        }
        "User" => name == format!("system:serviceaccount:{namespace}:{account}"),
        "Group" if matches!(name, "system:serviceaccounts" | "system:authenticated") => {
            return Some(false);
        }
        "Group" => name.strip_prefix("system:serviceaccounts:") == Some(namespace),
        _ => false,
    };
    is_own.then_some(true)
}

/// Whether the pod gets a token for the API server. One with an audience is for somebody else.
fn has_token(pod: &Value, account: Option<&Document>) -> bool {
    const MOUNT: &str = "automountServiceAccountToken";
    let is_mounted = pod[MOUNT].as_bool().or_else(|| account?.value[MOUNT].as_bool());
    let projected = pod.all("volumes[].projected.sources[].serviceAccountToken");
    is_mounted != Some(false)
        || projected.iter().any(|(_, token)| {
            token.text("audience").is_none_or(|it| it.contains("kubernetes.default"))
        })
}
