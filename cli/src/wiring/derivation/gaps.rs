//! Finds the gaps that stop `derive` and `apply`: what the policies may cut or open, and what was not read.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use netenf_api::Mode;
use netenf_derive::backend::intent;
use netenf_derive::{Derivation, EdgeEnd, Finding, FindingKind, Policy, Risk};
use serde_json::Value;

use super::{DeriveArgs, Inputs, denied_intents, still_blocked};
use crate::error::CommandError;
use crate::output::{escaped_line, list_some, pluralize, report};
use crate::typed_command;

/// The most examples in a message.
pub(crate) const MAX_EXAMPLES: usize = 5;

/// Values of `--accept`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum Check {
    /// A document cannot be read, or you may not list some objects of the cluster
    Unread,
    /// A controller installs workloads that are not rendered; their namespace gets no default-deny
    Unrendered,
    /// Pods get no rules, and would be blocked
    Isolated,
    /// A declared or guessed connection has no rule, or its client or server is unknown
    Uncovered,
    /// The derived policies deny a connection that they were written for, or that the agent has seen
    Blocked,
    /// Another policy allows what the derived ones deny
    Open,
    /// With apply: workloads that run already get their first policies
    Running,
    /// With apply: a policy of the same name has rules that the derived one lacks
    Replaced,
    /// With apply: the chart generates new values for Secrets that exist
    Secrets,
}

/// Something that a person has to answer or accept.
#[derive(Debug)]
pub(crate) struct Gap {
    pub(crate) check: Check,
    /// The subject, the cause and the answer.
    text: String,
    /// The other subjects with the same answer.
    others: Vec<String>,
}

