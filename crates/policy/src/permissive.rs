//! What a policy may allow, if all that is undecided turns out in favour of a connection.

use std::sync::Arc;

use crate::{Action, Condition, DefaultAction, Peer, Policy, Rule};

impl Policy {
    /// A policy without undecided conditions that allows at least what this one may allow. Where
    /// nothing is undecided, both decide alike.
    #[must_use]
    pub fn permissive(&self) -> Self {
        let applies = self.condition.as_deref().cloned().unwrap_or(Condition::ALWAYS);
        let may_isolate =
            self.condition.is_some() && self.tier.default_action != DefaultAction::Pass;
        let convert = |rules: &Vec<Rule>| {
            let mut converted = Vec::new();
            for rule in rules {
                if rule.action != Action::Accept {
                    converted.push(decided(rule.clone(), &applies, certainly));
                }
                if rule.action != Action::Deny {
                    converted.push(decided(
                        Rule { action: Action::Accept, ..rule.clone() },
                        &applies,
                        possibly,
                    ));
                }
            }
            if may_isolate {
                converted.push(decided(
                    Rule::accept(None, None),
                    &applies.clone().negated(),
                    possibly,
                ));
            }
            converted
        };
        Self {
            condition: self.condition.as_ref().map(|_| possibly(applies.clone()).into()),
            ingress: self.ingress.as_ref().map(convert),
            egress: self.egress.as_ref().map(convert),
            ..self.clone()
        }
    }
}

/// The rule for the pods that meet `subject`, with each condition passed through `decide`.
fn decided(mut rule: Rule, subject: &Condition, decide: fn(Condition) -> Condition) -> Rule {
    for peer in &mut rule.peers {
        if let Peer::Matching(condition) = peer {
            *condition = decide(Condition::clone(condition)).into();
        }
    }
    let subject = Condition::all(rule.subject_condition().into_iter().chain([subject]).cloned());
    if subject != Condition::ALWAYS {
        Arc::make_mut(rule.details.get_or_insert_default()).subject = Some(decide(subject));
    }
    rule
}

fn possibly(condition: Condition) -> Condition {
    Condition::Assuming(true, Box::new(condition))
}

fn certainly(condition: Condition) -> Condition {
    Condition::Assuming(false, Box::new(condition))
}
