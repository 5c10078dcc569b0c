//! Refuses to apply policies that would block traffic without a warning.

use std::collections::BTreeSet;

use clap::ValueEnum;
use netenf_client::{Applier, ApplyOptions, Conflicts, Connection};
use netenf_derive::{Derivation, EdgeEnd, FindingKind, Language, Policy, Unknown, backend};

use crate::error::CommandError;
use crate::output::list_some;
use crate::wiring::derivation::{DeriveArgs, Inputs};

/// The most examples in a message.
const MAX_EXAMPLES: usize = 5;

/// Values of `--accept`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Check {
    /// Workloads that run already get their first policies, which deny all that is not declared
    Running,
    /// A policy of the same name has rules that the derived one lacks
    Replaced,
    /// Default-deny blocks pods that get no rules
    Isolated,
    /// Declared or guessed connections have no rule, a port has no client, or a peer is unknown
    Uncovered,
    /// A controller installs workloads that are not rendered; their namespace gets no default-deny
    Unrendered,
    /// The chart generates new values for Secrets that exist
    Secrets,
    /// The derived policies deny a connection that they were written for
    Blocked,
}

/// Fails if a check fails that is not accepted. `namespace` is the one that the user may always list.
pub(super) fn run(
    derivation: &Derivation<'_>,
    (policies, language): (&[Policy<'_>], Language),
    inputs: &Inputs,
    namespace: &str,
    blocked: BTreeSet<String>,
    accepted: &[Check],
) -> Result<(), CommandError> {
    if inputs.unread.required().contains(&"pods")
        && derivation.managed_namespaces.iter().any(|it| **it != *namespace)
    {
        return Err(CommandError::negative("nothing was applied: you may not list pods in all namespaces, so it is unknown what runs")
            .with_hint("apply the manifests of one namespace at a time, with -n"));
    }
    let is_new = |policy: &&Policy<'_>| {
        let name = derivation.application_of(policy.workload).map_or_else(
            || policy.name(),
            |application| backend::application::policy_name(application, policy.direction),
        );
        inputs.policies(&policy.workload.id.namespace, &name)[0].is_none()
    };
    let running = policies.iter().filter(|it| it.workload.is_running).filter(is_new);
    let isolated = derivation
        .findings
        .iter()
        .filter(|it| matches!(it.kind, FindingKind::Isolated | FindingKind::NoSelector));
    let unrendered =
        derivation.findings.iter().filter(|finding| finding.kind == FindingKind::Unrendered);
    let uncovered = policies.iter().flat_map(|policy| &policy.uncovered).map(|item| item.edge);
    let uncovered = uncovered
        .chain(&derivation.gaps)
        .filter(|edge| !matches!(edge.source, EdgeEnd::Unknown(Unknown::Unrendered(_))));
    let failures: [(Check, BTreeSet<String>); 6] = [
        (Check::Blocked, blocked),
        (Check::Unrendered, unrendered.map(|finding| finding.subject.clone()).collect()),
        (
            Check::Running,
            running.map(|it| EdgeEnd::Workload(it.workload.id.clone()).to_string()).collect(),
        ),
        (Check::Replaced, replaced(derivation, policies, language, inputs)),
        (Check::Isolated, isolated.map(|finding| finding.subject.clone()).collect()),
        (Check::Uncovered, uncovered.map(ToString::to_string).collect()),
    ];
    let mut failures = failures
        .into_iter()
        .filter(|(check, found)| !found.is_empty() && !accepted.contains(check))
        .peekable();
    if failures.peek().is_none() {
        return Ok(());
    }
    let error = CommandError::negative(
        "nothing was applied, since the policies may block traffic that is needed",
    );
    let error = if derivation.applications.is_empty() && !derivation.gaps.is_empty() {
        error.with_hint("begin with --scope application, which leaves the connections within the application open")
    } else {
        error
    };
    Err(failures.fold(error, |error, (check, found)| {
        error.with_hint(check.hint(&list_some(found, MAX_EXAMPLES)))
    }))
}

/// Fails if a chart would replace the passwords or keys of Secrets that exist. A second rendering
/// shows which values it generates.
pub(super) fn secrets(
    args: &DeriveArgs,
    inputs: &Inputs,
    (cluster, namespace): (&Connection, &str),
    accepted: &[Check],
) -> Result<(), CommandError> {
    let secrets = inputs.manifests.objects.iter().filter(|object| object.is("", "Secret"));
    let secrets: Vec<_> = secrets.collect();
    if secrets.is_empty() || accepted.contains(&Check::Secrets) {
        return Ok(());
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
    if replaced.is_empty() {
        return Ok(());
    }
    Err(CommandError::negative("nothing was applied, since the chart generates values of Secrets")
        .with_hint(Check::Secrets.hint(&list_some(replaced, MAX_EXAMPLES))))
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

// === impl Check ===

impl Check {
    fn hint(self, examples: &str) -> String {
        match self {
            Self::Running => format!(
                "these run already: {examples}; monitor them first with derive --save and promote, or add --accept running"
            ),
            Self::Replaced => format!(
                "these would lose rules or select other pods: {examples}; rename your own, or add --accept replaced"
            ),
            Self::Isolated => format!(
                "these get no rules: {examples}; add their manifests, use --default-deny none, or add --accept isolated"
            ),
            Self::Uncovered => format!(
                "these have no rule: {examples}; follow the warnings above, see derive --form intent, or add --accept uncovered"
            ),
            Self::Blocked => format!(
                "these would be denied in spite of their rules: {examples}; add the manifests of what is on their way, or add --accept blocked"
            ),
            Self::Secrets => format!(
                "these would get new ones: {examples}; give the present ones with --values, or add --accept secrets"
            ),
            Self::Unrendered => format!(
                "the workloads of these are unknown: {examples}; add their manifests, or add --accept unrendered"
            ),
        }
    }
}