/// The gaps of `objects`, which were written for `policies` and have this mode.
pub(crate) fn find(
    derivation: &Derivation<'_>,
    inputs: &Inputs,
    policies: &[Policy<'_>],
    objects: &[Value],
    mode: Mode,
) -> Vec<Gap> {
    let mut gaps: Vec<_> =
        merge_repeats(derivation).iter().map(|group| of_findings(group)).collect();
    gaps.extend(unread(derivation, inputs));

    for (next_step, edges) in uncovered(policies) {
        let mut edges = edges.into_iter();
        let text = format!("no rule for {}: {next_step}", edges.next().unwrap_or_default());
        gaps.push(Gap { check: Check::Uncovered, text, others: edges.collect() });
    }

    let callers = derivation.internet_candidates();
    if !derivation.applications.is_empty()
        && derivation.options.closes_egress()
        && derivation.options.internet.is_empty()
    {
        let answer = "list those that need the internet in --internet, or add --internet none";
        gaps.extend(Gap::listing(Check::Uncovered, "these name public hosts", callers, answer));
    }

    gaps.extend(Gap::listing(
        Check::Uncovered,
        "other policies deny these, and a boundary never opens their pods",
        denied_intents(derivation, inputs),
        "add the rules to those policies",
    ));

    if !objects.is_empty() {
        let blocked = still_blocked(derivation, inputs, policies, objects, mode);
        gaps.extend(Gap::listing(
            Check::Blocked,
            "the derived policies deny",
            blocked.iter().map(ToString::to_string).collect::<BTreeSet<_>>(),
            "add what is on their way, such as a waypoint or a Service's address, with -f or --cluster-state",
        ));
    }
    gaps
}

/// Prints each gap.
pub(crate) fn report_all(gaps: &[Gap]) {
    for Gap { text, others, .. } in gaps {
        report(&escaped_line(&format!("gap: {text}")));
        if !others.is_empty() {
            report(&escaped_line(&format!("  likewise {}", others.join(", "))));
        }
    }
}

impl Gap {
    /// The gap that names `subjects`; `None` without any.
    pub(crate) fn listing(
        check: Check,
        cause: &str,
        subjects: impl IntoIterator<Item: ToString>,
        answer: &str,
    ) -> Option<Self> {
        let subjects = list_some(subjects, MAX_EXAMPLES);
        (!subjects.is_empty()).then(|| Self::new(check, format!("{cause}: {subjects}; {answer}")))
    }

    const fn new(check: Check, text: String) -> Self {
        Self { check, text, others: Vec::new() }
    }
}

impl Check {
    /// Whether proposals and policies in monitor mode can be written without an answer. They block
    /// nothing, and the preflight asks before they do.
    pub(crate) const fn can_wait(self) -> bool {
        matches!(self, Self::Unread | Self::Isolated | Self::Uncovered | Self::Open)
    }

    fn name(self) -> String {
        self.to_possible_value().map_or_default(|value| value.get_name().to_owned())
    }
}

impl DeriveArgs {
    /// Whether `--accept` has the check.
    pub(crate) fn accepts(&self, check: Check) -> bool {
        self.accept.contains(&check)
    }

    /// Fails if a document cannot be read. `result` says what then does not happen.
    pub(crate) fn require_readable(
        &self,
        derivation: &Derivation<'_>,
        result: &str,
    ) -> Result<(), CommandError> {
        if self.accepts(Check::Unread) || !derivation.has_finding(FindingKind::Invalid) {
            return Ok(());
        }

        let findings = derivation.findings.iter();
        for finding in findings.filter(|finding| finding.kind == FindingKind::Invalid) {
            report(&escaped_line(&format!("error: {}: {}", finding.subject, finding.message)));
        }
        Err(CommandError::failed(format!("{result}, since a document cannot be read"))
            .with_hint("correct it, or use the others with --accept unread"))
    }

    /// The `gaps` that `--accept` does not have.
    pub(crate) fn unaccepted(&self, mut gaps: Vec<Gap>) -> Vec<Gap> {
        gaps.retain(|gap| !self.accepts(gap.check));
        gaps
    }

    /// Prints the `gaps`, and fails if there are any. `result` says what then does not happen.
    pub(crate) fn refuse(
        &self,
        derivation: &Derivation<'_>,
        gaps: &[Gap],
        result: &str,
    ) -> Result<(), CommandError> {
        if gaps.is_empty() {
            return Ok(());
        }
        report_all(gaps);

        let count = pluralize(gaps.len(), "gap");
        let mut error = CommandError::negative(format!("{result} because of {count}"));
        let checks: BTreeSet<_> = gaps.iter().map(|gap| gap.check).collect();
        let needs_intent = gaps.iter().any(|gap| gap.text.contains("intent"));
        if needs_intent && !intent::templates(derivation).is_empty() {
            error = error.with_hint("derive --form intent prints the intents to complete");
        }
        if !self.is_for_applications() && checks.contains(&Check::Uncovered) {
            error = error.with_hint("without --scope, the inside of the application stays open");
        }

        let all: BTreeSet<_> = checks.iter().chain(&self.accept).collect();
        let names: Vec<_> = all.into_iter().map(|check| check.name()).collect();
        let command = typed_command::with_flag("--accept", &names.join(","));
        Err(error.with_hint(format!(
            "answer each gap as it says; to accept them instead, run: {command}"
        )))
    }
}

/// The findings that are gaps, the gravest first, and those with the same answer together.
fn merge_repeats<'a>(derivation: &'a Derivation<'_>) -> Vec<Vec<&'a Finding>> {
    let mut groups: BTreeMap<_, Vec<&Finding>> = BTreeMap::new();
    for finding in derivation.findings.iter().filter(|finding| derivation.is_gap(finding)) {
        groups.entry((finding.kind, finding.common_text())).or_default().push(finding);
    }

    let mut groups: Vec<_> = groups.into_values().collect();
    // Closed ports are the most likely to matter.
    groups.sort_by_key(|group| (group[0].kind, !group[0].lacks_client, group[0]));
    groups
}

fn of_findings(group: &[&Finding]) -> Gap {
    let first = group[0];
    let check = match first.kind {
        _ if first.risk == Risk::Opening => Check::Open,
        FindingKind::Invalid => Check::Unread,
        FindingKind::Unreadable if first.subject == netenf_loader::CLUSTER => Check::Unread,
        FindingKind::Unrendered => Check::Unrendered,
        FindingKind::Isolated | FindingKind::NoSelector => Check::Isolated,
        _ => Check::Uncovered,
    };

    let mut subjects: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for other in group {
        if (&other.subject, &other.item) != (&first.subject, &first.item) {
            subjects.entry(&other.subject).or_default().insert(&other.item);
        }
    }
    let others = subjects.iter().map(|(subject, items)| match list_some(items, usize::MAX) {
        items if items.is_empty() => (*subject).to_owned(),
        items => format!("{subject} ({items})"),
    });
    Gap { check, text: format!("{}: {}", first.subject, first.message), others: others.collect() }
}

/// The objects of the cluster that could not be listed, and that may declare calls to the manifests.
fn unread(derivation: &Derivation<'_>, inputs: &Inputs) -> Vec<Gap> {
    let mut texts = inputs.unread.notes();
    texts.retain(|text| derivation.findings.iter().all(|finding| finding.message != *text));

    let resources = inputs.unread.required().join(", ");
    if !resources.is_empty() {
        texts.push(format!(
            "you may not list all {resources}, so peers in other namespaces are unknown; ask for that right"
        ));
    }
    texts.into_iter().map(|text| Gap::new(Check::Unread, text)).collect()
}

/// The connections without a rule, by what would give them one. Unknown peers have findings instead.
fn uncovered(policies: &[Policy<'_>]) -> BTreeMap<String, BTreeSet<String>> {
    let mut groups: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let items = policies.iter().flat_map(|policy| &policy.uncovered);
    for item in items.filter(|item| !matches!(item.peer, EdgeEnd::Unknown(_))) {
        groups.entry(item.next_step()).or_default().insert(item.edge.to_string());
    }
    groups
}
