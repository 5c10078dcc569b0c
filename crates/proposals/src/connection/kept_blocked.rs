//! The connections that a person keeps blocked, at whichever end and in whichever list.

use std::collections::BTreeSet;

use netenf_api::{Mode, RuleEvidence, Violation};

use super::{ConnectionKey, End, is_hidden};
use crate::lifecycle::Resource;
use crate::lifecycle::peer::{is_added_for_network, violation_peer};

/// The decisions by `ack` and `--deny-uncovered`. Every list asks it what to leave out.
#[derive(Debug, Clone, Default)]
pub struct KeptBlocked {
    decided: BTreeSet<ConnectionKey>,
    /// Those with a drop that may be an outage. No decision in another place hides it.
    failing: BTreeSet<ConnectionKey>,
}

/// Whether one of `rules` allows the dropped connection, or may because the source hides its address.
pub fn is_meant_to_pass(rules: &[RuleEvidence], violation: &Violation) -> bool {
    let peer = violation_peer(violation);
    let is_for_it = |rule: &RuleEvidence| {
        (rule.port, rule.protocol) == (violation.dst_port, violation.protocol)
            && is_added_for_network(rule, peer)
    };
    violation.is_unexpected()
        || (violation.action == Mode::Protect && is_hidden(peer) && rules.iter().any(is_for_it))
}

impl KeptBlocked {
    /// The decisions in `objects`.
    pub fn of<'a>(objects: impl IntoIterator<Item = &'a Resource>) -> Self {
        let mut all = Self::default();
        for object in objects {
            all.add(object);
        }
        all
    }

    /// Adds the decisions in `object`.
    pub fn add(&mut self, object: &Resource) {
        let key = |violation| ConnectionKey::of_violation(object, violation);
        let items = object.uncovered().iter().filter(|item| item.accepted);
        self.decided.extend(items.filter_map(|item| ConnectionKey::of_item(object, item)));
        self.decided.extend(object.acknowledged().iter().map(|entry| key(&entry.violation)));
        let failing = object
            .violations()
            .iter()
            .filter(|violation| is_meant_to_pass(object.evidence(), violation));
        self.failing.extend(failing.map(key));
    }

    /// Whether the connection stays blocked. A decision about `world` holds for each outside client.
    pub fn contains(&self, key: &ConnectionKey) -> bool {
        let is_decided = self.decided.contains(key)
            || (matches!(key.client, End::Outside(_)) && self.decided.contains(&key.for_world()));
        is_decided && !self.failing.contains(key)
    }

    /// The connections that `later` no longer keeps blocked.
    pub fn missing_in<'a>(&'a self, later: &'a Self) -> impl Iterator<Item = &'a ConnectionKey> {
        self.decided.difference(&later.decided)
    }
}
