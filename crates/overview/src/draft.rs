//! What a change of policies would deny and newly allow.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::reachability::{self, ReachabilityChange, ReachabilitySnapshot};
use netenf_analysis::unchecked::{UncheckedKind, UnroutableCall};
use netenf_learn::Workload;
use netenf_learn::proposal::ObservedEdge;
use netenf_policy::{Endpoint, PolicyObject};
use netenf_proposals::text::Subcommand;

use crate::command::command;
use crate::input::Input;
use crate::what_if::{self, Declared, Denial, Outcome, Outcomes};

mod narrowing;
mod rerouting;
mod scope;
mod unchecked;
mod versions;

use narrowing::{Change, Snapshot};
use rerouting::UsedServices;
use scope::Scope;
pub use versions::compare_versions;

/// What is known about a draft after it was applied.
#[derive(Debug)]
pub struct Drafted {
    /// The deleted policies, and those of Cilium, Calico and Istio whose rules differ now.
    pub changed: BTreeSet<PolicyObject>,
    /// All policies that it has or deletes.
    pub objects: BTreeSet<PolicyObject>,
    /// Those of Cilium with a new or changed rule that requires mutual authentication.
    pub authenticating: Vec<PolicyObject>,
    /// A pod of each namespace whose labels it changes, before and after.
    pub relabeled: Vec<[Endpoint; 2]>,
    /// The workloads whose pods it changes.
    pub workloads: BTreeSet<Workload>,
    /// Its changed Sidecars of Istio that limit which Services their pods see.
    pub sidecars: Vec<String>,
    /// The calls that lead to no pod only with it.
    pub unroutable: BTreeSet<UnroutableCall>,
    /// Whether one of its policies is not evaluated as it is written.
    pub has_fault: bool,
}

/// The state before a draft.
pub struct Before {
    workloads: Vec<(Workload, Vec<Endpoint>)>,
    outcomes: Outcomes,
    snapshot: Snapshot,
    services: UsedServices,
    for_nodes: BTreeSet<PolicyObject>,
}

/// The effect of a draft.
#[derive(Debug)]
pub struct Effect {
    /// The number of all recorded connections.
    pub recorded: u64,
    /// The recorded connections that are allowed now, and would not be.
    pub denied: Vec<(ObservedEdge, Denial)>,
    /// The same of those that are only declared.
    pub declared: Vec<(Declared, Denial)>,
    /// The pairs between which more would be allowed.
    pub allowed: Vec<ReachabilityChange>,
    /// The changed policies with HTTP rules, whose content is not compared.
    pub http_policies: BTreeSet<PolicyObject>,
    /// The changes whose effect is not known, in words. They keep the draft from passing.
    pub doubts: BTreeSet<String>,
    /// The same for changes that can only allow more.
    pub widenings: BTreeSet<String>,
    /// The same for connections that may not exist. They do not.
    pub guesses: BTreeSet<String>,
    /// The policies of the draft that select no workload.
    pub idle: BTreeSet<PolicyObject>,
    /// Whether a policy in force differs.
    pub changes_policies: bool,
    /// Whether a changed policy selects a workload, or the pods of one change.
    pub has_workloads: bool,
}

impl Before {
    /// Evaluates the connections.
    pub fn new(input: &Input<'_>) -> Self {
        let workloads = input.context.workloads_with_endpoints();
        Self {
            for_nodes: node_policies(input),
            services: UsedServices::new(input, &workloads),
            outcomes: what_if::evaluate(input),
            snapshot: Snapshot::new(input, &workloads),
            workloads,
        }
    }

