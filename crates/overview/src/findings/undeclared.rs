//! Finds the rules that no declared connection needs, where no traffic is recorded.

use netenf_api::metadata::is_of_boundary;
use netenf_policy::Peer;

use super::Audit;
use crate::report::{Check, Severity};
use crate::rule::is_for_dns;

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let traffic = audit.traffic;
    if !cluster.input.lists_undeclared || traffic.window.is_some() {
        return;
    }

    for rule in audit.rules().filter(|rule| rule.accepts() && !rule.policy.is_staged) {
        // A boundary and the rules of the platform are meant to allow more than is declared.
        let object = &rule.policy.object;
        let is_meant_wide = is_of_boundary(&object.name)
            || cluster.index.is_application_policy(object)
            || rule.is_shared(cluster.index)
            || rule.parts.iter().any(|part| is_for_dns(part));
        // The replicas of a workload declare their calls only once there are several.
        let mut peers = rule.parts.iter().flat_map(|part| &part.peers);
        let is_for_replicas =
            peers.all(|peer| matches!(peer, Peer::Pods(pods) if *pods == rule.policy.subject));
        if is_meant_wide
            || is_for_replicas
            || audit.has_finding(rule)
            || traffic.using(rule).next().is_some()
        {
            continue;
        }

        // A declared connection with an unknown end may need the rule.
        let mut subjects = cluster.subjects(rule.policy).peekable();
        let has_unknown_end = |(position, _): (usize, _)| {
            cluster.input.unchecked.iter().any(|call| {
                call.direction == rule.direction && call.workload == cluster.members[position].id
            })
        };
        if subjects.peek().is_some() && !subjects.any(has_unknown_end) {
            let message = "no manifest declares a connection that it allows".to_owned();
            let fix = "remove it, unless a program has the address built in".to_owned();
            audit.add_for_rule((Check::UndeclaredRule, Severity::Low), rule, (message, fix));
        }
    }
}
