//! Cilium's policies, and Kubernetes' policies as Cilium evaluates them.
//!
//! Cilium has one tier for its own policies and NetworkPolicies, in which every denial comes before
//! every permission. So each `spec` becomes up to three policies: its denials, its permissions that
//! do not isolate, and those that do. Isolation takes effect after the Baseline tier.

use std::sync::Arc;

use netenf_policy::{
    Action, Condition, DefaultAction, Direction, Entity, Layer, Peer, PodSet, Policy, PolicyObject,
    Rule, Tier,
};

use super::field::{Field, Problem};
use super::lookup::Lookup;
use super::output::{self, Findings, Output};
use super::{PolicyDocument, condition};

mod dns;
mod peer;
mod port;
mod rule;
mod selector;
mod settings;

pub(super) use dns::DnsRules;
pub(super) use settings::Settings;

/// The `ConfigMap` with Cilium's settings, which is in the namespace of its `DaemonSet`.
pub const CILIUM_SETTINGS: &str = "cilium-config";

/// Denials, and then permissions that do not isolate.
const NOT_ISOLATING: Tier =
    Tier::named(Layer::Network, 1_000_000, "NetworkPolicy", DefaultAction::Pass);
/// NetworkPolicies, and permissions that isolate.
const ISOLATING: Tier =
    Tier::named(Layer::Network, 1_000_000, "NetworkPolicy", DefaultAction::DenyLast);
/// The permission for a pod's own node.
const LAST: Tier = Tier::named(Layer::Network, 20_000_000, "Default", DefaultAction::Pass);

const SPEC_MEMBERS: [&str; 10] = [
    "description",
    "egress",
    "egressDeny",
    "enableDefaultDeny",
    "endpointSelector",
    "ingress",
    "ingressDeny",
    "labels",
    "log",
    "nodeSelector",
];

/// What all policies of a cluster are translated with.
struct Context<'a> {
    settings: &'a Settings,
    lookup: &'a dyn Lookup,
    groups: Vec<&'a PolicyDocument>,
    dns: DnsRules,
}

/// Translates one `spec`, or one item of `specs`.
struct Translator<'a> {
    context: &'a Context<'a>,
    findings: &'a mut Findings,
    /// The namespace of the policy; `None` for a cluster-wide one.
    namespace: Option<&'a str>,
    /// The pods that it applies to.
    subject: Condition,
    /// The nodes that it applies to instead.
    nodes: Option<Condition>,
    /// What Cilium must be set up for to accept the object.
    acceptance: Condition,
}

/// Translates Cilium's objects, and returns the DNS rules that it enforces.
pub(super) fn translate(
    documents: &[&PolicyDocument],
    settings: &Settings,
    lookup: &dyn Lookup,
    output: &mut Output,
) -> DnsRules {
    let (policies, groups): (Vec<_>, Vec<_>) =
        documents.iter().copied().partition(|document| document.kind.has_rules());
    let mut context = Context { settings, lookup, groups, dns: DnsRules::default() };
    // Names need a DNS rule of any policy that Cilium accepts.
    let mut dns = DnsRules::default();
    for document in policies.iter().filter(|document| dns::has_rules(document)) {
        if read(document, &context, &mut Findings::default()).is_ok() {
            dns.add(document, settings);
        }
    }
    context.dns = dns;
    output.diagnostics.extend(settings.diagnostics());
    for document in policies.into_iter().filter(|_| settings.is_enforcing()) {
        output.add(document, |findings| read(document, &context, findings));
    }
    add_defaults(settings, output);
    if settings.is_enforcing() { context.dns } else { DnsRules::default() }
}

/// Why Cilium refuses a policy, if it does.
pub(super) fn refusal(
    document: &PolicyDocument,
    settings: &Settings,
    lookup: &dyn Lookup,
) -> Option<String> {
    let context = Context { settings, lookup, groups: Vec::new(), dns: DnsRules::default() };
    let Problem { path, what } = read(document, &context, &mut Findings::default()).err()?;
    Some(format!("{path} {what}"))
}

