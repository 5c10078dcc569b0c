//! `diff --draft` and `--delete`: what a change of policies would deny and newly allow.

use std::collections::{BTreeMap, BTreeSet};

use netenf_analysis::reachability::{self, Reachability, ReachabilitySnapshot};
use netenf_learn::Workload;
use netenf_overview::what_if;
use netenf_policy::PolicyObject;

use super::{Args, Format};
use crate::args::GlobalArgs;
use crate::error::{CommandError, Exit};
use crate::output::{escaped, print, report};
use crate::wiring::cluster_state::report_diagnostics;
use crate::wiring::declared::UncheckedKind;
use crate::wiring::policies::overview::{Declaring, Inventory};
use crate::wiring::policies::{PolicyInput, report_note};

mod effect;
mod narrowing;
mod rule_chain;
mod scope;
mod unchecked;

use effect::Effect;
use narrowing::Snapshot;
use scope::Scope;

const NO_TRAFFIC: &str = "no traffic is recorded, so it is unknown what this would break besides the declared connections";
const NO_OBJECTS: &str = "only workloads that proposals and policies name are compared; give the workloads with --cluster-state";
const NOT_AS_WRITTEN: &str =
    "the draft is not evaluated as it is written, so the result may be wrong";

impl Args {
    /// Prints what the draft would deny of the recorded and the declared connections, and what it
    /// would newly allow.
    pub(super) fn compare_draft(&self, global: &GlobalArgs) -> Result<Exit, CommandError> {
        self.check_draft_flags()?;
        let input = PolicyInput {
            cluster_state: self.evaluation.cluster_state.clone(),
            ..PolicyInput::default()
        };
        let mut inventory = Inventory::read(&input, global, Declaring::InAllNamespaces)?;
        let before = inventory.policies();
        let mut old = before.query_context(global).workloads_with_endpoints();
        let old_policies = before.in_force().to_vec();
        let old_outcomes = inventory.evaluate(&before, what_if::evaluate);
        let ignored_before = before.ignored().len();
        let problems_before: BTreeSet<_> = before.diagnostics().iter().cloned().collect();
        let reach_before = Reachability::new(&old_policies);
        let old_ends = Snapshot::new(&inventory, &old_policies, &reach_before, &before.index, &old);
        drop(before);
        let has_namespace = inventory.check_namespace();
        let drafted = inventory.apply(&self.draft)?;
        let (after, edges) = (inventory.policies(), &inventory.traffic.edges);
        let mut seen = BTreeSet::new();
        report_diagnostics(after.diagnostics().iter().filter(|problem| seen.insert(*problem)));
        let mut new: BTreeMap<_, _> = old.iter().cloned().collect();
        new.extend(after.query_context(global).workloads_with_endpoints());
        let new: Vec<_> = new.into_iter().collect();
        // Pods that the draft adds are no effect of its policies.
        let known: BTreeSet<Workload> = old.iter().map(|(workload, _)| workload.clone()).collect();
        old.extend(new.iter().filter(|(workload, _)| !known.contains(workload)).cloned());
        let policies = [&old_policies[..], after.in_force()];
        let scope = Scope::new(&after.index, policies, [&old, &new]);
        let reach_after = after.reachability();
        let allowed = reachability::newly_allowed(
            ReachabilitySnapshot { reach: &reach_before, index: &after.index, workloads: &old },
            ReachabilitySnapshot { reach: &reach_after, index: &after.index, workloads: &new },
            |workload| scope.may_allow_more.contains(workload),
        );
        let new_outcomes = inventory.evaluate(&after, what_if::evaluate);
        let outcomes = old_outcomes.recorded.iter().zip(new_outcomes.recorded);
        let denied = edges.iter().zip(outcomes).filter_map(|(edge, (before, after))| {
            Some((edge, after.new_denial(before, &drafted.changed)?))
        });
        let declared = new_outcomes.declared.into_iter().filter_map(|(position, declared)| {
            // A recorded connection is listed only if it has hops, which a draft can add.
            let allowed = what_if::Outcome::default();
            let before = old_outcomes.declared.get(&position).map_or(&allowed, |old| &old.outcome);
            let denial = declared.outcome.new_denial(before, &drafted.changed)?;
            Some((declared, denial))
        });
        let with_requests =
            old_policies.iter().chain(after.in_force()).filter(|policy| policy.has_request_rules());
        let with_requests = with_requests.map(|policy| policy.object.whole());
        let mut effect = Effect {
            http_policies: with_requests
                .filter(|object| drafted.changed.contains(object))
                .collect(),
            recorded: edges.iter().map(|edge| edge.count).sum(),
            denied: denied.collect(),
            declared: declared.collect(),
            allowed,
            warnings: inventory.warnings().cloned().collect(),
        };
        let mut unchecked =
            unchecked::warnings(&after.index, &drafted, &scope, &effect, policies, &new);
        let new_ends = Snapshot::new(&inventory, policies[1], &reach_after, &after.index, &new);
        let (guesses, needed): (Vec<_>, Vec<_>) = inventory
            .unchecked_connections()
            .iter()
            .partition(|connection| connection.kind == UncheckedKind::Guess);
        unchecked.extend(narrowing::warnings(&needed, [&old_ends, &new_ends], &drafted));
        effect.warnings.extend(narrowing::warnings(&guesses, [&old_ends, &new_ends], &drafted));
        let is_same = effect.is_empty() && unchecked.is_empty();
        // Other policies may change with the draft, such as those that Calico evaluates after it.
        let idle = &scope.selecting_nothing & &drafted.objects;
        if effect.is_empty() && !idle.is_empty() {
            has_namespace?;
        }
        let warnings = &mut effect.warnings;
        warnings.extend(idle.iter().map(selects_nothing));
        warnings.extend(unchecked);
        if !scope.changes_policies && is_same {
            report_note("this changes no policy in force");
        } else if edges.is_empty() && (scope.has_workloads || !is_same) {
            warnings.push(NO_TRAFFIC.to_owned());
        }
        if after.index.is_empty() {
            warnings.push(NO_OBJECTS.to_owned());
        }
        for text in &*warnings {
            report(&escaped(&format!("warning: {text}")));
        }
        let has_new_problem = drafted.has_fault
            || after.ignored().len() > ignored_before
            || after.diagnostics().iter().any(|problem| !problems_before.contains(problem));
        warnings.extend(has_new_problem.then(|| NOT_AS_WRITTEN.to_owned()));
        print(&match self.output {
            Format::Json => effect.json(&after.ignored())?,
            Format::Markdown => effect.markdown(),
            Format::Text | Format::Dot | Format::Yaml => effect.text(),
        })?;
        if effect.is_empty() && has_new_problem {
            let error = CommandError::failed(NOT_AS_WRITTEN);
            return Err(error.with_hint("see the warning about it above"));
        }
        Ok(inventory.fail_if_unread(if is_same { Exit::Done } else { Exit::Negative }))
    }

    fn check_draft_flags(&self) -> Result<(), CommandError> {
        if matches!(self.output, Format::Dot | Format::Yaml) || !self.selection.names.is_empty() {
            return Err(CommandError::usage(
                "--draft and --delete take no workloads, and have no -o dot or yaml",
            )
            .with_hint("use -o text, markdown or json; the result is for all workloads"));
        }
        Ok(())
    }
}

fn selects_nothing(object: &PolicyObject) -> String {
    let mesh = if &*object.kind == "AuthorizationPolicy" { " in the mesh" } else { "" };
    format!("{object} selects no known workload{mesh}; check its selector and namespace, or add -n")
}
