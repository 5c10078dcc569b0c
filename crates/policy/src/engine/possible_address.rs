//! The rules for networks that match a pod whose address is not known.

use std::sync::{Arc, Mutex, PoisonError};

use ipnet::IpNet;

use super::Engine;
use super::rule_set::{RuleSet, RuleSetUnion};
use crate::{Direction, Endpoint, Truth};

/// The last networks that were asked for, with their rules. All such pods of a cluster have the same,
/// unless a Service limits them to one address family.
pub(super) type RulesOfNetworks = Mutex<Option<(Arc<[IpNet]>, RuleSet)>>;

impl Engine {
    pub(super) fn add_rules_by_possible_address(
        &self,
        union: &mut RuleSetUnion,
        direction: Direction,
        endpoint: &Endpoint,
    ) {
        let Some(networks) =
            endpoint.as_pod().and_then(|pod| pod.traits.possible_networks.as_ref())
        else {
            return;
        };
        let (table, index) = self.table(direction);
        let matches = |position: &u32| {
            let Some((.., rule)) = table.rule(direction, *position) else { return false };
            match endpoint.may_be_in(&rule.peers) {
                Truth::Yes => true,
                Truth::Maybe(_) => table.rules[*position as usize].action == self.in_doubt(),
                Truth::No => false,
            }
        };
        let mut last = index.possible_addresses.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|(known, _)| known != networks);
        let (_, rules) = last.get_or_insert_with(|| {
            let positions: Vec<u32> = (0..table.next_position()).filter(matches).collect();
            (Arc::clone(networks), RuleSet::from_positions(&positions))
        });
        union.add(rules);
    }
}
