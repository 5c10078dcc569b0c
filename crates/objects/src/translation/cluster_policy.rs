//! Cluster-wide policies: AdminNetworkPolicy, BaselineAdminNetworkPolicy and ClusterNetworkPolicy.
//!
//! "If an implementation sees no fields are set then it can infer that the deployed CRD is of an
//! incompatible version with an unknown field. In that case it should fail closed"
//! (ClusterNetworkPolicy, peers). The same is done here with every part of a rule that is not
//! understood, or that the API refuses.

use netenf_policy::{Action, Direction, Peer, PodSet, Policy, PolicyObject, Rule, Selector, Tier};
use serde_json::Value;

use super::field::{Diagnostics, Field, Problem};
use super::selector;
use crate::diagnostic::Diagnostic;

mod peer;
mod port;
mod rule;
mod schema;

use schema::Schema;

pub(super) fn admin_network_policy(
    object: PolicyObject,
    document: &Value,
) -> (Policy, Vec<Diagnostic>) {
    translate(object, document, Schema::Admin)
}

pub(super) fn baseline_admin_network_policy(
    object: PolicyObject,
    document: &Value,
) -> (Policy, Vec<Diagnostic>) {
    translate(object, document, Schema::Baseline)
}

pub(super) fn cluster_network_policy(
    object: PolicyObject,
    document: &Value,
) -> (Policy, Vec<Diagnostic>) {
    translate(object, document, Schema::Cluster)
}

/// Translates a cluster-wide policy.
///
/// If the subject, tier or priority is not understood, the policy still denies what it may deny and
/// allows nothing: it applies to every pod, comes first in the Admin tier, and only its Deny rules
/// are kept. The API server refuses a misspelled field, so such an object is in a cluster only if
/// the API is newer than this crate. Ignoring the policy would open what an administrator closed.
fn translate(object: PolicyObject, document: &Value, schema: Schema) -> (Policy, Vec<Diagnostic>) {
    let diagnostics = Diagnostics::new(object.clone());
    let mut translator = Translator { schema, diagnostics, kept_rules: KeptRules::All };
    let spec = Field::of(document, "spec");
    translator.check_spec_and_name(&object, &spec);
    let tier = translator.tier(&spec);
    let priority = translator.priority(&spec);
    let subject = translator.subject(&spec);
    let policy = Policy {
        object,
        is_staged: false,
        tier,
        priority,
        subject,
        condition: None,
        ingress: Some(translator.rules(Direction::Ingress, &spec))
            .filter(|rules| !rules.is_empty()),
        egress: Some(translator.rules(Direction::Egress, &spec)).filter(|rules| !rules.is_empty()),
    };
    (policy, translator.diagnostics.into_diagnostics())
}

struct Translator {
    schema: Schema,
    diagnostics: Diagnostics,
    kept_rules: KeptRules,
}

/// Which rules of a policy are kept.
#[derive(Clone, Copy)]
enum KeptRules {
    All,
    /// Those with the action Deny.
    Denials,
}

impl Translator {
    /// Reports what is wrong around the rules and has no effect on verdicts.
    fn check_spec_and_name(&mut self, object: &PolicyObject, spec: &Field<'_>) {
        for unknown in spec.unknown_members(self.schema.fields()).unwrap_or_default() {
            self.diagnostics.report(&unknown, "the API server drops it, so it has no effect");
        }
        if self.schema == Schema::Baseline && &*object.name != "default" {
            let what = "is not \"default\", which the API refuses".to_owned();
            let problem = Problem { path: "metadata.name".to_owned(), what };
            self.diagnostics.report(&problem, "the policy is evaluated anyway");
        }
    }

    fn tier(&mut self, spec: &Field<'_>) -> Tier {
        let tier = match self.schema {
            Schema::Admin => Ok(Tier::ADMIN),
            Schema::Baseline => Ok(Tier::BASELINE),
            Schema::Cluster => tier(spec),
        };
        self.or_fail_closed(tier, Tier::ADMIN, "the policy is evaluated in the Admin tier")
    }

    fn priority(&mut self, spec: &Field<'_>) -> i32 {
        match self.schema {
            // A cluster has one BaselineAdminNetworkPolicy, so it has no priority.
            Schema::Baseline => 0,
            Schema::Admin | Schema::Cluster => {
                let priority = priority(spec);
                if let Ok(value) = priority
                    && !(0..=1000).contains(&value)
                {
                    let what = format!("{value} is not from 0 to 1000, which the API refuses");
                    let problem = Problem { path: format!("{}.priority", spec.path()), what };
                    self.diagnostics.report(&problem, "the policy is ordered by it anyway");
                }
                self.or_fail_closed(priority, i32::MIN, "the policy comes first in its tier")
            }
        }
    }

    fn subject(&mut self, spec: &Field<'_>) -> PodSet {
        let subject = spec.required("subject").and_then(|subject| {
            let (name, member) = subject.only_member()?;
            self.pods(name, &member)
        });
        self.or_fail_closed(subject, PodSet::default(), "the policy applies to every pod")
    }

    /// The value that was read. If there is none, returns `closed` and keeps only the rules that
    /// deny.
    fn or_fail_closed<T>(&mut self, value: Result<T, Problem>, closed: T, effect: &str) -> T {
        value.unwrap_or_else(|problem| {
            self.diagnostics
                .report(&problem, &format!("{effect}, and only rules that deny are kept"));
            self.kept_rules = KeptRules::Denials;
            closed
        })
    }

    /// The pods that a subject or a peer selects.
    fn pods(&mut self, name: &str, field: &Field<'_>) -> Result<PodSet, Problem> {
        match name {
            "namespaces" => {
                Ok(PodSet::by_labels(selector::parse_field(field)?, Selector::default()))
            }
            "pods" => {
                field.reject_unknown_members(&["namespaceSelector", "podSelector"])?;
                let namespaces = self.selector(field, "namespaceSelector")?;
                Ok(PodSet::by_labels(namespaces, self.selector(field, "podSelector")?))
            }
            _ => Err(field.problem("is not known")),
        }
    }

    /// One of the selectors of `pods`. An absent one selects everything, like an empty one, though
    /// the API requires all but the `namespaceSelector` of a ClusterNetworkPolicy.
    fn selector(&mut self, pods: &Field<'_>, name: &str) -> Result<Selector, Problem> {
        match (self.schema, pods.required(name)) {
            (_, Ok(selector)) => selector::parse_field(&selector),
            (Schema::Cluster, Err(_)) if name == "namespaceSelector" => Ok(Selector::default()),
            (_, Err(problem)) => {
                let effect = "it is read as an empty selector, which selects everything";
                self.diagnostics.report(&problem, effect);
                Ok(Selector::default())
            }
        }
    }
}

fn tier(spec: &Field<'_>) -> Result<Tier, Problem> {
    let tier = spec.required("tier")?;
    match tier.text()? {
        "Admin" => Ok(Tier::ADMIN),
        "Baseline" => Ok(Tier::BASELINE),
        other => Err(tier.problem(format!("{other:?} is not known"))),
    }
}

fn priority(spec: &Field<'_>) -> Result<i32, Problem> {
    let priority = spec.required("priority")?;
    let value = priority.number()?;
    i32::try_from(value).map_err(|_| priority.problem(format!("{value} is not a priority")))
}

/// A rule of which nothing is understood: one that accepts matches nothing, one that denies denies
/// all.
fn closed_rule(action: Action) -> Rule {
    let peers = vec![Peer::Unknown];
    Rule { name: None, action, peers, ports: None, pod_only_peers: Box::default(), details: None }
}

#[cfg(test)]
mod tests;
