//! Limits decisions to what a person can decide. Only the agent observes traffic, so counts, times
//! and violations must already be in the status, from where a decision can move them.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_api::{PeerRef, Provenance, RuleEvidence};
use netenf_learn::PeerType;

use super::{Decisions, find_rule};
use crate::lifecycle::candidate;
use crate::lifecycle::peer::{address_blocks, is_same_or_wider, is_same_peer};
use crate::lifecycle::resource::Resource;

/// The count, and the first and last time, of an entry of the status.
type Observed = (i64, Option<Time>, Option<Time>);

impl Decisions {
    /// The decisions without evidence that the status of `object` does not have.
    pub(super) fn verified(mut self, object: &Resource) -> Self {
        let violations: Vec<_> = object.listed_violations().collect();
        // A violation that is removed first would return with the content of the annotation.
        let is_known = |id: &String| {
            violations.iter().any(|known| known.id == *id) && !self.removed.contains(id)
        };
        self.violations.retain(|violation| is_known(&violation.id));
        self.acknowledged_violations.retain(|entry| is_known(&entry.violation.id));
        // These only count for items that the status lacks.
        for item in &mut self.uncovered {
            (item.count, item.first_seen, item.last_seen) = (0, None, None);
        }
        let rules = std::mem::take(&mut self.rules);
        self.rules = rules.into_iter().map(|rule| self.verified_rule(rule, object)).collect();
        self
    }

    fn verified_rule(&self, mut rule: RuleEvidence, object: &Resource) -> RuleEvidence {
        let known = find_rule(object.evidence(), &rule).map(|at| &object.evidence()[at]);
        let is_replaced = |other: &&RuleEvidence| {
            other.protocol == rule.protocol
                && has_port(&rule, other.port)
                && is_same_peer(&rule.peer, &other.peer)
                && find_rule(&self.removed_rules, other).is_some()
                && known != Some(other)
        };
        let replaced = object.evidence().iter().filter(is_replaced);
        let rules: Vec<&RuleEvidence> = known.into_iter().chain(replaced).collect();
        let of_rules =
            rules.iter().map(|own| (own.count, own.first_seen.clone(), own.last_seen.clone()));
        let observed: Vec<Observed> = of_rules.chain(self.allowed_entries(&rule, object)).collect();

        let count = observed.iter().fold(0, |sum: i64, (count, ..)| sum.saturating_add(*count));
        rule.count = rule.count.min(count);
        let is_observed = |time: &Time| {
            observed.iter().any(|(_, first, last)| [first, last].contains(&&Some(time.clone())))
        };
        rule.first_seen = rule.first_seen.filter(is_observed);
        rule.last_seen = rule.last_seen.filter(is_observed);
        rule.services.retain(|service| rules.iter().any(|own| own.services.contains(service)));
        if rules.iter().all(|own| own.example != rule.example) {
            rule.example = known.and_then(|known| known.example.clone());
        }
        // The agent moves the rules that have such evidence to the addresses of the API server.
        let is_api_server = |peer: &PeerRef| PeerType::from(&peer.kind) == PeerType::ApiServer;
        let is_invented = rule.provenance == Provenance::Infrastructure
            && is_api_server(&rule.peer)
            && !candidate::list(object).iter().any(|entry| {
                is_api_server(&entry.peer)
                    && entry.port == rule.port
                    && may_include(&rule.peer, &entry.peer)
            });
        if is_invented || matches!(rule.provenance, Provenance::Observed | Provenance::Inferred) {
            rule.provenance = known.map_or(Provenance::Manual, |known| known.provenance);
        }
        rule
    }

    /// The removed uncovered items and violations that the rule may allow.
    fn allowed_entries(&self, rule: &RuleEvidence, object: &Resource) -> Vec<Observed> {
        let entries = candidate::list(object).into_iter().filter(|entry| {
            // The rule for the tunnel of a mesh repeats the evidence of the port behind it.
            let is_tunnel = entry.tunnel.is_some_and(|tunnel| rule.port == Some(tunnel.port()));
            self.removed.contains(&entry.id)
                && entry.protocol == rule.protocol
                && (has_port(rule, entry.port) || is_tunnel)
                && may_include(&rule.peer, &entry.peer)
        });
        entries.map(|entry| (entry.count, entry.first, entry.last)).collect()
    }
}

fn has_port(rule: &RuleEvidence, port: Option<u16>) -> bool {
    (rule.port..=rule.end_port.or(rule.port)).contains(&port)
}

/// Whether a rule for `rule` allows `peer`, or may because it names addresses and `peer` has none.
fn may_include(rule: &PeerRef, peer: &PeerRef) -> bool {
    let (blocks, seen) = (address_blocks(rule), address_blocks(peer));
    is_same_or_wider(rule, peer)
        || blocks.iter().any(|block| seen.is_empty() || seen.iter().any(|own| block.contains(own)))
}
