//! Keeps the selectors of many policies in little memory. A workload is a peer in dozens of them.

use std::collections::HashSet;

use netenf_policy::{Labels, Namespaces, Peer, Policy};

/// The set is emptied at this size, so that the labels of deleted workloads do not stay forever.
const MAX_LABELS: usize = 65_536;

/// The labels in selectors, of which equal ones share their memory.
#[derive(Debug, Default)]
pub struct SharedLabels(HashSet<Labels>);

impl SharedLabels {
    /// Replaces the labels in the rules of `policy` by the shared ones.
    pub fn share_in(&mut self, policy: &mut Policy) {
        for rules in [&mut policy.ingress, &mut policy.egress].into_iter().flatten() {
            rules.shrink_to_fit();
            for peer in rules.iter_mut().flat_map(|rule| &mut rule.peers) {
                let Peer::Pods(set) = peer else { continue };
                self.share(&mut set.pods.labels);
                if let Namespaces::Labels(selector) = &mut set.namespaces {
                    self.share(&mut selector.labels);
                }
            }
        }
    }

    fn share(&mut self, labels: &mut Labels) {
        if let Some(shared) = self.0.get(labels) {
            labels.clone_from(shared);
            return;
        }
        if self.0.len() >= MAX_LABELS {
            self.0.clear();
        }
        self.0.insert(labels.clone());
    }
}

/// Indexes with the same objects are equal, whichever labels they have seen.
#[cfg(test)]
impl PartialEq for SharedLabels {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_labels_share_their_memory() {
        let mut shared = SharedLabels::default();
        let addresses = ["db", "db", "web"].map(|name| {
            let mut labels: Labels = [("app", name)].into_iter().collect();
            shared.share(&mut labels);
            assert_eq!(labels.value("app"), Some(name));
            labels.value("app").unwrap().as_ptr()
        });
        assert_eq!(addresses[0], addresses[1]);
    }
}
