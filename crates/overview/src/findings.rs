//! Runs the checks of the audit.
//!
//! A finding is medium or high only if it holds whatever the pods and addresses are that the objects
//! do not show. Otherwise it is low, and says what it assumes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use netenf_policy::{Policy, PolicyObject};

use crate::cluster::Cluster;
use crate::report::{Check, Finding, ObjectName, Severity};
use crate::rule::WrittenRule;
use crate::traffic::Traffic;

mod blocked_calls;
mod breadth;
mod denied;
mod egress;
mod enforcement;
mod identities;
mod idle;
mod lookups;
mod one_sided;
mod open_port;
mod proxies;
mod selectors;
mod service_port;
mod shadowed;
mod undeclared;
mod unexpected_denials;
mod usage;

/// What a finding about the pods of a chart assumes, if its values turn on policies.
const CHART_ASSUMPTION: &str = "assuming that no policy of a chart allows it";

/// Collects the findings.
struct Audit<'a> {
    cluster: &'a Cluster<'a>,
    traffic: &'a Traffic<'a>,
    findings: Vec<Finding>,
    notes: Vec<String>,
    /// The rules with a finding that says why they do not work.
    explained: BTreeSet<(PolicyObject, String)>,
    /// The rules that have a Service's port, each with the port of the pods.
    misnumbered: Vec<(&'a WrittenRule<'a>, u16)>,
}

/// The findings, the most severe first, and what was not checked.
pub(crate) fn find<'a>(
    cluster: &'a Cluster<'a>,
    traffic: &'a Traffic<'a>,
) -> (Vec<Finding>, Vec<String>) {
    let (findings, notes, explained, misnumbered) = Default::default();
    let mut audit = Audit { cluster, traffic, findings, notes, explained, misnumbered };
    unexpected_denials::check(&mut audit);
    blocked_calls::check(&mut audit);
    enforcement::check(&mut audit);
    breadth::check(&mut audit);
    selectors::check(&mut audit);
    identities::check(&mut audit);
    service_port::check(&mut audit);
    shadowed::check(&mut audit);
    one_sided::check(&mut audit);
    egress::check(&mut audit);
    lookups::check(&mut audit);
    usage::check(&mut audit);
    idle::check(&mut audit);
    open_port::check(&mut audit);
    denied::check(&mut audit);
    undeclared::check(&mut audit);
    audit.remove_unproven();
    audit.check_annotations();
    let Audit { mut findings, notes, .. } = audit;
    findings.sort_by(|finding, other| order(finding).cmp(&order(other)));
    findings.dedup_by(|finding, other| order(finding) == order(other));
    identify(cluster, &mut findings);
    (findings, notes)
}

/// Completes [`Finding::identity`]. Equal ones are numbered.
fn identify(cluster: &Cluster<'_>, findings: &mut [Finding]) {
    let mut counts = BTreeMap::<String, usize>::new();
    for Finding { check, object, message, workloads, identity, .. } in findings {
        let whole = format!("{} {object}", check.name());
        match check {
            Check::DeniedConnection => {}
            Check::NoPod
            | Check::EmptyPeer
            | Check::SplitPeer
            | Check::AllowsEverything
            | Check::AllowsBlocked => {
                identity.push(format!("{whole} {message}"));
            }
            Check::NoDns => {
                identity.push(whole.clone());
                identity.extend(
                    workloads
                        .iter()
                        .map(|position| format!("{whole} {}", cluster.names(&[*position]))),
                );
            }
            // These messages have counts, other workloads or the paths of rules.
            Check::UnexpectedDenial
            | Check::NotEnforced
            | Check::ServicePort
            | Check::OneSided
            | Check::Metadata
            | Check::Shadowed
            | Check::WideRule
            | Check::UnusedRule
            | Check::OpenPort
            | Check::Opened
            | Check::UndeclaredRule
            | Check::DnsTcp => identity.push(whole),
        }
        for part in identity {
            let count = counts.entry(part.clone()).and_modify(|count| *count += 1).or_default();
            *part = format!("{part} {count}");
        }
    }
}

fn order(finding: &Finding) -> impl Ord {
    let Finding { severity, object, rule, check, message, .. } = finding;
    // By their length, the paths of one list are in the order of their indexes.
    let rule = rule.as_deref().map(|path| (path.split('[').next(), path.len(), path));
    // The checks for outages come first.
    (Reverse(*severity), Check::NotEnforced.min(*check), object, rule, *check, message)
}

