//! The rows of what the successors in a release inherit.

use std::collections::BTreeSet;

use netenf_analysis::recorded_traffic::{Inheritance, InheritedRule, Release};
use netenf_api::{Direction, Mode};
use netenf_learn::ClusterLookup as _;
use netenf_objects::Index;
use netenf_proposals::connection::{KeptBlocked, Opening};
use netenf_proposals::lifecycle::{AllowedPeer, Resource, ResourceKey};

use super::{Entry, Row, Table};
use crate::own_policy;

/// A rule that `allow` copies to a policy.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct RuleCopy {
    pub(crate) policy: ResourceKey,
    pub(crate) inherited: InheritedRule,
}

impl Table {
    /// Says of each inherited connection what it follows from, unless the release changes nothing for it.
    pub(super) fn explain_inherited(&mut self, release: &Release, policies: &[&Resource]) {
        let in_force =
            policies.iter().filter(|policy| policy.mode_in_force() == Some(Mode::Protect));
        let in_force: BTreeSet<_> = in_force.map(|policy| policy.key()).collect();
        let is_blocked =
            |row: &Row| row.entries.iter().any(|entry| in_force.contains(&entry.object));

        for (key, Inheritance { former, assumption }) in &release.inherited {
            // Only recorded connections have a count.
            let denied = self.rows.get(former).filter(|row| row.count() > 0);
            // A connection that a policy only monitors works, and its successor's policy may cut it.
            let still_works =
                denied.is_some_and(|row| !is_blocked(row)) && !self.kept_blocked.contains(former);
            let was_denied = denied.is_some();

            let Some(row) = self.rows.get_mut(key) else { continue };
            // What is blocked stays so for the successor. A question would let `allow` open it unnoticed.
            if was_denied && !still_works && row.count() == 0 && row.origin.is_none() {
                self.rows.remove(key);
                continue;
            }
            if was_denied && !(still_works && is_blocked(row)) {
                continue;
            }

            let is_certain = row.origin.is_some() && !row.is_guess;
            if is_certain && assumption.is_some() {
                continue;
            }
            row.is_guess = assumption.is_some();
            row.origin = Some(match assumption {
                Some(assumption) => format!("guessed from {former}, if {assumption}"),
                None if key == former => {
                    "allowed for the former labels or service account".to_owned()
                }
                None => format!("follows from {former}"),
            });
        }
    }

    /// Adds a row for each inherited rule. The one of `policies` that lacks the rule denies it.
    pub(crate) fn add_inherited_rules(
        &mut self,
        release: &Release,
        policies: &[&Resource],
        index: &Index,
    ) {
        for inherited in &release.inherited_rules {
            let Some(policy) = find_policy(inherited, policies, index) else { continue };
            let InheritedRule { rule, ends, source, assumption, .. } = inherited;
            let row = Row::new(ends.clone(), rule.protocol(), rule.port_number());
            let is_missing = !rule.is_in(policy);

            // If the rule is there and the row is denied anyway, it needs a rule of its own.
            if !is_missing && self.rows.contains_key(&row.key()) {
                continue;
            }
            let row = self.get_or_insert(row);
            row.copies.push(RuleCopy { policy: policy.key(), inherited: inherited.clone() });
            if !is_missing {
                continue;
            }

            let origin = format!("the rule of the {source} for {rule}");
            let origin = match assumption {
                Some(assumption) => format!("guessed from {origin}, if {assumption}"),
                None => format!("follows from {origin}"),
            };
            row.add_rule_origin(origin, assumption.is_some());
            add_entry(row, policy, inherited, index);
        }
    }
}

impl Row {
    /// Names every rule that `allow` would copy.
    fn add_rule_origin(&mut self, origin: String, is_guess: bool) {
        let Some(known) = &mut self.origin else {
            self.origin = Some(origin);
            self.is_guess = is_guess;
            return;
        };
        *known = format!("{known}; {origin}");
        // One guessed rule is enough, since an answer copies all rules of the row.
        self.is_guess = is_guess || (self.is_guess && self.copies.len() > 1);
    }
}

fn find_policy<'a>(
    inherited: &InheritedRule,
    policies: &[&'a Resource],
    index: &Index,
) -> Option<&'a Resource> {
    let Some(successor) = &inherited.successor else {
        return policies.iter().copied().rfind(|policy| policy.key() == inherited.source);
    };

    let labels = index.labels(successor)?;
    let selecting = policies.iter().copied().filter(|policy| {
        policy.as_policy().is_some() && own_policy::pods_of(policy).matches(&labels)
    });
    own_policy::find(selecting, index, &own_policy::peer_of(successor), inherited.rule.direction)
}

/// Lets `policy` deny the row. The copy is its answer, so the user has no scope to choose.
fn add_entry(row: &mut Row, policy: &Resource, inherited: &InheritedRule, index: &Index) {
    if row.entries.iter().all(|entry| entry.object != policy.key())
        && let Some(mut entry) = Entry::unlisted(policy, row, index)
    {
        // A status cannot list every peer of a rule, so an annotation holds the decision.
        entry.item.accepted = KeptBlocked::annotated(policy).contains_key(&row.key().to_string());
        entry.foreign = Some(row.key());
        row.entries.push(entry);
    }

    let opening = match (&inherited.rule.peer, inherited.rule.direction) {
        (AllowedPeer::Any, Direction::Ingress) => Opening::Port,
        (AllowedPeer::Any, Direction::Egress) => Opening::AnyAddress,
        (AllowedPeer::Peer(_) | AllowedPeer::Principal(_) | AllowedPeer::Extended(_), _) => {
            Opening::Narrowest
        }
    };
    // The default-deny and the policy for former labels deny it at the same end.
    let namespace = policy.key().namespace;
    let has_one_end = row.client.namespace.is_none() || row.server.namespace.is_none();
    for entry in &mut row.entries {
        if entry.object == policy.key() || (has_one_end && entry.object.namespace == namespace) {
            entry.opening = opening.clone();
        }
    }
}