    /// Compares it with the state after the draft.
    pub fn compare(self, input: &Input<'_>, drafted: &Drafted) -> Effect {
        let (Self { workloads: mut old, outcomes, snapshot: before, services, for_nodes }, index) =
            (self, input.context.index);
        let new: BTreeMap<_, _> =
            old.iter().cloned().chain(input.context.workloads_with_endpoints()).collect();
        let new = Vec::from_iter(new);
        // Pods that the draft adds are no effect of its policies.
        let known: BTreeSet<Workload> = old.iter().map(|(workload, _)| workload.clone()).collect();
        old.extend(new.iter().filter(|(workload, _)| !known.contains(workload)).cloned());
        let after = Snapshot::new(input, &new);
        let policies = [&before.policies[..], &after.policies];
        let scope = Scope::new(index, policies, [&old, &new]);
        let Outcomes { recorded, declared } = what_if::evaluate(input);
        let denied = input.edges.iter().zip(outcomes.recorded.iter().zip(recorded)).filter_map(
            |(edge, (before, after))| {
                after.new_denial(before, &drafted.changed).map(|denial| (edge.clone(), denial))
            },
        );
        let former: BTreeMap<_, _> =
            outcomes.declared.values().map(|old| (old.key(), &old.outcome)).collect();
        let declared = declared.into_values().filter_map(|declared| {
            // A draft can declare a connection, or add hops to a recorded one.
            let allowed = Outcome::default();
            let before = former.get(&declared.key()).copied().unwrap_or(&allowed);
            declared.outcome.new_denial(before, &drafted.changed).map(|denial| (declared, denial))
        });
        let with_requests =
            policies.into_iter().flatten().filter(|policy| policy.has_request_rules());
        let (guesses, needed): (Vec<_>, Vec<_>) =
            input.unchecked.iter().partition(|connection| connection.kind == UncheckedKind::Guess);
        let snapshots = Change { before: &before, after: &after };
        let mut effect = Effect {
            recorded: input.edges.iter().map(|edge| edge.count).sum(),
            denied: denied.collect(),
            declared: declared.collect(),
            allowed: reachability::newly_allowed(
                ReachabilitySnapshot { reach: &before.reach, index, workloads: &old },
                ReachabilitySnapshot { reach: &after.reach, index, workloads: &new },
                |workload| scope.may_allow_more.contains(workload),
            ),
            http_policies: &drafted.changed
                & &with_requests.map(|policy| policy.object.whole()).collect(),
            doubts: narrowing::warnings(input.context.index, &needed, snapshots, drafted),
            widenings: BTreeSet::new(),
            guesses: narrowing::warnings(input.context.index, &guesses, snapshots, drafted),
            // Other policies may change with the draft, such as those that Calico evaluates after it.
            idle: &scope.selecting_nothing & &drafted.objects,
            changes_policies: scope.changes_policies,
            has_workloads: scope.has_workloads,
        };
        effect.doubts.extend(unchecked::warnings(input, drafted, &scope, &effect, policies, &new));
        effect.doubts.extend(services.warnings(&UsedServices::new(input, &new), index));
        effect.doubts.extend(drafted.unroutable.iter().map(rerouting::unroutable_call));
        effect.doubts.extend(rerouting::changed_pods(
            input,
            &drafted.workloads,
            [&old, &new],
            &after.policies,
        ));
        // No known pair gains anything, but a wider rule may allow pods that the objects do not
        // show.
        if effect.allowed.is_empty() && !scope.may_allow_more.is_empty() {
            effect.widenings = unchecked::widenings(input, drafted, &scope, policies, &new);
        }
        for object in &(&for_nodes | &node_policies(input)) & &drafted.changed {
            effect.idle.remove(&object);
            let check = command(Subcommand::Check, &[], &[]);
            effect.doubts.insert(format!("{object} changes the firewall of nodes, for which only declared and recorded connections are compared; try others with {check}"));
        }
        effect
    }
}

fn node_policies(input: &Input<'_>) -> BTreeSet<PolicyObject> {
    input.context.index.node_policies().iter().map(|(_, policy)| policy.object.whole()).collect()
}

impl Effect {
    /// Whether a connection would be denied, or may be.
    pub fn may_break(&self) -> bool {
        !(self.denied.is_empty()
            && self.declared.is_empty()
            && self.http_policies.is_empty()
            && self.doubts.is_empty())
    }

    /// Whether no change of a connection is known.
    pub fn is_empty(&self) -> bool {
        self.denied.is_empty()
            && self.declared.is_empty()
            && self.allowed.is_empty()
            && self.http_policies.is_empty()
    }
}
