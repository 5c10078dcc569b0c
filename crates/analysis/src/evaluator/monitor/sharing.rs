//! Keeps many monitored policies in little memory. A workload is a peer in dozens of them, and most
//! new versions of a policy differ only in their status.

use std::sync::Arc;

use netenf_objects::shared_labels::SharedLabels;

use super::MonitoredPolicy;

impl MonitoredPolicy {
    /// Uses the rules of its `earlier` version if they are the same, and else the shared `labels`.
    pub fn share_rules(&mut self, earlier: Option<&Self>, labels: &mut SharedLabels) {
        match earlier {
            Some(earlier) if earlier.model == self.model => self.model = Arc::clone(&earlier.model),
            _ => labels.share_in(Arc::make_mut(&mut self.model)),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn policy(peer: &str) -> MonitoredPolicy {
        let rule = json!({"to": [{"podSelector": {"matchLabels": {"app": peer}}}]});
        let body = json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": [rule]});
        let spec = json!({"mode": "monitor", "backend": "kubernetes", "kubernetes": body});
        let spec = serde_json::from_value(spec).unwrap();
        MonitoredPolicy::new("WorkloadNetworkPolicy", "shop", "web", &spec).unwrap()
    }

    #[test]
    fn a_policy_keeps_its_rules_and_shares_those_of_an_equal_version() {
        let (earlier, mut labels) = (policy("db"), SharedLabels::default());
        for (peer, is_shared) in [("db", true), ("cache", false), ("cache", false)] {
            let mut later = policy(peer);
            later.share_rules(Some(&earlier), &mut labels);
            assert_eq!(later.model, policy(peer).model);
            assert_eq!(Arc::ptr_eq(&later.model, &earlier.model), is_shared);
        }
    }
}