/// One of Kubernetes' policies as Cilium evaluates it; `None` if Cilium ignores it.
pub(super) fn adapt(policy: &Policy, settings: &Settings) -> Option<Policy> {
    if !settings.enforces(&policy.object) {
        return None;
    }
    let mut adapted = policy.clone();
    if adapted.tier == Tier::NETWORK_POLICY {
        adapted.tier = ISOLATING;
    }
    if let Some(subject) = selector::of_pod_set(&policy.subject, settings) {
        let subject =
            Condition::all([subject].into_iter().chain(policy.condition.as_deref().cloned()));
        let Policy { subject, condition, .. } =
            condition::policy(policy.object.clone(), LAST, subject);
        (adapted.subject, adapted.condition) = (subject, condition);
    }
    for rule in adapted.ingress.iter_mut().chain(&mut adapted.egress).flatten() {
        let action = rule.action;
        let peers = std::mem::take(&mut rule.peers).into_iter().flat_map(|peer| match peer {
            Peer::Pods(pods) => selector::of_pod_set(&pods, settings)
                .map_or_else(|| vec![Peer::Pods(pods)], condition::peers),
            Peer::Networks { blocks, except } => {
                vec![peer::networks(blocks, except, action, settings)]
            }
            Peer::Domains(patterns) if policy.object.namespace.is_some() => {
                dns::of_companion(patterns, settings)
            }
            other => vec![other],
        });
        rule.peers = peers.collect();
    }
    Some(adapted)
}

/// The `spec` and the items of `specs`.
fn specs(document: &PolicyDocument) -> Result<Vec<Field<'_>>, Problem> {
    let [spec, list] = ["spec", "specs"].map(|name| Field::of(&document.document, name));
    if spec.value().is_null() && list.value().is_null() {
        return Err(spec.problem("is missing"));
    }
    let items = if list.value().is_null() { Vec::new() } else { list.items()? };
    Ok(Some(spec).filter(|spec| !spec.value().is_null()).into_iter().chain(items).collect())
}

fn read(
    document: &PolicyDocument,
    context: &Context<'_>,
    findings: &mut Findings,
) -> Result<Vec<Policy>, Problem> {
    check_status(document)?;
    let object = document.object();
    let namespace = object.namespace.as_deref();
    let mut translator = Translator {
        context,
        findings,
        namespace,
        subject: Condition::NEVER,
        nodes: None,
        acceptance: Condition::ALWAYS,
    };
    let mut policies = Vec::new();
    for spec in specs(document)? {
        policies.extend(translator.spec(&object, &spec)?);
    }
    if let Some(acceptance) = condition::optional(translator.acceptance) {
        for policy in &mut policies {
            let own = policy.condition.as_deref().cloned();
            policy.condition =
                Some(Arc::new(Condition::all(own.into_iter().chain([acceptance.clone()]))));
        }
    }
    Ok(policies)
}

/// Fails if Cilium's operator found the object invalid.
fn check_status(document: &PolicyDocument) -> Result<(), Problem> {
    let conditions = Field::of(&document.document, "status").list("conditions").unwrap_or_default();
    let is_invalid =
        |entry: &&Field<'_>| entry.value()["type"] == "Valid" && entry.value()["status"] == "False";
    match conditions.iter().find(is_invalid) {
        Some(entry) => {
            Err(entry.problem(format!("says that it is not valid ({})", entry.text_of("message")?)))
        }
        None => Ok(()),
    }
}

/// Adds what the settings decide: isolation of all pods, and the permission for a pod's own node.
fn add_defaults(settings: &Settings, output: &mut Output) {
    let object =
        |part| PolicyObject { part, ..PolicyObject::cluster_wide("ConfigMap", CILIUM_SETTINGS) };
    if settings.isolates_all() {
        let policy = Policy::new(object(1), ISOLATING, PodSet::default());
        let policy =
            Arc::new(Policy { ingress: Some(Vec::new()), egress: Some(Vec::new()), ..policy });
        if settings.is_on("enable-host-firewall") == Some(true) {
            output.node_policies.push((Condition::ALWAYS, Arc::clone(&policy)));
        }
        output.policies.push(policy);
    }
    if !settings.allows_own_node() {
        output.restricting_own_node = vec![Condition::ALWAYS];
        return;
    }
    // A denial comes before that permission. Without one, it holds as in every other cluster.
    let denies_nodes = |rule: &Rule| {
        rule.action == Action::Deny
            && !rule.is_for_requests()
            && rule.peers.iter().any(|peer| may_be_node(peer, settings))
    };
    let denying =
        output.policies.iter().filter(|policy| policy.ingress.iter().flatten().any(denies_nodes));
    output.restricting_own_node =
        denying.map(|policy| Condition::Pods(policy.subject.clone())).collect();
    if !output.restricting_own_node.is_empty() {
        let rule = output::rule(
            (0, "allow-localhost"),
            Action::Accept,
            condition::peers(Condition::OwnNode),
            None,
        );
        let policy =
            condition::policy(object(2), LAST, Condition::any(output.restricting_own_node.clone()));
        output.policies.push(Arc::new(Policy { ingress: Some(vec![rule]), ..policy }));
    }
}

