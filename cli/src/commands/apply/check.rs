//! Finds the gaps that only `apply` has, since it changes what exists in the cluster.

use std::collections::BTreeSet;

use netenf_api::metadata::APPLICATION_LABEL;
use netenf_client::{Applier, ApplyOptions, Conflicts, Connection};
use netenf_derive::{Derivation, EdgeEnd, Language, Policy, backend};
use serde_json::Value;

use super::execute::describe;
use crate::error::CommandError;
use crate::wiring::derivation::gaps::{Check, Gap};
use crate::wiring::derivation::{DeriveArgs, Inputs};

/// Fails if it is unknown what runs. `namespace` is the one that the user may always list.
pub(super) fn require_rights(
    derivation: &Derivation<'_>,
    inputs: &Inputs,
    namespace: &str,
) -> Result<(), CommandError> {
    if inputs.unread.required().contains(&"pods")
        && derivation.managed_namespaces.iter().any(|name| **name != *namespace)
    {
        return Err(CommandError::negative("nothing was applied: you may not list pods in all namespaces, so it is unknown what runs")
            .with_hint("apply the manifests of one namespace at a time, with -n"));
    }
    Ok(())
}

/// The workloads and policies of the cluster that `objects` would harm or leave behind.
pub(super) fn cluster_gaps(
    derivation: &Derivation<'_>,
    inputs: &Inputs,
    policies: &[Policy<'_>],
    language: Language,
    objects: &[Value],
) -> impl Iterator<Item = Gap> {
    let is_new = |policy: &&Policy<'_>| {
        let name = derivation.application_of(policy.workload).map_or_else(
            || policy.name(),
            |application| backend::application::policy_name(application, policy.direction),
        );
        inputs.policies(&policy.workload.id.namespace, &name)[0].is_none()
    };
    let running = policies.iter().filter(|policy| policy.workload.is_running).filter(is_new);
    let running: BTreeSet<_> =
        running.map(|policy| EdgeEnd::Workload(policy.workload.id.clone())).collect();

    let gaps = [
        Gap::listing(
            Check::Running,
            "these run already",
            running,
            "monitor them first with derive --save and promote",
        ),
        Gap::listing(
            Check::Replaced,
            "these would lose rules or select other pods",
            replaced(derivation, policies, language, inputs),
            "rename those that you wrote",
        ),
        Gap::listing(
            Check::Open,
            "these are no longer derived, and would stay in force",
            leftovers(derivation, inputs, objects),
            "repeat their --scope and --direction, or accept this and delete them afterwards",
        ),
    ];
    gaps.into_iter().flatten()
}

/// The gap if a chart would replace the passwords or keys of Secrets that exist. A second rendering
/// shows which values it generates.
pub(super) fn secrets(
    args: &DeriveArgs,
    inputs: &Inputs,
    (cluster, namespace): (&Connection, &str),
) -> Result<Option<Gap>, CommandError> {
    let secrets = inputs.manifests.objects.iter().filter(|object| object.is("", "Secret"));
    let secrets: Vec<_> = secrets.collect();
    if secrets.is_empty() || args.accepts(Check::Secrets) {
        return Ok(None);
    }
    let again = args.render_chart(namespace)?;
    let options = ApplyOptions { conflicts: Conflicts::Fail, is_dry_run: true };
    let mut applier = Applier::new(cluster.clone(), options);
    let mut replaced = BTreeSet::new();
    for secret in secrets {
        let is_generated = again.objects.iter().any(|other| {
            other.describe() == secret.describe()
                && ["data", "stringData"]
                    .iter()
                    .any(|field| other.value[field] != secret.value[field])
        });
        if is_generated && applier.exists(&secret.value, &secret.namespace)? {
            replaced.insert(secret.describe());
        }
    }
    let answer = "give the present ones with --values";
    Ok(Gap::listing(Check::Secrets, "these Secrets would get new values", replaced, answer))
}

/// The policies that an earlier run wrote for these applications, and that `objects` lack.
fn leftovers(derivation: &Derivation<'_>, inputs: &Inputs, objects: &[Value]) -> Vec<String> {
    let earlier = inputs.application_policies(derivation).filter(|old| {
        let name = &old.value["metadata"]["labels"][APPLICATION_LABEL];
        derivation.applications.is_empty()
            || *name == *old.namespace
            || derivation.applications.iter().any(|application| *name == application.name)
    });
    let names = earlier.map(netenf_derive::Document::describe);
    names.filter(|name| objects.iter().all(|new| describe(new) != *name)).collect()
}

/// The existing policies that a derived one would change by more than adding rules.
fn replaced(
    derivation: &Derivation<'_>,
    policies: &[Policy<'_>],
    language: Language,
    inputs: &Inputs,
) -> BTreeSet<String> {
    let default_deny = backend::default_deny_policies(derivation, language);
    let mut replaced = BTreeSet::new();
    for new in
        inputs.native_policies(derivation, policies, language).into_iter().chain(default_deny)
    {
        let [namespace, name] =
            ["namespace", "name"].map(|field| new["metadata"][field].as_str().unwrap_or_default());
        let mut existing = inputs
            .policies(namespace, name)
            .into_iter()
            .flatten()
            .filter(|old| new["kind"] == old.kind());
        if existing
            .any(|old| netenf_proposals::backend::removes_rules(&old.value["spec"], &new["spec"]))
        {
            replaced.insert(format!("{namespace}/{name}"));
        }
    }
    replaced
}
