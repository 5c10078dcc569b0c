//! Translates the policies of Cilium, Calico and Istio together, because the meaning of one depends
//! on others: on tiers, on sets of addresses, and on which plugin runs.
//!
//! A policy that its enforcer would refuse decides nothing. A field that cannot be evaluated
//! becomes [`Condition::Unknown`]. Both are reported.

use std::collections::BTreeMap;
use std::sync::Arc;

use netenf_policy::{
    Action, Condition, Layer, Peer, Policy, PolicyObject, Port, Rule, RuleDetails,
};

use super::field::{Field, Problem};
use super::kind::Family;
use super::lookup::{Answers, Lookup, RecordingLookup, RunningPlugin};
use super::{PolicyDocument, UnsupportedPolicy, calico, cilium, condition, mesh};
use crate::diagnostic::Diagnostic;

/// The `ConfigMap` with Cilium's settings, which is in the namespace of its `DaemonSet`.
pub const CILIUM_SETTINGS: &str = "cilium-config";

/// The data of the `ConfigMaps` with Cilium's settings, by namespace.
pub(crate) type CiliumSettings = BTreeMap<Arc<str>, BTreeMap<String, String>>;

/// The policies of network plugins and meshes in the model.
#[derive(Debug, Default)]
pub(crate) struct Translation {
    pub(crate) policies: Vec<Arc<Policy>>,
    /// The policies for nodes themselves, each with the condition for its nodes.
    pub(crate) node_policies: Vec<(Condition, Arc<Policy>)>,
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The policies that decide about connections, and are not evaluated or only in part.
    pub(crate) unevaluated: Vec<UnsupportedPolicy>,
    /// The pods whose policies also decide about connections from their own nodes.
    pub(crate) restricting_own_node: Vec<Condition>,
    pub(crate) dns_rules: cilium::DnsRules,
    /// Whether a policy is for waypoints.
    pub(crate) has_waypoint_policies: bool,
    pub(crate) answers: Answers,
    pub(super) dialect: Dialect,
}

/// How the network plugin evaluates Kubernetes' own policies.
#[derive(Debug, Default)]
pub(super) enum Dialect {
    #[default]
    Kubernetes,
    Cilium(cilium::Settings),
    Calico(calico::Order),
}

/// What was found in one document besides its rules.
#[derive(Default)]
pub(super) struct Findings {
    reports: Vec<(Problem, &'static str)>,
    is_partial: bool,
    node_policies: Vec<(Condition, Policy)>,
}

impl Translation {
    /// Translates `documents` for the plugin that the cluster runs, or else that they are for.
    pub(crate) fn new(
        documents: &[&PolicyDocument],
        settings: &CiliumSettings,
        cluster: &dyn Lookup,
    ) -> Self {
        let of = |family| -> Vec<&PolicyDocument> {
            documents.iter().copied().filter(|document| document.kind.family() == family).collect()
        };
        let (of_cilium, of_calico) = (of(Family::Cilium), of(Family::Calico));
        let lookup = RecordingLookup::new(cluster);
        let mut translation = Self::default();
        let plugin = match (lookup.running_plugin(), of_cilium.is_empty(), of_calico.is_empty()) {
            (RunningPlugin::Unknown, false, true) => RunningPlugin::Cilium("".into()),
            (RunningPlugin::Unknown, true, false) => RunningPlugin::Calico,
            (plugin, ..) => plugin,
        };
        let mut idle = Vec::new();
        match &plugin {
            RunningPlugin::Cilium(namespace) => {
                let any = settings.get("kube-system").or(settings.values().next());
                let any = any.filter(|_| namespace.is_empty());
                let settings = cilium::Settings::read(settings.get(namespace).or(any));
                cilium::translate(&of_cilium, settings, &lookup, &mut translation);
                idle = of_calico;
            }
            RunningPlugin::DataplaneV2 => {
                let (namespaced, others): (Vec<_>, Vec<_>) = of_cilium
                    .into_iter()
                    .partition(|document| document.kind.name() == "CiliumNetworkPolicy");
                cilium::translate(&others, cilium::Settings::read(None), &lookup, &mut translation);
                idle = [namespaced, of_calico].concat();
            }
            RunningPlugin::Calico => {
                calico::translate(&of_calico, &lookup, &mut translation);
                idle = of_cilium;
            }
            RunningPlugin::Other => idle = [of_cilium, of_calico].concat(),
            RunningPlugin::Unknown => {
                for document in of_cilium
                    .into_iter()
                    .chain(of_calico)
                    .filter(|document| document.kind.has_rules())
                {
                    translation.report(document, "is not evaluated: the objects do not show whether Cilium or Calico runs; add the DaemonSet of one");
                    translation.unevaluated.push(UnsupportedPolicy::of(document));
                }
            }
        }
        for document in idle.into_iter().filter(|document| document.kind.has_rules()) {
            translation.report(
                document,
                "decides nothing: the network plugin of the cluster does not enforce this kind",
            );
        }
        mesh::translate(&of(Family::Istio), &lookup, &mut translation);
        Self { answers: lookup.into_answers(), ..translation }
    }

