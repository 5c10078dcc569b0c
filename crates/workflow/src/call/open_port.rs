//! Asks once about a port that is meant for everyone, and not once for each client that has called it.

use std::collections::BTreeMap;

use netenf_api::Protocol;

use super::{Call, Opening};

/// Moves the calls from outside the cluster and from nodes into the call that would open their port.
pub(super) fn join_outside_clients(mut calls: Vec<Call>) -> Vec<Call> {
    let mut covered: BTreeMap<_, Vec<Call>> =
        calls.iter().filter(|call| opens_port(call)).map(|call| (port(call), Vec::new())).collect();
    calls.retain(|call| {
        // A rule does not help where something else denies the call.
        let is_covered = call.client.namespace.is_none()
            && !opens_port(call)
            && call.entries.iter().all(|entry| entry.opening.flags().is_some());
        if !is_covered {
            return true;
        }
        let Some(others) = covered.get_mut(&port(call)) else { return true };
        others.push(call.clone());
        false
    });
    for call in calls.iter_mut().filter(|call| opens_port(call)) {
        call.covered = covered.remove(&port(call)).unwrap_or_default();
    }
    calls
}

fn opens_port(call: &Call) -> bool {
    call.entries.iter().map(|entry| &entry.opening).max() == Some(&Opening::Port)
}

fn port(call: &Call) -> (String, Option<u16>, Protocol) {
    (call.names().1, call.port, call.protocol)
}
