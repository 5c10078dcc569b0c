//! Counts the connections that policies of others drop, by policy.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, PoisonError};

use netenf_analysis::violation_list::deciding_policy;
use netenf_api::{Mode, Violation};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::registry::Registry;

/// The most policies with series of their own.
const MAX_POLICIES: usize = 100;

/// The label of all further policies.
const OTHER: &str = "other";

/// The most characters of a label: enough for a kind, a namespace and a name.
const MAX_LABEL: usize = 384;

/// The counters. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Metrics {
    drops: Family<Labels, Counter>,
    policies: Arc<Mutex<HashSet<String>>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct Labels {
    policy: String,
    verdict: &'static str,
}

impl Metrics {
    pub(crate) fn new(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        registry.register(
            "drops_by_others",
            "Connections that policies of others dropped or would drop, by policy",
            metrics.drops.clone(),
        );
        for action in [Mode::Monitor, Mode::Protect] {
            metrics.count(OTHER.to_owned(), action, 0);
        }
        metrics
    }

    pub(crate) fn add(&self, drops: &[Violation]) {
        let mut policies = self.policies.lock().unwrap_or_else(PoisonError::into_inner);
        for drop in drops {
            let mut policy = label(&deciding_policy(drop));
            if policies.len() < MAX_POLICIES {
                policies.insert(policy.clone());
            } else if !policies.contains(&policy) {
                OTHER.clone_into(&mut policy);
            }
            self.count(policy, drop.action, drop.count.unsigned_abs());
        }
    }

    fn count(&self, policy: String, action: Mode, connections: u64) {
        let verdict = match action {
            Mode::Protect => "dropped",
            Mode::Monitor => "would-drop",
        };
        self.drops.get_or_create(&Labels { policy, verdict }).inc_by(connections);
    }
}

/// A name from a flow as the value of a label. The encoder does not escape these.
fn label(name: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_./:".contains(letter);
    name.chars().take(MAX_LABEL).map(|letter| if is_plain(letter) { letter } else { '_' }).collect()
}