    /// Whether Cilium evaluates the policies.
    pub(crate) fn is_for_cilium(&self) -> bool {
        matches!(self.dialect, Dialect::Cilium(_))
    }

    /// Whether blocks of addresses match `pods`, or `nodes`.
    pub(crate) fn matches_by_address(&self, endpoints: &str) -> bool {
        match &self.dialect {
            Dialect::Cilium(settings) => settings.matches_by_address(endpoints),
            Dialect::Kubernetes | Dialect::Calico(_) => true,
        }
    }

    /// One of Kubernetes' policies, or of ours, as the network plugin and the mesh evaluate it.
    /// `None` if the plugin ignores its kind.
    pub(crate) fn adapt(&self, policy: &Arc<Policy>) -> Option<Arc<Policy>> {
        match (policy.tier.layer, &self.dialect) {
            (Layer::Mesh, _) if self.has_waypoint_policies => {
                let condition = Some(Arc::new(Condition::Waypoint(None).negated()));
                Some(Arc::new(Policy { condition, ..Policy::clone(policy) }))
            }
            (Layer::Mesh, _) | (Layer::Network, Dialect::Kubernetes) => Some(policy.clone()),
            (Layer::Network, Dialect::Cilium(settings)) => {
                cilium::adapt(policy, settings).map(Arc::new)
            }
            (Layer::Network, Dialect::Calico(order)) => Some(Arc::new(order.adapt(policy))),
        }
    }

    /// Adds the policies of a document, or reports why its enforcer refuses it.
    pub(super) fn add(
        &mut self,
        document: &PolicyDocument,
        read: impl FnOnce(&mut Findings) -> Result<Vec<Policy>, Problem>,
    ) {
        let mut findings = Findings::default();
        match read(&mut findings) {
            Ok(policies) => {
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
                let is_partial = problem.what == "is not known";
                let reports = vec![(problem, "the object is refused, so it decides nothing")];
                findings = Findings { reports, is_partial, ..Findings::default() };
            }
        }
        for (Problem { path, what }, effect) in findings.reports {
            let location = format!("{}: {path}", document.object());
            self.diagnostics.push(Diagnostic { location, message: format!("{what}: {effect}") });
        }
        if findings.is_partial {
            self.unevaluated.push(UnsupportedPolicy::of(document));
        }
    }

    fn report(&mut self, document: &PolicyDocument, message: &str) {
        let location = document.object().to_string();
        self.diagnostics.push(Diagnostic { location, message: message.to_owned() });
    }
}

impl Findings {
    /// Reports a problem with its effect.
    pub(super) fn report(&mut self, problem: Problem, effect: &'static str) {
        self.reports.push((problem, effect));
    }

    /// Reports a part that has an effect which is left out.
    pub(super) fn skip(&mut self, problem: Problem, effect: &'static str) {
        self.is_partial = true;
        self.report(problem, effect);
    }

    /// Adds policies for the nodes that meet `nodes`, which `selector` selects. Their subject is every
    /// pod.
    pub(super) fn add_for_nodes(
        &mut self,
        selector: &Field<'_>,
        nodes: &Condition,
        policies: impl IntoIterator<Item = Policy>,
    ) {
        self.skip(selector.problem("selects nodes"), "only check evaluates the firewall of nodes");
        self.node_policies.extend(policies.into_iter().map(|policy| (nodes.clone(), policy)));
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
    Rule { name: Some(path.into()), action, peers, ports, details }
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

/// The policies as if the staged ones were in force. Each replaces the one that it is staged for.
pub fn with_staged_in_force(mut policies: Vec<Arc<Policy>>) -> Vec<Arc<Policy>> {
    let staged = policies.iter().filter(|policy| policy.is_staged);
    let replaced: std::collections::BTreeSet<PolicyObject> =
        staged.map(|policy| calico::staged_for(&policy.object)).collect();
    if !replaced.is_empty() {
        policies.retain(|policy| policy.is_staged || !replaced.contains(&policy.object.whole()));
    }
    for policy in policies.iter_mut().filter(|policy| policy.is_staged) {
        Arc::make_mut(policy).is_staged = false;
    }
    policies
}