impl<'a> Audit<'a> {
    /// The rules that are reported.
    fn rules(&self) -> impl Iterator<Item = &'a WrittenRule<'a>> + use<'a> {
        let input = self.cluster.input;
        self.cluster
            .rules
            .iter()
            .filter(|rule| input.reports(rule.policy.object.namespace.as_deref()))
    }

    /// The policies that are reported.
    fn policies(&self) -> impl Iterator<Item = &'a Policy> + use<'a> {
        let input = self.cluster.input;
        input.policies.iter().map(|policy| &**policy).filter(|policy| {
            crate::rule::is_written(policy) && input.reports(policy.object.namespace.as_deref())
        })
    }

    /// Adds a finding about an object.
    fn add(
        &mut self,
        (check, severity): (Check, Severity),
        object: &PolicyObject,
        (message, fix): (String, String),
    ) -> &mut Finding {
        let source = self.cluster.input.sources.get(&object.whole());
        let reason = source.and_then(|source| source.accepted.get(check.name()));
        // The plugin's operator reverts a change of its policies.
        let is_managed = source.is_some_and(|source| source.is_managed)
            || self.cluster.index.network_plugin().is_some_and(|plugin| plugin.manages(object));
        let severity =
            if is_managed && (severity == Severity::Medium || check == Check::AllowsEverything) {
                Severity::Low
            } else {
                severity
            };
        self.findings.push_mut(Finding {
            check,
            severity,
            object: object.into(),
            rule: None,
            message,
            fix,
            proposal: None,
            connection: None,
            accepted: reason.filter(|reason| !reason.trim().is_empty()).cloned(),
            file: source.and_then(|source| source.file.clone()),
            workloads: Vec::new(),
            environments: Vec::new(),
            identity: Vec::new(),
        })
    }

    /// Adds a finding about a rule, and so about the workloads of its policy.
    fn add_for_rule(
        &mut self,
        kind: (Check, Severity),
        rule: &WrittenRule<'_>,
        texts: (String, String),
    ) -> &mut Finding {
        let mut workloads: Vec<usize> =
            self.cluster.subjects(rule.policy).map(|(position, _)| position).collect();
        workloads.dedup();
        self.explained.insert((rule.policy.object.whole(), rule.path.clone()));
        let finding = self.add(kind, &rule.policy.object, texts);
        (finding.rule, finding.workloads) = (Some(rule.path.clone()), workloads);
        finding
    }

    /// Adds a low finding about a rule that may be right, so that other checks still judge it.
    fn add_doubt(&mut self, check: Check, rule: &WrittenRule<'_>, texts: (String, String)) {
        let was_explained = self.has_finding(rule);
        self.add_for_rule((check, Severity::Low), rule, texts);
        if !was_explained {
            self.explained.remove(&(rule.policy.object.whole(), rule.path.clone()));
        }
    }

    /// Removes the findings that depend on a policy with a variable, or of an uncertain release.
    fn remove_unproven(&mut self) {
        let uncertain =
            self.cluster.index.uncertain_releases().flat_map(|release| &release.policies);
        let uncertain: BTreeSet<ObjectName> = uncertain.map(ObjectName::from).collect();
        self.findings.retain(|finding| !uncertain.contains(&finding.object));
        let input = self.cluster.input;
        let unknown = input.sources.iter().filter(|(_, source)| source.has_variable);
        let unknown: BTreeSet<ObjectName> = unknown.map(|(object, _)| object.into()).collect();
        let namespaces: BTreeSet<_> = unknown.iter().map(|object| &object.namespace).collect();
        self.findings.retain(|Finding { check, object, .. }| match check {
            Check::DeniedConnection | Check::NoDns | Check::DnsTcp | Check::OneSided => {
                !namespaces.contains(&object.namespace) && !namespaces.contains(&None)
            }
            Check::AllowsEverything | Check::UnexpectedDenial => true,
            _ => !unknown.contains(object),
        });
    }

    /// Notes the annotations that accept a check that does not exist.
    fn check_annotations(&mut self) {
        let input = self.cluster.input;
        for (object, source) in
            input.sources.iter().filter(|(object, _)| input.reports(object.namespace.as_deref()))
        {
            let unknown = source
                .accepted
                .keys()
                .filter(|name| Check::ALL.iter().all(|check| check.name() != *name));
            self.notes.extend(
                unknown.map(|name| format!("{object} accepts {name}, and no check has that name")),
            );
        }
    }

    fn has_finding(&self, rule: &WrittenRule<'_>) -> bool {
        self.explained.contains(&(rule.policy.object.whole(), rule.path.clone()))
    }
}
