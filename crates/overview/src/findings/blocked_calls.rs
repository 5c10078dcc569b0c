//! Finds the rules that a promotion has made from blocked calls, as version 0.5.0 did.

use netenf_api::RuleEvidence;
use netenf_learn::proposal::ObservedEdge;
use netenf_learn::{Note, Timestamp};
use netenf_objects::time::observation_time;
use netenf_policy::PolicyObject;
use netenf_proposals::connection::ConnectionKey;
use netenf_proposals::lifecycle::peer::subject;
use netenf_proposals::lifecycle::{Resource, ResourceKind};
use netenf_proposals::render;
use netenf_proposals::text::Subcommand;

use super::Audit;
use crate::Input;
use crate::command::command;
use crate::report::{Check, Severity};

pub(super) fn check(audit: &mut Audit<'_>) {
    let cluster = audit.cluster;
    let input = cluster.input;
    for policy in input.context.resources {
        let key = policy.key();
        let is_reported = key.kind == ResourceKind::Policy && input.reports(Some(&key.namespace));
        let Some(direction) = policy.direction().filter(|_| is_reported) else { continue };

        let is_automatic =
            |rule: &&RuleEvidence| !rule.refused && Note::Recorded.is_among(&rule.notes);
        for rule in policy.evidence().iter().filter(is_automatic) {
            let own = subject(policy);
            let ends = render::learned_direction(direction).subject_and_peer(&own, &rule.peer);
            let call = ConnectionKey::new(ends.into(), rule.protocol, rule.port);
            let added_at =
                rule.effective_at.as_ref().or(policy.metadata().creation_timestamp.as_ref());
            if !was_blocked(input, &call, added_at.and_then(observation_time)) {
                continue;
            }

            let message =
                format!("a promotion has added a rule for {call}, which was blocked until then");
            let words =
                [&call.id(), "--remove-rules", "--reason", "unwanted", "-n", &key.namespace];
            let removal = command(Subcommand::Ack, &words, &[&input.store_flags]);
            let fix = format!("unless the connection is needed, run {removal}");
            let object = PolicyObject::namespaced(key.kind.as_str(), &key.namespace, &key.name);
            let workload = render::learned_peer(&own).workload();
            let finding =
                audit.add((Check::AllowsBlocked, Severity::High), &object, (message, fix));
            finding.workloads.extend(workload.and_then(|workload| cluster.position(&workload)));
        }
    }
}

/// Whether a policy still lists the call as blocked before `added_at`, or it was denied and had never
/// worked by then.
fn was_blocked(input: &Input<'_>, call: &ConnectionKey, added_at: Option<Timestamp>) -> bool {
    let is_early = |first: Option<Timestamp>| {
        first.is_some_and(|first| added_at.is_none_or(|time| first <= time))
    };

    let mut violations = input.context.resources.iter().flat_map(Resource::listed_violations);
    let is_listed = violations.any(|violation| {
        violation.blocked_count() > 0
            && !violation.is_unexpected()
            && is_early(observation_time(&violation.first_seen))
            && ConnectionKey::of_denial(violation) == *call
    });

    let is_earlier = |edge: &ObservedEdge| {
        Some(edge.port) == call.port
            && is_early(edge.first)
            && ConnectionKey::of_edge(edge) == *call
    };
    is_listed || (input.attempts.iter().any(is_earlier) && !input.edges.iter().any(is_earlier))
}