fn may_be_node(peer: &Peer, settings: &Settings) -> bool {
    match peer {
        Peer::Nodes(_) | Peer::Entity(Entity::All | Entity::Cluster) => true,
        Peer::Networks { .. } => settings.matches_by_address("nodes"),
        Peer::Matching(condition) => !condition::is_only_for_pods(condition),
        Peer::Pods(_)
        | Peer::Domains(_)
        | Peer::Principal(_)
        | Peer::Entity(Entity::World)
        | Peer::Unknown => false,
    }
}

impl Translator<'_> {
    fn spec(&mut self, object: &PolicyObject, spec: &Field<'_>) -> Result<Vec<Policy>, Problem> {
        self.read_subject(spec)?;
        self.findings.ignore_members(spec, &SPEC_MEMBERS)?;
        let empty = |tier| condition::policy(object.clone(), tier, self.subject.clone());
        let mut denying = Policy { priority: -1, ..empty(NOT_ISOLATING) };
        let (mut allowing, mut isolating) = (empty(NOT_ISOLATING), empty(ISOLATING));
        let mut has_rules = false;
        for direction in Direction::BOTH {
            let allowed = spec.list(direction.name())?;
            let denied = spec.list(&format!("{}Deny", direction.name()))?;
            if allowed.is_empty() && denied.is_empty() {
                continue;
            }
            has_rules = true;
            let default_deny = spec
                .member("enableDefaultDeny")
                .map(|both| both.flag(direction.name()))
                .transpose()?;
            let isolates = default_deny.flatten() != Some(false)
                || !self.context.settings.has_optional_isolation();
            let policy = if isolates { &mut isolating } else { &mut allowing };
            let mut rules = self.rules(direction, Action::Accept, &allowed)?;
            if !isolates {
                // The proxy refuses the other requests, although nothing isolates the pod.
                let proxied = rules.iter().filter(|rule| rule.is_for_requests()).cloned();
                let refusing: Vec<Rule> =
                    proxied.map(|rule| Rule { action: Action::Deny, ..rule }).collect();
                rules.extend(refusing);
            }
            *rules_mut(policy, direction) =
                Some(rules).filter(|rules| isolates || !rules.is_empty());
            *rules_mut(&mut denying, direction) =
                Some(self.rules(direction, Action::Deny, &denied)?)
                    .filter(|rules| !rules.is_empty());
        }
        if !has_rules {
            return Err(spec.problem("has no rule in ingress, ingressDeny, egress or egressDeny"));
        }
        let mut policies = vec![denying, allowing, isolating];
        policies.retain(|policy| policy.ingress.is_some() || policy.egress.is_some());
        let Some(nodes) = self.nodes.take() else { return Ok(policies) };
        let selector = spec.required("nodeSelector")?;
        match self.context.settings.is_on("enable-host-firewall") {
            Some(false) => self.findings.report(
                selector.problem("needs the setting enable-host-firewall"),
                "the rules for nodes decide nothing",
            ),
            Some(true) => self.findings.add_for_nodes(&nodes, policies),
            None => {
                let reason = "the setting enable-host-firewall is in the ConfigMap cilium-config, which is not among the objects";
                let nodes = Condition::all([nodes, Condition::Unknown(reason.into())]);
                self.findings.add_for_nodes(&nodes, policies);
            }
        }
        Ok(Vec::new())
    }

    /// Reads which pods or nodes the spec applies to.
    fn read_subject(&mut self, spec: &Field<'_>) -> Result<(), Problem> {
        match (spec.member("endpointSelector"), spec.member("nodeSelector")) {
            (Some(pods), None) => {
                self.subject = selector::subject(&pods, self.namespace, self.context.settings)?;
                Ok(())
            }
            (None, Some(nodes)) if self.namespace.is_some() => {
                Err(nodes.problem("is only for cluster-wide policies"))
            }
            (None, Some(nodes)) => {
                self.nodes = Some(selector::nodes(&nodes, self.context.settings)?);
                self.subject = Condition::ALWAYS;
                Ok(())
            }
            (Some(_), Some(_)) => Err(spec.problem("has both endpointSelector and nodeSelector")),
            (None, None) => Err(spec.problem("has neither endpointSelector nor nodeSelector")),
        }
    }
}

fn rules_mut(policy: &mut Policy, direction: Direction) -> &mut Option<Vec<Rule>> {
    match direction {
        Direction::Ingress => &mut policy.ingress,
        Direction::Egress => &mut policy.egress,
    }
}
