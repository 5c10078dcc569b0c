//! What the translators of Cilium's, Calico's and Istio's policies produce: policies and problems.

use std::sync::Arc;

use netenf_policy::{Action, Condition, Peer, Policy, Port, Rule, RuleDetails};

use super::field::{Field, Problem, UNKNOWN_MEMBER};
use super::{PolicyDocument, UnsupportedPolicy, condition};
use crate::diagnostic::{Diagnostic, Effect};

/// The translated policies of all documents.
#[derive(Debug, Default)]
pub(crate) struct Output {
    pub(crate) policies: Vec<Arc<Policy>>,
    /// The policies for nodes themselves, each with the condition for its nodes.
    pub(crate) node_policies: Vec<(Condition, Arc<Policy>)>,
    /// The same for the packets that nodes forward to and from their pods.
    pub(crate) forward_policies: Vec<(Condition, Arc<Policy>)>,
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The policies that decide about connections, and are not evaluated or only in part.
    pub(crate) unevaluated: Vec<UnsupportedPolicy>,
    /// The pods whose policies also decide about connections from their own nodes.
    pub(crate) restricting_own_node: Vec<Condition>,
    /// Whether a policy is for waypoints.
    pub(crate) has_waypoint_policies: bool,
}

/// What was found in one document besides its rules.
#[derive(Default)]
pub(super) struct Findings {
    reports: Vec<(Problem, Effect, &'static str)>,
    is_partial: bool,
    node_policies: Vec<(Condition, Policy)>,
    forward_policy: Option<(Condition, Arc<Policy>)>,
}

impl Output {
    /// Adds the policies of a document, or reports why its enforcer refuses it.
    pub(super) fn add(
        &mut self,
        document: &PolicyDocument,
        read: impl FnOnce(&mut Findings) -> Result<Vec<Policy>, Problem>,
    ) {
        let mut findings = Findings::default();
        match read(&mut findings) {
            Ok(policies) => {
                self.forward_policies.extend(findings.forward_policy.take());
                for (part, mut policy) in (1..).zip(policies) {
                    policy.object.part = part;
                    self.policies.push(policy.into());
                }
                for (part, (nodes, mut policy)) in (1..).zip(findings.node_policies.drain(..)) {
                    policy.object.part = part;
                    self.node_policies.push((nodes, policy.into()));
                }
            }
            Err(problem) => {
                // A later version of the enforcer may know the field.
                let is_partial = problem.what == UNKNOWN_MEMBER;
                let reports = vec![(
                    problem,
                    Effect::NotEnforced,
                    "the object is refused, so it decides nothing",
                )];
                findings = Findings { reports, is_partial, ..Findings::default() };
            }
        }
        for (Problem { path, what }, effect, text) in findings.reports {
            self.diagnostics.push(Diagnostic::of_policy(
                &document.object(),
                Some(&path),
                effect,
                format!("{what}: {text}"),
            ));
        }
        if findings.is_partial {
            self.unevaluated.push(UnsupportedPolicy::of(document));
        }
    }

    pub(super) fn report(&mut self, document: &PolicyDocument, message: &str) {
        self.diagnostics.push(Diagnostic::of_policy(
            &document.object(),
            None,
            Effect::Other,
            message,
        ));
    }

    /// Reports why the enforcer ignores a policy.
    pub(crate) fn report_ignored(&mut self, object: &netenf_policy::PolicyObject, cause: &str) {
        self.diagnostics.push(Diagnostic::of_policy(
            object,
            None,
            Effect::NotEnforced,
            format!("decides nothing: {cause}"),
        ));
    }
}

impl Findings {
    /// Reports a problem with its effect.
    pub(super) fn report(&mut self, problem: Problem, effect: &'static str) {
        self.reports.push((problem, Effect::Other, effect));
    }

    /// Reports domain names whose lookups the enforcer does not see.
    pub(super) fn report_idle_names(&mut self, problem: Problem) {
        self.reports.push((problem, Effect::IdleNames, "the names match nothing"));
    }

    /// Like [`Self::unknown`], for a Service that may exist.
    pub(super) fn unknown_service(&mut self, problem: Problem) -> Condition {
        let condition = self.unknown(problem);
        if let Some((_, effect, _)) = self.reports.last_mut() {
            *effect = Effect::LacksService;
        }
        condition
    }

    /// Reports a peer that can select no pod.
    pub(super) fn report_idle_peer(&mut self, problem: Problem) {
        self.reports.push((problem, Effect::IdleRules, "the peer matches nothing"));
    }

    /// Reports a part that has an effect which is left out.
    pub(super) fn skip(&mut self, problem: Problem, effect: &'static str) {
        self.is_partial = true;
        self.report(problem, effect);
    }

    /// Adds policies for the nodes that meet `nodes`. Their subject is every pod.
    pub(super) fn add_for_nodes(
        &mut self,
        nodes: &Condition,
        policies: impl IntoIterator<Item = Policy>,
    ) {
        self.node_policies.extend(policies.into_iter().map(|policy| (nodes.clone(), policy)));
    }

    /// Adds a policy for the packets that the nodes which meet `nodes` forward.
    pub(super) fn add_for_forwarding(&mut self, nodes: Condition, policy: Policy) {
        self.forward_policy = Some((nodes, policy.into()));
    }

    /// Reports a field that cannot be evaluated, and returns the condition that stands for it.
    pub(super) fn unknown(&mut self, problem: Problem) -> Condition {
        let reason = format!("{} {}", problem.path, problem.what);
        self.skip(problem, "an answer that depends on it is unknown");
        Condition::Unknown(reason.into())
    }

    /// The condition that stands for the members of a part of a rule that are not `known`.
    pub(super) fn unknown_members(
        &mut self,
        field: &Field<'_>,
        known: &[&str],
    ) -> Result<Condition, Problem> {
        let problems = field.unknown_members(known)?;
        Ok(Condition::all(
            problems.into_iter().map(|problem| self.unknown(problem)).collect::<Vec<_>>(),
        ))
    }

    /// Reports the members of a spec that are not `known`.
    pub(super) fn ignore_members(
        &mut self,
        spec: &Field<'_>,
        known: &[&str],
    ) -> Result<(), Problem> {
        for problem in spec.unknown_members(known)? {
            self.skip(problem, "the policy is evaluated without it");
        }
        Ok(())
    }
}

/// A rule that is named by the path of the written rule, which has this index in its list.
pub(super) fn rule(
    (index, path): (usize, &str),
    action: Action,
    peers: Vec<Peer>,
    ports: Option<Vec<Port>>,
) -> Rule {
    let details = Some(Arc::new(RuleDetails { index, ..RuleDetails::default() }));
    Rule { name: Some(path.into()), action, peers, ports, pod_only_peers: Box::default(), details }
}

/// The rule for those pods of its policy that meet `subject`.
pub(super) fn for_subject(mut rule: Rule, subject: Condition) -> Rule {
    Arc::make_mut(rule.details.get_or_insert_default()).subject = condition::optional(subject);
    rule
}

/// The rule for some HTTP requests of the connections that it matches.
pub(super) fn for_requests(mut rule: Rule) -> Rule {
    Arc::make_mut(rule.details.get_or_insert_default()).is_for_requests = true;
    rule
}
